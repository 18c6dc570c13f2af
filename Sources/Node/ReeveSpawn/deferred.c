#include "deferred.h"

#include <stdlib.h>
#include <string.h>

static struct deferred *first;

static struct deferred **link_to(const struct deferred *request) {
  struct deferred **link = &first;
  while (*link != request) link = &(*link)->next;
  return link;
}

void deferred_add(uint64_t attempt, uint8_t kind, struct reader body) {
  size_t length = (size_t)(body.end - body.at);
  struct deferred *request = must_allocate(sizeof *request + length);
  const unsigned char *copy = memcpy(request + 1, body.at, length);
  *request = (struct deferred){.attempt = attempt, .kind = kind, .body = {copy, copy + length, false}};
  *link_to(NULL) = request;
}

struct deferred *deferred_first(void) { return first; }

struct deferred *deferred_find(uint64_t attempt) {
  struct deferred *request = first;
  while (request != NULL && request->attempt != attempt) request = request->next;
  return request;
}

void deferred_remove(struct deferred *request) {
  *link_to(request) = request->next;
  free(request);
}
