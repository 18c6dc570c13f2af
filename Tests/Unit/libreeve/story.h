// A test harness with a framework and a fake master in one process. It records the framework's callbacks as lines.
#pragma once

#include "master.h"
#include "reeve.h"

struct story {
  struct master master;
  reeve *r;
  char directory[64], token_file[80];
  char *told;  // the recorded callbacks that the test hasn't checked yet, one per line
  int updates_result;
  struct reeve_options options;
  struct reeve_callbacks callbacks;
};

/// Starts a fake master, and prepares the options for a framework `sweep` that connects to it.
void story_begin(struct story *);
/// Opens the framework with the story's options, and confirms its subscription.
void story_subscribe(struct story *);
/// Waits for the framework to subscribe again, and confirms the subscription as resumed.
void story_subscribe_again(struct story *);
void story_end(struct story *);
/// Writes a file with mode 0600 into the story's directory.
void write_file(struct story *, const char *name, const char *text);

/// Waits for the next recorded line, and checks that it equals `line`.
void expect(struct story *, const char *line);
/// Checks that the next line reports a broken stream. The reason isn't checked, because gRPC chooses its wording.
void expect_away(struct story *);
/// Checks that the next line reports a broken stream, with a reason that contains `words`.
void expect_away_for(struct story *, const char *words);
/// Dispatches pending events, and checks that no recorded line is left.
void expect_no_more(struct story *);

/// Checks that the last call failed with `status` and the error message `sentence`.
void expect_error(struct story *, int result, int status, const char *sentence);

/// Checks that the master's next received message has this kind, and returns it for `heard_free`.
/// The kinds are `REQUEST(…)`.
Reeve__Api__V1__OpenSessionRequest *hear(struct story *, Reeve__Api__V1__OpenSessionRequest__RequestCase);
/// Checks that the next received message is a demand. Returns the slice count of its first shape.
uint32_t hear_demand(struct story *);
/// Like `hear`, but discards the message.
void hear_and_forget(struct story *, Reeve__Api__V1__OpenSessionRequest__RequestCase);

/// Confirms the subscription, and replaces the library's heartbeat interval, because the fake master sends no heartbeats.
void say_subscribed(struct story *, int64_t heartbeat_micros, bool resumed);
/// Offers `count` slices of 1 CPU and 64 MiB on rack `west`.
void say_offer(struct story *, uint64_t id, uint32_t key, uint32_t count);
/// Sends a message that is written in the text format of protobuf. The variable PROTO names the folder `proto`.
void say_text(struct story *, const char *message);
/// Rescinds an offer as expired.
void say_rescind(struct story *, uint64_t offer);
void say_reply(struct story *, uint64_t serial, const char *code, uint64_t tasks);
/// Sends updates that put the tasks `t0`, `t1` … into this state. Update IDs count from `first`.
/// `first` 0: no update needs an acknowledgement.
void say_updates(struct story *, uint64_t first, size_t count, enum reeve_phase);
/// Sends one message that has an update `count` times.
void say_copies(struct story *, Reeve__Api__V1__TaskUpdate *, size_t count);

/// Returns a demand for `count` slices of 1 CPU and 64 MiB.
struct reeve_demand demand_for(uint32_t key, uint32_t count);
/// Demands `count` such slices with key 7. Returns the serial.
uint64_t demand(struct story *, uint32_t count);
struct reeve_task task_named(const char *id);
