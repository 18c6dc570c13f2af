// The directories that tasks run in. Recently used slots stay open as long as no task has written to them.
// This is because reopening a slot's four descriptors costs more than the rest of a start.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "buffer.h"

struct slot {
  struct slot *next;               // next in the hash bucket
  struct slot *newer, *older;      // neighbors in the list of idle slots
  char *path;
  int work, temporary, output, error;
  uint32_t owner;                  // owner of the work directory
  uint32_t mode;                   // mode of the work directory
  uint64_t device, inode;          // identify the slot directory, to notice that the agent moved the slot away
  struct timespec changed;         // mtime of the slot directory, which changes if an entry is replaced
  struct timespec modified;        // mtime of the work directory before the task starts
  uint64_t cut[2];                 // end offset of the hole punched into each stream
  bool used;
};

struct slot_use {
  uint64_t stdout_size, stderr_size;
  bool touched, has_temporary_files;
};

/// Opens a slot for a new task, and creates missing directories. NULL: failure, with `*error` and `*step` set.
struct slot *slot_take(struct text path, int *error, uint8_t *step);

/// Opens the slot of a task that is already running. Directories that the task has removed stay closed.
struct slot *slot_adopt(struct text path);

/// Makes a user the owner of the directories `work` and `tmp`. Returns false with errno on failure.
bool slot_give(struct slot *slot, uint32_t owner);

/// Frees the disk space in the middle of each stream that is longer than `most` bytes.
/// The first and the last `most` / 2 bytes stay at their offsets.
void slot_trim(struct slot *slot, uint64_t most);

/// Returns the sizes of the task's output, and whether the task has changed the slot.
struct slot_use slot_look(const struct slot *slot);

/// Releases the slot. Its descriptors stay open only if it is `clean`.
void slot_release(struct slot *slot, bool clean);

/// Closes the slot that has been idle longest. False: no slot is idle.
bool slots_close_oldest(void);
