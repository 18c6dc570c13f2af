// A client for the Engine API: HTTP with JSON on a Unix socket.
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct engine {
  const char *name;
  const char *host_variable;  // names another socket, as `unix://PATH`
  const char *system_socket;
  const char *user_socket;    // of an engine without root, below /run/user/UID
  const char *start_command;  // for messages
  bool is_podman;
};

/// The engine that this process talks to.
extern const struct engine *engine;

struct engine_request {
  const char *method;
  const char *path;           // without a version, because no version is accepted by both old and new engines
  json_t *body;               // NULL: none
  char *archive;              // a tar file instead of `body`; NULL: none
  size_t archive_size;
  const char *registry_auth;  // the header X-Registry-Auth; NULL: none
  bool shows_progress;        // prints a line now and then while the answer arrives
  bool is_probe;              // fails at once if the engine is down
};

struct engine_answer {
  int status;
  json_t *body;         // the last JSON value; NULL: none
  const char *message;  // the engine's error, or else the status
  bool has_error;       // a pull reports its errors in a stream with the status 200
  bool was_repeated;    // the engine went down, and may have performed a part of the request before
};

/// Sends a request, and repeats it if the engine restarts. Fails if the engine stays down or doesn't answer.
struct engine_answer engine_call(struct engine_request request);

/// The path of the engine's usual socket, if the engine seems not to be installed. NULL: it may run.
const char *engine_missing_socket(void);

/// Whether the engine runs without root, and so maps its user to root in containers.
bool engine_is_rootless(void);

/// A string in a JSON object. Empty: missing, or of another type.
const char *engine_text(const json_t *object, const char *key);

/// Percent-encodes a value for a query.
char *engine_escaped(const char *text);

/// A short name for any text, for use in names of files and containers.
char *engine_hash(const char *text);

/// The path of a file in a directory of the cache that only this user can enter. Creates the directory.
char *engine_cache_file(const char *directory, const char *name);

/// Milliseconds on the monotonic clock.
int64_t engine_now_ms(void);

/// Waits before the next try. If the task is stopped meanwhile, this process ends with SIGTERM.
void engine_pause(int milliseconds);
