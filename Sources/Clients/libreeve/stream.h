// One call over gRPC's C core, on its own channel.
//
// The caller must hold its lock for operations on a stream, except for `stream_next`. One thread calls `stream_next`
// without the lock. It then passes the result to `stream_settle` under the lock.
#pragma once

#include <grpc/grpc.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// The maximum size of a message in either direction. Masters have the same limit.
#define MESSAGE_BYTES_MAX ((size_t)64 << 20)
/// 128 bits in hexadecimal, and a NUL.
#define REQUEST_ID_SIZE 33

enum stream_event {
  STREAM_TIMEOUT,
  STREAM_SETTLED,   // the caller has nothing to do
  STREAM_SENT,      // the stream can take the next message
  STREAM_RECEIVED,  // `received` holds a message
  STREAM_CLOSED,    // `status` and `reason` give the cause. The next call may be opened
  STREAM_SHUT_DOWN,
};

struct stream {
  /// Set it before `stream_open`. Empty: none.
  char request_id[REQUEST_ID_SIZE];
  grpc_completion_queue *queue;
  grpc_channel *channel;
  grpc_call *call;  // NULL: no call is open
  unsigned outstanding;
  bool sending, receiving, has_status;
  grpc_byte_buffer *received;
  grpc_metadata_array initial_metadata, trailing_metadata;
  grpc_status_code status;
  grpc_slice details;
  char *reason;  // the reason why the last call ended. Valid until the next call ends
  char *masters;  // the header `reeve-masters` of that call. NULL: none
  char code[32], field[512];  // from the master's error that ended the last call. Empty: none
  char retry_millis[12];      // from the same error: the time after which to repeat the call
  char answered[8];           // from the same error. Not empty: it comes from the method, and not from an outage
  int ping_millis;            // the time for answers to HTTP/2 pings. 0: no pings
};

void stream_make_request_id(char text[REQUEST_ID_SIZE]);

void stream_create(struct stream *);
/// Frees the stream's resources. Call it only after STREAM_SHUT_DOWN.
void stream_destroy(struct stream *);

/// Calls a master over TLS, and trusts only the certificate `authority`. Failures come as STREAM_CLOSED.
/// `method` is a path such as "/PACKAGE.SERVICE/METHOD".
void stream_open(struct stream *, const char *method, const char *address, const char *authority, const char *authorization);

/// Sends a copy of the bytes. Don't call it while `sending`.
void stream_send(struct stream *, const void *bytes, size_t length);
/// Requests the next message. The caller must have room for it. Don't call it while `receiving`.
void stream_receive(struct stream *);
/// Tells the master that no more messages follow. Don't call it while `sending`.
void stream_half_close(struct stream *);
/// Cancels the call with the status UNAVAILABLE and the reason `why`, unless it already has a status.
void stream_cancel(struct stream *, const char *why);

/// Shuts the completion queue down. STREAM_SHUT_DOWN is the last event, after those of the pending operations.
void stream_shut_down(struct stream *);

/// Waits for the next event, at most until `deadline_micros` on the monotonic clock.
grpc_event stream_next(struct stream *, int64_t deadline_micros);
enum stream_event stream_settle(struct stream *, grpc_event);

/// After STREAM_CLOSED: whether the master would give the same answer again.
bool stream_was_rejected(const struct stream *);
/// After STREAM_CLOSED: the reason for users, for `gpr_free`.
char *stream_explain_end(const struct stream *, const char *address);

/// Returns a received message as one slice, for `grpc_slice_unref`. Frees the buffer. It needs no lock.
grpc_slice stream_bytes(grpc_byte_buffer *);
