// Control groups of tasks. A task has one group, which exists in every hierarchy.
// Groups are reused, because creating one costs more than starting a process.
// A group lies within that of its user, so it never passes to another user. See user_groups.h.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"
#include "devices.h"
#include "group_files.h"

/// The resources that the processes of a task may use together. 0: no limit.
struct limits {
  uint64_t memory;       // bytes
  uint64_t cpu;          // thousandths of a core: the task's share under contention
  uint64_t cpu_most;     // thousandths of a core: a hard cap, even without contention
  uint64_t processes;    // including their threads
  uint32_t user;
  uint64_t user_processes;  // the same for all tasks of `user` together
  struct devices denied;    // fixed when the group is created
};

struct group;

/// Whether the OOM killer has killed a process of a group, and why.
enum killing { KILLED_NONE, KILLED_AT_LIMIT, KILLED_BY_MACHINE };

/// Returns a spare or new group with these limits. NULL, with errno: no such group could be created.
struct group *group_take(const struct limits *limits);

/// Sets the limits that are not 0. False, with errno: at least one could not be set.
bool group_change(struct group *group, const struct limits *limits);

/// The group's path, `user-UID/NUMBER`, which is the same in every base directory.
const char *group_name(const struct group *group);

struct group_files *group_files_of(struct group *group);

bool group_limits_memory(const struct group *group);

/// Whether the group's user may have another process.
bool group_has_room(const struct group *group);

/// Checks for an OOM kill since `group_take`. Call it once, when the group is empty.
enum killing group_killing(struct group *group);

/// Hides a number of past OOM kills from `group_killing`.
void group_excuse_kills(struct group *group, uint64_t count);

/// Kills all processes in the group and its subgroups, and blocks new ones. Returns whether there were any.
bool group_kill(struct group *group);

/// CPU time in µs since `group_take`.
uint64_t group_cpu(struct group *group);

/// The bytes of memory that the group's processes use, without the file cache.
uint64_t group_memory(const struct group *group);

/// Peak memory in bytes since `group_take`, minus the file cache that remains now. 0: the host doesn't report it.
uint64_t group_memory_peak(struct group *group);

/// Keeps the group for reuse, or removes it. The group must be empty. `*held` may be NULL, and is NULL afterwards.
void group_give_back(struct group **held);

/// Removes the group as soon as it is empty.
void group_discard(struct group *group);

/// Encodes the state that the next supervisor needs to adopt a group. NULL: the task has no group.
void group_put(struct buffer *out, const struct group *group);

/// Adopts the group that `group_put` encoded. NULL: there was none, or it is gone.
struct group *group_adopt(struct reader *from);

/// Removes all groups that weren't adopted, and kills their processes.
void groups_clear(void);
