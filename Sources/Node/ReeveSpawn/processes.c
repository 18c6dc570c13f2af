#define _GNU_SOURCE
#include "processes.h"

#include <errno.h>

#include "budgets.h"
#include "guard.h"
#include "guests.h"
#include "log.h"
#include "members.h"
#include "strays.h"
#include "user_signals.h"

// A task in its grace period forgets its empty sessions at this interval, because their ids can be reused.
#define SESSIONS_CHECK_MS 500

static struct process_tree machine_tree, group_tree;
static struct process_tree *tree;  // the one of them that `read_tree` has chosen
static uint64_t series = 1, machine_series;
static struct budget *budgets;

// MARK: Snapshots

void processes_expire(void) {
  series++;
  strays_expire();
}

static void append_pid(pid_t pid, void *pids) { put_bytes(pids, &pid, sizeof pid); }

/// Sorts a buffer of `pid_t`, and drops duplicates. Returns their number.
static size_t sort_pids(struct buffer *pids) {
  size_t count = pids_sort((pid_t *)pids->bytes, pids->length / sizeof(pid_t));
  pids->length = count * sizeof(pid_t);
  return count;
}

static int compare_processes(const void *left, const void *right) {
  return tree_compare(&((const struct tree_process *)left)->pid, right);
}

static void append_new_member(pid_t pid, void *pids) {
  if (tree_find(&group_tree, pid) == NULL) append_pid(pid, pids);
}

static void add_new_members(const struct group *group) {
  struct buffer pids = {0};
  members_each(group_name(group), append_new_member, &pids);
  size_t count = sort_pids(&pids);
  for (size_t i = 0; i < count; i++) tree_add(&group_tree, ((const pid_t *)pids.bytes)[i]);
  free(pids.bytes);
  if (count > 0) qsort(group_tree.items, group_tree.count, sizeof *group_tree.items, compare_processes);
}

/// False: the main process runs outside the control group. It hasn't joined yet, or `systemd-run --scope` has moved it.
static bool read_group(const struct task *task) {
  group_tree.count = 0;
  add_new_members(task->group);
  // A listed process may have forked and exited before it was read.
  add_new_members(task->group);
  tree_link(&group_tree);
  if (task->state != TASK_RUNNING || tree_find(&group_tree, task->pid) != NULL) return true;
  return !process_describe(task->pid, &(struct tree_process){0});
}

static void read_tree(const struct task *task) {
  tree = task->group != NULL && read_group(task) ? &group_tree : &machine_tree;
  if (tree == &group_tree || machine_series == series) return;
  tree_read(&machine_tree);
  machine_series = series;
}

// MARK: Selecting

static bool has_session(const struct task *task, pid_t session) {
  size_t count = task->sessions.length / sizeof session;
  return count > 0 && bsearch(&session, task->sessions.bytes, count, sizeof session, pids_compare) != NULL;
}

/// Whether the process group of an exited main process still exists. It can have processes outside the control group.
static bool has_process_group(const struct task *task) {
  if (task->group == NULL || task->state == TASK_RUNNING || task->has_lost_pid || task->is_missing) return false;
  return kill(-task->pid, 0) == 0;
}

/// Other members either descend from an orphan or the main process, or belong to an engine or the agent.
static void select_orphan(pid_t pid, void *unused) {
  (void)unused;
  struct tree_process *process = tree_find(tree, pid);
  if (process == NULL || process->parent == 0) return;
  if (process->parent == getpid() || process->parent == guard_pid()) process->is_selected = true;
}

static void select_processes(struct task *task) {
  read_tree(task);
  TREE_EACH(process, tree) {
    process->is_selected = (!task->has_lost_pid && process->session == task->pid) || has_session(task, process->session);
  }
  if (task->group != NULL) members_each(group_name(task->group), select_orphan, NULL);
  tree_select_descendants(tree);
  guests_deselect(task, tree, 0);
}

void processes_kill_guests(struct task *task) {
  if (task->guest_count == 0) return;
  read_tree(task);
  guests_deselect(task, tree, SIGKILL);
}

/// Selects the processes, and remembers their sessions.
static void track_processes(struct task *task) {
  select_processes(task);
  task->searched_ms = boot_ms();
  task->sessions.length = 0;
  task->survivor = 0;
  pid_t own = getsid(0);
  TREE_EACH(process, tree) {
    // A new child is in the supervisor's session for a moment.
    if (!process->is_selected || process->session == own || process->session <= 0) continue;
    if (task->survivor == 0) task->survivor = process->pid;
    append_pid(process->session, &task->sessions);
  }
  sort_pids(&task->sessions);
  if (task->state == TASK_RUNNING || task->survivor == 0) return;
  if (!has_session(task, task->pid) && !has_process_group(task)) task->has_lost_pid = true;
}

