#define _GNU_SOURCE
#include "stream.h"

#include <grpc/byte_buffer.h>
#include <grpc/byte_buffer_reader.h>
#include <grpc/compression.h>
#include <grpc/grpc_security.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <grpc/support/time.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

// The tags of the completion queue. The kind of operation is enough, because only one call is open at a time.
enum { CALL = 1, SEND, RECEIVE, HALF_CLOSE };

static void start(struct stream *s, const grpc_op *operations, size_t count, uintptr_t tag) {
  grpc_call_error error = grpc_call_start_batch(s->call, operations, count, (void *)tag, NULL);
  // Any error here is a bug in this file.
  if (error != GRPC_CALL_OK) abort();
  s->outstanding++;
}

static grpc_channel *open_channel(const char *address, const char *authority, int ping_millis) {
  grpc_arg arguments[] = {
      // Only certificates of masters have this name. It is the same at every address.
      {.type = GRPC_ARG_STRING, .key = GRPC_SSL_TARGET_NAME_OVERRIDE_ARG, .value.string = "reeve"},
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, .value.integer = MESSAGE_BYTES_MAX},
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_MAX_SEND_MESSAGE_LENGTH, .value.integer = MESSAGE_BYTES_MAX},
      // Decompression is off, so that a small message can't become huge in memory. Masters don't compress.
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, .value.integer = 0},
      {.type = GRPC_ARG_INTEGER,
       .key = GRPC_COMPRESSION_CHANNEL_ENABLED_ALGORITHMS_BITSET,
       .value.integer = 1 << GRPC_COMPRESS_NONE},
      // The session retries by itself, because gRPC doesn't know that a new stream must begin with a subscription.
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_ENABLE_RETRIES, .value.integer = 0},
      // Otherwise channels to one address share a connection, and with it the backoff of gRPC's core.
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, .value.integer = 1},
      // Connect to the master directly, even if `http_proxy` is set.
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_ENABLE_HTTP_PROXY, .value.integer = 0},
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_KEEPALIVE_TIME_MS, .value.integer = ping_millis > 0 ? 5000 : INT_MAX},
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_KEEPALIVE_TIMEOUT_MS, .value.integer = ping_millis > 0 ? ping_millis : INT_MAX},
      {.type = GRPC_ARG_INTEGER, .key = GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, .value.integer = 0},
  };
  grpc_channel_args all = {.num_args = sizeof arguments / sizeof *arguments, .args = arguments};
  grpc_channel_credentials *tls = grpc_ssl_credentials_create(authority, NULL, NULL, NULL);
  grpc_channel *channel = grpc_channel_create(address, tls, &all);
  grpc_channel_credentials_release(tls);
  return channel;
}

void stream_make_request_id(char text[REQUEST_ID_SIZE]) {
  unsigned long long bits[2];
  if (getrandom(bits, sizeof bits, 0) != sizeof bits) abort();
  snprintf(text, REQUEST_ID_SIZE, "%016llx%016llx", bits[0], bits[1]);
}

void stream_create(struct stream *s) {
  memset(s, 0, sizeof *s);
  s->queue = grpc_completion_queue_create_for_next(NULL);
}

void stream_destroy(struct stream *s) {
  grpc_completion_queue_destroy(s->queue);
  gpr_free(s->masters);
  gpr_free(s->reason);
}

