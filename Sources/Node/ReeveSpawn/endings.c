#define _GNU_SOURCE
#include "endings.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "descriptors.h"
#include "files.h"
#include "groups.h"
#include "guard.h"
#include "guests.h"
#include "inputs.h"
#include "launch.h"
#include "log.h"
#include "process_look.h"
#include "process_tree.h"
#include "processes.h"
#include "protocol.h"
#include "reports.h"
#include "strays.h"
#include "usage.h"
#include "victims.h"

#define DRAIN_LOOK_MIN_MS 1
#define DRAIN_LOOK_MAX_MS 100
#define ADOPTED_LOOK_MS 1000
// The time in which the agent can make room for a task's last output, if the disk is full.
#define OUTPUT_PATIENCE_MS 10000
// `reboot` and service managers send SIGTERM to all processes, and it may reach a task before the supervisor.
// No process can tell why another one has exited. Each result therefore waits for the supervisor's own SIGTERM:
// for a part of the run time, or for the longest time if the status shows a signal.
#define HELD_MAX_MS 500
#define HELD_PART 10
// A part of a shorter run time would hardly protect the task, and the wait costs a message.
#define HELD_FROM_RUN_MS 100
// Further orphans are reaped in the next turn, because a fork bomb never runs out of them.
#define ORPHANS_A_TURN 256

static bool is_shutting_down;
static uint32_t draining, adopted;
static uint32_t awaiting;  // results that are delayed until the supervisor has read its signals
static uint64_t next_look_ms = UINT64_MAX, next_adopted_look_ms = UINT64_MAX;
static uint64_t look_delay_ms = DRAIN_LOOK_MIN_MS;

uint64_t endings_next_look(void) {
  return next_look_ms < next_adopted_look_ms ? next_look_ms : next_adopted_look_ms;
}

// MARK: Exits caused by a shutdown

/// Whether the supervisor has received SIGTERM and hasn't read it yet.
static bool is_term_pending(void) {
  sigset_t pending;
  return sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1;
}

/// Whether an external signal ended the process or one of its children.
static bool shows_signal(int status) {
  int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
  int number = WIFSIGNALED(status) ? WTERMSIG(status) : code > EXIT_SIGNAL_BASE ? code - EXIT_SIGNAL_BASE : 0;
  return number == SIGTERM || number == SIGKILL || number == SIGHUP || number == SIGINT;
}

static uint64_t hold_ms(const struct task *task) {
  if (task->reason != 0 || launch_has_failed(task->launch) || is_shutting_down) return 0;
  uint64_t ran = boot_ms() - task->started_ms;
  if (shows_signal(task->status) || ran / HELD_PART > HELD_MAX_MS) return HELD_MAX_MS;
  if (ran >= HELD_FROM_RUN_MS) return ran / HELD_PART;
  return is_term_pending() ? 1 : 0;
}

void endings_signals_read(void) {
  for (struct task *task = living.first; awaiting > 0 && task != NULL; task = task->next) {
    if (task->tell_at_ms == UINT64_MAX) task->tell_at_ms = 0;
  }
  awaiting = 0;
}

void endings_shut_down(uint8_t reason) {
  is_shutting_down = true;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->state != TASK_DRAINING) continue;
    if (task->reason == 0) task->reason = reason;
    task->tell_at_ms = 0;
  }
  if (draining > 0) next_look_ms = 0;
}

// MARK: Leftover processes

/// Whether a search for strays is worth its cost.
static bool may_have_strays(const struct task *task) {
  return task->searched_ms != 0 || task->is_adopted || task->has_output_files || boot_ms() - task->started_ms >= SHORT_TASK_MS;
}

