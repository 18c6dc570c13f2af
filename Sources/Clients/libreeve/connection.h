// The connection thread. It connects to the master, subscribes and sends queued messages. It reconnects after a failure.
//
//   waiting ──retry time──▶ calling ──subscribed──▶ subscribed ──error, silence, bad message──▶ leaving ──▶ waiting
//                              └───────rejected────────┴─────────────────────────────────────────────────▶ over
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster.h"
#include "messages.h"
#include "news.h"
#include "outbox.h"
#include "stream.h"

struct connection {
  // Only the thread uses these two.
  struct cluster cluster;
  char login_failure[512];  // the reason why the token wasn't renewed. Empty: it was

  // Set before the thread starts.
  int wake;  // an eventfd that signals queued news
  pthread_t thread;

  // The lock guards all fields below.
  pthread_mutex_t lock;
  pthread_cond_t left;
  struct stream stream;
  uint64_t stream_number;
  enum { WAITING, CALLING, SUBSCRIBED, LEAVING, OVER } phase;
  // Microseconds of the monotonic clock.
  int64_t retry_at, answer_by, last_sent, last_heard;
  int64_t subscribed_at;  // 0: the stream isn't subscribed
  int64_t heartbeat;      // the interval, in microseconds
  int64_t goodbye;        // the time for sending the queued messages at the end, in microseconds
  size_t address;         // the index of the next address to try
  unsigned failures;  // the number of consecutive failures
  unsigned seed;      // for the jitter of the backoff
  bool closing, told_away, is_torn_down;
  bool stalled;  // receiving is paused until the caller takes the queued news

  struct outbox outbox;

  struct news_queue news;
};

/// Starts the connection thread. Takes ownership of the cluster, the subscription and the eventfd.
void connection_start(struct connection *, struct cluster, struct message *subscribe, int wake);
/// Sends the queued messages for at most one second. Then stops the thread and frees the connection's resources.
void connection_stop(struct connection *);

enum send_result { SENT, SEND_FULL, SEND_OVER };
/// Queues a message and takes ownership of it. The slices of an accept are subtracted from the demand.
enum send_result connection_send(struct connection *, struct message *);
/// Replaces the demand and takes ownership of it. Each of its shapes needs a unique key.
enum send_result connection_demand(struct connection *, Reeve__Api__V1__SetDemand *, uint64_t serial);

/// Takes all queued news as a linked list, oldest first. The caller frees each item with `news_free`.
struct news *connection_take(struct connection *);
