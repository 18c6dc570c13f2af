#define _GNU_SOURCE
#include "engine_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command.h"
#include "engine_api.h"
#include "engine_containers.h"
#include "engine_files.h"
#include "engine_images.h"
#include "engine_mounts.h"
#include "engine_process.h"
#include "engine_specification.h"
#include "engine_usage.h"
#include "entrypoint.h"
#include "exec.h"
#include "failure.h"
#include "relay.h"
#include "start_directory.h"
#include "usage_report.h"
#include "user_rights.h"

// Each restart of the engine during the start of a container costs one try.
#define START_TRIES 3
// The entrypoint connects within milliseconds, unless the node is overloaded.
#define CONNECTION_WAIT_MS 120000
#define CONNECTION_LOOK_MS 2000
// The agent reads the usage every two seconds.
#define SAMPLE_MS 1000

static const char *attempt, *socket_file;
/// The container's own /proc. NULL: the supervisor measures its processes, or nothing can.
static DIR *detached_processes;

/// A connection from the container.
struct peer {
  int connection;
  pid_t pid;  // 0: the agent can't see the container's processes
};

// MARK: The command

static void add_strings(struct words *words, const json_t *array) {
  size_t index;
  json_t *value;
  json_array_foreach(array, index, value) {
    if (json_is_string(value)) words_add(words, json_string_value(value));
  }
}

static struct words command_of(const char *image, const json_t *description, char **given) {
  struct words command = {0};
  words_add_all(&command, given);
  if (command.count > 0) return command;
  add_strings(&command, json_object_get(json_object_get(description, "Config"), "Entrypoint"));
  // An image clears the entrypoint of its base with [""].
  if (command.count == 1 && *command.items[0] == 0) command.count = 0;
  add_strings(&command, json_object_get(json_object_get(description, "Config"), "Cmd"));
  if (command.count == 0) fail(REASON_START, "the image %s has no command: give the task one", image);
  return command;
}

static bool has_variable(struct words variables, const char *variable) {
  for (size_t i = 0; i < variables.count; i++) {
    if (strncmp(variables.items[i], variable, strcspn(variable, "=") + 1) == 0) return true;
  }
  return false;
}

static int write_plan(const json_t *description, struct words command) {
  FILE *plan = plan_create();
  struct words variables = setting_variables(), of_image = {0};
  // The container's own variables can't tell, because the engine adds some, such as HOME.
  add_strings(&of_image, json_object_get(json_object_get(description, "Config"), "Env"));
  for (size_t i = 0; i < variables.count; i++) {
    const char *variable = variables.items[i];
    if (!setting_is_default(variable) || !has_variable(of_image, variable)) plan_add(plan, PLAN_VARIABLE, variable);
  }
  // The container sees only the task's GPUs, and numbers them from 0.
  size_t gpu_count = setting_gpus().count;
  const char *visible = "CUDA_VISIBLE_DEVICES=0";
  for (size_t i = 1; i < gpu_count; i++) visible = formatted("%s,%zu", visible, i);
  if (gpu_count > 0) plan_add(plan, PLAN_VARIABLE, visible);
  if (*setting("DIRECTORY") != 0) plan_add(plan, PLAN_DIRECTORY, setting("DIRECTORY"));
  return plan_finish(plan, command.items);
}

/// Returns whether the command starts in the image's working directory.
static bool choose_directory(const json_t *description, char **given_command) {
  const char *directory = engine_text(json_object_get(description, "Config"), "WorkingDir");
  if (*directory == 0 || !start_directory_is_of_image(given_command)) return *setting("DIRECTORY") == 0;
  start_directory_move(directory, true);
  return true;
}

// MARK: Start

/// Only the agent's user can enter the directory of the socket.
static int listen_for_entrypoint(void) {
  const char *name = strrchr(socket_file, '/');
  int directory = open(formatted("%.*s", (int)(name - socket_file), socket_file), O_PATH | O_CLOEXEC);
  // The whole path may be too long for an address.
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d%s", directory, name);
  unlink(socket_file);
  int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  bool listens = directory >= 0 && listener >= 0 && bind(listener, (struct sockaddr *)&address, sizeof address) == 0
                 && chmod(socket_file, 0666) == 0 && listen(listener, 2) == 0;
  if (!listens) fail(REASON_DRIVER, "cannot create %s: %s; check the agent's directory", socket_file, strerror(errno));
  close(directory);
  return listener;
}

/// Returns the socket to which the entrypoint connects.
static int start_container(json_t *specification) {
  for (int tries = 0; tries < START_TRIES; tries++) {
    int listener = listen_for_entrypoint();
    if (engine_start_container(attempt, specification)) return listener;
    close(listener);
  }
  fail(REASON_DRIVER, "%s keeps restarting: read its log on the node", engine->name);
}

static struct peer accept_peer(int listener) {
  int64_t deadline = engine_now_ms() + CONNECTION_WAIT_MS;
  while (poll(&(struct pollfd){listener, POLLIN, 0}, 1, CONNECTION_LOOK_MS) <= 0) {
    if (engine_now_ms() < deadline && engine_container_runs(attempt)) continue;
    fail(REASON_DRIVER, "the entrypoint of the container didn't start: check that %s sees the same files as the agent", engine->name);
  }
  int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  struct ucred credentials;
  socklen_t size = sizeof credentials;
  if (connection < 0 || getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0) {
    fail(REASON_DRIVER, "cannot accept the connection of the container: %s", strerror(errno));
  }
  return (struct peer){connection, credentials.pid};
}

