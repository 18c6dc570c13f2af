// A client for the API of Kubernetes. A private `kubectl proxy` does TLS and all kinds of login for it.
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/// The value of `REEVE_KUBERNETES_` and `name`, which the operator sets for the agent.
const char *kubernetes_option(const char *name, const char *fallback);

/// The path of the namespace's pods.
const char *kubernetes_pods(void);

/// A response that is being received.
struct kubernetes_stream {
  bool is_open;
  int file;
  int status;        // 0: the header hasn't arrived
  bool is_complete;  // the end of the body has arrived
  bool is_chunked;
  size_t left;       // bytes until the end of the chunk, or of a body without chunks
  char *body;        // `length` bytes of the body, then `undecoded` bytes, then a zero
  size_t length, undecoded;
};

/// Sends a request. `body` may be NULL. Starts the proxy if it doesn't run.
void kubernetes_open(struct kubernetes_stream *stream, const char *method, const char *path, const json_t *body);

/// Waits for more bytes. Closes the stream at its end, or after 30 seconds of silence.
void kubernetes_receive(struct kubernetes_stream *stream);

/// Removes bytes from the beginning of the body.
void kubernetes_consume(struct kubernetes_stream *stream, size_t count);

void kubernetes_close(struct kubernetes_stream *stream);

/// The error of a response that has ended.
const char *kubernetes_message(const struct kubernetes_stream *stream);

struct kubernetes_answer {
  int status;           // 0: no complete answer
  json_t *body;         // NULL: not JSON
  const char *message;  // for a status of an error
};

/// Sends a request once, and waits for its answer.
struct kubernetes_answer kubernetes_call(const char *method, const char *path, const json_t *body);

/// The value at a path of keys, such as `metadata.uid`. NULL: missing.
json_t *kubernetes_value(const json_t *object, const char *path);

/// The same for a string. Empty: missing.
const char *kubernetes_text(const json_t *object, const char *path);
