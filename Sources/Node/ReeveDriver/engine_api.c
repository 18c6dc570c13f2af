#define _GNU_SOURCE
#include "engine_api.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "failure.h"
#include "http.h"
#include "settings.h"
#include "text.h"

// A service manager restarts an engine within this time.
#define RESTART_WAIT_MS 15000
#define RESTART_LOOK_MS 100
// A request may be the reason why the engine crashes.
#define INTERRUPTIONS_MAX 3
// An engine that starts a hundred containers at once can be silent for minutes. A pull reports its progress more often.
#define SILENCE_MAX_SECONDS 300
#define PROBE_SILENCE_MAX_SECONDS 20
// The agent stops a fetch that prints nothing.
#define PROGRESS_EVERY_MS 500

const struct engine *engine;
static uid_t engine_user;

// MARK: Small tools

const char *engine_text(const json_t *object, const char *key) {
  const char *text = json_string_value(json_object_get(object, key));
  return text == NULL ? "" : text;
}

char *engine_escaped(const char *text) {
  char *escaped = resized(NULL, 3 * strlen(text) + 1), *end = escaped;
  for (const unsigned char *at = (const unsigned char *)text; *at != 0; at++) {
    if (isalnum(*at)) *end++ = (char)*at;
    else end += sprintf(end, "%%%02X", *at);
  }
  *end = 0;
  return escaped;
}

// FNV-1a.
char *engine_hash(const char *text) {
  const uint64_t offset_basis = 0xcbf29ce484222325, prime = 0x100000001b3;
  uint64_t hash = offset_basis;
  for (; *text != 0; text++) hash = (hash ^ (unsigned char)*text) * prime;
  return formatted("%016llx", (unsigned long long)hash);
}

char *engine_cache_file(const char *directory, const char *name) {
  const char *cache = setting_required("CACHE");
  char *path = formatted("%s/%s-%s", cache, engine->name, directory);
  mkdir(cache, 0700);
  char *absolute = mkdir(path, 0700) == 0 || errno == EEXIST ? realpath(path, NULL) : NULL;
  if (absolute == NULL) fail(REASON_DRIVER, "cannot create %s: %s; check the agent's directory", path, strerror(errno));
  return formatted("%s/%s", absolute, name);
}

int64_t engine_now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void engine_pause(int milliseconds) {
  sigset_t stop, before;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  sigprocmask(SIG_UNBLOCK, &stop, &before);
  nanosleep(&(struct timespec){milliseconds / 1000, milliseconds % 1000 * 1000000L}, NULL);
  sigprocmask(SIG_SETMASK, &before, NULL);
}

// MARK: Connection

static const char *user_socket_path(void) { return formatted("/run/user/%u/%s", geteuid(), engine->user_socket); }

static const char *socket_path(void) {
  const char *host = getenv(engine->host_variable);
  if (host != NULL && *host != 0) {
    if (has_prefix(host, "unix://")) return host + strlen("unix://");
    fail(REASON_DRIVER, "invalid %s \"%s\": use the socket of an engine on this node, such as unix://%s",
         engine->host_variable, host, engine->system_socket);
  }
  const char *own = user_socket_path();
  return geteuid() != 0 && access(own, F_OK) == 0 ? own : engine->system_socket;
}

/// -1 with errno: the engine is down.
static int connect_to_engine(int silence_seconds) {
  int file = http_connect(socket_path(), silence_seconds);
  if (file < 0 && errno == EACCES) {
    fail(REASON_DRIVER, "cannot use %s: permission denied; give the agent's user access to it", socket_path());
  }
  struct ucred peer;
  socklen_t size = sizeof peer;
  if (file >= 0 && getsockopt(file, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0) engine_user = peer.uid;
  return file;
}

static int await_engine(const struct engine_request *request) {
  int64_t deadline = engine_now_ms() + RESTART_WAIT_MS;
  for (;;) {
    int file = connect_to_engine(request->is_probe ? PROBE_SILENCE_MAX_SECONDS : SILENCE_MAX_SECONDS);
    if (file >= 0) return file;
    const char *problem = strerror(errno);
    if (request->is_probe || engine_now_ms() >= deadline) {
      fail(REASON_DRIVER, "%s is not running at %s (%s): start it with `%s`, or set %s for the agent", engine->name,
           socket_path(), problem, engine->start_command, engine->host_variable);
    }
    engine_pause(RESTART_LOOK_MS);
  }
}

const char *engine_missing_socket(void) {
  const char *host = getenv(engine->host_variable);
  // `check` explains an invalid value.
  if (host != NULL && *host != 0) return NULL;
  if (access(socket_path(), F_OK) == 0 || errno != ENOENT) return NULL;
  // The agent waits for one of these paths.
  return geteuid() == 0 ? engine->system_socket : formatted("%s or %s", engine->system_socket, user_socket_path());
}

bool engine_is_rootless(void) { return engine_user != 0; }

// MARK: Requests

/// Sends the request, and receives the answer until it is complete or the engine closes the connection.
static void exchange(const struct engine_request *request, struct http_stream *stream) {
  const char *headers = request->registry_auth == NULL ? "" : formatted("X-Registry-Auth: %s\r\n", request->registry_auth);
  int file = await_engine(request);
  if (request->archive == NULL) http_send(stream, file, request->method, request->path, headers, request->body);
  else http_send_bytes(stream, file, request->method, request->path, headers, "application/x-tar", request->archive, request->archive_size);
  for (int64_t next_line_ms = 0; stream->is_open;) {
    http_receive(stream);
    if (stream->has_timed_out) fail(REASON_DRIVER, "%s doesn't answer: read its log, and restart it", engine->name);
    if (!request->shows_progress || stream->status == 0 || engine_now_ms() < next_line_ms) continue;
    dprintf(STDOUT_FILENO, "%s is pulling the image\n", engine->name);
    next_line_ms = engine_now_ms() + PROGRESS_EVERY_MS;
  }
}

/// Reads a sequence of JSON values, up to the first error in it.
static void read_values(const char *text, size_t left, struct engine_answer *answer) {
  json_error_t end;
  for (json_t *value; (value = json_loadb(text, left, JSON_DISABLE_EOF_CHECK, &end)) != NULL;) {
    json_decref(answer->body);
    answer->body = value;
    text += end.position;
    left -= (size_t)end.position;
    const char *message = engine_text(value, "error");
    if (*message == 0) message = engine_text(json_object_get(value, "errorDetail"), "message");
    if (*message == 0 && answer->has_error) message = engine_text(value, "message");
    if (*message == 0) continue;
    answer->message = message;
    answer->has_error = true;
    return;
  }
}

struct engine_answer engine_call(struct engine_request request) {
  struct http_stream stream = {0};
  for (int interruptions = 0; interruptions <= INTERRUPTIONS_MAX; interruptions++) {
    exchange(&request, &stream);
    if (stream.is_complete) {
      struct engine_answer answer = {
          .status = stream.status,
          .message = formatted("HTTP status %d", stream.status),
          .has_error = stream.status >= 400,
          .was_repeated = interruptions > 0,
      };
      read_values(stream.body, stream.length, &answer);
      free(stream.body);
      return answer;
    }
    engine_pause(RESTART_LOOK_MS);
  }
  fail(REASON_DRIVER, "%s closes the connection without an answer: read its log, and restart it", engine->name);
}
