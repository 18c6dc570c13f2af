#define _GNU_SOURCE
#include "http.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "failure.h"
#include "text.h"

#define READ_BYTES 65536

int http_connect(const char *path, int silence_seconds) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) fail(REASON_DRIVER, "the path %s is too long for a socket: shorten it", path);
  strcpy(address.sun_path, path);
  int file = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (file < 0) fail(REASON_DRIVER, "cannot create a socket: %s", strerror(errno));
  struct timeval limit = {.tv_sec = silence_seconds};
  setsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt(file, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (connect(file, (struct sockaddr *)&address, sizeof address) == 0) return file;
  int error = errno;
  close(file);
  errno = error;
  return -1;
}

void http_close(struct http_stream *stream) {
  if (stream->is_open) close(stream->file);
  stream->is_open = false;
}

static void send_all(int file, const char *bytes, size_t size) {
  for (size_t sent = 0; sent < size;) {
    ssize_t count = send(file, bytes + sent, size - sent, MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) break;
    if (count > 0) sent += (size_t)count;
  }
}

void http_send_bytes(struct http_stream *stream, int file, const char *method, const char *path, const char *headers,
                     const char *type, const char *content, size_t size) {
  http_close(stream);
  // Callers poll the descriptor, so a failed connection needs one that is at its end.
  if (file < 0) file = open("/dev/null", O_RDONLY | O_CLOEXEC);
  *stream = (struct http_stream){.is_open = true, .file = file, .body = resized(stream->body, 1)};
  *stream->body = 0;
  char *head = formatted("%s %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: %s\r\nContent-Length: %zu\r\n%s\r\n",
                         method, path, type, size, headers);
  send_all(file, head, strlen(head));
  send_all(file, content, size);
  free(head);
}

void http_send(struct http_stream *stream, int file, const char *method, const char *path, const char *headers, const json_t *body) {
  const char *content = body == NULL ? "" : json_dumps(body, JSON_COMPACT);
  if (content == NULL) fail(REASON_DRIVER, "the driver is out of memory");
  http_send_bytes(stream, file, method, path, headers, "application/json", content, strlen(content));
}

/// Removes the undecoded bytes up to `end`.
static void drop_undecoded(struct http_stream *stream, const char *end) {
  char *start = stream->body + stream->length;
  stream->undecoded -= (size_t)(end - start);
  memmove(start, end, stream->undecoded + 1);
}

static void decode_header(struct http_stream *stream) {
  char *end = strstr(stream->body, "\r\n\r\n");
  if (end == NULL || sscanf(stream->body, "HTTP/%*s %d", &stream->status) != 1) return;
  *end = 0;
  const char *length = strcasestr(stream->body, "\nContent-Length:");
  if (strcasestr(stream->body, "\nTransfer-Encoding: chunked") != NULL) {
    stream->framing = HTTP_IN_CHUNKS;
  } else if (length != NULL) {
    stream->left = strtoul(strchr(length, ':') + 1, NULL, 10);
  } else {
    stream->framing = HTTP_UNTIL_CLOSED;
    stream->left = SIZE_MAX;
  }
  drop_undecoded(stream, end + 4);
}

static void decode_body(struct http_stream *stream) {
  while (!stream->is_complete) {
    size_t count = stream->left < stream->undecoded ? stream->left : stream->undecoded;
    stream->length += count;
    stream->undecoded -= count;
    stream->left -= count;
    if (stream->left > 0) return;
    if (stream->framing == HTTP_IN_CHUNKS) {
      // The line break after the previous chunk comes before the size.
      const char *size = stream->body + stream->length;
      const char *end = strchr(size + strspn(size, "\r\n"), '\n');
      if (end == NULL) return;
      stream->left = strtoul(size, NULL, 16);
      drop_undecoded(stream, end + 1);
    }
    stream->is_complete = stream->left == 0;
  }
}

void http_receive(struct http_stream *stream) {
  size_t used = stream->length + stream->undecoded;
  stream->body = resized(stream->body, used + READ_BYTES + 1);
  ssize_t count = read(stream->file, stream->body + used, READ_BYTES);
  if (count < 0 && errno == EINTR) return;
  stream->has_timed_out = count < 0 && errno == EAGAIN;
  if (count == 0 && stream->framing == HTTP_UNTIL_CLOSED) stream->is_complete = true;
  if (count > 0) {
    stream->undecoded += (size_t)count;
    stream->body[used + (size_t)count] = 0;
    if (stream->status == 0) decode_header(stream);
    if (stream->status != 0) decode_body(stream);
  }
  if (count <= 0 || stream->is_complete) http_close(stream);
}

void http_consume(struct http_stream *stream, size_t count) {
  stream->length -= count;
  memmove(stream->body, stream->body + count, stream->length + stream->undecoded + 1);
}
