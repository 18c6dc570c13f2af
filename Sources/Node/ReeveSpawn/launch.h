// Starts the program of a SPAWN frame.
//
// The child shares the supervisor's memory until execve. Unlike vfork and posix_spawn, the supervisor doesn't wait for that.
// Otherwise a busy machine would start only one task per pass through the kernel's run queue.
// Only the child touches the paths that a user has chosen, because their file system may not answer.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "buffer.h"
#include "groups.h"
#include "pins.h"
#include "protocol.h"

struct launch;

/// The user and groups that a task runs as.
struct account {
  uint32_t user, group_count, groups[GROUPS_MAX];  // no group: the task runs as the supervisor's user
  bool is_for_files;                               // only for opening files; the program runs as the supervisor's user
};

/// The fields of a SPAWN frame. The strings point into the receive buffer.
struct command {
  uint64_t attempt;
  struct text frame;                     // the whole body
  struct text slot, directory, tag;
  struct limits limits;
  uint64_t time_ms, output;              // 0: no limit
  uint32_t grace_ms;                     // LIMIT_GRACE
  uint8_t reason;
  struct account account;
  bool own_tmp, own_shm;
  struct pins pins;
  uint8_t input;                         // enum input
  uint32_t umask_plus_one;               // 0: the supervisor's umask
  struct text output_file, error_file;   // empty: the slot's
  bool appends;                          // append to these files instead of truncating them
  struct reader arguments, environment;  // the list items, without the count
  uint32_t argument_count, environment_count;
  size_t bytes;                          // an upper bound for all strings with terminators
};

struct launch_result {
  pid_t pid;  // 0: it failed
  int error;
  uint8_t step;
};

/// Saves the limit of open files for tasks, and raises the supervisor's own.
/// `fork_plainly` is for memory checkers, because they can't follow a child that shares memory.
void launch_prepare(bool fork_plainly);

/// The setup of a child: its descriptors, the files for joining its control group, and its rights.
struct surroundings {
  int work, input, output, error;  // no input: -1
  int namespace;     // its mount namespace; -1: that of the supervisor
  int ipc;           // its IPC namespace; -1: that of the supervisor
  bool is_guest;     // it needs no `work`, and shares no memory with the supervisor. See guests.h
  bool has_group;
  int doors[HIERARCHIES_MAX];  // see `hierarchy_door`
  struct account account;
  bool own_tmp;
  struct pins pins;
  pid_t *birth;      // receives the child's pid before the child runs
};

/// Starts `command`. `*owner` points to the launch, and is set to NULL some time after a successful execve.
struct launch_result launch(const struct command *command, const struct surroundings *around, struct launch **owner);

/// Whether the child has stopped sharing the supervisor's memory. `launch` is the owner's pointer and may be NULL.
bool launch_has_left(const struct launch *launch);

/// Whether the child failed to execute the program. `launch` is the owner's pointer and may be NULL.
bool launch_has_failed(const struct launch *launch);

/// Releases a launch whose child has been reaped. `launch` must not be NULL.
/// Returns the errno that kept the child from executing the program. 0: execve succeeded, or the child died before it.
int launch_finish(struct launch *launch, uint8_t *step);
