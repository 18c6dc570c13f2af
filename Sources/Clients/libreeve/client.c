#define _GNU_SOURCE
#include "client.h"

#include <grpc/slice.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <grpc/support/time.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "masters.h"
#include "stream.h"

#define SECOND INT64_C(1000000)
#define OUTAGE_DEFAULT (60 * SECOND)
#define PAUSE_LEAST (SECOND / 50)
#define PAUSE_MOST (2 * SECOND)
// On a slow link, a ping waits behind the bytes of files. Its time limit doubles each time that it expires.
#define PING_MILLIS_FIRST 10000
#define PING_DOUBLINGS_MAX 6
/// A result of `call_once`: no master has answered.
#define AWAY 1
/// The master has rejected the call for the user's rate, and the time that it named has passed.
#define REPEAT 2
/// The pause after `next` has had no request. Typing in a terminal still feels immediate.
#define NEXT_PAUSE (SECOND / 50)

/// The progress of a call at one address.
struct attempt {
  bool was_sent, was_heard;
  bool is_final;  // a repeat would lose requests, or deliver responses twice
  bool can_send;
};

static int64_t now_micros(void) { return (int64_t)gpr_timespec_to_micros(gpr_now(GPR_CLOCK_MONOTONIC)); }

int client_fail(reeve_client *client, int status, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(client->error, sizeof client->error, format, arguments);
  va_end(arguments);
  *client->code = 0;
  return status;
}

const char *reeve_client_error(const reeve_client *client) { return client->error; }
const char *reeve_client_error_code(const reeve_client *client) { return client->code; }
const char *reeve_client_warnings(const reeve_client *client) { return client->warnings == NULL ? "" : client->warnings; }

int reeve_client_open(const struct reeve_client_options *options, reeve_client **out) {
  reeve_client *client = *out = gpr_zalloc(sizeof *client);
  const struct reeve_client_options defaults = {.size = sizeof defaults};
  if (options == NULL) options = &defaults;
  if (options->size < sizeof *options) {
    return client_fail(client, REEVE_INVALID, "size: invalid size %zu; use sizeof (struct reeve_client_options)", options->size);
  }
  if (options->outage_micros < 0) return client_fail(client, REEVE_INVALID, "outage_micros: negative time; use 0 or more");
  client->outage_micros = options->outage_micros == 0 ? OUTAGE_DEFAULT : options->outage_micros;
  int status = cluster_find(&client->cluster, options->addresses, options->token_file, client->error, sizeof client->error);
  if (status != 0) return status;
  // The threads of gRPC inherit the mask, so that signals reach the program's own threads.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  grpc_init();
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  client->is_open = true;
  return 0;
}

void reeve_client_close(reeve_client *client) {
  if (client == NULL) return;
  if (client->is_open) {
    cluster_free(&client->cluster);
    grpc_shutdown();
  }
  gpr_free(client->warnings);
  gpr_free(client);
}

static int take_response(reeve_client *client, struct call *call, struct stream *stream) {
  grpc_slice bytes = stream_bytes(stream->received);
  stream->received = NULL;
  ProtobufCMessage *message =
      protobuf_c_message_unpack(call->response, NULL, GRPC_SLICE_LENGTH(bytes), GRPC_SLICE_START_PTR(bytes));
  grpc_slice_unref(bytes);
  if (message == NULL) return client_fail(client, REEVE_UNAVAILABLE, "invalid response to %s; check the address", call->method);
  int status = call->take(call, message);
  protobuf_c_message_free_unpacked(message, NULL);
  return status;
}

static grpc_slice pack(const ProtobufCMessage *message) {
  grpc_slice bytes = grpc_slice_malloc(protobuf_c_message_get_packed_size(message));
  protobuf_c_message_pack(message, GRPC_SLICE_START_PTR(bytes));
  return bytes;
}

/// Sends the next request if there is one, or closes the stream after the last one.
static int send_next(struct call *call, struct stream *stream, struct attempt *attempt) {
  const ProtobufCMessage *request = NULL;
  int status = call->next == NULL ? REEVE_ENDED : call->next(call, &request);
  if (status != 0 && status != REEVE_ENDED) return status;
  if (status == REEVE_ENDED) call->next = NULL;
  attempt->can_send = request == NULL && status == 0;
  if (request != NULL) {
    grpc_slice bytes = pack(request);
    stream_send(stream, GRPC_SLICE_START_PTR(bytes), GRPC_SLICE_LENGTH(bytes));
    grpc_slice_unref(bytes);
    attempt->is_final = true;
  } else if (status == REEVE_ENDED) {
    stream_half_close(stream);
  }
  return 0;
}

