#define _GNU_SOURCE
#include "processes.h"

#include <errno.h>

#include "guard.h"
#include "guests.h"
#include "log.h"
#include "members.h"
#include "user_signals.h"

// A task in its grace period forgets its empty sessions at this interval, because their ids can be reused.
#define SESSIONS_CHECK_MS 500

static struct process_tree tree;
static bool is_current;

void processes_expire(void) { is_current = false; }

static bool has_session(const struct task *task, pid_t session) {
  for (size_t at = 0; at < task->sessions.length; at += sizeof session) {
    if (memcmp(task->sessions.bytes + at, &session, sizeof session) == 0) return true;
  }
  return false;
}

/// Other members either descend from an orphan or the main process, or belong to an engine or the agent.
static void select_orphan(pid_t pid, void *unused) {
  (void)unused;
  struct tree_process *process = tree_find(&tree, pid);
  if (process == NULL || process->parent == 0) return;
  if (process->parent == getpid() || process->parent == guard_pid()) process->is_selected = true;
}

static void select_processes(struct task *task) {
  if (!is_current) tree_read(&tree);
  is_current = true;
  TREE_EACH(process, &tree) {
    process->is_selected = (!task->has_lost_pid && process->session == task->pid) || has_session(task, process->session);
  }
  if (task->group != NULL) members_each(group_name(task->group), select_orphan, NULL);
  tree_select_descendants(&tree);
  guests_deselect(task, &tree, 0);
}

void processes_kill_guests(struct task *task) {
  if (task->guest_count == 0) return;
  tree_read(&tree);
  is_current = true;
  guests_deselect(task, &tree, SIGKILL);
}

/// Selects the processes, and remembers their sessions.
static void track_processes(struct task *task) {
  select_processes(task);
  task->searched_ms = boot_ms();
  task->sessions.length = 0;
  task->survivor = 0;
  pid_t own = getsid(0);
  TREE_EACH(process, &tree) {
    // A new child is in the supervisor's session for a moment.
    if (!process->is_selected || process->session == own || process->session <= 0) continue;
    if (task->survivor == 0) task->survivor = process->pid;
    if (!has_session(task, process->session)) put_bytes(&task->sessions, &process->session, sizeof process->session);
  }
  if (task->state != TASK_RUNNING && task->survivor != 0 && !has_session(task, task->pid)) task->has_lost_pid = true;
}

static void signal_selection(const struct task *task, int number) {
  bool has_main = task->state == TASK_RUNNING;
  // Before the child has made its session there is no such group yet.
  if (has_main && kill(-task->pid, number) != 0 && errno == ESRCH) kill(task->pid, number);
  tree_signal_groups(&tree, number, has_main ? task->pid : 0);
}

static bool runs_driver(const struct task *task) {
  return task->state == TASK_RUNNING && process_is_called(task->pid, "reeve-driver\n");
}

/// Sends a signal through the task's running driver. False: its container isn't detached, or the driver didn't get it.
static bool signal_detached(const struct task *task, int number, enum signal_purpose purpose) {
  char status[8192], owner[32];
  process_read(task->pid, "status", status, sizeof status);
  // The driver must run as the agent's user, because any command could take its name to escape a pause.
  snprintf(owner, sizeof owner, "\nUid:\t%u\t", getuid());
  return strstr(status, owner) != NULL && status_has_signals(status, "\nSigCgt:", SIGNAL_BIT(DETACHED_SIGNAL_CARRIER))
         && sigqueue(task->pid, DETACHED_SIGNAL_CARRIER, (union sigval){.sival_int = purpose | number << 8}) == 0;
}

void processes_stop(struct task *task) {
  processes_kill_guests(task);
  track_processes(task);
  const struct tree_process *first = tree_find(&tree, task->pid);
  if (first != NULL && first->is_stopped && runs_driver(task)) processes_signal(task, SIGCONT);
  else tree_continue(&tree);
  task->is_stopped_by_driver = runs_driver(task)
                               && (signal_detached(task, SIGTERM, PURPOSE_STOP)
                                   || sigqueue(task->pid, SIGTERM, (union sigval){.sival_int = PURPOSE_STOP}) == 0);
  if (task->is_stopped_by_driver) return;
  task->has_wrapped_handler |= tree_has_wrapped_handler(&tree, task->pid);
  // Without a grace period, a handler would be killed halfway.
  if (task->own_grace_ms == 0 && task->grace_ms == 0) signal_selection(task, SIGKILL);
  else if (task->state != TASK_RUNNING || !process_delegate_stop(task->pid)) signal_selection(task, SIGTERM);
}

static void signal_driver(const struct task *task, int number, int value) {
  char status[8192];
  process_read(task->pid, "status", status, sizeof status);
  // The driver blocks signals before it starts the command. Until then, it would die.
  if (status_has_signals(status, "\nSigBlk:", SIGNAL_BIT(number))) sigqueue(task->pid, number, (union sigval){.sival_int = value});
}

void processes_notify(struct task *task, int number, uint8_t target) {
  if (!launch_has_left(task->launch)) return;
  if (runs_driver(task)) {
    if (target == TARGET_NONE) signal_driver(task, number, PURPOSE_WARNING);
    else signal_driver(task, USER_SIGNAL_CARRIER, PURPOSE_USER | number << 8 | target << 16);
    return;
  }
  select_processes(task);
  if (target == TARGET_NONE) tree_warn(&tree, number);
  else tree_signal_target(&tree, task->pid, number, target);
}

static void signal_unselected(pid_t pid, void *number) {
  const struct tree_process *process = tree_find(&tree, pid);
  if (process == NULL || !process->is_selected) kill(pid, *(const int *)number);
}

void processes_signal(struct task *task, int number) {
  select_processes(task);
  // The processes of an engine's container are only in the control group. `group_kill` kills them after the driver.
  if (task->group != NULL && number != SIGKILL) members_each(group_name(task->group), signal_unselected, &number);
  signal_selection(task, number);
  // The driver must run to pass a pause on. It was stopped first, so that it can't start its command after this check.
  if (number != SIGKILL && runs_driver(task) && signal_detached(task, number, PURPOSE_PAUSE)) kill(task->pid, SIGCONT);
}

bool processes_flush(struct task *task) {
  track_processes(task);
  task->flush.inputs = &task->input_inode;
  task->flush.input_count = 1;
  return flush_look(&task->flush, &tree);
}

bool processes_remain(struct task *task) {
  struct tree_process survivor;
  bool is_recent = boot_ms() - task->searched_ms < SESSIONS_CHECK_MS;
  if (!is_recent || !process_describe(task->survivor, &survivor)) track_processes(task);
  return task->survivor != 0;
}
