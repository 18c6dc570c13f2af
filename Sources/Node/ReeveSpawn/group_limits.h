// Writes the limits of a control group, in both versions.
//
// `*known` is the value that the kernel has. It is written only if it changes. A limit that this host lacks counts as set.
// False, with errno: the kernel has rejected the value.
#pragma once

#include "hierarchies.h"

// The range of weights that both versions can express, in thousandths of a core.
#define CPU_WEIGHT_MIN 10
#define CPU_WEIGHT_MAX 100000

bool limit_memory(const char *group, uint64_t *known, uint64_t bytes);
bool limit_cpu_weight(const char *group, uint64_t *known, uint64_t millis);
bool limit_cpu_time(const char *group, uint64_t *known, uint64_t millis);
bool limit_processes(const char *group, uint64_t *known, uint64_t count);
