#define _GNU_SOURCE
#include "failure.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define MESSAGE_BYTES_MAX 1024

struct failure_style failure = {.program = "reeve-step", .exit_code = EXIT_MEMBER_FAILED};

void note_for_agent(const char *reason, const char *message) {
  int file = failure.file == NULL ? -1 : open(failure.file, O_WRONLY | O_CREAT | O_TRUNC, 0600);
  if (file < 0) return;
  dprintf(file, "%s %s\n", reason, message);
  close(file);
}

noreturn void fail(const char *format, ...) {
  char message[MESSAGE_BYTES_MAX];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  note_for_agent(failure.reason, message);
  dprintf(STDERR_FILENO, "%s: error: %s\n", failure.program, message);
  _exit(failure.exit_code);
}

void print_warning(const char *format, ...) {
  char message[MESSAGE_BYTES_MAX];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  dprintf(STDERR_FILENO, "%s: warning: %s\n", failure.program, message);
}
