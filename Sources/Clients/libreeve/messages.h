// The messages of `FrameworkService`, and conversions of the values that all calls share.
#pragma once

#include "reeve.h"
#include "reeve/api/v1/framework_service.pb-c.h"

/// The kinds of messages, such as `REQUEST(KILL)` and `EVENT(OFFERS)`.
#define REQUEST(kind) REEVE__API__V1__OPEN_SESSION_REQUEST__REQUEST_##kind
#define EVENT(kind) REEVE__API__V1__OPEN_SESSION_RESPONSE__EVENT_##kind

/// The serial of a request whose reply the program doesn't get.
#define IGNORED_SERIAL UINT64_MAX

/// Sets an optional field of a `TaskSpec`.
#define SET_OPTIONAL(spec, field, FIELD, value) \
  ((spec)->field = (value), (spec)->optional_##field##_case = REEVE__API__V1__TASK_SPEC__OPTIONAL_##FIELD##_##FIELD)

/// Converts a string for a message. NULL: the field isn't set.
static inline char *text(const char *string) { return (char *)(string == NULL ? protobuf_c_empty_string : string); }

/// Returns the number of strings before NULL. The list may be NULL.
size_t list_length(const char *const *list);

/// Converts the entries `NAME=value` that pass `filter`. NULL: all. Free the result with `free_variables`.
void *make_variables(const char *const *entries, bool (*filter)(const char *), size_t *count);
void free_variables(void *list);

Google__Protobuf__Duration make_duration(int64_t micros);

/// Converts custom resources into the entries of a map, for `gpr_free`. The list may be NULL.
void *make_amounts(const struct reeve_amount *, size_t *count);

/// Sets the resources that aren't left to their default. Free the task's `custom_resources` with `gpr_free`.
void set_resources(Reeve__Api__V1__TaskSpec *, struct reeve_resources);
