// The processes of a control group and of all groups below it. Tasks and container engines make such groups.
#pragma once

#include "hierarchies.h"

// Deeper groups are ignored, so that a task can't overflow the supervisor's stack.
#define GROUP_DEPTH_MAX 16

typedef void (*group_visitor)(const struct hierarchy *hierarchy, const char *group, void *context);

/// Visits the subgroups of a group in post-order. Without subgroups, it costs one `stat`.
void members_each_group(const struct hierarchy *hierarchy, const char *group, group_visitor visit, void *context);

/// Visits the processes of a group and its subgroups.
///
/// In version 1, a process may be in a subgroup in only one hierarchy. Such a process can be visited more than once.
/// Returns whether the group is a leaf: it exists in all hierarchies, and has no subgroups.
bool members_each(const char *group, void (*visit)(pid_t pid, void *context), void *context);

/// Like `members_each`, but in one hierarchy, so that each process is visited once.
void members_each_in(const struct hierarchy *hierarchy, const char *group, void (*visit)(pid_t pid, void *context), void *context);

/// Kills the processes of `members_each`. Returns whether there were any. `*is_leaf` gets the result of that call.
bool members_kill(const char *group, bool *is_leaf);

/// Removes a group with all its subgroups and processes. False: a killed process hasn't exited yet.
bool members_remove(const struct hierarchy *hierarchy, const char *group);

/// Whether a group exists in all hierarchies, and has no subgroups.
bool members_is_leaf(const char *group);
