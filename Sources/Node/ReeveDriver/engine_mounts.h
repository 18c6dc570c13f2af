// The mounts of a task in an engine's container.
//
// An engine resolves paths as root. A user could swap a checked source for a link, or make the engine create mount points in
// any directory of the node. So for tasks of other users, the driver attaches the very files that it opened as the user.
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "settings.h"

struct opened_mount {
  struct task_mount mount;
  int file;
};

struct opened_mounts {
  struct opened_mount *items;  // outer targets first
  size_t count;
  bool are_attached_by_driver;
};

/// Opens each source as the task's user, or fails. If mounts share a target, the last one counts.
struct opened_mounts engine_open_mounts(const struct task_user *user);

/// Attaches the mounts in the container of a process, given as its directory in /proc.
///
/// Fails unless that container has `socket_file` as the socket of its entrypoint.
void engine_attach_mounts(const struct opened_mounts *mounts, const struct task_user *user, int process, const char *socket_file);
