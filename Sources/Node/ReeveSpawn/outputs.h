// The standard output and error of tasks. They are pipes, because `>/dev/stderr` would truncate a file.
//
// While a task writes, a thread copies from the pipe to the file in the slot. If the disk is full, the task waits.
// The loop itself copies only from pipes without a writer, because a writer can keep its pipe locked.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "copying.h"
#include "slots.h"

struct stream {
  struct copy copy;
  uint64_t watch_at_ms;  // when to start watching the pipe; 0: no need
  bool is_watched;       // the pipe is in the poll set
  bool has_thread;       // changes under the lock
  bool is_ending;        // atomic: the task's processes are gone
  bool has_last_thread;  // a thread was started after that
  bool is_done;
  bool has_writer;       // at the end, a process that has escaped from the task still had the pipe
  int error;             // errno of the last write
};

struct output {
  struct stream streams[2];
  bool is_open;
  uint64_t inode;  // of the pipe for the standard output
};

enum output_state { OUTPUT_STORED, OUTPUT_COPYING, OUTPUT_FAILING };

/// Returns a descriptor that is readable when `outputs_serve` has work.
int outputs_prepare(void);

/// Creates the pipes of a task of the user `owner`. The caller closes their `writing` ends. False with errno: failure.
bool output_open(struct output *output, uint64_t attempt, const struct slot *slot, uint32_t owner, int writing[2]);

/// Continues with the pipes of a killed supervisor. False: they are gone, so that output may be lost.
bool output_adopt(struct output *output, uint64_t attempt, const struct slot *slot);

/// Closes the pipes of a killed supervisor that weren't adopted.
void outputs_clear(void);

/// Starts copying from the pipes that have output.
void outputs_serve(void);

/// Starts watching the pipes of tasks that aren't very short. `outputs_next_tick` says when to call it.
void outputs_tick(uint64_t now);
uint64_t outputs_next_tick(void);

/// Whether a process still has one of the pipes. `*has_unread` tells whether it may be waiting for room there.
bool output_has_writer(const struct output *output, bool *has_unread);

/// Stores the last output of a task whose processes are gone. Call it again until it returns OUTPUT_STORED.
enum output_state output_finish(struct output *output);

/// Closes the pipes. `output_finish` must not be in the state OUTPUT_COPYING.
void output_close(struct output *output);
