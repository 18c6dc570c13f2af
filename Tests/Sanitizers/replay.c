// replay SEED...: passes each seed to a fuzzer, and then copies that are damaged at each position in turn. Nothing is random.
#define _GNU_SOURCE
#include <fcntl.h>
#include <sanitizer/common_interface_defs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness.h"

#define SEED_BYTES_MAX 16384
// Longer seeds test one limit, and their copies would take most of the time.
#define DAMAGED_BYTES_MAX 1000
// A repeated byte makes a field longer than the buffers for names and paths.
#define REPEATS 5000
// It only catches a hang.
#define SEED_SECONDS_MAX 300

static int messages;
static const char *seed_path, *damage;
static size_t position;

static void name_input(void) { dprintf(messages, "input: %s, %s at byte %zu\n", seed_path, damage, position); }

/// Replaces `removed` bytes at the position by `count` copies of a byte. The copy has no spare memory.
static void replay(const char *name, const uint8_t *seed, size_t size, size_t removed, uint8_t byte, size_t count) {
  damage = name;
  size_t rest = size - position - removed;
  uint8_t *copy = malloc(position + count + rest);
  memcpy(copy, seed, position);
  memset(copy + position, byte, count);
  memcpy(copy + position + count, seed + position + removed, rest);
  LLVMFuzzerTestOneInput(copy, position + count + rest);
  free(copy);
}

static void replay_seed(const uint8_t *seed, size_t size) {
  position = 0;
  replay("unchanged", seed, size, 0, 0, 0);
  for (; position < size && size <= DAMAGED_BYTES_MAX; position++) {
    replay("cut", seed, size, size - position, 0, 0);
    replay("raised", seed, size, 1, seed[position] + 1, 1);
    replay("lowered", seed, size, 1, seed[position] - 1, 1);
    replay("set to 255", seed, size, 1, 255, 1);
    replay("repeated", seed, size, 0, seed[position], REPEATS);
  }
}

int main(int count, char **arguments) {
  // The programs complain about most inputs.
  messages = dup(STDERR_FILENO);
  __sanitizer_set_report_fd((void *)(intptr_t)messages);
  __sanitizer_set_death_callback(name_input);
  require(freopen("/dev/null", "w", stdout) != NULL && dup2(STDOUT_FILENO, STDERR_FILENO) >= 0 && count > 1);
  for (int i = 1; i < count; i++) {
    static uint8_t seed[SEED_BYTES_MAX];
    int file = open(seed_path = arguments[i], O_RDONLY);
    ssize_t size = read(file, seed, sizeof seed);
    require(size > 0 && size < SEED_BYTES_MAX && close(file) == 0);
    alarm(SEED_SECONDS_MAX);
    replay_seed(seed, (size_t)size);
  }
  return 0;
}
