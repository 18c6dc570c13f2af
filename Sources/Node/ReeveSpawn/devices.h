// Keeps the processes of a control group from opening some devices. All other devices stay as they are.
// Version 1 has a controller for that. In version 2, a BPF program of the group decides.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "hierarchies.h"
#include "protocol.h"

/// Character devices, as in LIMIT_DENIED_DEVICE.
struct devices {
  uint32_t count, numbers[DEVICES_MAX];
};

bool devices_are_equal(const struct devices *first, const struct devices *second);

/// Whether `devices_deny` works in a hierarchy. It tries that on a group that no task will use. False sets errno.
bool devices_probe(const struct hierarchy *hierarchy, const char *group);

/// Denies devices to a group and its subgroups, for as long as it exists. Returns false with errno on failure.
bool devices_deny(const char *group, const struct devices *denied);
