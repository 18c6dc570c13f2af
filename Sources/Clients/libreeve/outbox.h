// The outgoing state that outlives a stream: queued messages, unanswered requests and the demand.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "messages.h"

/// The number of slices that an accept subtracts from the demand for a key. It is an estimate until the reply arrives.
struct taken {
  uint32_t key, count;
};

/// An encoded message to the master.
struct message {
  struct message *next;
  uint64_t serial;  // 0: the message expects no reply, and is dropped when its stream ends
  uint64_t stream;  // the number of the only stream for this message. 0: any
  Reeve__Api__V1__OpenSessionRequest__RequestCase kind;
  size_t length;
  uint8_t *bytes;  // points into the same allocation, after `taken`
  size_t taken_count;
  struct taken taken[];  // only for an accept
};

struct message *message_pack(const Reeve__Api__V1__OpenSessionRequest *);
/// Encodes an accept that subtracts the given slices from the demand.
struct message *message_pack_accept(const Reeve__Api__V1__OpenSessionRequest *, const struct taken *, size_t count);

struct queue {
  struct message *first, *last;
  size_t bytes;
};

/// A demand, minus the slices accepted since it was made.
struct demand {
  struct demand *next;
  uint64_t number;  // the serial of its request. An accept is subtracted only from demands with a lower number
  uint64_t serial;  // 0: the reply has arrived
  bool is_said;
  Reeve__Api__V1__SetDemand *wanted;
  int64_t left[];  // the remaining slices of each shape. Negative: more were accepted than demanded
};

struct outbox {
  struct message *subscribe;  // the first message of each stream
  struct message *progress;   // the latest progress. NULL: none
  struct queue waiting, unanswered;
  struct demand *demands;  // the last confirmed demand and the later unanswered ones, oldest first
  uint64_t last_serial;    // the serial of the latest request of any kind
  uint64_t said_again;     // `last_serial` when the demand was last resent. 0: it wasn't resent
};

/// Queues a message and takes ownership of it. The slices of an accept are subtracted from the demand.
void outbox_add(struct outbox *, struct message *);
/// Returns the next message to send. NULL: the queue is empty.
const struct message *outbox_next(const struct outbox *);
/// Records that the next message was passed to the stream. A request is kept until its reply arrives.
void outbox_sent(struct outbox *);
/// Returns the total size of the queued messages and the unanswered requests.
size_t outbox_bytes(const struct outbox *);

/// Replaces the demand and takes ownership of it. If the master rejects it, the previous demand applies again.
void outbox_set_demand(struct outbox *, Reeve__Api__V1__SetDemand *, uint64_t serial);
/// Queues the demand, unless it was queued before.
void outbox_add_demand(struct outbox *);

/// Handles a reply. Returns whether it confirms the teardown of the framework.
bool outbox_take_reply(struct outbox *, const Reeve__Api__V1__SessionReply *);

/// Refills the queue for a new stream. The demand and the progress come first. If the framework has resumed, a
/// reconciliation of all tasks follows. The unanswered and unsent requests come last.
void outbox_begin(struct outbox *, const Reeve__Api__V1__Subscribed *);

void outbox_free(struct outbox *);
