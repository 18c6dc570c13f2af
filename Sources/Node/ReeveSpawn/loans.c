#define _GNU_SOURCE
#include "loans.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hierarchies.h"
#include "protocol.h"

struct loan {
  struct loan *next;
  uint64_t ticket;
  struct group *group;
};

static struct loan *loans;

bool loans_any(void) { return loans != NULL; }

void loans_lend(uint64_t ticket, const struct limits *limits, struct buffer *out) {
  struct group *group = hierarchy_count > 0 ? group_take(limits) : NULL;
  int count = group == NULL ? 0 : hierarchy_count;
  size_t frame = frame_begin(out, FRAME_LENT);
  put_u64(out, ticket);
  put_u32(out, (uint32_t)count);
  for (int i = 0; i < count; i++) {
    char path[sizeof hierarchies[i].path + GROUP_NAME_MAX + 1];
    snprintf(path, sizeof path, "%.*s/%s", (int)sizeof hierarchies[i].path, hierarchies[i].path, group_name(group));
    put_string(out, path, strlen(path));
  }
  frame_end(out, frame);
  if (group == NULL) return;
  struct loan *loan = must_allocate(sizeof *loan);
  *loan = (struct loan){loans, ticket, group};
  loans = loan;
}

void loans_take_back(uint64_t ticket) {
  struct loan **link = &loans;
  while (*link != NULL && (*link)->ticket != ticket) link = &(*link)->next;
  struct loan *loan = *link;
  if (loan == NULL) return;
  *link = loan->next;
  group_kill(loan->group);
  group_discard(loan->group);
  free(loan);
}

void loans_take_back_all(void) {
  while (loans != NULL) loans_take_back(loans->ticket);
}