/// Whether the processes that have outlived the main process may still run. Kills them when their time is over.
static bool continue_grace(struct task *task) {
  bool has_time = task->order_waits || boot_ms() < (task->kill_at_ms != 0 ? task->kill_at_ms : task->tell_at_ms);
  if (task->kill_at_ms != 0) task->ended_us = wall_us();
  if (has_time && !processes_may_search(task)) return true;
  if (processes_remain(task)) {
    if (has_time) return true;
    processes_signal(task, SIGKILL);
    // The death of a wrapper script must not hide that its program was killed.
    if (task->kill_at_ms != 0 && WIFSIGNALED(task->status)) task->status = W_EXITCODE(0, SIGKILL);
  } else if (task->has_wrapped_handler) {
    task->status = status_after_handler(task->status);
  }
  // The search misses processes that are hidden, or that fork and exit quickly.
  task->session_strays = !task->has_lost_pid;
  if (task->session_strays) kill(-task->pid, SIGKILL);
  task->is_spared = false;
  return false;
}

/// Whether filters may still be passing on output. Kills the leftover processes afterwards. See flush.h.
static bool continue_flush(struct task *task) {
  if (task->reason != 0) {
    // A kill command has arrived, so the filters get the grace period instead.
    task->is_flushing = false;
    task->is_spared = true;
    return false;
  }
  if (flush_wait_ms(&task->flush) > 0) return true;
  bool has_unread = false;
  bool has_writer = output_has_writer(&task->output, &has_unread);
  // A filter waits while the disk is full.
  if (has_unread) task->flush.idle_ms = 0;
  // Most tasks leave nothing behind, and must not pay for a snapshot.
  task->has_leftovers = task->has_leftovers || has_writer || task->searched_ms != 0 || kill(-task->pid, 0) == 0
                        || (may_have_strays(task) && has_strays(task->group, task->pid));
  if (task->has_leftovers && processes_flush(task)) return true;
  task->is_flushing = false;
  task->status = flush_status(task->flush.verdict, task->status);
  task->session_strays = task->has_leftovers && !task->has_lost_pid;
  if (task->session_strays) kill(-task->pid, SIGKILL);
  return false;
}

static bool is_gone(struct task *task) {
  if (task->guest_count > 0) return false;
  if (task->is_flushing && continue_flush(task)) return false;
  if (task->is_spared && continue_grace(task)) return false;
  // Don't wait for the leftovers of a missing process, because other parents may reap them at any time.
  if (task->is_missing) return true;
  // Signal 0 only tests for existence. This is safe even if the group is gone and its id was reused.
  if (!task->has_lost_pid && (kill(-task->pid, 0) == 0 || errno != ESRCH)) return false;
  return !processes_kill_rest(task);
}

/// Sets the reason after an OOM kill. Such a task has failed, regardless of its shell's exit code.
static void look_for_killing(struct task *task) {
  enum killing killing = task->group == NULL ? KILLED_NONE : group_killing(task->group);
  if (killing == KILLED_NONE || (task->reason != 0 && task->reason != REASON_GANG_STOPPED)) return;
  task->reason = killing == KILLED_AT_LIMIT ? REASON_OUT_OF_MEMORY : REASON_MACHINE_FULL;
  task->tell_at_ms = 0;
}

/// Stores the last output, and frees the shared memory. False: call again.
static bool settle(struct task *task) {
  enum output_state state = output_finish(&task->output);
  if (!namespaces_give_back(&task->namespaces) || state == OUTPUT_COPYING) return false;
  if (state == OUTPUT_STORED || task->reason != 0) return true;
  if (task->output_due_ms == 0) task->output_due_ms = boot_ms() + OUTPUT_PATIENCE_MS;
  if (boot_ms() < task->output_due_ms && !is_shutting_down) return false;
  task->reason = REASON_OUTPUT_LOST;
  return true;
}

static struct text victim_of(const struct task *task) {
  bool is_short = task->reason == REASON_OUT_OF_MEMORY || task->reason == REASON_MACHINE_FULL;
  // Without a control group, the agent enforces the memory limit, so the kernel has no victim to name.
  if (!is_short || task->group == NULL) return (struct text){0};
  const char *name = victim_in(group_name(task->group));
  return (struct text){(const unsigned char *)name, (uint32_t)strlen(name)};
}

