#define _GNU_SOURCE
#include "launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../ReeveSpawn/flush.h"
#include "command.h"
#include "exec.h"
#include "failure.h"
#include "mount_failure.h"
#include "relay.h"
#include "tools.h"
#include "usage_report.h"

/// Descriptors that pass through the engine. Shells use the low numbers.
enum { CHANNEL = 100, PLAN, TASK_STDERR, PROGRAM };

static void block_signals(void) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, NULL);
}

// MARK: In the container

static bool drop_privileges(void) {
  // This ends with the last capability, or at once if the process has none.
  for (int capability = 0; prctl(PR_CAPBSET_DROP, capability) == 0; capability++) continue;
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(SYS_capset, &header, none) == 0;
}

static void forget_default_locale(void) {
  // Apptainer sets this value if the image has none. It mustn't hide the user's locale.
  if (getenv("LANG") != NULL && strcmp(getenv("LANG"), "C") == 0) unsetenv("LANG");
}

static noreturn void start_command(int starting) {
  struct words command = command_prepare(PLAN, CHANNEL);
  if (!drop_privileges() || dup2(TASK_STDERR, STDERR_FILENO) < 0) command_give_up(CHANNEL, REPORT_NO_SETUP);
  // Until the driver answers, a signal ends it. From then on, only the command reacts to signals.
  command_report(CHANNEL, REPORT_READY, 0);
  char answer;
  if (recv(CHANNEL, &answer, 1, 0) != 1) _exit(EXIT_DRIVER_FAILED);
  close(starting);
  command_start(command, CHANNEL);
}

int launcher_inside(void) {
  if (fcntl(CHANNEL, F_GETFD) < 0) fail(REASON_DRIVER, "the engine has closed the descriptors of the driver");
  for (int file = CHANNEL; file <= PROGRAM; file++) fcntl(file, F_SETFD, FD_CLOEXEC);
  forget_default_locale();
  block_signals();
  signal(SIGCHLD, SIG_DFL);
  prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  int starting[2], status;
  pid_t command = pipe2(starting, O_CLOEXEC) == 0 ? fork() : -1;
  if (command < 0) command_give_up(CHANNEL, REPORT_NO_SETUP);
  if (command == 0) start_command(starting[1]);
  // The first message on the channel is for the child, which closes the pipe when it has read it.
  close(starting[1]);
  uint64_t input = pipe_inode(STDIN_FILENO);
  if (read(starting[0], &(char){0}, 1) != 0 || !relay_serve(CHANNEL, command, &input, drop_privileges, &status)) {
    command_give_up(CHANNEL, REPORT_NO_SETUP);
  }
  command_report(CHANNEL, REPORT_END, status);
  return 0;
}

// MARK: On the node

