// Runs a task in an engine's container, and stands in for its command towards the supervisor.
#pragma once

/// Returns the exit code of the command. If a signal kills the command, this process ends with the same signal.
int engine_run(const char *image, char **command);

/// The verb `exec`.
int engine_exec(char **command);
