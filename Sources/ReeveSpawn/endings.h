// How tasks end: their processes are reaped, what is left of them is killed, and then the agent hears of it.
//
//   running ──the main process is reaped──▶ draining ──nothing of it is left──▶ ended
#pragma once

#include "buffer.h"
#include "table.h"

/// Reaps what has exited. Ends go to the exits file, and to `out`.
void tasks_reap(struct buffer *out);

/// Takes in what the guard has reaped, when it can be read.
void endings_take_reaped(struct buffer *out);

/// A task of the supervisor before this one. The guard reaps it.
void endings_adopt(struct task *task);

/// Releases the ends that have waited for a pending signal. Call `tasks_reap` afterwards.
void endings_signals_read(void);

/// The node shuts down: what has just failed may have failed for that.
void endings_shut_down(uint8_t reason);

/// Has another look at what is slow to go.
void endings_look(uint64_t now, struct buffer *out);

/// When `endings_look` wants to be called again, on the boot clock in ms; UINT64_MAX: no need.
uint64_t endings_next_look(void);