/// Converts the end of a stream into a status, `AWAY` or `REPEAT`.
static int judge_end(reeve_client *client, const struct call *call, const struct stream *stream, const char *address,
                     const struct attempt *attempt) {
  if (call->repeat == UNTIL_COMPLETE ? call->is_complete : stream->status == GRPC_STATUS_OK) return 0;
  if (strcmp(stream->code, "rate-limited") == 0 && !attempt->is_final) {
    gpr_sleep_until(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_millis(atoi(stream->retry_millis), GPR_TIMESPAN)));
    return REPEAT;
  }
  char *reason = stream_explain_end(stream, address);
  bool is_denied = stream->status == GRPC_STATUS_UNAUTHENTICATED || stream->status == GRPC_STATUS_PERMISSION_DENIED;
  int status = is_denied ? REEVE_DENIED : strcmp(stream->code, "unavailable") == 0 ? REEVE_UNAVAILABLE : REEVE_REJECTED;
  bool is_answer = call->repeat != UNTIL_COMPLETE && *stream->answered != 0;
  if (is_answer || stream_was_rejected(stream) || stream->status == GRPC_STATUS_RESOURCE_EXHAUSTED) {
    client_fail(client, status, "%s%s%s", stream->field, *stream->field == 0 ? "" : ": ", reason);
  } else {
    bool has_expired = strstr(reason, "keepalive") != NULL || strstr(reason, "ping timeout") != NULL;
    if (has_expired && client->expired_pings < PING_DOUBLINGS_MAX) client->expired_pings++;
    status = client_fail(client, AWAY, "no answer from %s: %s; check that the cluster is up", address, reason);
    client->address = (client->address + 1) % client->cluster.address_count;
    if (attempt->is_final || (attempt->was_sent && call->repeat == UNTIL_SENT)) {
      status = client_fail(client, REEVE_UNAVAILABLE, "the call to %s broke: %s; check its effect before you repeat it", address, reason);
    }
  }
  memcpy(client->code, stream->code, sizeof client->code);
  gpr_free(reason);
  return status;
}

/// Makes the call at one address.
static int call_once(reeve_client *client, struct call *call, const char *id, grpc_slice request, struct attempt *attempt) {
  // The list can change during the call, also through calls of a callback.
  char *address = gpr_strdup(client->cluster.addresses[client->address]);
  struct stream stream;
  stream_create(&stream);
  stream.ping_millis = PING_MILLIS_FIRST << client->expired_pings;
  snprintf(stream.request_id, sizeof stream.request_id, "%s", id);
  stream_open(&stream, call->method, address, client->cluster.authority, client->cluster.authorization);
  stream_send(&stream, GRPC_SLICE_START_PTR(request), GRPC_SLICE_LENGTH(request));
  int status = 0;
  for (enum stream_event event = STREAM_SETTLED; event != STREAM_CLOSED;) {
    if (status == 0 && attempt->can_send) status = send_next(call, &stream, attempt);
    if (status != 0) stream_cancel(&stream, "stopped");
    event = stream_settle(&stream, stream_next(&stream, attempt->can_send ? now_micros() + NEXT_PAUSE : INT64_MAX));
    if (event == STREAM_SENT) attempt->was_sent = attempt->can_send = true;
    if (event != STREAM_RECEIVED) continue;
    attempt->was_heard = true;
    attempt->is_final = call->repeat != UNTIL_COMPLETE;
    if (status == 0) {
      status = take_response(client, call, &stream);
    } else {
      grpc_slice_unref(stream_bytes(stream.received));
      stream.received = NULL;
    }
    stream_receive(&stream);
  }
  if (masters_learn(&client->cluster, address, stream.masters)) client->address = 0;
  if (status == 0) status = judge_end(client, call, &stream, address, attempt);
  if (status == REEVE_STOPPED) client_fail(client, status, "the callback has stopped the call");
  stream_shut_down(&stream);
  while (stream_settle(&stream, stream_next(&stream, INT64_MAX)) != STREAM_SHUT_DOWN) continue;
  stream_destroy(&stream);
  gpr_free(address);
  return status;
}

int client_call(reeve_client *client, struct call *call) {
  if (!client->is_open) return client_fail(client, REEVE_INVALID, "the client isn't open; check the result of reeve_client_open");
  // All tries have the same request ID, so that the call takes effect once.
  char id[REQUEST_ID_SIZE];
  stream_make_request_id(id);
  grpc_slice request = pack(call->request);
  int status;
  for (int64_t since = now_micros();;) {
    // Tokens of a login socket last an hour. If the socket doesn't answer, the old token may still be valid.
    char ignored[512];
    if (client->cluster.login_socket != NULL) cluster_renew_token(&client->cluster, ignored, sizeof ignored);
    struct attempt attempt = {0};
    status = call_once(client, call, id, request, &attempt);
    if (attempt.was_heard || status == REPEAT) since = now_micros();
    if (status == REPEAT) continue;
    if (status != AWAY) break;
    int64_t outage = now_micros() - since;
    if (outage >= client->outage_micros) break;
    int64_t pause = outage / 10 < PAUSE_LEAST ? PAUSE_LEAST : outage / 10 > PAUSE_MOST ? PAUSE_MOST : outage / 10;
    gpr_sleep_until(gpr_time_from_micros(now_micros() + pause, GPR_CLOCK_MONOTONIC));
  }
  grpc_slice_unref(request);
  return status == AWAY ? REEVE_UNAVAILABLE : status;
}
