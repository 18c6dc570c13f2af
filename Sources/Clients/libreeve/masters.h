// Learns the current masters from the leader, by the rules of MasterEndpoints.swift.
#pragma once

#include "cluster.h"

/// Adds the masters of a header `reeve-masters`, and stores them for other programs. `announced` may be NULL.
/// `current` is the address that has sent it. If the list is new, that address gets the index 0, and the result is true.
bool masters_learn(struct cluster *, const char *current, const char *announced);
