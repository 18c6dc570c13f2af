// Messages to the agent about tasks.
#pragma once

#include "buffer.h"
#include "slots.h"
#include "table.h"

/// Appends STARTED for a task, or its stored result if it has ended.
void report(const struct task *task, struct buffer *out);

/// Appends WELCOME, followed by the unacknowledged results.
void report_all(struct buffer *out);

/// Appends GONE for a task without processes whose result is delayed.
void report_gone(struct task *task, struct buffer *out);

/// Marks `task` as ended, and appends its result to the exits file and to `out`. The turn flushes the file first.
/// `killed` names a process that the OOM killer killed.
void report_end(struct task *task, const struct slot_use *use, struct text killed, struct buffer *out);

/// Like `report_end`, for a task whose program was never executed.
void report_failure(struct task *task, int error, uint8_t step, struct text slot, struct buffer *out);

/// The bytes of STARTED frames appended since the last `starts_said`.
size_t starts_unsaid(void);
void starts_said(void);