/// Appends a line to the stored error output. The task's pipe could block.
static void tell_of_killed_filter(const struct slot *slot) {
  struct stat found;
  if (fstat(slot->error, &found) != 0) return;
  // On a full disk, only the status tells of the loss.
  if (pwrite(slot->error, FLUSH_KILLED_LINE, strlen(FLUSH_KILLED_LINE), found.st_size) < 0) return;
}

static void finish(struct task *task, struct buffer *out) {
  list_remove(&living, task);
  table_remove_pid(task);
  if (task->is_adopted) adopted--;
  uint8_t step = 0;
  int error = task->launch == NULL ? 0 : launch_finish(task->launch, &step);
  task->launch = NULL;
  free((void *)task->spawn.bytes);
  task->spawn = (struct text){0};
  struct slot *slot = task->slot;
  struct text killed = victim_of(task);
  usage_complete(task);
  input_end(task->attempt, &task->input);
  output_close(&task->output);
  group_give_back(&task->group);
  if (error != 0) {
    report_failure(task, error, step, (struct text){(const unsigned char *)slot->path, (uint32_t)strlen(slot->path)}, out);
    slot_release(slot, true);
    return;
  }
  if (task->flush.verdict != FLUSH_NO_VERDICT) tell_of_killed_filter(slot);
  struct slot_use use = slot_look(slot);
  uint64_t most = task->output_most;
  if (most > 0 && (use.stdout_size > most || use.stderr_size > most)) slot_trim(slot, most);
  report_end(task, &use, killed, out);
  slot_release(slot, use.stdout_size == 0 && use.stderr_size == 0 && !use.touched && !use.has_temporary_files);
}

/// Reports the results of draining tasks that have no processes left.
static void drain(struct buffer *out) {
  if (draining == 0) return;
  uint64_t now = boot_ms(), next = UINT64_MAX;
  bool is_any_left = false;
  processes_expire();
  for (struct task *task = living.first, *following; task != NULL; task = following) {
    following = task->next;
    if (task->state != TASK_DRAINING) continue;
    if (!task->is_gone) {
      task->is_gone = is_gone(task);
      if (task->is_gone) look_for_killing(task);
    }
    if (!task->is_gone || !settle(task)) {
      is_any_left = true;
      continue;
    }
    // On a busy machine, the delay can expire before the supervisor has read its signal.
    if (task->tell_at_ms != 0 && task->tell_at_ms <= now && is_term_pending()) {
      awaiting++;
      task->tell_at_ms = UINT64_MAX;
    }
    if (task->tell_at_ms > now) {
      if (!task->is_reported_gone) report_gone(task, out);
      if (task->tell_at_ms < next) next = task->tell_at_ms;
      continue;
    }
    draining--;
    finish(task, out);
    // Its slot and control group keep their descriptors for the next task.
    descriptors_restore_reserve();
  }
  if (!is_any_left) look_delay_ms = DRAIN_LOOK_MIN_MS;
  else if (now + look_delay_ms < next) next = now + look_delay_ms;
  next_look_ms = next;
}

// MARK: Reaping

/// Kills the other processes at the exit of the main process, unless they get a grace period or a flush.
static void kill_or_spare_rest(struct task *task, bool died_of_term) {
  // In a shutdown, SIGTERM may reach a wrapper script before the supervisor. See HELD_MAX_MS.
  task->is_spared = !task->is_stopped_by_driver && (task->kill_at_ms != 0 || task->order_waits || died_of_term);
  task->is_flushing = !task->is_spared && task->reason == 0;
  if (task->is_spared || task->is_flushing) return;
  // No member can escape this by forking.
  kill(-task->pid, SIGKILL);
  if (!may_have_strays(task)) return;
  // The shared list of strays may be older than this exit, so `is_gone` searches again.
  task->session_strays = true;
  kill_strays(task->group, task->pid);
}

