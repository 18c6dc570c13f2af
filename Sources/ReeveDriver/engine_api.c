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
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "failure.h"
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
#define READ_BYTES 65536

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
  uint64_t hash = 0xcbf29ce484222325;
  for (; *text != 0; text++) hash = (hash ^ (unsigned char)*text) * 0x100000001b3;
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

static const char *socket_path(void) {
  const char *host = getenv(engine->host_variable);
  if (host != NULL && *host != 0) {
    if (has_prefix(host, "unix://")) return host + strlen("unix://");
    fail(REASON_DRIVER, "invalid %s \"%s\": use the socket of an engine on this node, such as unix://%s",
         engine->host_variable, host, engine->system_socket);
  }
  char *own = formatted("/run/user/%u/%s", geteuid(), engine->user_socket);
  return geteuid() != 0 && access(own, F_OK) == 0 ? own : engine->system_socket;
}

/// -1 with errno: the engine is down.
static int connect_to_engine(int silence_seconds) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  const char *path = socket_path();
  if (strlen(path) >= sizeof address.sun_path) fail(REASON_DRIVER, "the path %s is too long for a socket: shorten it", path);
  strcpy(address.sun_path, path);
  int file = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (file < 0) fail(REASON_DRIVER, "cannot create a socket: %s", strerror(errno));
  struct timeval limit = {.tv_sec = silence_seconds};
  setsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt(file, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (connect(file, (struct sockaddr *)&address, sizeof address) == 0) {
    struct ucred peer;
    socklen_t size = sizeof peer;
    if (getsockopt(file, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0) engine_user = peer.uid;
    return file;
  }
  int error = errno;
  if (error == EACCES) fail(REASON_DRIVER, "cannot use %s: permission denied; give the agent's user access to it", path);
  close(file);
  errno = error;
  return -1;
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

bool engine_is_rootless(void) { return engine_user != 0; }

// MARK: HTTP

static char *request_text(const struct engine_request *request) {
  const char *body = request->body == NULL ? "" : json_dumps(request->body, JSON_COMPACT);
  if (body == NULL) fail(REASON_DRIVER, "the driver is out of memory");
  const char *auth = request->registry_auth == NULL ? "" : formatted("X-Registry-Auth: %s\r\n", request->registry_auth);
  return formatted(
      "%s %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n"
      "Content-Length: %zu\r\n%s\r\n%s",
      request->method, request->path, strlen(body), auth, body);
}

/// Sends the request, and returns all bytes until the engine closes the connection.
static char *exchange(int file, const char *request, bool shows_progress) {
  for (size_t left = strlen(request); left > 0;) {
    ssize_t count = send(file, request, left, MSG_NOSIGNAL);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) break;
    request += count;
    left -= (size_t)count;
  }
  char *text = NULL;
  int64_t next_line_ms = 0;
  for (size_t used = 0;;) {
    text = resized(text, used + READ_BYTES + 1);
    text[used] = 0;
    ssize_t count = read(file, text + used, READ_BYTES);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EAGAIN) fail(REASON_DRIVER, "%s doesn't answer: read its log, and restart it", engine->name);
    if (count <= 0) return text;
    used += (size_t)count;
    if (!shows_progress || engine_now_ms() < next_line_ms) continue;
    dprintf(STDOUT_FILENO, "%s is pulling the image\n", engine->name);
    next_line_ms = engine_now_ms() + PROGRESS_EVERY_MS;
  }
}

/// Joins the chunks of a body in place. False: the last chunk is missing.
static bool join_chunks(char *body) {
  const char *end = body + strlen(body);
  for (char *from = body, *to = body;;) {
    size_t size = strtoul(from, NULL, 16);
    from = strstr(from, "\r\n");
    if (from == NULL) return false;
    from += 2;
    if (size == 0) {
      *to = 0;
      return true;
    }
    if (size > (size_t)(end - from) || (size_t)(end - from) - size < 2) return false;
    memmove(to, from, size);
    to += size;
    from += size + 2;
  }
}

/// Reads a sequence of JSON values, up to the first error in it.
static void read_values(const char *text, struct engine_answer *answer) {
  size_t left = strlen(text);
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

/// False: the answer is incomplete.
static bool parse_answer(char *text, struct engine_answer *answer) {
  char *body = strstr(text, "\r\n\r\n");
  if (body == NULL || sscanf(text, "HTTP/%*s %d", &answer->status) != 1) return false;
  *body = 0;
  body += 4;
  const char *length = strcasestr(text, "\nContent-Length:");
  if (length != NULL && strlen(body) < strtoul(strchr(length, ':') + 1, NULL, 10)) return false;
  if (strcasestr(text, "\nTransfer-Encoding: chunked") != NULL && !join_chunks(body)) return false;
  answer->has_error = answer->status >= 400;
  answer->message = formatted("HTTP status %d", answer->status);
  read_values(body, answer);
  return true;
}

struct engine_answer engine_call(struct engine_request request) {
  const char *text = request_text(&request);
  for (int interruptions = 0; interruptions <= INTERRUPTIONS_MAX; interruptions++) {
    struct engine_answer answer = {.was_repeated = interruptions > 0};
    int file = await_engine(&request);
    char *received = exchange(file, text, request.shows_progress);
    close(file);
    bool is_complete = parse_answer(received, &answer);
    free(received);
    if (is_complete) return answer;
    engine_pause(RESTART_LOOK_MS);
  }
  fail(REASON_DRIVER, "%s closes the connection without an answer: read its log, and restart it", engine->name);
}
