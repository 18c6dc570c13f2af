#define _GNU_SOURCE
#include "tasks.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "endings.h"
#include "exits.h"
#include "groups.h"
#include "guard.h"
#include "hierarchies.h"
#include "inputs.h"
#include "ledger.h"
#include "log.h"
#include "oom_scores.h"
#include "processes.h"
#include "protocol.h"
#include "reports.h"
#include "signal_queue.h"
#include "table.h"

// The interval for trimming output. In between, a task's output can exceed its limit.
#define TRIM_EVERY_MS 1000
// The interval for following the processes of a task in its grace period.
#define TRACK_EVERY_MS 1000

static uint8_t shutdown_reason;
static uint32_t orders_waiting;
static uint64_t next_kill_ms = UINT64_MAX, next_trim_ms = UINT64_MAX;

uint8_t tasks_shutting_down(void) { return shutdown_reason; }
bool tasks_none_running(void) { return living.count == 0; }
uint64_t tasks_next_tick(void) {
  uint64_t next = next_kill_ms < next_trim_ms ? next_kill_ms : next_trim_ms;
  if (oom_scores_next_tick() < next) next = oom_scores_next_tick();
  if (signal_queue_next_tick() < next) next = signal_queue_next_tick();
  if (outputs_next_tick() < next) next = outputs_next_tick();
  return next < endings_next_look() ? next : endings_next_look();
}

// MARK: Starting

void tasks_end_input(uint64_t attempt) {
  struct task *task = table_find(attempt);
  if (task != NULL) input_end(task->attempt, &task->input);
}

/// Creates the process, in its control group.
static struct launch_result start_limited(struct task *task, const struct command *command, struct surroundings around) {
  const struct limits *limits = &command->limits;
  bool is_limited = limits->memory + limits->cpu + limits->cpu_most + limits->processes > 0 && hierarchy_count > 0;
  if (is_limited) task->group = group_take(limits);
  around.has_group = task->group != NULL && group_files_open_doors(group_files_of(task->group), around.doors);
  struct launch_result result = {.error = errno, .step = STEP_FORK};
  // Without its group, a task could harm other users, and with too much memory also the tasks of its own user.
  bool may_run = task->group != NULL ? around.has_group : !is_limited || (limits->memory == 0 && command->account.group_count == 0);
  // Without the filter, the numbers in its variables would name the GPUs of other tasks.
  may_run &= around.has_group || limits->denied.count == 0;
  if (around.has_group && !group_has_room(task->group)) {
    result.error = EUSERS;
  } else if (may_run) {
    // This comes before the record, so that a recorded attempt without a pid in the guard's memory has no process.
    around.birth = guard_expect(task->attempt);
    ledger_begin(task);
    exits_flush();
    result = launch(command, &around, &task->launch);
  }
  if (task->group != NULL) group_files_trim(group_files_of(task->group));
  if (result.pid == 0) group_give_back(&task->group);
  return result;
}

static struct launch_result start(struct task *task, const struct command *command) {
  struct surroundings around = {.work = task->slot->work, .input = -1};
  around.account = command->account;
  around.own_tmp = command->own_tmp;
  around.pins = command->pins;
  uint32_t owner = command->account.group_count > 0 ? command->account.user : geteuid();
  int pipes[2];
  if (!slot_give(task->slot, owner) || !output_open(&task->output, task->attempt, task->slot, owner, pipes)) {
    return (struct launch_result){.error = errno, .step = STEP_SLOT};
  }
  around.output = pipes[0];
  around.error = pipes[1];
  task->namespaces = namespaces_take(owner, command->own_shm);
  around.namespace = namespaces_mount(task->namespaces);
  around.ipc = namespaces_ipc(task->namespaces);
  if (command->input != INPUT_NONE) around.input = input_open(task->attempt, command->input, &task->input);
  struct launch_result result = {.error = errno, .step = STEP_SLOT};
  if (command->input == INPUT_NONE || around.input >= 0) result = start_limited(task, command, around);
  if (command->input == INPUT_PIPE) task->input_inode = pipe_inode(around.input);
  if (around.input >= 0) close(around.input);
  close(pipes[0]);
  close(pipes[1]);
  return result;
}

static void set_tag(struct task *task, const struct command *command) {
  free(task->tag);
  task->tag_length = command->tag.length;
  task->tag = must_allocate(command->tag.length + 1);
  memcpy(task->tag, command->tag.bytes, command->tag.length);
}