/// Gives the waiting process its user's name, its mounts and its limits. Returns whether the supervisor watches its memory.
static bool prepare_process(pid_t pid, const struct task_user *user, const struct opened_mounts *mounts, const json_t *description) {
  int process = open(formatted("/proc/%d", (int)pid), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (is_other_user(user)) engine_check_rights(process, user);
  int root = engine_open_root(process, socket_file);
  engine_add_account(attempt, root, description);
  if (mounts->are_attached_by_driver) engine_attach_mounts(mounts, user, process, socket_file);
  bool has_joined = process >= 0 && engine_join_groups(process, pid);
  if (!has_joined && root >= 0) detached_processes = fdopendir(openat(root, "proc", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  usage_set(USAGE_DETACHED, !has_joined);
  usage_set(USAGE_HELPERS, 1);
  usage_publish();
  return has_joined;
}

static void start_command(int connection, int plan, const char *program) {
  if (!command_send(connection, plan)) {
    fail(REASON_DRIVER, "cannot send the command to the container: %s; retry the task", strerror(errno));
  }
  struct report failure;
  if (recv(connection, &failure, sizeof failure, 0) == sizeof failure) command_fail(failure, program);
  close(connection);
}

static void remove_container(void) {
  unlink(socket_file);
  engine_clean(attempt);
}

// MARK: End

/// Passes signals and guests on until the command has ended, and returns its wait status.
static int await_command(int connection, int guests, int plan, const sigset_t *blocked) {
  command_show_handler(SIGTERM);
  int signals = signalfd(-1, blocked, SFD_CLOEXEC);
  if (signals < 0) fail(REASON_DRIVER, "cannot wait for signals: %s", strerror(errno));
  for (;;) {
    struct pollfd files[] = {{connection, POLLIN, 0}, {signals, POLLIN, 0}, {guests, POLLIN, 0}};
    int ready = poll(files, 3, detached_processes == NULL ? -1 : SAMPLE_MS);
    if (ready == 0) engine_usage_sample(detached_processes);
    if (ready <= 0) continue;
    if (files[0].revents != 0) break;
    if (files[2].revents != 0) relay_send_guest(connection, guests, plan);
    if (files[1].revents == 0) continue;
    struct signalfd_siginfo received;
    if (read(signals, &received, sizeof received) != sizeof received || received.ssi_signo == SIGCHLD) continue;
    // SIGCONT only wakes this process. In the container, it could end a later pause.
    if (received.ssi_signo != SIGCONT) relay_send(connection, &received);
  }
  struct entrypoint_end end;
  if (recv(connection, &end, sizeof end, 0) == sizeof end) {
    engine_usage_finish(&end.used);
    return relay_take_status(end.status);
  }
  fail(REASON_DRIVER, "the container was killed from outside: check whether %s was restarted without live-restore, or ran "
       "`%s kill`", engine->name, engine->name);
}

int engine_run(const char *image, char **given_command) {
  attempt = checked_attempt(setting_required("ATTEMPT"));
  failure_prepare();
  socket_file = engine_socket_file(attempt);
  struct task_user user = setting_user();
  usage_set(USAGE_DETACHED, 1);
  usage_publish();
  struct opened_mounts mounts = engine_open_mounts(&user);
  json_t *description = engine_image_to_run(image);
  bool has_directory_of_image = choose_directory(description, given_command);
  // That directory may have removed some mounts.
  if (has_directory_of_image) mounts = engine_open_mounts(&user);
  struct words command = command_of(image, description, given_command);
  json_t *specification = engine_specification(engine_text(description, "Id"), socket_file, &mounts, has_directory_of_image);

  // A signal must not interrupt the creation, because `clean` can't find a container that doesn't exist yet.
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  failure_undo_with(remove_container);
  int listener = start_container(specification);
  struct peer first = accept_peer(listener), child = accept_peer(listener);
  bool is_memory_watched = prepare_process(child.pid, &user, &mounts, description);
  close(listener);
  unlink(socket_file);
  // A task that was stopped meanwhile doesn't start its command.
  engine_pause(0);
  int plan = write_plan(description, command), guests = exec_listen();
  if (!is_memory_watched) relay_request_pauses();
  start_command(child.connection, plan, command.items[0]);

  failure_undo_with(NULL);
  int status = await_command(first.connection, guests, plan, &all);
  if (setting_number("DISK") > 0) engine_report_final_size(attempt);
  if (!is_memory_watched && setting_number("MEMORY") > 0 && engine_ran_out_of_memory(first.pid)) {
    failure_note(REASON_MEMORY, "the container exceeded its memory limit");
    // The agent ignores the report after a success.
    if (status == 0) return EXIT_DRIVER_FAILED;
    if (WIFEXITED(status)) return WEXITSTATUS(status);
  }
  command_end_like(status);
}

// MARK: Guests

/// The supervisor has started this process with the task's limits, which the guest now gets like the command.
static void prepare_guest(pid_t pid) {
  struct task_user user = setting_user();
  int process = open(formatted("/proc/%d", (int)pid), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (is_other_user(&user)) engine_check_rights(process, &user);
  if (process >= 0) engine_join_groups(process, pid);
}

int engine_exec(char **command) { exec_run(command, prepare_guest); }