void stream_open(struct stream *s, const char *method, const char *address, const char *authority, const char *authorization) {
  s->channel = open_channel(address, authority, s->ping_millis);
  grpc_slice path = grpc_slice_from_copied_string(method);
  s->call = grpc_channel_create_call(
      s->channel, NULL, GRPC_PROPAGATE_DEFAULTS, s->queue, path, NULL, gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
  grpc_slice_unref(path);
  s->has_status = false;
  grpc_metadata_array_init(&s->initial_metadata);
  grpc_metadata_array_init(&s->trailing_metadata);
  grpc_metadata metadata[] = {
      {.key = grpc_slice_from_static_string("authorization"), .value = grpc_slice_from_copied_string(authorization)},
      {.key = grpc_slice_from_static_string("idempotency-key"), .value = grpc_slice_from_copied_string(s->request_id)},
  };
  grpc_op operations[] = {
      {.op = GRPC_OP_SEND_INITIAL_METADATA, .data.send_initial_metadata = {.count = *s->request_id == 0 ? 1 : 2, .metadata = metadata}},
      {.op = GRPC_OP_RECV_INITIAL_METADATA,
       .data.recv_initial_metadata.recv_initial_metadata = &s->initial_metadata},
      {.op = GRPC_OP_RECV_STATUS_ON_CLIENT,
       .data.recv_status_on_client =
           {.trailing_metadata = &s->trailing_metadata, .status = &s->status, .status_details = &s->details}},
  };
  start(s, operations, 3, CALL);
  grpc_slice_unref(metadata[0].value);
  grpc_slice_unref(metadata[1].value);
  stream_receive(s);
}

void stream_send(struct stream *s, const void *bytes, size_t length) {
  grpc_slice slice = grpc_slice_from_copied_buffer(bytes, length);
  grpc_byte_buffer *buffer = grpc_raw_byte_buffer_create(&slice, 1);
  grpc_slice_unref(slice);
  grpc_op operation = {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = buffer};
  start(s, &operation, 1, SEND);
  grpc_byte_buffer_destroy(buffer);
  s->sending = true;
}

void stream_receive(struct stream *s) {
  grpc_op operation = {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &s->received};
  start(s, &operation, 1, RECEIVE);
  s->receiving = true;
}

void stream_half_close(struct stream *s) {
  grpc_op operation = {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT};
  start(s, &operation, 1, HALF_CLOSE);
}

void stream_cancel(struct stream *s, const char *why) {
  grpc_call_cancel_with_status(s->call, GRPC_STATUS_UNAVAILABLE, why, NULL);
}

void stream_shut_down(struct stream *s) { grpc_completion_queue_shutdown(s->queue); }

grpc_event stream_next(struct stream *s, int64_t deadline_micros) {
  gpr_timespec deadline = deadline_micros == INT64_MAX ? gpr_inf_future(GPR_CLOCK_MONOTONIC)
                                                       : gpr_time_from_micros(deadline_micros, GPR_CLOCK_MONOTONIC);
  return grpc_completion_queue_next(s->queue, deadline, NULL);
}

static void copy_trailer(const struct stream *s, const char *key, char *value, size_t size) {
  *value = 0;
  for (size_t i = 0; i < s->trailing_metadata.count; i++) {
    const grpc_metadata *trailer = &s->trailing_metadata.metadata[i];
    if (grpc_slice_str_cmp(trailer->key, key) != 0) continue;
    snprintf(value, size, "%.*s", (int)GRPC_SLICE_LENGTH(trailer->value), (const char *)GRPC_SLICE_START_PTR(trailer->value));
  }
}

/// Returns a header for `gpr_free`. NULL: the master hasn't sent it.
static char *copy_header(const struct stream *s, const char *key) {
  for (size_t i = 0; i < s->initial_metadata.count; i++) {
    const grpc_metadata *header = &s->initial_metadata.metadata[i];
    if (grpc_slice_str_cmp(header->key, key) == 0) return grpc_slice_to_c_string(header->value);
  }
  return NULL;
}

static void close_call(struct stream *s) {
  gpr_free(s->masters);
  s->masters = copy_header(s, "reeve-masters");
  copy_trailer(s, "reeve-code", s->code, sizeof s->code);
  copy_trailer(s, "reeve-field", s->field, sizeof s->field);
  copy_trailer(s, "reeve-retry-ms", s->retry_millis, sizeof s->retry_millis);
  copy_trailer(s, "reeve-answered", s->answered, sizeof s->answered);
  grpc_call_unref(s->call);
  grpc_channel_destroy(s->channel);
  grpc_metadata_array_destroy(&s->initial_metadata);
  grpc_metadata_array_destroy(&s->trailing_metadata);
  gpr_free(s->reason);
  s->reason = grpc_slice_to_c_string(s->details);
  grpc_slice_unref(s->details);
  s->call = NULL;
  s->channel = NULL;
}

enum stream_event stream_settle(struct stream *s, grpc_event event) {
  if (event.type == GRPC_QUEUE_SHUTDOWN) return STREAM_SHUT_DOWN;
  if (event.type == GRPC_QUEUE_TIMEOUT) return STREAM_TIMEOUT;
  s->outstanding--;
  enum stream_event result = STREAM_SETTLED;
  switch ((uintptr_t)event.tag) {
    case CALL:
      s->has_status = true;
      break;
    case SEND:
      s->sending = false;
      if (event.success) result = STREAM_SENT;
      break;
    case RECEIVE:
      s->receiving = false;
      // NULL marks the end of the stream. Its status follows.
      if (s->received != NULL) result = STREAM_RECEIVED;
      break;
  }
  // The status may arrive before the events of other operations. Wait for all of them, because they point into `s`.
  if (s->has_status && s->outstanding == 0 && result != STREAM_RECEIVED) {
    close_call(s);
    return STREAM_CLOSED;
  }
  return result;
}

bool stream_was_rejected(const struct stream *s) {
  switch (s->status) {
    case GRPC_STATUS_ABORTED:  // a newer subscription has the same ID, or the framework was torn down
    case GRPC_STATUS_INVALID_ARGUMENT:
    case GRPC_STATUS_NOT_FOUND:
    case GRPC_STATUS_ALREADY_EXISTS:
    case GRPC_STATUS_PERMISSION_DENIED:
    case GRPC_STATUS_UNAUTHENTICATED:
    case GRPC_STATUS_FAILED_PRECONDITION:
    case GRPC_STATUS_OUT_OF_RANGE:
    case GRPC_STATUS_UNIMPLEMENTED: return true;
    default: return false;
  }
}

/// gRPC has no status for a failed TLS handshake. Its text differs between versions.
static bool has_handshake_failed(const struct stream *s) {
  if (s->status != GRPC_STATUS_UNAVAILABLE) return false;
  return strcasestr(s->reason, "ssl handshake failed") != NULL || strcasestr(s->reason, "tls handshake failed") != NULL ||
         strstr(s->reason, "is not in peer certificate") != NULL || strcasestr(s->reason, "hostname verification") != NULL;
}

char *stream_explain_end(const struct stream *s, const char *address) {
  if (!has_handshake_failed(s)) return gpr_strdup(*s->reason != 0 ? s->reason : "the master has ended the stream");
  char *reason = NULL;
  gpr_asprintf(
      &reason,
      "%s has no valid certificate of a master of this cluster. Check that the address and the login or token belong to the "
      "same cluster, and that the clocks are right. (%s)",
      address, s->reason);
  return reason;
}

grpc_slice stream_bytes(grpc_byte_buffer *buffer) {
  grpc_byte_buffer_reader reader;
  grpc_byte_buffer_reader_init(&reader, buffer);
  grpc_slice bytes = grpc_byte_buffer_reader_readall(&reader);
  grpc_byte_buffer_reader_destroy(&reader);
  grpc_byte_buffer_destroy(buffer);
  return bytes;
}
