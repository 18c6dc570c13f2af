#define _GNU_SOURCE
#include "rendezvous.h"

#include "gang.h"
#include "listener.h"
#include "network.h"

// Another program may have one of the ports, and never answer.
#define HANDSHAKE_MS MIN(5000, network_timeout_ms())
#define RETRY_MS_MIN 5
#define RETRY_MS_MAX 500
#define FIREWALL_HINT "allow TCP connections between the nodes"

struct link **peers;

static int wait_seconds(void) { return number_variable("REEVE_STEP_WAIT", 3600); }

static const char *first_address(void) { return variable("REEVE_STEP_FIRST", "127.0.0.1"); }

noreturn void fail_for_lost_member(int rank) {
  failure.reason = REASON_LOST;
  fail("lost the connection to node %d of the task at %s; check that node and the network", rank,
       rank == 0 ? first_address() : gang.members[rank].address);
}

static void check_peer(int rank) {
  if (peers[rank]->socket >= 0) return;
  await_events(now_ms() + STOP_WAIT_MS);
  fail_for_lost_member(rank);
}

// MARK: The first member

static void admit_member(struct link *link, struct frame frame) {
  if (frame.type != FRAME_JOIN || frame.number != PROTOCOL_VERSION) {
    fail("the nodes use the protocols %d and %d; upgrade those that `reeve nodes` shows as outdated", PROTOCOL_VERSION, (int)frame.number);
  }
  int rank = gang_unpack(frame.bytes, frame.length);
  if (rank == 0 || peers[rank] != NULL) fail("node %d of the task has started twice; retry the task", rank);
  network_detect_silence(link->socket);
  peers[rank] = link;
}

static void await_members(void) {
  int64_t deadline = now_ms() + wait_seconds() * INT64_C(1000), warning = now_ms() + network_timeout_ms();
  for (int missing = 1; missing < gang.count;) {
    if (now_ms() >= deadline) {
      fail("node %d of the task didn't connect to %s port %d within %d s; " FIREWALL_HINT, missing, first_address(),
           gang.members[0].port, wait_seconds());
    }
    if (now_ms() >= warning) {
      print_warning("waiting for node %d of the task; it may still fetch inputs, or can't reach %s port %d", missing,
                    first_address(), gang.members[0].port);
      warning = NEVER;
    }
    listener_watch();
    await_events(MIN(deadline, warning));
    listener_serve(admit_member);
    while (missing < gang.count && peers[missing] != NULL) missing++;
  }
}

/// Steps connect in the other direction, which NAT or a firewall may prevent.
static void probe_member(int rank) {
  const struct member *member = &gang.members[rank];
  // The link to a dead node closes before this deadline, so that its loss isn't taken for a firewall.
  int64_t deadline = now_ms() + network_timeout_ms() * 5 / 4;
  for (;; usleep(RETRY_MS_MAX * 1000)) {
    int socket = network_connect(member->address, member->port, now_ms() + HANDSHAKE_MS), error = errno;
    link_receive(peers[rank]);
    check_peer(rank);
    if (socket >= 0 && close(socket) == 0) return;
    if (now_ms() < deadline) continue;
    fail("cannot reach node %d of the task at %s port %d: %s; " FIREWALL_HINT, rank, member->address, member->port, strerror(error));
  }
}

static int find_free_port(void) {
  // Another user may have taken the whole range. In the last try, the kernel chooses.
  for (int tries = PORT_COUNT; tries >= 0; tries--) {
    int socket = network_listen("0.0.0.0", tries == 0 ? 0 : PORT_FIRST + (int)(random_number() % PORT_COUNT));
    if (socket < 0) continue;
    int port = network_port_of(socket);
    close(socket);
    return port;
  }
  fail("no port is free: %m");
}

static int gather_members(void) {
  await_members();
  for (int rank = 1; rank < gang.count; rank++) probe_member(rank);
  struct buffer descriptions = {0};
  for (int rank = 0; rank < gang.count; rank++) gang_pack(rank, &descriptions);
  write_file(gang_file("members"), descriptions);
  int port = find_free_port();
  for (int rank = 1; rank < gang.count; rank++) {
    struct link *peer = peers[rank];
    link_send(peer, FRAME_MEMBERS, port, descriptions.bytes, descriptions.length);
    link_flush(peer, NEVER);
    // Otherwise the memory would grow with the square of the members.
    free(peer->unsent.bytes);
    peer->unsent = (struct buffer){0};
  }
  return port;
}

// MARK: The other members

static struct link *connect_to_first(void) {
  const char *started = gang_file("all-started");
  int64_t start = now_ms(), answered = start;
  for (int choice = 0;; choice = (choice + 1) % PORT_CHOICES) {
    int socket = network_connect(first_address(), link_port_choice(choice), now_ms() + HANDSHAKE_MS);
    int error = socket < 0 ? errno : ECONNREFUSED;
    if (socket >= 0) {
      struct link *link = link_open(socket, LINK_CLIENT);
      if (link_establish(link, now_ms() + HANDSHAKE_MS)) return link;
      link_free(link);
    }
    // Until the first member has started, its host refuses like a firewall.
    int64_t now = now_ms();
    if (error == ECONNREFUSED && access(started, F_OK) != 0) answered = now;
    if (now - answered >= network_timeout_ms() || (now - start) / 1000 >= wait_seconds()) {
      fail("cannot reach the first node of the task at %s port %d: %s; " FIREWALL_HINT, first_address(), link_port_choice(0),
           strerror(error));
    }
    if (choice == PORT_CHOICES - 1) await_events(now + MIN(RETRY_MS_MIN + (now - start) / 10, RETRY_MS_MAX));
  }
}

static int join_first(void) {
  struct link *link = peers[0] = connect_to_first();
  network_detect_silence(link->socket);
  struct buffer description = {0};
  gang_pack(gang.rank, &description);
  link_send(link, FRAME_JOIN, PROTOCOL_VERSION, description.bytes, description.length);
  struct frame frame;
  while (!link_await(link, &frame, NEVER)) check_peer(0);
  gang_unpack(frame.bytes, frame.length);
  for (int rank = 0; rank < gang.count; rank++) {
    if (gang.members[rank].host == NULL) fail("the list of nodes lacks node %d; retry the task", rank);
  }
  write_file(gang_file("members"), (struct buffer){.bytes = frame.bytes, .length = frame.length});
  return frame.number;
}

int rendezvous(void) {
  peers = zeroed(gang.count, sizeof *peers);
  struct member *self = &gang.members[gang.rank];
  self->all_addresses = network_interfaces(self->address).addresses;
  if (gang.count > 1) listener_open();
  return gang.rank == 0 ? gather_members() : join_first();
}
