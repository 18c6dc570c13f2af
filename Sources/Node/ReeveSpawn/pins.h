// The processors on which a task may run. Without any, the kernel chooses.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "groups.h"

#define PROCESSORS_MAX 4096
#define WORD_BITS (8 * sizeof(unsigned long))

/// A CPU mask in the format of sched_setaffinity(2).
struct pins {
  bool any;
  unsigned long mask[PROCESSORS_MAX / WORD_BITS];
};

/// Adds a processor by its number plus 1. The mask has room for every number that the kernel uses.
static inline void pins_add(struct pins *pins, uint64_t value) {
  if (value == 0 || value > PROCESSORS_MAX) return;
  pins->any = true;
  pins->mask[(value - 1) / WORD_BITS] |= 1ul << (value - 1) % WORD_BITS;
}

/// Pins all threads of a running task. Without a control group, only the threads of its main process are pinned.
void pins_change(const struct pins *pins, const struct group *group, pid_t leader);
