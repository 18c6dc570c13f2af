// The frames between two members, after their handshake. An input that starts with JOIN goes to the first member.
#define _GNU_SOURCE
#include <sys/eventfd.h>

#include "ReeveStep/gang.h"
#include "ReeveStep/launchers.h"
#include "ReeveStep/member.h"
#include "ReeveStep/network.h"
#include "ReeveStep/runner.h"
#include "ReeveStep/sandbox.h"
#include "ReeveStep/step.h"
#include "harness.h"

// MARK: The network

static int listener;

int network_listen(const char *, int) { return gang.rank == 0 ? (listener = input_socket()) : eventfd(0, 0); }

/// The listener has one connection.
int __wrap_accept4(int file, void *, void *, int) {
  if (file != listener) return -1;
  listener = -1;
  dup2(eventfd(0, 0), file);
  return input_socket();
}

struct link *__real_link_open(int socket, enum link_role role);
struct link *__wrap_link_open(int socket, enum link_role) { return __real_link_open(socket, LINK_LOCAL); }
int __wrap_link_port_choice(int) { return PORT_FIRST; }
int network_begin_connect(const char *, int) { return -1; }
int network_connect(const char *, int, int64_t) { return input_socket(); }
int network_error_of(int) { return 0; }
int network_port_of(int) { return PORT_FIRST; }
int64_t network_timeout_ms(void) { return INT_MAX; }
struct interfaces network_interfaces(const char *) { return (struct interfaces){.addresses = ""}; }
void network_detect_silence(int) {}

// MARK: The node

/// The real function passes these texts of all members to the launchers.
void launchers_prepare(int) {
  for (int rank = 0; rank < gang.count; rank++) member_has_name(first_on_host(rank), gang.members[rank].name);
}

struct written_file sandbox_find_written(const char *patterns) {
  use_text(patterns);
  return (struct written_file){.path = ""};
}

pid_t __wrap_fork(void) { return 2; }
int __wrap_signals_open(void) { return -1; }
int step_run(struct step_options *) { abort(); }
void __wrap_descendants_signal(int) {}
void __wrap_descendants_warn(int) {}
void __wrap_write_file(const char *, struct buffer content) { use_bytes(content.bytes, content.length); }
void launchers_execute(char **) { abort(); }
void launchers_reject_copies(char **, int) {}
void launchers_repeat_rejection(void) {}
void runner_main(struct link *) { abort(); }
void sandbox_remember(void) {}

void fuzz(const uint8_t *bytes, size_t size) {
  setenv("REEVE_NODE_COUNT", "2", true);
  setenv("REEVE_NODE_RANK", size > 0 && bytes[0] == FRAME_JOIN ? "0" : "1", true);
  member_main((char *[]){"true", NULL});
}
