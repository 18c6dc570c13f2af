// From a SPAWN frame to a running program.
//
// The child shares the supervisor's memory until it has become the program, and the supervisor does not wait for that:
// on a busy machine waiting (as vfork and posix_spawn do) starts one task per turn of the scheduler's run queue.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "buffer.h"
#include "groups.h"
#include "pins.h"
#include "protocol.h"

struct launch;

/// Who a task runs as.
struct account {
  uint32_t user, group_count, groups[GROUPS_MAX];  // no group: as the supervisor
  bool is_for_files;                               // the program itself runs as the supervisor
};

/// The parts of a SPAWN frame; they point into what was received.
struct command {
  uint64_t attempt;
  struct text slot, directory, tag;
  struct limits limits;
  uint64_t time_ms, output;              // 0: no limit
  uint32_t grace_ms;                     // of the order that ends it after that time
  uint8_t reason;
  struct account account;
  bool own_tmp;
  struct pins pins;
  uint8_t input;                         // enum input
  struct text output_file, error_file;   // empty: the slot's
  bool appends;                          // to these files
  struct reader arguments, environment;  // the items alone
  uint32_t argument_count, environment_count;
  size_t bytes;                          // an upper bound for all strings with terminators
};

struct launch_result {
  pid_t pid;  // 0: it failed
  int error;
  uint8_t step;
};

/// Notes the limits that tasks are to run under, and raises the supervisor's own. `fork_plainly` is for memory
/// checkers, which do not follow a child that shares memory.
void launch_prepare(bool fork_plainly);

/// What a child gets from the supervisor: four descriptors, the file that lets it into its control group, and its rights.
struct surroundings {
  int work, input, output, error;  // no input: -1
  const char *door;  // in each hierarchy; NULL: none
  struct account account;
  bool own_tmp;
  struct pins pins;
  pid_t *birth;      // gets the child's pid before that runs
};

/// Starts `command`. `*owner` points to the launch until the child has become the program; then it turns NULL.
struct launch_result launch(const struct command *command, const struct surroundings *around, struct launch **owner);

/// Whether the child doesn't share the supervisor's memory any more; for an owner, which may be NULL.
bool launch_has_left(const struct launch *launch);

/// Whether the child could not become the program; for an owner, which may be NULL.
bool launch_has_failed(const struct launch *launch);

/// Why the child could not become the program (0: it did, or died before). For an owner that is not NULL when the
/// child has been reaped.
int launch_finish(struct launch *launch, uint8_t *step);
