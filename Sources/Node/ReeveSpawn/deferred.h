// Requests for attempts that wait for file descriptors, in the order of their arrival.
// They belong to the connection. After a disconnect, it is as if they had never arrived.
#pragma once

#include "buffer.h"

struct deferred {
  struct deferred *next;
  uint64_t attempt;
  uint8_t kind;
  struct reader body;
};

/// Appends a copy of a request.
void deferred_add(uint64_t attempt, uint8_t kind, struct reader body);

/// The oldest request. NULL: none waits.
struct deferred *deferred_first(void);

/// The oldest request for an attempt. NULL: none waits.
struct deferred *deferred_find(uint64_t attempt);

void deferred_remove(struct deferred *request);
