// Records this supervisor's tasks in the exits file, so that the next supervisor knows them.
#pragma once

#include "table.h"

/// Reads the records of earlier supervisors into `living` and `ended`.
void ledger_load(void);

/// Completes a loaded task in `living` from its RECORD_TASK. If the record is invalid, the task gets no slot.
void ledger_restore(struct task *task);

/// Records the boot to which the following records belong.
void ledger_boot(void);

/// Records the state of a task. Flush it before creating the process, because otherwise the task might start twice.
void ledger_begin(const struct task *task);

/// Records the task's pid and start time.
void ledger_start(const struct task *task);

/// Records the task's kill command.
void ledger_order(const struct task *task);

/// Records that the next supervisor needn't know an attempt.
void ledger_acknowledge(uint64_t attempt);

/// Forgets an ended attempt, because the agent has acknowledged its result.
void ledger_forget(uint64_t attempt);