// MARK: Signalling

/// The ID of the command's process group. 0: that group is gone.
static pid_t leader_of(const struct task *task) { return task->state == TASK_RUNNING || has_process_group(task) ? task->pid : 0; }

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
         && sigqueue(task->pid, DETACHED_SIGNAL_CARRIER, (union sigval){.sival_int = purpose | number << CARRIED_NUMBER_SHIFT}) == 0;
}

void processes_stop(struct task *task) {
  processes_kill_guests(task);
  track_processes(task);
  const struct tree_process *first = tree_find(tree, task->pid);
  if (first != NULL && first->is_stopped && runs_driver(task)) processes_signal(task, SIGCONT);
  else tree_continue(tree);
  task->is_stopped_by_driver = runs_driver(task)
                               && (signal_detached(task, SIGTERM, PURPOSE_STOP)
                                   || sigqueue(task->pid, SIGTERM, (union sigval){.sival_int = PURPOSE_STOP}) == 0);
  if (task->is_stopped_by_driver) return;
  task->has_wrapped_handler |= tree_has_wrapped_handler(tree, task->pid);
  // Without a grace period, a handler would be killed halfway.
  if (task->own_grace_ms == 0 && task->grace_ms == 0) {
    tree_signal_groups(tree, SIGKILL, leader_of(task));
    return;
  }
  if (task->state == TASK_RUNNING && process_delegate_stop(task->pid)) return;
  flush_stop_writers(tree, leader_of(task));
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
    else signal_driver(task, USER_SIGNAL_CARRIER, PURPOSE_USER | number << CARRIED_NUMBER_SHIFT | target << CARRIED_TARGET_SHIFT);
    return;
  }
  select_processes(task);
  if (target == TARGET_NONE) tree_warn(tree, number);
  else tree_signal_target(tree, task->pid, number, target);
}

static void signal_unselected(pid_t pid, void *number) {
  const struct tree_process *process = tree_find(tree, pid);
  if (process == NULL || !process->is_selected) kill(pid, *(const int *)number);
}

void processes_signal(struct task *task, int number) {
  select_processes(task);
  // The processes of an engine's container are only in the control group. `group_kill` kills them after the driver.
  if (task->group != NULL && number != SIGKILL) members_each(group_name(task->group), signal_unselected, &number);
  tree_signal_groups(tree, number, leader_of(task));
  // The driver must run to pass a pause on. It was stopped first, so that it can't start its command after this check.
  if (number != SIGKILL && runs_driver(task) && signal_detached(task, number, PURPOSE_PAUSE)) kill(task->pid, SIGCONT);
}

// MARK: Repeated searches

static void charge_search(const struct task *task, uint64_t start_us) {
  if (task->group != NULL) budget_charge(budget_of(&budgets, task->slot->owner), budget_cpu_us() - start_us);
}

bool processes_may_search(struct task *task) {
  // Such a task is known only by its sessions, whose ids could be reused during a pause.
  if (task->group == NULL) return true;
  if (budget_allows(budget_of(&budgets, task->slot->owner), series)) return true;
  // Without a search, only this shows that the pid may be reused.
  if (task->state != TASK_RUNNING && !has_process_group(task)) task->has_lost_pid = true;
  return false;
}

bool processes_flush(struct task *task) {
  if (!processes_may_search(task)) {
    flush_skip_look(&task->flush);
    return true;
  }
  uint64_t start_us = budget_cpu_us();
  track_processes(task);
  task->flush.inputs = &task->input_inode;
  task->flush.input_count = 1;
  bool has_time = flush_look(&task->flush, tree);
  charge_search(task, start_us);
  return has_time;
}

bool processes_remain(struct task *task) {
  uint64_t start_us = budget_cpu_us();
  struct tree_process survivor;
  bool is_recent = boot_ms() - task->searched_ms < SESSIONS_CHECK_MS;
  if (!is_recent || !process_describe(task->survivor, &survivor)) track_processes(task);
  charge_search(task, start_us);
  return task->survivor != 0 || has_process_group(task);
}

bool processes_kill_rest(struct task *task) {
  // The first round never waits.
  if (task->is_dying && !processes_may_search(task)) return true;
  uint64_t start_us = budget_cpu_us();
  if (task->session_strays) task->session_strays = kill_strays(task->group, task->pid);
  // The control group also contains processes that have left the session.
  bool has_members = task->group != NULL && group_kill(task->group);
  task->is_dying = has_members || task->session_strays;
  if (task->is_dying) charge_search(task, start_us);
  return task->is_dying;
}
