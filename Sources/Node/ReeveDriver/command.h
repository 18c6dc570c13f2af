// The start and the end of a task's command, which are the same for all engines.
//
// The driver writes a plan into a file in memory. A copy of this program in the container follows the plan, becomes the
// command, and reports failures over a socket.
#pragma once

#include <stdio.h>
#include <stdnoreturn.h>

#include "text.h"

/// The plan is a list of strings. The first character of each says its meaning.
enum plan_step {
  PLAN_ARGUMENT = 'A',
  PLAN_CLEAR_VARIABLES = 'C',
  PLAN_DIRECTORY = 'D',
  PLAN_FALLBACK_VARIABLE = 'F',
  PLAN_GROUP = 'G',
  PLAN_UMASK = 'U',
  PLAN_VARIABLE = 'V',
};

/// A message from the container.
struct report {
  enum report_kind { REPORT_READY, REPORT_NO_SETUP, REPORT_NO_DIRECTORY, REPORT_NO_COMMAND, REPORT_END } kind;
  int value;  // the command's wait status at its end, or `errno` after a failure
};

// MARK: In the driver

FILE *plan_create(void);

void plan_add(FILE *plan, enum plan_step step, const char *text);

/// Adds the command, which ends with NULL. Returns the descriptor of the plan.
int plan_finish(FILE *plan, char *const *command);

/// Sends this process's standard streams and a plan. False, with errno: that failed.
bool command_send(int connection, int plan);

/// Explains why `program` hasn't started, and exits as a shell would.
noreturn void command_fail(struct report failure, const char *program);

/// Gives a blocked signal an empty handler, which the supervisor can see.
///
/// A handler for SIGTERM tells it that an exit with 0 may be the answer to a shutdown.
void command_show_handler(int number);

/// Ends this process with the wait status of the command.
noreturn void command_end_like(int status);

// MARK: In the container

void command_report(int channel, enum report_kind kind, int value);

/// Reports a failure with `errno`, and exits.
noreturn void command_give_up(int channel, enum report_kind kind);

/// Takes over the streams of `command_send`, and returns the plan.
int command_receive(int connection);

/// Follows a plan, and returns its command. Signals get their default actions, but stay blocked.
struct words command_prepare(int plan, int channel);

/// Unblocks all signals, and becomes the command.
noreturn void command_start(struct words command, int channel);
