// Finds and signals all processes of a task: its session, the orphans in its control group, and their descendants.
//
// A task remembers the sessions of these processes. So they are still found after their parents have exited.
// A task with a control group is searched only there, so that the processes of other tasks cost it nothing.
// If the main process is reeve-driver, only it gets stops and warnings. It passes them on, and leaves out its engine.
#pragma once

#include "table.h"

/// Starts a series of calls of the other functions. Its tasks without a control group share one snapshot of /proc.
void processes_expire(void);

/// Kills the guests and their descendants. See guests.h.
void processes_kill_guests(struct task *task);

/// Kills the guests, and sends SIGTERM to all other processes except filters. See flush.h.
void processes_stop(struct task *task);

/// Signals a `signal_target`. Without one, it signals the processes that handle the signal.
void processes_notify(struct task *task, int number, uint8_t target);

/// Sends SIGKILL, SIGSTOP or SIGCONT to all processes. A detached container gets the last two through its driver.
void processes_signal(struct task *task, int number);

/// Whether the task's user has time left for searches. Ask before each call of `processes_remain` that can wait.
bool processes_may_search(struct task *task);

/// Calls `flush_look` for the leftover processes, if their user has time left.
bool processes_flush(struct task *task);

/// Whether any process still runs. After `processes_stop`, try to call it at least once a second.
bool processes_remain(struct task *task);

/// Kills the strays and the members of the control group. False: none is left. Otherwise call it again.
bool processes_kill_rest(struct task *task);
