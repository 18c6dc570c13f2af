// Replaces a function of the C library within this program, because of the way in which Dispatch calls it.
#define _GNU_SOURCE
// Otherwise the headers would define `vsyslog` themselves.
#undef _FORTIFY_SOURCE
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

/// Drops the message that each thread of Dispatch logs without root. Such a thread only keeps the usual priority.
__attribute__((visibility("hidden"))) void vsyslog(int priority, const char *format, va_list arguments) {
  if (strstr(format, "Failed to set thread priority") != NULL) return;
  char text[1024];
  vsnprintf(text, sizeof text, format, arguments);
  syslog(priority, "%s", text);
}