static void set_time_limit(struct task *task, const struct command *command) {
  if (command->time_ms == 0 || command->time_ms >= UINT64_MAX - task->started_ms) return;
  task->over_at_ms = task->started_ms + command->time_ms;
  task->over_reason = command->reason;
}

/// Schedules the task's time limit and the trimming of its output.
static void watch(const struct task *task) {
  if (task->over_at_ms > 0 && task->over_at_ms < next_kill_ms) next_kill_ms = task->over_at_ms;
  if (task->output_most > 0 && next_trim_ms == UINT64_MAX) next_trim_ms = boot_ms() + TRIM_EVERY_MS;
}

void tasks_change(const struct command *command) {
  struct task *task = table_find(command->attempt);
  if (task == NULL || task->state != TASK_RUNNING) return;
  set_tag(task, command);
  bool had_memory_limit = task->group != NULL && group_limits_memory(task->group);
  if (task->group != NULL && !group_change(task->group, &command->limits)) {
    note("some limits not changed attempt=%llu reason=\"%s\"", (unsigned long long)task->attempt, strerror(errno));
  }
  if (command->limits.memory > 0 && !had_memory_limit) oom_scores_reset(task);
  if (command->pins.any) pins_change(&command->pins, task->group, task->pid);
  set_time_limit(task, command);
  watch(task);
  ledger_begin(task);
}

static void end_unstarted(struct task *task, uint8_t reason, struct buffer *out) {
  struct slot *slot = task->slot;
  task->reason = reason;
  task->status = W_EXITCODE(0, SIGTERM);
  task->ended_us = task->started_us;
  report_end(task, &(struct slot_use){0}, (struct text){0}, out);
  slot_release(slot, false);
}

void tasks_spawn(const struct command *command, const uint8_t *kill_reason, struct buffer *out) {
  struct task *task = table_find(command->attempt);
  if (task != NULL) {
    report(task, out);
    return;
  }
  task = table_add(command->attempt);
  set_tag(task, command);

  int error = ESHUTDOWN;
  uint8_t step = STEP_FORK;
  task->slot = shutdown_reason != 0 ? NULL : slot_take(command->slot, &error, &step);
  if (task->slot == NULL) {
    report_failure(task, error, step, command->slot, out);
    return;
  }
  task->started_us = wall_us();
  task->started_ms = boot_ms();
  if (kill_reason != NULL) {
    end_unstarted(task, *kill_reason, out);
    return;
  }
  set_time_limit(task, command);
  task->own_grace_ms = command->grace_ms;
  task->output_most = command->output;
  task->has_output_files = command->output_file.length + command->error_file.length > 0;
  struct launch_result result = start(task, command);
  if (result.pid == 0) {
    input_end(task->attempt, &task->input);
    output_close(&task->output);
    namespaces_give_back(&task->namespaces);
    slot_release(task->slot, true);
    report_failure(task, result.error, result.step, command->slot, out);
    return;
  }
  task->pid = result.pid;
  task->spawn = (struct text){memcpy(must_allocate(command->frame.length), command->frame.bytes, command->frame.length), command->frame.length};
  watch(task);
  // A task without any limits keeps its score, because the agent then leaves memory entirely to the kernel.
  if (command->limits.memory == 0 && command->limits.cpu > 0) oom_scores_expect(task);
  table_add_pid(task);
  list_add(&living, task);
  ledger_start(task);
  report(task, out);
}

void tasks_adopt(struct task *task) {
  task->input = input_adopt(task->attempt);
  task->input_inode = pipe_inode(task->input);
  // Without a reader, the task's next write fails. It must then run again.
  if (!output_adopt(&task->output, task->attempt, task->slot) && task->reason == 0) task->reason = REASON_UNKNOWN;
  table_add_pid(task);
  endings_adopt(task);
  watch(task);
  if (task->group != NULL && !group_limits_memory(task->group)) oom_scores_expect(task);
  if (task->reason == 0) return;
  // The previous supervisor may not have carried out the kill command.
  task->order_waits = true;
  orders_waiting++;
}

// MARK: Killing

