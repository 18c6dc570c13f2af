#define _GNU_SOURCE
#include "failure.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "../ReeveSpawn/process_tree.h"

// Engines put whole stack traces into some errors.
#define MESSAGE_MAX 2048

static int error_file = -1;
static void (*undo_work)(void);
static bool is_silent;

void failure_prepare(void) {
  const char *path = getenv("REEVE_DRIVER_ERROR");
  if (error_file >= 0 || path == NULL) return;
  // The driver may be root, and the directory the user's. So links aren't followed, and a pipe isn't waited for.
  error_file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
}

void failure_silence(void) { is_silent = true; }

void failure_undo_with(void (*undo)(void)) { undo_work = undo; }

void failure_note(const char *reason, const char *message) {
  failure_prepare();
  // Users see both the report and the task's output, so the message goes to only one of them.
  bool is_reported = error_file >= 0 && dprintf(error_file, "%s %s\n", reason, message) > 0;
  if (!is_reported && *message != 0) dprintf(STDERR_FILENO, "%s\n", message);
}

noreturn void fail(const char *reason, const char *format, ...) {
  if (is_silent) _exit(EXIT_DRIVER_FAILED);
  is_silent = true;
  char message[MESSAGE_MAX];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  // The agent takes the last line as the message.
  for (char *at = message; *at != 0; at++) {
    if (*at == '\n' || *at == '\r') *at = ' ';
  }
  fflush(stdout);
  failure_note(reason, message);
  if (undo_work != NULL) undo_work();
  _exit(EXIT_DRIVER_FAILED);
}

noreturn void end_by_signal(int number) {
  // A core file of the driver would be of no use.
  prctl(PR_SET_DUMPABLE, 0);
  signal(number, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  sigprocmask(SIG_UNBLOCK, &only, NULL);
  raise(number);
  _exit(EXIT_SIGNAL_BASE + number);
}
