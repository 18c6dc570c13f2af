// A client for HTTP with JSON on Unix sockets. Each request has a connection of its own.
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/// A response that is being received.
struct http_stream {
  bool is_open;
  int file;
  int status;          // 0: the header hasn't arrived
  bool is_complete;    // the end of the body has arrived
  bool has_timed_out;  // the server was silent for too long
  enum { HTTP_BY_LENGTH, HTTP_IN_CHUNKS, HTTP_UNTIL_CLOSED } framing;
  size_t left;  // bytes until the end of the chunk, or of a body without chunks
  char *body;   // `length` bytes of the body, then `undecoded` bytes, then a zero
  size_t length, undecoded;
};

/// Connects to a socket. Later reads and writes fail after `silence_seconds` without progress. -1 with errno: that failed.
int http_connect(const char *path, int silence_seconds);

/// Sends a request over `file`, and starts `stream` anew. Each of `headers` ends with CRLF. `body` may be NULL.
///
/// If `file` is -1 or the request can't be sent, the next `http_receive` ends the stream without an answer.
void http_send(struct http_stream *stream, int file, const char *method, const char *path, const char *headers, const json_t *body);

/// The same for a body of any type.
void http_send_bytes(struct http_stream *stream, int file, const char *method, const char *path, const char *headers,
                     const char *type, const char *content, size_t size);

/// Waits for more bytes. Closes the stream at its end, or after too long a silence.
void http_receive(struct http_stream *stream);

/// Removes bytes from the beginning of the body.
void http_consume(struct http_stream *stream, size_t count);

void http_close(struct http_stream *stream);
