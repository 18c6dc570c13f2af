// A client for the API of Kubernetes. A private `kubectl proxy` does TLS and all kinds of login for it.
#pragma once

#include <jansson.h>

#include "http.h"

/// The value of `REEVE_KUBERNETES_` and `name`, which the operator sets for the agent.
const char *kubernetes_option(const char *name, const char *fallback);

/// The path of the namespace's pods.
const char *kubernetes_pods(void);

/// Sends a request. `body` may be NULL. Starts the proxy if it doesn't run. The stream ends after 30 seconds of silence.
void kubernetes_open(struct http_stream *stream, const char *method, const char *path, const json_t *body);

/// The error of a response that has ended.
const char *kubernetes_message(const struct http_stream *stream);

struct kubernetes_answer {
  int status;           // 0: no complete answer
  json_t *body;         // NULL: not JSON
  const char *message;  // for a status of an error
};

/// Sends a request once, and waits for its answer.
struct kubernetes_answer kubernetes_call(const char *method, const char *path, const json_t *body);

/// Returns the object at a path of the API, or fails.
json_t *kubernetes_get(const char *path);

/// The value at a path of keys, such as `metadata.uid`. NULL: missing.
json_t *kubernetes_value(const json_t *object, const char *path);

/// The same for a string. Empty: missing.
const char *kubernetes_text(const json_t *object, const char *path);
