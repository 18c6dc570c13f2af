// The options of the sanitized programs. Variables can't carry them, because tasks and daemons get their own.
#include <unistd.h>

// The programs free little, because they are short-lived.
#define OPTIONS "detect_leaks=0:handle_abort=1"

/// A report goes to a file, so that those of daemons are found, too. In a container, it goes to standard error.
///
/// The sanitizer calls this function before it is ready.
__attribute__((no_sanitize("address"))) const char *__asan_default_options(void) {
  if (access(REPORTS, W_OK) != 0) return OPTIONS;
  return OPTIONS ":log_exe_name=1:log_path=" REPORTS "/report:external_symbolizer_path=" SYMBOLIZER;
}

const char *__ubsan_default_options(void) { return "print_stacktrace=1"; }
