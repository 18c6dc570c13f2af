// The messages of `FrameworkService`, and conversions of the values that all calls share.
#pragma once

#include "reeve.h"
#include "reeve/api/v1/framework_service.pb-c.h"

/// The kinds of messages, such as `REQUEST(KILL)` and `EVENT(OFFERS)`.
#define REQUEST(kind) REEVE__API__V1__OPEN_SESSION_REQUEST__REQUEST_##kind
#define EVENT(kind) REEVE__API__V1__OPEN_SESSION_RESPONSE__EVENT_##kind

/// Converts a string for a message. NULL: the field isn't set.
static inline char *text(const char *string) { return (char *)(string == NULL ? protobuf_c_empty_string : string); }

/// Returns the number of strings before NULL. The list may be NULL.
size_t list_length(const char *const *list);

/// Converts the entries `NAME=value` that pass `filter`. NULL: all. Free the result with `free_variables`.
void *make_variables(const char *const *entries, bool (*filter)(const char *), size_t *count);
void free_variables(void *list);

Google__Protobuf__Duration make_duration(int64_t micros);

/// Returns the size of one slice. The offer must have passed `incoming_decode`.
struct reeve_resources offer_shape(const Reeve__Api__V1__Offer *);
