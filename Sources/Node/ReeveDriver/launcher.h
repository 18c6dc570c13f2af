// Runs a command through an engine that is a child process: bwrap, ch-run or apptainer.
//
// Engines die of signals, report a signal as an exit code, and use the same exit codes as commands. So the engine gets a
// process group of its own and starts this program again, which starts the command and reports its end:
//
//   driver (the task's group) -> engine -> reeve-driver --inside -> command (the task's group again)
#pragma once

#include <stdnoreturn.h>

#include "image_store.h"

#define LAUNCHER_INSIDE_OPTION "--inside"

struct launch {
  /// The engine and its options. The launcher appends the program for the container.
  struct words engine;
  /// Runs in the engine's process just before the engine does. May be NULL.
  void (*prepare)(void);
  struct stored_image image;
  /// Whether the engine sets the variables of the image.
  bool has_image_variables;
};

/// Runs `command`, or the image's own command if it is empty. Ends as the command ends.
noreturn void launcher_run(struct launch launch, char **command);

/// The part that runs in the container.
int launcher_inside(void);

/// Fails with an explanation if the last word of `command` can't run in a container. For the verb `check`.
void launcher_try(char *const *command);

/// The verb `exec`. A guest is in the task's control group already, because it descends from the driver.
int launcher_exec(char **command);

/// The verb `clean` for engines whose containers end with their processes. The supervisor kills those.
int launcher_clean(const char *attempt);
