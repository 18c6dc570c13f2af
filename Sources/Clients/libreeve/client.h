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
  char *warnings;  // NULL: none
};

/// The point up to which a broken call is repeated.
enum repeat {
  UNTIL_COMPLETE,  // `take` skips the responses that it has seen, and sets `is_complete`
  UNTIL_ANSWERED,
  UNTIL_SENT,
};

struct call {
  const char *method;
  const ProtobufCMessage *request;
  const ProtobufCMessageDescriptor *response;
  /// Gets each response. Returns 0 to continue, or the status with which the call ends.
  int (*take)(struct call *, const ProtobufCMessage *);
  /// Set by `take` at the last response. Only for `UNTIL_COMPLETE`.
  bool is_complete;
  void *context;
  enum repeat repeat;
  /// Supplies further requests, as for `reeve_stream`. NULL: there are no more.
  int (*next)(struct call *, const ProtobufCMessage **);
};

/// Returns 0 or a negative `enum reeve_status`.
int client_call(reeve_client *, struct call *);

/// Sets the client's error, and returns `status`.
__attribute__((format(printf, 3, 4))) int client_fail(reeve_client *, int status, const char *format, ...);
