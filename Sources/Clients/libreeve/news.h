// The queue of events ("news") from the connection thread to the caller's thread, oldest first.
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "messages.h"

struct news {
  struct news *next;
  enum { NEWS_MESSAGE, NEWS_AWAY, NEWS_FAILED } kind;
  uint64_t stream;                            // the number of the stream that caused the event
  Reeve__Api__V1__OpenSessionResponse *down;  // only for NEWS_MESSAGE
  size_t bytes;                               // the size of the message on the wire
  char *reason;                               // only for NEWS_AWAY and NEWS_FAILED
};

struct news_queue {
  struct news *first, *last;
  size_t bytes;
};

/// Appends an event. Takes ownership of its `down` and `reason`.
void news_push(struct news_queue *, struct news);
/// Takes all events as a linked list. Free each with `news_free`.
struct news *news_take(struct news_queue *);
void news_free(struct news *);
