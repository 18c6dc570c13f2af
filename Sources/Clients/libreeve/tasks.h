// Converts the caller's tasks into the messages of an accept.
#pragma once

#include "messages.h"
#include "reeve.h"

/// Returns task `i`. The first task's `size` is the stride, because a later version of the struct may be larger.
const struct reeve_task *task_at(const struct reeve_task *, size_t i);

/// Sets the tasks of an accept, which then point into the caller's. Returns 0 or a negative `enum reeve_status`.
/// After a failure, there is nothing to free.
int tasks_convert(reeve *, Reeve__Api__V1__AcceptOffers *, const struct reeve_task *, size_t count);
void tasks_free(Reeve__Api__V1__AcceptOffers *);
