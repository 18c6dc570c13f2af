// The variables `REEVE_DRIVER_*`, through which the agent describes a task. An invalid value is a failure.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "text.h"

enum pull_policy { PULL_MISSING, PULL_ALWAYS, PULL_NEVER };

struct task_mount {
  const char *source, *target;
  bool is_read_only;
};

struct task_mounts {
  struct task_mount *items;
  size_t count;
};

struct task_user {
  uid_t uid;
  gid_t gid;
  gid_t *groups;
  size_t group_count;
};

/// The value of `REEVE_DRIVER_` and `name`, such as `NODE`. Empty: not set.
const char *setting(const char *name);

/// The same, but a missing value is a failure.
const char *setting_required(const char *name);

/// Replaces a value, also for the programs that this process starts.
void setting_change(const char *name, const char *value);

/// A number such as `MEMORY` or `CPU_MILLIS`. 0: not set.
uint64_t setting_number(const char *name);

enum pull_policy setting_pull(void);

/// Whether the task uses the node's network. Otherwise it gets none.
bool setting_has_network(void);

struct task_mounts setting_mounts(void);

/// The mounts that the user has requested, without those that the agent adds.
struct task_mounts setting_own_mounts(void);

/// The last of the mounts that contains a path of the container. NULL: none.
const struct task_mount *mount_containing(struct task_mounts mounts, const char *path);

/// The user of the task. Without `UID`, it is the user of this process.
struct task_user setting_user(void);

/// The variables of the task's command, as `NAME=value`.
struct words setting_variables(void);

/// Whether a value of the image takes precedence over this element of `setting_variables`.
bool setting_is_default(const char *variable);

/// The indices of the task's GPUs.
struct words setting_gpus(void);

/// Returns `attempt` if it has only letters, digits, `-` and `.`, so that it is safe in paths and names.
const char *checked_attempt(const char *attempt);
