// Standard input of tasks: files named after their attempts in `input`, below the node's directory. The agent creates them.
#pragma once

#include <stdint.h>

/// Kinds of standard input, as in LIMIT_INPUT.
enum input { INPUT_NONE, INPUT_FILE, INPUT_PIPE };

/// Opens the input for a task. `*hold` gets the writing end of a pipe: the task waits for more as long as it is open.
/// The guard holds it too. Otherwise a task would take the death of the supervisor for the end of its input.
/// Returns -1 with errno on failure.
int input_open(uint64_t attempt, enum input kind, int *hold);

/// Opens the writing end again for a task of an earlier supervisor. Returns -1 if its input has ended, or isn't a pipe.
int input_adopt(uint64_t attempt);

/// Closes the writing end, and sets `*hold` to -1.
void input_end(uint64_t attempt, int *hold);
