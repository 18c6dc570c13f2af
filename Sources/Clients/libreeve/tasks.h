// Converts the caller's tasks into the messages of an accept.
#pragma once

#include "messages.h"
#include "reeve.h"

/// Sets the tasks of an accept, which then point into the caller's. Returns 0 or a negative `enum reeve_status`.
/// After a failure, there is nothing to free.
int tasks_convert(reeve *, Reeve__Api__V1__AcceptOffers *, const struct reeve_task *, size_t count);
void tasks_free(Reeve__Api__V1__AcceptOffers *);
