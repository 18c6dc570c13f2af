// A fake master that a test drives step by step. It uses gRPC's C core as the server.
//
// The test aborts if a step takes more than thirty seconds.
#pragma once

#include <grpc/grpc.h>
#include <stddef.h>
#include <stdint.h>

#include "certificates.h"
#include "messages.h"

#define CHECK(condition) check((condition), #condition, __FILE__, __LINE__)
void check(int holds, const char *what, const char *file, int line);

struct master {
  grpc_server *server;
  grpc_completion_queue *queue;
  grpc_call *call;
  int port;
  char address[32];
  char authorization[128];  // the header of the last call
  const char *announced;    // the masters that it lists in its header. NULL: no header
};

/// Starts the server. `port` 0: any free port.
void master_start(struct master *, int port);
/// Starts a server that presents the given certificate instead of the master's.
void master_start_as(struct master *, int port, const struct identity *);
/// Cancels all open calls and stops listening.
void master_stop(struct master *);

/// Drops the previous call, if any, and waits for a framework to call.
void master_answer(struct master *);
/// Returns the next message that isn't a heartbeat, for `heard_free`. NULL: the framework has closed the stream.
Reeve__Api__V1__OpenSessionRequest *master_hear(struct master *);
/// Like `master_hear`, but also returns heartbeats.
Reeve__Api__V1__OpenSessionRequest *master_hear_any(struct master *);
void heard_free(Reeve__Api__V1__OpenSessionRequest *);

void master_say(struct master *, const Reeve__Api__V1__OpenSessionResponse *);
void master_say_bytes(struct master *, const void *bytes, size_t length);
/// Ends the call with a status.
void master_end(struct master *, grpc_status_code, const char *text);
/// Cancels the call.
void master_cut(struct master *);
