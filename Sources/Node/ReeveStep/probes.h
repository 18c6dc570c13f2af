// Finds a partition between two members that both still reach the first one. Their ranks would wait forever.
//
// Each of them connects to the others in turn, because lasting connections would grow with the square of the members.
#pragma once

#include <stdint.h>

/// Continues without blocking. Returns the rank of an unreachable member, or -1.
int probes_advance(void);

/// Watches the socket for `await_events`, and returns the deadline.
int64_t probes_watch(void);
