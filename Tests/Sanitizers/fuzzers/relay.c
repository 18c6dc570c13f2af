// The frames from the client of reeve-relay. The command is played: it reads all input, and never ends.
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "ReeveRelay/child.h"
#include "ReeveRelay/session.h"
#include "harness.h"

struct child child = {.input = -1, .outputs = {-1, -1}, .terminal = -1};

void child_start(char **words, const struct winsize *size) {
  require(*words != NULL);
  for (; *words != NULL; words++) use_text(*words);
  if (size != NULL) use_bytes(size, sizeof *size);
  child.pid = 2;
  child.input = dup(STDOUT_FILENO);
}

void fail(const char *) { exit(EXIT_RELAY_FAILED); }
void close_file(int *file) { *file = -1; }
void child_reap(void) {}
void child_kill_all(void) {}
bool child_signal_all(int) { return false; }

void fuzz(const uint8_t *, size_t) {
  guard_buffers(0);
  dup2(input_socket(), STDIN_FILENO);
  session_run();
}
