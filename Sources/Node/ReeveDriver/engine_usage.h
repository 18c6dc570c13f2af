// Measures the processes in an engine's container, which aren't descendants of the supervisor.
#pragma once

#include <dirent.h>
#include <sys/resource.h>

/// Reports the current usage. `processes` is the container's own /proc.
void engine_usage_sample(DIR *processes);

/// Reports the usage of all processes after their end.
void engine_usage_finish(const struct rusage *used);
