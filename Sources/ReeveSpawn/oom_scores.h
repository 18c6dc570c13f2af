// Tasks without a limit of memory are killed first when their node has none left. The kernel goes by the scores of processes.
#pragma once

#include <stdint.h>

#include "table.h"

/// Gives a task that has just started the highest score, unless it is short.
void oom_scores_expect(struct task *task);

/// Gives a task the supervisor's own score, as it has a limit now.
void oom_scores_reset(struct task *task);

void oom_scores_tick(uint64_t now);

/// When `oom_scores_tick` wants to be called again, on the boot clock in ms; UINT64_MAX: no need.
uint64_t oom_scores_next_tick(void);
