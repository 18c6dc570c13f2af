// Records this supervisor's tasks in the exits file, so that the next supervisor knows them.
#pragma once

#include "table.h"

/// Reads the records of earlier supervisors, and restores the unacknowledged results.
/// Running tasks are adopted if this supervisor replaces a killed one.
/// In all other cases they are killed, because their results could not be collected.
void ledger_load(void);

/// Records the state of a task. Flush it before creating the process, because otherwise the task might start twice.
void ledger_begin(const struct task *task);

/// Records the task's pid and start time.
void ledger_start(const struct task *task);

/// Records the task's kill command.
void ledger_order(const struct task *task);

/// Forgets an ended attempt, because the agent has acknowledged its result.
void ledger_forget(uint64_t attempt);