static int write_plan(const struct launch *launch, char **command) {
  FILE *plan = plan_create();
  if (!launch->has_image_variables) plan_add(plan, PLAN_CLEAR_VARIABLES, "");
  for (size_t i = 0; i < launch->image.variables.count; i++) plan_add(plan, PLAN_VARIABLE, launch->image.variables.items[i]);
  struct words variables = setting_variables();
  for (size_t i = 0; i < variables.count; i++) {
    plan_add(plan, setting_is_default(variables.items[i]) ? PLAN_FALLBACK_VARIABLE : PLAN_VARIABLE, variables.items[i]);
  }
  plan_add(plan, PLAN_FALLBACK_VARIABLE, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  plan_add(plan, PLAN_DIRECTORY, *setting("DIRECTORY") == 0 ? "/" : setting("DIRECTORY"));
  plan_add(plan, PLAN_GROUP, formatted("%d", getpgrp()));
  return plan_finish(plan, command);
}

static noreturn void start_engine(struct launch *launch, int channel, int plan, int messages) {
  setpgid(0, 0);
  // The shutdown of a machine signals every process. The command must get its grace period then.
  block_signals();
  // Through its descriptor, this program runs in the container without a mount.
  int program = open("/proc/self/exe", O_PATH | O_CLOEXEC);
  bool has_files = dup2(channel, CHANNEL) >= 0 && dup2(plan, PLAN) >= 0 && dup2(STDERR_FILENO, TASK_STDERR) >= 0
                   && dup2(program, PROGRAM) >= 0 && dup2(messages, STDERR_FILENO) >= 0;
  if (!has_files) fail(REASON_DRIVER, "cannot pass descriptors to the engine: %s", strerror(errno));
  if (launch->prepare != NULL) launch->prepare();
  words_add_all(&launch->engine, WORDS(formatted("/proc/self/fd/%d", PROGRAM), LAUNCHER_INSIDE_OPTION));
  execv(launch->engine.items[0], launch->engine.items);
  fail(REASON_DRIVER, "cannot start %s: %s", launch->engine.items[0], strerror(errno));
}

static void forward_signal(int signals, int channel) {
  struct signalfd_siginfo received;
  if (read(signals, &received, sizeof received) != sizeof received || received.ssi_signo == SIGCHLD) return;
  if (received.ssi_signo == SIGTERM) command_show_handler(SIGTERM);
  relay_send(channel, &received);
}

/// Until the command starts, this process and all its descendants but one are helpers.
static void report_helpers(void) {
  struct process_tree tree = {0};
  tree_read(&tree);
  pid_t own = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == own;
  tree_select_descendants(&tree);
  uint64_t count = 0;
  TREE_EACH(process, &tree) count += process->is_selected;
  usage_set(USAGE_HELPERS, count);
  usage_publish();
}

/// Serves the container until it reports an end or a failure. `REPORT_READY`: the engine has ended without either.
static struct report await_end(int channel, int plan) {
  struct report last = {REPORT_READY, 0};
  if (recv(channel, &last, sizeof last, 0) != sizeof last || last.kind != REPORT_READY) return last;
  report_helpers();
  sigset_t all;
  sigfillset(&all);
  block_signals();
  struct pollfd files[] = {{channel, POLLIN, 0}, {signalfd(-1, &all, SFD_CLOEXEC), POLLIN, 0}, {exec_listen(), POLLIN, 0}};
  send(channel, "", 1, MSG_NOSIGNAL);
  while (files[0].revents == 0 && (poll(files, 3, -1) >= 0 || errno == EINTR)) {
    if (files[1].revents != 0) forward_signal(files[1].fd, channel);
    if (files[2].revents != 0) relay_send_guest(channel, files[2].fd, plan);
  }
  // If the container has left signals unread, the kernel reports that first.
  while (recv(channel, &last, sizeof last, 0) < 0 && errno == ECONNRESET) continue;
  return last;
}

static void check_mounts(void) {
  struct task_mounts mounts = setting_mounts();
  for (size_t i = 0; i < mounts.count; i++) {
    if (access(mounts.items[i].source, F_OK) == 0) continue;
    fail(REASON_START, "cannot mount %s: %s: check the path on the node", mounts.items[i].source, strerror(errno));
  }
}

noreturn void launcher_run(struct launch launch, char **command) {
  if (*command == NULL) command = launch.image.command.items;
  if (command == NULL) fail(REASON_START, "the image has no command: add one after --");
  check_mounts();
  int plan = write_plan(&launch, command), messages = memfd_create("messages", MFD_CLOEXEC), channel[2];
  bool has_files = messages >= 0 && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel) == 0;
  pid_t engine = has_files ? fork() : -1;
  if (engine < 0) fail(REASON_DRIVER, "cannot start %s: %s", launch.engine.items[0], strerror(errno));
  if (engine == 0) {
    // Only the parent reports failures to the agent.
    unsetenv("REEVE_DRIVER_ERROR");
    start_engine(&launch, channel[1], plan, messages);
  }
  close(channel[1]);
  struct report end = await_end(channel[0], plan);
  int status = 0;
  waitpid(engine, &status, 0);
  if (end.kind == REPORT_END) command_end_like(relay_take_status(end.value));
  if (end.kind != REPORT_READY) command_fail(end, command[0]);
  lseek(messages, 0, SEEK_SET);
  char *message = last_line(read_to_end(messages, NULL));
  fail_if_about_mount(message);
  if (*message == 0) message = WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it has printed no message";
  fail(REASON_DRIVER, "%s has failed: %s: check the image and the mounts", basename(launch.engine.items[0]), message);
}

void launcher_try(char *const *command) {
  struct tool_result result = tool_run(command, false);
  if (result.has_succeeded) return;
  fail(REASON_DRIVER, "%s can't start containers: %s: allow user namespaces on this node", command[0], result.message);
}

int launcher_exec(char **command) { exec_run(command, NULL); }

int launcher_clean(const char *attempt) {
  (void)attempt;
  return 0;
}
