// Sets `oom_score_adj`, so that the kernel first kills tasks without a memory limit when the node runs out of memory.
#pragma once

#include <stdint.h>

#include "table.h"

/// Schedules the highest score for a task that has just started. Very short tasks end before they get it.
void oom_scores_expect(struct task *task);

/// Gives a task the supervisor's own score, because the task has a memory limit now.
void oom_scores_reset(struct task *task);

void oom_scores_tick(uint64_t now);

/// The time of the next call of `oom_scores_tick`, in ms on the boot clock. UINT64_MAX: no call is needed.
uint64_t oom_scores_next_tick(void);
