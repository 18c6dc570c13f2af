// Messages from the master. The connection thread decodes and validates them. The caller's thread runs the callbacks.
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "messages.h"
#include "reeve.h"

/// Decodes and validates a whole message. Free the result with `incoming_free`.
/// NULL: the message is invalid, and `why` has the reason.
Reeve__Api__V1__OpenSessionResponse *incoming_decode(const uint8_t *bytes, size_t length, char *why, size_t why_size);
void incoming_free(Reeve__Api__V1__OpenSessionResponse *);

/// The IDs of the updates that the callback has handled.
struct acknowledgements {
  uint64_t *ids;
  size_t count, capacity;
};

/// Calls the callback for a decoded message.
void incoming_tell(
    reeve *, const struct reeve_callbacks *, void *context, const Reeve__Api__V1__OpenSessionResponse *,
    struct acknowledgements *);
