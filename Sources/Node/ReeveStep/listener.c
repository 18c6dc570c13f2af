#define _GNU_SOURCE
#include "listener.h"

#include "gang.h"
#include "network.h"

// Each takes up to 35 KiB of the task's memory. A new connection replaces the oldest one.
#define SPARE_HANDSHAKES 256
// Handshakes in progress get their turn before more connections can replace them.
#define ACCEPTS_PER_TURN 8

static int listener = -1;
static struct link **pending;  // oldest first
static int pending_count;

void listener_open(void) {
  struct member *self = &gang.members[gang.rank];
  for (int choice = 0; choice < PORT_CHOICES && listener < 0; choice++) {
    listener = network_listen(self->address, gang.rank == 0 ? link_port_choice(choice) : 0);
  }
  if (listener < 0) fail("cannot listen on %s: %m; check the address of the agent", self->address);
  self->port = network_port_of(listener);
  pending = zeroed(gang.count + SPARE_HANDSHAKES, sizeof *pending);
}

void listener_watch(void) {
  watch(listener, POLLIN);
  for (int index = 0; index < pending_count; index++) link_watch(pending[index]);
}

static struct link *remove_pending(int index) {
  struct link *link = pending[index];
  memmove(pending + index, pending + index + 1, (--pending_count - index) * sizeof *pending);
  return link;
}

/// The oldest connection that hasn't shown the key. A client that has shown it wouldn't connect again.
static int oldest_stranger(void) {
  for (int index = 0; index < pending_count; index++) {
    if (!pending[index]->is_established) return index;
  }
  return 0;
}

void listener_serve(void (*handle)(struct link *, struct frame)) {
  for (int index = 0; index < pending_count;) {
    struct frame frame;
    if (is_ready(pending[index]->socket)) link_receive(pending[index]);
    if (link_next(pending[index], &frame)) handle(remove_pending(index), frame);
    else if (pending[index]->socket < 0) link_free(remove_pending(index));
    else index++;
  }
  for (int turn = 0; turn < ACCEPTS_PER_TURN && is_ready(listener); turn++) {
    int socket = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (socket < 0) break;
    if (pending_count == gang.count + SPARE_HANDSHAKES) link_free(remove_pending(oldest_stranger()));
    pending[pending_count++] = link_open(socket, LINK_SERVER);
  }
}
