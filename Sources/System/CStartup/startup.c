#include "CStartup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <syslog.h>
#include <unistd.h>

/// Part of Swift's standard library, which has no header for it.
extern void _swift_stdlib_overrideUnsafeArgvArgc(char **arguments, int count) __attribute__((weak));

static void open_standard_streams(void) {
  for (int file = 0; file < 3; file++) {
    if (fcntl(file, F_GETFD) >= 0 || errno != EBADF) continue;
    // `open` returns the lowest free descriptor, which is `file`. Without /dev/null, any file can occupy it.
    if (open("/dev/null", O_RDWR) < 0) (void)open("/", O_RDONLY);
  }
}

/// glibc keeps twice the size of the largest freed block. With `mallopt`, this limit would no longer rise.
static void keep_freed_memory(void) {
  void *volatile block = malloc(4 << 20);
  free(block);
}

/// Without root, each thread of Dispatch logs that it keeps the usual priority. LIBDISPATCH_LOG=stderr still shows its notices.
static void drop_notices_of_dispatch(void) { setlogmask(LOG_UPTO(LOG_DEBUG) & ~LOG_MASK(LOG_NOTICE)); }

/// glibc passes the arguments of `main` to constructors. Priority 101 makes this constructor run first.
__attribute__((constructor(101))) static void begin(int count, char **arguments) {
  open_standard_streams();
  keep_freed_memory();
  drop_notices_of_dispatch();
  if (_swift_stdlib_overrideUnsafeArgvArgc != NULL) _swift_stdlib_overrideUnsafeArgvArgc(arguments, count);
}
