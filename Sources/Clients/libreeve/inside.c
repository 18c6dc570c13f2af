#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "reeve.h"
#include "reeve/internal/v1/task.pb-c.h"
#include "unix_socket.h"

// This file doesn't use gRPC, so that a program that only talks to its node can be linked without it.

#define REPLY_BYTES_MAX (1 << 20)
#define PATIENCE_MS 10000
#define PAUSE_MS 50

/// Returns how long to wait for a restarting agent. REEVE_CONNECT_TIMEOUT sets it, for example to 500ms, 30s or 1m30s.
static int64_t patience_ms(void) {
  static const struct {
    const char *name;
    double ms;
  } units[] = {{"ms", 1}, {"s", 1e3}, {"sec", 1e3}, {"m", 60e3}, {"min", 60e3}, {"h", 3600e3}, {"d", 86400e3}};
  const size_t count = sizeof units / sizeof *units;
  const char *rest = getenv("REEVE_CONNECT_TIMEOUT");
  if (rest == NULL || *rest == 0) return PATIENCE_MS;
  if (strcmp(rest, "0") == 0) return 0;
  double sum = 0;
  while (*rest != 0) {
    char *unit;
    double amount = strtod(rest, &unit);
    size_t length = strspn(unit, "cdehimns"), i = 0;
    while (i < count && (strlen(units[i].name) != length || strncmp(unit, units[i].name, length) != 0)) i++;
    if (unit == rest || i == count || !(amount >= 0 && amount < 1e9)) return PATIENCE_MS;
    sum += amount * units[i].ms;
    rest = unit + length;
  }
  return (int64_t)sum;
}

static bool send_all(int line, const uint8_t *bytes, size_t count) {
  while (count > 0) {
    ssize_t sent = send(line, bytes, count, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    bytes += sent;
    count -= (size_t)sent;
  }
  return true;
}

static bool receive_all(int line, uint8_t *bytes, size_t count) {
  while (count > 0) {
    ssize_t received = recv(line, bytes, count, 0);
    if (received < 0 && errno == EINTR) continue;
    if (received <= 0) return false;
    bytes += received;
    count -= (size_t)received;
  }
  return true;
}

static void put_length(uint8_t *place, size_t length) {
  for (int i = 0; i < 4; i++) place[i] = (uint8_t)(length >> 8 * i);
}

/// Sends a request and reads the reply. NULL: no valid reply arrived.
static Reeve__Internal__V1__TaskReply *exchange(int line, const Reeve__Internal__V1__TaskRequest *request) {
  size_t length = reeve__internal__v1__task_request__get_packed_size(request);
  uint8_t *bytes = malloc(4 + length);
  if (bytes == NULL) return NULL;
  put_length(bytes, length);
  reeve__internal__v1__task_request__pack(request, bytes + 4);
  uint8_t head[4];
  bool is_told = send_all(line, bytes, 4 + length) && receive_all(line, head, 4);
  free(bytes);
  if (!is_told) return NULL;
  length = head[0] | (size_t)head[1] << 8 | (size_t)head[2] << 16 | (size_t)head[3] << 24;
  if (length > REPLY_BYTES_MAX || (bytes = malloc(length + 1)) == NULL) return NULL;
  Reeve__Internal__V1__TaskReply *reply =
      receive_all(line, bytes, length) ? reeve__internal__v1__task_reply__unpack(NULL, length, bytes) : NULL;
  free(bytes);
  return reply;
}

/// Sends a request to the node, if this process is a task. The caller frees `*reply` unless it is NULL.
static int ask(Reeve__Internal__V1__TaskRequest *request, Reeve__Internal__V1__TaskReply **reply) {
  *reply = NULL;
  const char *path = getenv("REEVE_SOCKET");
  request->attempt = getenv("REEVE_ATTEMPT");
  if (path == NULL || request->attempt == NULL) return REEVE_OK;
  // Retrying is safe, because every request is idempotent.
  // Only the pauses use up the patience, because the wait for a warning may take days.
  for (int64_t left = patience_ms();; left -= PAUSE_MS) {
    int line = unix_socket_connect(path, 0);
    if (line >= 0) {
      *reply = exchange(line, request);
      close(line);
    }
    if (*reply != NULL) break;
    if (left <= 0) return REEVE_UNAVAILABLE;
    nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000}, NULL);
  }
  return *(*reply)->error == 0 ? REEVE_OK : REEVE_INVALID;
}

