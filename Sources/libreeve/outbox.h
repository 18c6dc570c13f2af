// What waits to be sent, what was sent and has no reply yet, and the demand: all that outlives a stream.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "reeve/internal/v1/framework_session.pb-c.h"

/// So many slices off the demand for a key.
struct taken {
  uint32_t key, count;
};

/// What goes to the master.
struct message {
  struct message *next;
  uint64_t serial;  // 0: has no reply, and goes with the stream that it was made for
  uint64_t stream;  // of those: which
  Reeve__Internal__V1__FrameworkUp__MessageCase kind;
  size_t length;
  uint8_t *bytes;  // behind `taken`
  size_t taken_count;
  struct taken taken[];  // of an accept
};

struct message *message_pack(const Reeve__Internal__V1__FrameworkUp *);
/// An accept that takes so much off the demand.
struct message *message_pack_accept(const Reeve__Internal__V1__FrameworkUp *, const struct taken *, size_t count);

struct queue {
  struct message *first, *last;
  size_t bytes;
};

/// What is wanted, less what was accepted for since.
struct demand {
  struct demand *next;
  uint64_t number;  // of its request; what an accept takes is taken off those with a lower one than its own
  uint64_t serial;  // 0: it has its reply
  bool is_said;
  Reeve__Internal__V1__Demand *wanted;
  int64_t left[];  // of each shape; below 0: more than that was accepted
};

struct outbox {
  struct queue waiting, unanswered;
  struct demand *demands;  // the last that was not refused, and those said since, oldest first
  uint64_t last_serial;    // of all requests
  uint64_t said_again;     // the last request before the demand was said again; 0: it was not
};

/// Takes the message over. The slices of an accept are taken off the demand.
void outbox_add(struct outbox *, struct message *);
/// The next to be sent; NULL: none waits.
const struct message *outbox_next(const struct outbox *);
/// It was handed to the stream.
void outbox_sent(struct outbox *);
/// What waits, and what may have to be sent again.
size_t outbox_bytes(const struct outbox *);

/// Replaces the demand, which it takes over; if it is refused, the one before it comes back.
void outbox_set_demand(struct outbox *, Reeve__Internal__V1__Demand *, uint64_t serial);
/// Says it.
void outbox_add_demand(struct outbox *);

/// Returns whether the framework is torn down by it.
bool outbox_take_reply(struct outbox *, const Reeve__Internal__V1__FrameworkReply *);

/// A new stream begins: with the demand, a reconciliation of all if the framework was there before, and what the last stream
/// left without a reply.
void outbox_begin(struct outbox *, bool is_resumed);

void outbox_free(struct outbox *);
