#define _GNU_SOURCE
#include "usage_report.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LINE_BYTES_MAX 40

static const char *const names[USAGE_FIGURE_COUNT] = {
    "detached", "helpers", "processes", "cpu-micros", "memory-bytes", "peak-bytes", "read-bytes", "written-bytes", "final-size",
};
static uint64_t values[USAGE_FIGURE_COUNT];
static bool is_set[USAGE_FIGURE_COUNT];

void usage_set(enum usage_figure figure, uint64_t value) {
  values[figure] = value;
  is_set[figure] = true;
}

void usage_raise(enum usage_figure figure, uint64_t value) { usage_set(figure, value > values[figure] ? value : values[figure]); }

void usage_publish(void) {
  static int file = -1;
  const char *path = getenv("REEVE_DRIVER_USAGE");
  if (file < 0 && path != NULL) file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
  char text[USAGE_FIGURE_COUNT * LINE_BYTES_MAX];
  size_t length = 0;
  // With a fixed width, the text never shrinks, so one write replaces it.
  for (int i = 0; i < USAGE_FIGURE_COUNT; i++) {
    if (is_set[i]) length += (size_t)sprintf(text + length, "%s %20" PRIu64 "\n", names[i], values[i]);
  }
  if (file >= 0 && pwrite(file, text, length, 0) < 0) return;
}
