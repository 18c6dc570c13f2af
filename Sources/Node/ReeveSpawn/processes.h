// Finds and signals all processes of a task: its session, the orphans in its control group, and their descendants.
//
// A task remembers the sessions of these processes. So they are still found after their parents have exited.
// If the main process is reeve-driver, only it gets stops and warnings. It passes them on, and leaves out its engine.
#pragma once

#include "table.h"

/// Discards the snapshot of /proc. Call it before a series of the other functions, which share one snapshot.
void processes_expire(void);

/// Kills the guests and their descendants. See guests.h.
void processes_kill_guests(struct task *task);

/// Kills the guests, and sends SIGTERM to all other processes.
void processes_stop(struct task *task);

/// Signals a `signal_target`. Without one, it signals the processes that handle the signal.
void processes_notify(struct task *task, int number, uint8_t target);

/// Sends SIGKILL, SIGSTOP or SIGCONT to all processes. A detached container gets the last two through its driver.
void processes_signal(struct task *task, int number);

/// Calls `flush_look` for the leftover processes.
bool processes_flush(struct task *task);

/// Whether any process still runs. After `processes_stop`, call it at least once a second.
bool processes_remain(struct task *task);
