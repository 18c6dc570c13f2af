// Calls of any method, with the messages that the program has generated itself.
#include <grpc/support/alloc.h>
#include <stdio.h>
#include <string.h>

#include "client.h"

struct callbacks {
  reeve_client *client;
  const ProtobufCMethodDescriptor *method;
  int (*next)(const ProtobufCMessage **, void *);
  int (*receive)(const ProtobufCMessage *, void *);
  void *context;
};

/// The request ID makes a repeat safe. Only streams in both directions ignore it, and protoc-c doesn't mark those.
static bool is_safe_to_repeat(const char *method) {
  return strcmp(method, "Exec") != 0 && strcmp(method, "OpenSession") != 0 && strcmp(method, "RunJobs") != 0;
}

static int check_request(reeve_client *client, const ProtobufCMethodDescriptor *method, const ProtobufCMessage *request) {
  if (request != NULL && request->descriptor == method->input) return 0;
  const char *type = request == NULL ? "NULL" : request->descriptor == NULL ? "a message without INIT" : request->descriptor->name;
  return client_fail(client, REEVE_INVALID, "request: %s can't take %s; pass a %s", method->name, type, method->input->c_name);
}

static int supply_request(struct call *call, const ProtobufCMessage **request) {
  struct callbacks *callbacks = call->context;
  int status = callbacks->next(request, callbacks->context);
  if (status != 0 && status != REEVE_ENDED) return REEVE_STOPPED;
  return *request != NULL && check_request(callbacks->client, callbacks->method, *request) != 0 ? REEVE_INVALID : status;
}

static int deliver_response(struct call *call, const ProtobufCMessage *response) {
  struct callbacks *callbacks = call->context;
  return callbacks->receive(response, callbacks->context) == 0 ? 0 : REEVE_STOPPED;
}

int reeve_stream(
    reeve_client *client, const ProtobufCServiceDescriptor *service, const char *name, const ProtobufCMessage *request,
    int (*next)(const ProtobufCMessage **, void *), int (*receive)(const ProtobufCMessage *, void *), void *context) {
  const char *missing = service == NULL ? "service" : name == NULL ? "method" : receive == NULL ? "receive" : NULL;
  if (missing != NULL) return client_fail(client, REEVE_INVALID, "%s: it is NULL; pass a value", missing);
  const ProtobufCMethodDescriptor *method = protobuf_c_service_descriptor_get_method_by_name(service, name);
  if (method == NULL) {
    return client_fail(client, REEVE_INVALID, "method: \"%s\" not found in %s; spell it as in the .proto file", name, service->name);
  }
  if (check_request(client, method, request) != 0) return REEVE_INVALID;
  char path[256];
  snprintf(path, sizeof path, "/%s/%s", service->name, name);
  struct callbacks callbacks = {client, method, next, receive, context};
  struct call call = {
      .method = path, .request = request, .response = method->output, .take = deliver_response, .context = &callbacks,
      .repeat = is_safe_to_repeat(name) ? UNTIL_ANSWERED : UNTIL_SENT, .next = next == NULL ? NULL : supply_request};
  return client_call(client, &call);
}

/// Copies the first response, and stops at a second one.
static int keep_response(const ProtobufCMessage *response, void *context) {
  ProtobufCMessage **copy = context;
  if (*copy != NULL) return 1;
  uint8_t *bytes = gpr_malloc(protobuf_c_message_get_packed_size(response) + 1);
  *copy = protobuf_c_message_unpack(response->descriptor, NULL, protobuf_c_message_pack(response, bytes), bytes);
  gpr_free(bytes);
  return 0;
}

int reeve_call(
    reeve_client *client, const ProtobufCServiceDescriptor *service, const char *method, const ProtobufCMessage *request,
    ProtobufCMessage **response) {
  if (response == NULL) return client_fail(client, REEVE_INVALID, "response: it is NULL; pass the address of a pointer");
  *response = NULL;
  int status = reeve_stream(client, service, method, request, NULL, keep_response, response);
  // The connection can break between a response and its status.
  if (*response != NULL && (status == 0 || (status == REEVE_UNAVAILABLE && *client->code == 0))) return 0;
  protobuf_c_message_free_unpacked(*response, NULL);
  *response = NULL;
  if (status != 0 && status != REEVE_STOPPED) return status;
  return client_fail(client, REEVE_INVALID, "method: %s returns a stream; use reeve_stream", method);
}
