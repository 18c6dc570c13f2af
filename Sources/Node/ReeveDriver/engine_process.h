// The process that becomes the task's command, as the node sees it. `process` is its directory in /proc.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "settings.h"

/// Fails unless the process has the user's IDs, no other group, no capabilities and `no-new-privileges`.
///
/// Engines look numbers up in the image's /etc/group. An image with a group named "1000" could get any group that way.
void engine_check_rights(int process, const struct task_user *user);

/// Moves the process into the cgroups that the supervisor made for this driver, and onto the same processors.
///
/// Limits, resizing and usage then work as for any other task. The API's `CgroupParent` can't do that: in version 1 the
/// paths differ between hierarchies, in version 2 a parent can't have processes, and systemd accepts only slices.
/// Returns whether the attempt's memory limit applies. Otherwise the container's own limit does.
bool engine_join_groups(int process, pid_t pid);

/// Whether the kernel has killed a process in the cgroup of `pid` for lack of memory.
bool engine_ran_out_of_memory(pid_t pid);