/// Records the exit of a task's main process, and starts draining the task.
static void note_exit(struct task *task, int status) {
  task->status = status;
  task->ended_us = wall_us();
  task->state = TASK_DRAINING;
  uint64_t hold = hold_ms(task);
  task->tell_at_ms = hold == 0 ? 0 : boot_ms() + hold;
  draining++;
}

/// Reaps an exited child, which is the main process of a task or a leftover process.
static void reap(const siginfo_t *info) {
  pid_t pid = info->si_pid;
  struct task *task = table_find_pid(pid);
  bool is_main = task != NULL && task->state == TASK_RUNNING;
  bool is_guest = guests_task(pid) != NULL;
  if (is_guest) {
    task = guests_task(pid);
    kill(-pid, SIGKILL);
    strays_expire();
    kill_strays(task->group, pid);
  } else if (is_main) {
    processes_kill_guests(task);
    // This precedes the reaping, because the zombie still reserves the id of its process group.
    kill_or_spare_rest(task, info->si_code == CLD_KILLED && info->si_status == SIGTERM);
  } else {
    task = table_find_pid(getsid(pid));
  }
  struct reaped reaped;
  if (!guard_reap(info, &reaped)) return;
  if (task != NULL) usage_add(task, &reaped.used);
  if (is_guest) guests_end(pid, reaped.status);
  if (is_main) note_exit(task, reaped.status);
}

/// Handles a process that the guard has reaped.
static void take_reaped(const struct reaped *reaped) {
  struct task *task = table_find_pid(reaped->pid);
  bool is_main = task != NULL && task->is_adopted && task->state == TASK_RUNNING;
  if (!is_main) task = table_find_pid(reaped->session);
  if (task == NULL || !task->is_adopted) return;
  usage_add(task, &reaped->used);
  if (!is_main) return;
  task->is_missing = false;
  kill_or_spare_rest(task, WIFSIGNALED(reaped->status) && WTERMSIG(reaped->status) == SIGTERM);
  note_exit(task, reaped->status);
}

void endings_reap(struct buffer *out) {
  processes_expire();
  int orphans = 0;
  while (orphans < ORPHANS_A_TURN) {
    siginfo_t info = {0};
    if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) break;
    orphans += table_find_pid(info.si_pid) == NULL;
    reap(&info);
  }
  if (orphans == ORPHANS_A_TURN) kill(getpid(), SIGCHLD);
  drain(out);
}

void endings_take_reaped(struct buffer *out) {
  processes_expire();
  for (struct reaped reaped; guard_take(&reaped);) take_reaped(&reaped);
  drain(out);
}

// MARK: Adopted tasks

void endings_adopt(struct task *task) {
  task->is_adopted = task->session_strays = true;
  adopted++;
  next_adopted_look_ms = boot_ms() + ADOPTED_LOOK_MS;
}

/// Finds adopted tasks that exited without a report from the guard.
/// The guard may have been killed too. Or the previous supervisor got the exit, but was killed before recording it.
static void look_for_adopted(uint64_t now) {
  next_adopted_look_ms = adopted == 0 ? UINT64_MAX : now + ADOPTED_LOOK_MS;
  processes_expire();
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (!task->is_adopted || task->state != TASK_RUNNING) continue;
    struct process_look look = process_look(task->pid);
    bool is_there = guard_pid() == 0 ? look.runs : look.parent == guard_pid();
    if (!is_there && task->is_missing) {
      struct reaped reaped = {0};
      if (guard_recall(task->pid, &reaped)) usage_add(task, &reaped.used);
      else if (task->reason == 0) task->reason = REASON_UNKNOWN;
      kill_or_spare_rest(task, false);
      note_exit(task, reaped.status);
      next_look_ms = now;
    }
    task->is_missing = !is_there;
  }
}

void endings_look(uint64_t now, struct buffer *out) {
  if (next_adopted_look_ms <= now) look_for_adopted(now);
  if (next_look_ms <= now) {
    look_delay_ms = look_delay_ms * 2 < DRAIN_LOOK_MAX_MS ? look_delay_ms * 2 : DRAIN_LOOK_MAX_MS;
    drain(out);
  }
}
