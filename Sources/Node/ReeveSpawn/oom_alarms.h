// Detects OOM kills in the subgroups of a task's group, in version 1 of control groups.
//
// Version 1 counts a kill only in the victim's own group, and a container engine removes that group with the container.
// But the kernel also notifies the group whose limit was reached, and all its subgroups.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "hierarchies.h"

struct oom_alarm {
  int file;               // counts the notifications of the group; -1: not set
  uint64_t above_before;  // notification count of the supervisor's base directory at the last check
};

/// Starts to listen, unless the alarm is set or memory is controlled by version 2. Forgets earlier notifications.
void oom_alarm_set(struct oom_alarm *alarm, const char *group);

/// Whether the group has run out of memory at its own limit since the last check.
bool oom_alarm_has_rung(struct oom_alarm *alarm);

void oom_alarm_close(struct oom_alarm *alarm);

/// The OOM kills counted by the subgroups that still exist.
struct kills_below {
  uint64_t count;
  bool is_at_own_limit;  // one of these groups has a limit of its own, and has reached it
};

struct kills_below oom_kills_below(const struct hierarchy *memory, const char *group);

/// Whether the peak of a group is so near to `limit` that the limit explains a kill.
bool oom_was_near_limit(const struct hierarchy *memory, const char *group, uint64_t limit);
