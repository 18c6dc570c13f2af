// Access to files with the rights of a task's user, for a driver that runs as root.
#pragma once

#include <stdbool.h>

#include "settings.h"

/// Whether the task belongs to another user than this process.
bool is_other_user(const struct task_user *user);

/// Takes the IDs of the user, and suspends all capabilities. False, with errno: this process may not do that.
bool user_rights_take(const struct task_user *user);

/// Returns to the rights from before `user_rights_take`. Keeps errno.
void user_rights_leave(void);

/// Takes the IDs of the user for good, without a way to new privileges. False, with errno: that failed.
bool user_become(const struct task_user *user);

/// Opens a file with the rights of the user. -1 with errno: that failed.
///
/// For another user, it rejects links such as /proc/self/fd/3, because they lead to the files of this process.
int open_as_user(const struct task_user *user, const char *path, int flags);
