// Lines for DIR/spawn.log, and the two clocks.
#pragma once

#include <stdint.h>

void note(const char *format, ...) __attribute__((format(printf, 1, 2)));
void die(const char *format, ...) __attribute__((format(printf, 1, 2), noreturn));

/// Monotonic time since boot, for deadlines.
uint64_t boot_ms(void);
/// Wall-clock time, for display.
uint64_t wall_us(void);
