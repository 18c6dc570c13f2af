// Handles the end of tasks: reaps their processes, kills leftover processes, and then reports to the agent.
//
//   running ──the main process is reaped──▶ draining ──no process is left──▶ ended
//
// If a task is being stopped, its leftover processes are killed only at the end of the grace period.
// Otherwise its filters may finish: see flush.h.
#pragma once

#include "buffer.h"
#include "table.h"

/// Reaps exited children. Results go to the exits file and to `out`.
void endings_reap(struct buffer *out);

/// Handles the processes that the guard has reaped. Call it when `guard_file` is readable.
void endings_take_reaped(struct buffer *out);

/// Starts to watch a task of the previous supervisor. The guard reaps its processes.
void endings_adopt(struct task *task);

/// Releases the results that were delayed for a pending signal. Call `endings_reap` afterwards.
void endings_signals_read(void);

/// Gives `reason` to draining tasks that the node's shutdown may have ended, and stops delaying results.
void endings_shut_down(uint8_t reason);

/// Checks draining and adopted tasks again, if a check is due.
void endings_look(uint64_t now, struct buffer *out);

/// The time of the next call of `endings_look`, in ms on the boot clock. UINT64_MAX: no call is needed.
uint64_t endings_next_look(void);
