// Converts the caller's tasks into the templates and columns of a job.
#pragma once

#include "reeve.h"
#include "reeve/internal/v1/job.pb-c.h"

/// A job spec that points into the caller's tasks. `tasks_free` frees the parts that it owns.
struct task_spec {
  Reeve__Internal__V1__JobSpec job;
  Reeve__Internal__V1__TaskColumns columns;
  Reeve__Internal__V1__PackedStrings names, words;
  Reeve__Internal__V1__PackedLists arguments;
};

/// Fills in the templates and the columns. Returns 0 or a negative `enum reeve_status`.
/// After a failure, there is nothing to free.
int tasks_pack(reeve *, struct task_spec *, const struct reeve_task *, size_t count);
void tasks_free(struct task_spec *);
