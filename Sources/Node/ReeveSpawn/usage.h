// Measures the resource usage of tasks.
#pragma once

#include <sys/resource.h>

#include "buffer.h"
#include "table.h"

/// Adds the usage of a reaped process to its task.
void usage_add(struct task *task, const struct rusage *found);

/// Adds the usage that only the task's control group has counted. Call it after the last process has exited.
void usage_complete(struct task *task);

/// Samples all living tasks and appends a USAGE frame.
void usage_put_all(struct buffer *out);
