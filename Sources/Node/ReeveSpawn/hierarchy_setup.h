// Tests the base directories of hierarchies.h at the start, and removes them and their groups.
#pragma once

#include <stdbool.h>

/// Finds the hierarchies in which groups can be created, and removes the groups of this directory's earlier supervisor.
/// If this supervisor replaces a killed one, the removal is left to `hierarchies_clear`.
/// The device hierarchy of version 1 is used only with `needs_devices`, because each hierarchy slows the start of tasks.
void hierarchies_prepare(bool needs_devices);

/// Removes the groups of all users and tasks and kills their processes, except for the groups that `stays` selects.
void hierarchies_clear(bool (*stays)(const char *group));

/// Removes the base directories with all their groups. Call it when no task is left.
void hierarchies_close(void);
