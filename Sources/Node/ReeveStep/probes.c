#define _GNU_SOURCE
#include "probes.h"

#include "gang.h"
#include "network.h"

// Tries are counted instead of time, so that a suspension of this process is harmless.
#define TRIES_MAX 6
#define GAP_MS_MIN 250

static struct {
  int socket, successes, tries;
  int64_t next;
} probe = {.socket = -1};

static bool is_needed(void) { return gang.rank > 0 && gang.count > 2; }

int probes_advance(void) {
  if (!is_needed()) return -1;
  if (is_ready(probe.socket)) {
    if (network_error_of(probe.socket) == 0) {
      probe.successes++;
      probe.tries = 0;
      probe.next = now_ms() + MAX(GAP_MS_MIN, network_timeout_ms() / gang.count);
    }
    close_file(&probe.socket);
  }
  if (now_ms() < probe.next) return -1;
  close_file(&probe.socket);
  int target = 1 + (gang.rank + probe.successes % (gang.count - 2)) % (gang.count - 1);
  if (probe.tries++ == TRIES_MAX) return target;
  probe.socket = network_begin_connect(gang.members[target].address, gang.members[target].port);
  probe.next = now_ms() + network_timeout_ms() / TRIES_MAX;
  return -1;
}

int64_t probes_watch(void) {
  watch(probe.socket, POLLOUT);
  return is_needed() ? probe.next : NEVER;
}
