#define _GNU_SOURCE
#include "kubernetes_log.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "failure.h"
#include "kubernetes_pod.h"
#include "text.h"

#define NANOSECONDS 1000000000
// A timestamp with nanoseconds and a time zone has 35 characters.
#define TIMESTAMP_MAX 40

/// The position in the log. Lines can share a timestamp, and those of the two streams can be slightly out of order.
static struct {
  int64_t newest;  // the newest timestamp so far, in nanoseconds
  size_t written;  // the bytes of output from the first line with that timestamp on
} position;

/// The state of the current response.
static struct {
  bool is_in_line;
  bool has_reached_newest;
  size_t received;  // counted like `written`
} response;

void kubernetes_log_open(struct http_stream *log, const char *pod_name, bool follows) {
  char since[TIMESTAMP_MAX] = "";
  // The earlier second includes lines that are out of order.
  time_t seconds = position.newest / NANOSECONDS - 1;
  if (position.newest > 0) strftime(since, sizeof since, "&sinceTime=%FT%TZ", gmtime(&seconds));
  memset(&response, 0, sizeof response);
  const char *query = formatted("container=" KUBERNETES_CONTAINER "&timestamps=true&follow=%s%s", follows ? "true" : "false", since);
  kubernetes_open(log, "GET", formatted("%s/%s/log?%s", kubernetes_pods(), pod_name, query), NULL);
}

/// Parses a text such as `2026-01-01T12:00:00.123456789+01:00`. 0: it isn't a timestamp.
static int64_t parse_timestamp(const char *text) {
  struct tm date = {0};
  const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &date);
  if (rest == NULL) return 0;
  int64_t fraction = 0, unit = NANOSECONDS;
  if (*rest == '.') {
    for (rest++; *rest >= '0' && *rest <= '9'; rest++) fraction += (*rest - '0') * (unit /= 10);
  }
  if (strptime(rest, "%z", &date) == NULL) return 0;
  long offset = date.tm_gmtoff;
  int64_t seconds = timegm(&date) - offset;
  return seconds >= 0 && seconds < INT64_MAX / NANOSECONDS ? seconds * NANOSECONDS + fraction : 0;
}

static void begin_line(int64_t timestamp) {
  if (timestamp > position.newest) {
    position.newest = timestamp;
    position.written = response.received = 0;
  }
  response.has_reached_newest |= timestamp == position.newest;
  response.is_in_line = true;
}

static void write_new(const char *bytes, size_t count) {
  if (!response.has_reached_newest) return;
  response.received += count;
  if (response.received <= position.written) return;
  size_t fresh = response.received - position.written;
  fwrite(bytes + count - fresh, 1, fresh, stdout);
  position.written = response.received;
}

void kubernetes_log_copy(struct http_stream *log) {
  http_receive(log);
  if (log->status != 200) return;
  const char *at = log->body, *end = log->body + log->length;
  while (at < end) {
    if (!response.is_in_line) {
      const char *space = memchr(at, ' ', (size_t)(end - at));
      if (space == NULL) break;
      int64_t timestamp = parse_timestamp(at);
      // The kubelet writes its own errors into the log. The rest of the body stays for the message.
      if (timestamp == 0) break;
      begin_line(timestamp);
      at = space + 1;
    }
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    const char *next = newline == NULL ? end : newline + 1;
    write_new(at, (size_t)(next - at));
    response.is_in_line = newline == NULL;
    at = next;
  }
  http_consume(log, (size_t)(at - log->body));
  if (log->length > TIMESTAMP_MAX) http_close(log);
  if (fflush(stdout) != 0) fail(REASON_DRIVER, "cannot write the output: %s; check the node's disk", strerror(errno));
}
