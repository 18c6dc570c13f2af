// The bytes of a stranger who connects to a member without its key.
#define _GNU_SOURCE
#include "ReeveStep/link.h"
#include "harness.h"

struct buffer __wrap_read_file(const char *) { return (struct buffer){.bytes = "the key of the task", .length = 19}; }

void fuzz(const uint8_t *, size_t) {
  struct link *link = link_open(input_socket(), LINK_SERVER);
  struct frame frame;
  require(!link_await(link, &frame, NEVER) && !link->is_established);
  link_free(link);
}
