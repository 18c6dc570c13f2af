// Blocking calls of the public API, which are repeated while no master answers.
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "cluster.h"
#include "reeve_client.h"

struct reeve_client {
  struct cluster cluster;
  bool is_open;
  size_t address;  // the index of the next address to try
  int64_t outage_micros;
  int expired_pings;
  char code[32], error[2048];
};

/// A call with one request. It must be safe to repeat.
struct call {
  const char *method;
  const ProtobufCMessage *request;
  const ProtobufCMessageDescriptor *response;
  /// Gets each response. Returns 0 to continue, or the status with which the call ends.
  int (*take)(struct call *, const ProtobufCMessage *);
  /// Set by `take` at the last response. A call that ends without it is repeated.
  bool is_complete;
  void *context;
};

/// Returns 0 or a negative `enum reeve_status`.
int client_call(reeve_client *, struct call *);

/// Sets the client's error, and returns `status`.
__attribute__((format(printf, 3, 4))) int client_fail(reeve_client *, int status, const char *format, ...);
