// Functions that replace those of the C library within this program, because of the way in which Dispatch calls them.
#define _GNU_SOURCE
// Otherwise the headers would define `vsyslog` themselves.
#undef _FORTIFY_SOURCE
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#define OWN __attribute__((visibility("hidden")))

// MARK: The system's log

/// Drops the message that each thread of Dispatch logs without root. Such a thread only keeps the usual priority.
OWN void vsyslog(int priority, const char *format, va_list arguments) {
  if (strstr(format, "Failed to set thread priority") != NULL) return;
  char text[1024];
  vsnprintf(text, sizeof text, format, arguments);
  syslog(priority, "%s", text);
}

// MARK: Timers

// Dispatch sets absolute times of the monotonic clocks. libfaketime adds its offset to them, and `Task.sleep` never returns.
// The timers get the remaining time instead.

// Dispatch creates its timers early. A timer with a higher descriptor stays absolute.
#define DESCRIPTORS_MAX 4096
#define SECOND_NS 1000000000

/// The clock of each descriptor. 0 is CLOCK_REALTIME, whose timers must follow a change of the clock.
static atomic_uchar clocks[DESCRIPTORS_MAX];

OWN int timerfd_create(clockid_t clock, int flags) {
  int file = (int)syscall(SYS_timerfd_create, clock, flags);
  if (file >= 0 && file < DESCRIPTORS_MAX) clocks[file] = (unsigned char)clock;
  return file;
}

/// The time until `end`. It is never 0, because that would stop the timer.
static struct timespec time_until(struct timespec end, clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  struct timespec left = {end.tv_sec - now.tv_sec, end.tv_nsec - now.tv_nsec};
  if (left.tv_nsec < 0) left = (struct timespec){left.tv_sec - 1, left.tv_nsec + SECOND_NS};
  return left.tv_sec < 0 || (left.tv_sec == 0 && left.tv_nsec == 0) ? (struct timespec){0, 1} : left;
}

OWN int timerfd_settime(int file, int flags, const struct itimerspec *wanted, struct itimerspec *old) {
  struct itimerspec setting = *wanted;
  clockid_t clock = file >= 0 && file < DESCRIPTORS_MAX ? clocks[file] : CLOCK_REALTIME;
  int is_set = setting.it_value.tv_sec != 0 || setting.it_value.tv_nsec != 0;
  if (flags == TFD_TIMER_ABSTIME && clock != CLOCK_REALTIME && is_set) {
    setting.it_value = time_until(setting.it_value, clock);
    flags = 0;
  }
  return (int)syscall(SYS_timerfd_settime, file, flags, &setting, old);
}
