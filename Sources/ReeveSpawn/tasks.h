// The attempts that this supervisor knows: running ones, and ended ones until the agent has acknowledged them.
//
//   running ──the main process is reaped──▶ draining ──nothing of it is left──▶ ended ──FORGET──▶ (gone)
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"
#include "launch.h"
#include "table.h"

/// Starts an attempt and says so in `out`; says what is known of it if it is known already.
void tasks_spawn(const struct command *command, struct buffer *out);

/// Gives what runs another tag, and those limits of its group that the command has.
void tasks_change(const struct command *command);

/// Sends a signal to a task and its group. It is no order to end: what ends for it ends by itself.
void tasks_signal(uint64_t attempt, uint8_t number);

/// Ends the standard input of a task, which was a pipe.
void tasks_end_input(uint64_t attempt);

/// Notes a kill order. It is carried out by `tasks_carry_out_orders`, once the order is on disk.
void tasks_order_kill(uint64_t attempt, uint8_t reason, uint32_t grace_ms);
void tasks_carry_out_orders(struct buffer *out);

/// Orders all to end, for REASON_SHUTDOWN or, where it isn't certain that the node shuts down, REASON_UNKNOWN. Nothing is started
/// from here on.
void tasks_shut_down(uint32_t grace_ms, uint8_t reason);

/// The reason; 0: it goes on.
uint8_t tasks_shutting_down(void);

/// Goes on with a task of the supervisor before this one.
void tasks_adopt(struct task *task);

/// Nothing of the task is left in its control group.
void tasks_leave_group(struct task *task);

/// Carries out what is due: KILL after a grace, another look at what is slow to go.
void tasks_tick(struct buffer *out);

/// When `tasks_tick` wants to be called again, on the boot clock in ms; UINT64_MAX: no need.
uint64_t tasks_next_tick(void);

bool tasks_none_running(void);