static int tell(Reeve__Internal__V1__TaskRequest *request) {
  Reeve__Internal__V1__TaskReply *reply;
  int status = ask(request, &reply);
  if (reply != NULL) reeve__internal__v1__task_reply__free_unpacked(reply, NULL);
  return status;
}

int reeve_task_progress(double fraction, const char *message) {
  Reeve__Internal__V1__TaskProgress progress = REEVE__INTERNAL__V1__TASK_PROGRESS__INIT;
  progress.fraction = fraction;
  progress.message = message == NULL ? "" : (char *)(uintptr_t)message;
  Reeve__Internal__V1__TaskRequest request = REEVE__INTERNAL__V1__TASK_REQUEST__INIT;
  request.request_case = REEVE__INTERNAL__V1__TASK_REQUEST__REQUEST_PROGRESS;
  request.progress = &progress;
  return tell(&request);
}

int reeve_task_output(const char *key, const char *value) {
  Reeve__Internal__V1__Variable variable = REEVE__INTERNAL__V1__VARIABLE__INIT;
  variable.name = (char *)(uintptr_t)key;
  variable.value = (char *)(uintptr_t)value;
  Reeve__Internal__V1__Variable *variables[] = {&variable};
  Reeve__Internal__V1__TaskOutputs outputs = REEVE__INTERNAL__V1__TASK_OUTPUTS__INIT;
  outputs.n_values = 1;
  outputs.values = variables;
  Reeve__Internal__V1__TaskRequest request = REEVE__INTERNAL__V1__TASK_REQUEST__INIT;
  request.request_case = REEVE__INTERNAL__V1__TASK_REQUEST__REQUEST_OUTPUTS;
  request.outputs = &outputs;
  return tell(&request);
}

int reeve_task_publish(const char *path) {
  char *paths[] = {(char *)(uintptr_t)path};
  Reeve__Internal__V1__PublishFiles files = REEVE__INTERNAL__V1__PUBLISH_FILES__INIT;
  files.n_paths = 1;
  files.paths = paths;
  Reeve__Internal__V1__TaskRequest request = REEVE__INTERNAL__V1__TASK_REQUEST__INIT;
  request.request_case = REEVE__INTERNAL__V1__TASK_REQUEST__REQUEST_PUBLISH;
  request.publish = &files;
  return tell(&request);
}

int reeve_task_checkpoint(void) {
  Reeve__Internal__V1__SaveCheckpoint checkpoint = REEVE__INTERNAL__V1__SAVE_CHECKPOINT__INIT;
  Reeve__Internal__V1__TaskRequest request = REEVE__INTERNAL__V1__TASK_REQUEST__INIT;
  request.request_case = REEVE__INTERNAL__V1__TASK_REQUEST__REQUEST_CHECKPOINT;
  request.checkpoint = &checkpoint;
  return tell(&request);
}

int reeve_task_warning(char *reason, size_t reason_bytes, int64_t *left_millis) {
  Reeve__Internal__V1__AwaitWarning warning = REEVE__INTERNAL__V1__AWAIT_WARNING__INIT;
  Reeve__Internal__V1__TaskRequest request = REEVE__INTERNAL__V1__TASK_REQUEST__INIT;
  request.request_case = REEVE__INTERNAL__V1__TASK_REQUEST__REQUEST_WARNING;
  request.warning = &warning;
  Reeve__Internal__V1__TaskReply *reply;
  int status = ask(&request, &reply);
  const Reeve__Internal__V1__TaskWarning *found = reply == NULL ? NULL : reply->warning;
  if (reason_bytes > 0) {
    reason[0] = 0;
    if (found != NULL) strncat(reason, found->reason, reason_bytes - 1);
  }
  *left_millis = found == NULL ? 0 : found->left_millis;
  if (reply != NULL) reeve__internal__v1__task_reply__free_unpacked(reply, NULL);
  return status;
}