void tasks_order_kill(uint64_t attempt, uint8_t reason, uint32_t grace_ms) {
  struct task *task = table_find(attempt);
  if (task == NULL || !task_takes_signals(task)) return;
  task->grace_ms = grace_ms;
  if (!task->order_waits) orders_waiting++;
  task->order_waits = true;
  if (task->reason != 0) return;
  task->reason = reason;
  ledger_order(task);
}

void tasks_signal(uint64_t attempt, uint8_t number, uint8_t target) {
  struct task *task = table_find(attempt);
  if (task == NULL || !task_takes_signals(task) || number == 0 || number >= NSIG) return;
  bool is_for_all = target == 0 && (number == SIGSTOP || number == SIGCONT || number == SIGKILL);
  if (!is_for_all) {
    signal_queue_add(task, number, target);
    return;
  }
  // Earlier signals go first.
  signal_queue_serve();
  processes_signal(task, number);
}

static void watch_grace(const struct task *task, uint64_t now) {
  uint64_t next = task->kill_at_ms < now + TRACK_EVERY_MS ? task->kill_at_ms : now + TRACK_EVERY_MS;
  if (next < next_kill_ms) next_kill_ms = next;
}

void tasks_carry_out_orders(struct buffer *out) {
  if (orders_waiting == 0) return;
  exits_flush();
  // Reap first, so that a task that has already exited keeps its own status. It still gets the kill command's reason.
  endings_reap(out);
  processes_expire();
  uint64_t now = boot_ms();
  for (struct task *task = living.first; task != NULL && orders_waiting > 0; task = task->next) {
    if (!task->order_waits) continue;
    task->order_waits = false;
    orders_waiting--;
    if (!task_takes_signals(task)) continue;
    // Many programs give up at a second SIGTERM, or start to write their state again.
    if (task->kill_at_ms == 0) processes_stop(task);
    uint64_t kill_at = now + task->grace_ms;
    // A second kill command may shorten the grace, but never lengthen it.
    if (task->kill_at_ms == 0 || kill_at < task->kill_at_ms) task->kill_at_ms = kill_at;
    watch_grace(task, now);
  }
  orders_waiting = 0;
}

void tasks_shut_down(uint32_t grace_max_ms, uint8_t reason) {
  if (shutdown_reason == REASON_SHUTDOWN) return;
  if (shutdown_reason == 0) note("shutting down tasks=%u", living.count);
  for (struct task *task = living.first; task != NULL; task = task->next) {
    uint32_t grace_ms = task->own_grace_ms < grace_max_ms ? task->own_grace_ms : grace_max_ms;
    if (shutdown_reason == 0) tasks_order_kill(task->attempt, reason, grace_ms);
    else if (task->reason == shutdown_reason) task->reason = reason;
  }
  shutdown_reason = reason;
  endings_shut_down(reason);
}

// MARK: Deadlines

/// Kills the tasks that have exceeded their time limit. A connected agent has normally done so already.
static void end_those_over(uint64_t now, struct buffer *out) {
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->over_at_ms == 0 || task->over_at_ms > now) continue;
    task->over_at_ms = 0;
    if (task->reason == 0) tasks_order_kill(task->attempt, task->over_reason, task->own_grace_ms);
  }
  tasks_carry_out_orders(out);
}

static void kill_overdue(uint64_t now) {
  next_kill_ms = UINT64_MAX;
  processes_expire();
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->state != TASK_RUNNING) continue;
    if (task->over_at_ms != 0 && task->over_at_ms < next_kill_ms) next_kill_ms = task->over_at_ms;
    if (task->kill_at_ms == 0) continue;
    if (task->kill_at_ms <= now) {
      task->kill_at_ms = 0;
      processes_signal(task, SIGKILL);
    } else {
      if (processes_may_search(task)) processes_remain(task);
      watch_grace(task, now);
    }
  }
}

static void trim_output(uint64_t now) {
  next_trim_ms = UINT64_MAX;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->output_most == 0) continue;
    slot_trim(task->slot, task->output_most);
    next_trim_ms = now + TRIM_EVERY_MS;
  }
}

void tasks_tick(struct buffer *out) {
  uint64_t now = boot_ms();
  if (next_trim_ms <= now) trim_output(now);
  outputs_tick(now);
  oom_scores_tick(now);
  if (next_kill_ms <= now) {
    endings_reap(out);
    end_those_over(now, out);
    kill_overdue(now);
  }
  endings_look(now, out);
}
