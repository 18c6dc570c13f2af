// The attempts that this supervisor knows: running ones, and ended ones until the agent has acknowledged them.
//
//   running ──the main process is reaped──▶ draining ──no process is left──▶ ended ──FORGET──▶ (gone)
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"
#include "launch.h"
#include "table.h"

/// Starts an attempt and reports it in `out`. A known attempt is only reported again.
/// With a `kill_reason`, the attempt was killed while it waited. It then ends without a process.
void tasks_spawn(const struct command *command, const uint8_t *kill_reason, struct buffer *out);

/// Replaces the tag of a running task, and applies the limits and pins that `command` contains.
void tasks_change(const struct command *command);

/// Sends a signal as SIGNAL in protocol.h describes. This is not a kill command, so a resulting exit has no reason.
void tasks_signal(uint64_t attempt, uint8_t number, uint8_t target);

/// Closes the pipe that is a task's standard input.
void tasks_end_input(uint64_t attempt);

/// Records a kill command. `tasks_carry_out_orders` writes it to disk and then carries it out.
void tasks_order_kill(uint64_t attempt, uint8_t reason, uint32_t grace_ms);
void tasks_carry_out_orders(struct buffer *out);

/// Issues a kill command for every task, and refuses new tasks from now on.
/// `reason` is REASON_SHUTDOWN, or REASON_UNKNOWN if it isn't certain that the node is shutting down.
void tasks_shut_down(uint32_t grace_max_ms, uint8_t reason);

/// The reason of the shutdown. 0: the supervisor is not shutting down.
uint8_t tasks_shutting_down(void);

/// Adopts a task of the previous supervisor.
void tasks_adopt(struct task *task);

/// Does the timed work: output trimming, OOM scores, time limits, SIGKILL after a grace, and checks of draining tasks.
void tasks_tick(struct buffer *out);

/// The time of the next call of `tasks_tick`, in ms on the boot clock. UINT64_MAX: no call is needed.
uint64_t tasks_next_tick(void);

bool tasks_none_running(void);
