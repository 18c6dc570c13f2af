// Reports errors and warnings to the user and to the agent.
#pragma once

#include <stdnoreturn.h>

#define EXIT_MEMBER_FAILED 125
#define EXIT_NOT_STARTED 127
#define REASON_EXIT_CODE "exit-code"
#define REASON_START "could-not-start"
#define REASON_DATA "data-missing"
#define REASON_LOST "node-lost"

/// The way in which `fail` reports.
extern struct failure_style {
  const char *program;
  int exit_code;
  const char *file, *reason;  // for the agent. NULL: only standard error gets the message
} failure;

void note_for_agent(const char *reason, const char *message);
noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void print_warning(const char *format, ...) __attribute__((format(printf, 1, 2)));
