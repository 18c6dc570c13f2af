// Control groups of tasks: one each, in all hierarchies that there are. Making one costs more than starting a process, so that
// they are used again.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"

/// What the processes of a task may use together; 0: no limit.
struct limits {
  uint64_t memory;       // bytes
  uint64_t cpu;          // thousandths of a core: its share where others want the rest
  uint64_t cpu_most;     // thousandths of a core, whoever wants them
  uint64_t processes;    // with their threads
};

struct group;

/// Whether the kernel has killed a process of a group for want of memory.
enum killing { KILLED_NONE, KILLED_AT_LIMIT, KILLED_BY_MACHINE };

/// A group with these limits; NULL, with errno, if it cannot be made.
struct group *group_take(const struct limits *limits);

/// Sets those that are not 0; false, with errno, if not all of them could be set.
bool group_change(struct group *group, const struct limits *limits);

/// In each hierarchy.
const char *group_name(const struct group *group);

/// The file to which a process writes "0" to join, from each hierarchy's `place`.
const char *group_door(const struct group *group);

bool group_limits_memory(const struct group *group);

/// Since it was taken. Asked once, when nothing is left in it.
enum killing group_killing(struct group *group);

/// Kills all that is in it or in groups below, and lets nothing new begin; says whether there was anything.
bool group_kill(struct group *group);

/// CPU time in µs since it was taken.
uint64_t group_cpu(const struct group *group);

/// Bytes that belong to its processes and not to files.
uint64_t group_memory(const struct group *group);

/// The most bytes that it has had since it was taken, less those of files that are left now; 0 where the host does not tell.
uint64_t group_memory_peak(const struct group *group);

/// Nothing is left in the group.
void group_give_back(struct group *group);

/// Writes down what the next supervisor needs to go on with a group; NULL: none.
void group_put(struct buffer *out, const struct group *group);

/// The group that was written down; NULL if it is gone.
struct group *group_adopt(struct reader *from);

/// Ends and removes all groups that weren't adopted.
void groups_clear(void);
