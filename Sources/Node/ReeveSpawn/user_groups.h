// The control group of each user, `user-UID`. It contains the groups of that user's tasks.
//
// It limits their processes together. Its CPU weight is the sum of their requests, so splitting a request gains nothing.
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct user_group;

/// Finds or creates the group of a user, for one more subgroup. NULL, with errno: it could not be created.
struct user_group *user_group_retain(uint32_t user);

/// Call it when a subgroup is gone. The user's group is removed after the last one.
void user_group_release(struct user_group *group);

const char *user_group_name(const struct user_group *group);

/// Limits the processes and threads of all subgroups together. 0: no limit. False, with errno: failure.
bool user_group_limit_processes(struct user_group *group, uint64_t most);

/// Whether the user has reached the limit of processes. The kernel then blocks forks, but still lets processes join.
bool user_group_is_full(struct user_group *group);

/// Replaces one subgroup's part of the user's weight. Both are in thousandths of a core.
void user_group_change_cpu(struct user_group *group, uint64_t before, uint64_t after);
