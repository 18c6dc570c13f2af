// Moves output from a pipe to the end of its file. The kernel does that in one step, so a kill loses nothing.
//
// The kernel locks a pipe while it writes to the file. Much output therefore passes through a second pipe, a "stage".
// The task can then write its next part meanwhile. Stages belong to the guard, so that they outlive a supervisor.
#pragma once

#include <stdbool.h>
#include <stdint.h>

/// A pipe with its file. Only one thread at a time may use it.
struct copy {
  uint64_t attempt;
  int descriptor;       // 1 or 2, as the task sees it
  int pipe, file;
  struct stage *stage;  // NULL: none
  bool has_lost;        // bytes were read, and then couldn't be written
};

/// Creates the stages. Call it before the first supervisor starts.
void copying_prepare(void);

/// Moves the bytes that are in the pipe now. Returns 0, or the errno of a failed write. A later call continues.
/// This blocks while a task splices from a file that doesn't answer into its pipe.
int copy_available(struct copy *copy);

/// Gives up the stage. Its content is lost, unless the last `copy_available` has succeeded.
void copy_leave_stage(struct copy *copy);

/// Takes over the stage that a killed supervisor has used for the same pipe.
void copy_adopt_stage(struct copy *copy);

/// Frees the stages of a killed supervisor that weren't adopted.
void copying_clear_stages(void);
