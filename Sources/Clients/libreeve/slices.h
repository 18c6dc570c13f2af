// Computes which slices the tasks of an accept use, because the master doesn't report it.
// The result must match the master's `SlicePacking.swift`.
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "reeve.h"

/// A number of slices or tasks of the same size.
struct batch {
  struct reeve_resources size;
  uint32_t count;
};

/// Packs tasks into slices, one or several into each. Afterwards, the counts in `slices` give the unused slices.
void slices_fill(struct batch *slices, size_t slice_count, struct batch *tasks, size_t task_count);
