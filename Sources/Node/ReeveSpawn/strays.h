// Strays are processes of a task's session that have left its process group.
// A shell with job control, for example, creates a process group for each of its jobs.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct group;

/// Discards the list of strays that the calls without a control group share.
void strays_expire(void);

/// Kills the processes of `session` outside its leader's process group. Returns whether there were any.
/// Without a control group, this scans /proc. So use it only for tasks that ran long enough to justify the cost.
bool kill_strays(const struct group *group, pid_t session);

/// Like `kill_strays`, but it only looks.
bool has_strays(const struct group *group, pid_t session);

/// Kills every process that `is_meant` selects. Returns whether there were any.
/// `is_meant` must ignore its `session` argument, which is always 0.
bool kill_chosen(bool (*is_meant)(pid_t pid, pid_t session));
