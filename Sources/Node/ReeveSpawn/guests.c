#define _GNU_SOURCE
#include "guests.h"

#include <sched.h>
#include <stdarg.h>

#include "descriptors.h"
#include "ledger.h"
#include "log.h"
#include "unix_sockets.h"
#include "victims.h"

// The answer of a driver to a command that it lacks.
#define EXIT_NOT_SUPPORTED 64

struct guest {
  struct guest *next;
  struct task *task;
  struct launch *launch;
  pid_t pid;
  int errors;  // the agent's connection for its standard error
};

static struct guest *guests;

__attribute__((format(printf, 2, 3))) static void explain(int errors, const char *format, ...) {
  char text[256];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  send(errors, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT);
}

static int connect_to_agent(struct text name) {
  char text[SOCKET_NAME_MAX + 1];
  snprintf(text, sizeof text, "%.*s", (int)name.length, name.bytes);
  int file = socket_open(".", text, SOCK_STREAM | SOCK_NONBLOCK, SOCKET_CONNECTS);
  if (file >= 0) fcntl(file, F_SETFL, 0);
  return file;
}

/// NULL: the task can have another guest.
static const char *obstacle(const struct task *task, const struct command *command) {
  if (task == NULL || task->state != TASK_RUNNING) return "the task has ended";
  if (task->reason != 0 || task->order_waits || task->kill_at_ms != 0) return "the task is being stopped";
  if (command == NULL) return "the node's supervisor has restarted since the task began";
  // A program that keeps the supervisor's rights must not run in a namespace that the task can choose.
  if (command->own_tmp && command->account.is_for_files) return "the task's driver can't use a private /tmp";
  if (task->guest_count >= GUESTS_MAX) return "too many commands run in the task";
  if (task->group != NULL && !group_has_room(task->group)) return "the task's user has too many processes on the node";
  return descriptors_restore_reserve() ? NULL : "the node has too few file descriptors";
}

static struct launch_result start(struct guest *guest, struct command *command, int stream) {
  struct task *task = guest->task;
  struct surroundings around = {.is_guest = true, .input = stream, .output = stream, .error = guest->errors};
  around.account = command->account;
  around.birth = &guest->pid;
  // The task may have been resized since its SPAWN.
  around.pins.any = sched_getaffinity(task->pid, sizeof around.pins.mask, (cpu_set_t *)around.pins.mask) == 0;
  command->output_file = command->error_file = (struct text){0};
  if (command->own_tmp) {
    char path[40];
    snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)task->pid);
    if ((around.namespace = open(path, O_RDONLY | O_CLOEXEC)) < 0) return (struct launch_result){.error = errno};
  } else {
    around.namespace = namespaces_mount(task->namespaces);
  }
  around.ipc = namespaces_ipc(task->namespaces);
  around.has_group = task->group != NULL;
  bool can_join = !around.has_group || group_files_open_doors(group_files_of(task->group), around.doors);
  struct launch_result result = can_join ? launch(command, &around, &guest->launch) : (struct launch_result){.error = errno};
  if (around.has_group) group_files_trim(group_files_of(task->group));
  if (command->own_tmp) close(around.namespace);
  return result;
}

/// Returns the answer to ENTER. A new guest keeps `errors`.
static int32_t admit(struct task *task, struct command *command, int stream, int errors) {
  const char *problem = obstacle(task, command);
  if (problem != NULL) {
    explain(errors, "%s\n", problem);
    return ENTER_REFUSED;
  }
  // Until execve, the task may still have the node's /tmp and all processors.
  if (!launch_has_left(task->launch)) return ENTER_TOO_EARLY;
  // Earlier victims with the mark of guests belong to this task itself, or to a former one.
  if (task->guest_count == 0 && task->group != NULL) victims_take_guests(group_name(task->group));
  struct guest *guest = must_allocate(sizeof *guest);
  *guest = (struct guest){.next = guests, .task = task, .errors = errors};
  struct launch_result result = start(guest, command, stream);
  if (result.pid == 0) {
    explain(errors, "cannot create a process: %s\n", strerror(result.error));
    free(guest);
    return ENTER_REFUSED;
  }
  guest->pid = result.pid;
  guests = guest;
  task->guest_count++;
  return guest->pid;
}

void guests_start(struct task *task, struct command *command, struct text socket_name) {
  int stream = connect_to_agent(socket_name), errors = stream < 0 ? -1 : connect_to_agent(socket_name);
  if (errors < 0) {
    note("task not entered reason=\"%s\"", strerror(errno));
  } else {
    int32_t answer = admit(task, command, stream, errors);
    send(stream, &answer, sizeof answer, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (answer <= 0) close(errors);
  }
  if (stream >= 0) close(stream);
}

void guests_deselect(const struct task *task, struct process_tree *tree, int number) {
  for (const struct guest *guest = guests; guest != NULL; guest = guest->next) {
    if (guest->task == task) tree_deselect(tree, guest->pid, number);
  }
}

static struct guest **link_to(pid_t pid) {
  struct guest **link = &guests;
  while (*link != NULL && (*link)->pid != pid) link = &(*link)->next;
  return link;
}

struct task *guests_task(pid_t pid) {
  const struct guest *guest = *link_to(pid);
  return guest == NULL ? NULL : guest->task;
}

/// Keeps the OOM kills of guests out of the task's result. A kill that the kernel's log doesn't explain still counts.
static void excuse_kills(struct task *task) {
  unsigned count = task->group == NULL ? 0 : victims_take_guests(group_name(task->group));
  if (count == 0) return;
  group_excuse_kills(task->group, count);
  if (task->state == TASK_RUNNING) ledger_begin(task);
}

void guests_end(pid_t pid, int status) {
  struct guest **link = link_to(pid), *guest = *link;
  uint8_t step = 0;
  int error = guest->launch == NULL ? 0 : launch_finish(guest->launch, &step);
  if (guest->task->reason != 0) {
    explain(guest->errors, "\nthe task is being stopped\n");
  } else if (guest->task->state != TASK_RUNNING) {
    explain(guest->errors, "\nthe task has ended\n");
  } else if (error != 0) {
    explain(guest->errors, "cannot %s: %s\n", step == STEP_DIRECTORY ? "enter the task's directory" : "start a process", strerror(error));
  } else if (status == W_EXITCODE(EXIT_NOT_SUPPORTED, 0)) {
    explain(guest->errors, "\nthe task's driver lacks the command exec\n");
  }
  close(guest->errors);
  excuse_kills(guest->task);
  guest->task->guest_count--;
  *link = guest->next;
  free(guest);
}
