// The offers that can be accepted, according to the events dispatched so far.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "messages.h"
#include "reeve.h"

struct offer {
  uint64_t id;
  uint32_t key, count;
  uint64_t accept;  // the serial of the unanswered accept that uses the offer. 0: the offer is open
};

struct offer_book {
  struct offer *offers;
  size_t count, capacity;
};

void offers_add(struct offer_book *, const Reeve__Api__V1__Offers *);
/// Returns an open offer. The pointer is valid until the book changes.
/// NULL: the offer was used, declined or rescinded, or was never made.
struct offer *offers_find_open(const struct offer_book *, uint64_t id);
/// Removes an offer, whether it is open or used by an accept.
void offers_remove(struct offer_book *, uint64_t id);
/// Handles the reply to an accept. Removes its offers, or reopens them if the accept was rejected.
void offers_settle(struct offer_book *, uint64_t accept, bool is_refused);
