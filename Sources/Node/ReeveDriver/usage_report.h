// The file `REEVE_DRIVER_USAGE`, in which a driver corrects the supervisor's measurements.
#pragma once

#include <stdint.h>

enum usage_figure {
  USAGE_DETACHED,  // 1: the supervisor can't see the task's processes
  USAGE_HELPERS,   // the number of the driver's own processes
  USAGE_PROCESSES,
  USAGE_CPU_MICROS,
  USAGE_MEMORY_BYTES,
  USAGE_PEAK_BYTES,
  USAGE_READ_BYTES,
  USAGE_WRITTEN_BYTES,
  USAGE_FINAL_SIZE,  // the answer to `size` at the end of the command
  USAGE_FIGURE_COUNT,
};

void usage_set(enum usage_figure figure, uint64_t value);

/// Sets a figure, unless it is already higher.
void usage_raise(enum usage_figure figure, uint64_t value);

/// Writes all figures that were set.
void usage_publish(void);
