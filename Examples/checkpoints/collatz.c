// Finds the number below a limit with the longest Collatz sequence.
// It resumes where an earlier attempt of the same task stopped.
//
// It writes its state only on SIGUSR1. Submit it with --checkpoint-warn USR1@2s. Otherwise it is never saved.
//
// Usage: collatz LIMIT
#include <inttypes.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct state {
  uint64_t next, best, steps;
};

static volatile sig_atomic_t wanted;

static void want(int signal) {
  (void)signal;
  wanted = 1;
}

static uint64_t steps(uint64_t n) {
  uint64_t count = 0;
  for (; n != 1; count++) n = n % 2 ? 3 * n + 1 : n / 2;
  return count;
}

static void load(const char *path, struct state *state) {
  FILE *file = fopen(path, "r");
  if (!file) return;
  if (fscanf(file, "%" SCNu64 " %" SCNu64 " %" SCNu64, &state->next, &state->best, &state->steps) != 3) abort();
  fclose(file);
}

static void store(const char *path, const struct state *state) {
  FILE *file = fopen(path, "w");
  if (!file) abort();
  fprintf(file, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", state->next, state->best, state->steps);
  if (fclose(file)) abort();
}

int main(int count, char **arguments) {
  if (count != 2) {
    fprintf(stderr, "usage: collatz LIMIT\n");
    return 2;
  }
  uint64_t limit = strtoull(arguments[1], NULL, 10);
  const char *directory = getenv("REEVE_CHECKPOINT");
  char path[4096];
  snprintf(path, sizeof path, "%s/collatz", directory ? directory : ".");
  signal(SIGUSR1, want);

  struct state state = {.next = 1, .best = 1, .steps = 0};
  load(path, &state);
  fprintf(stderr, "begins at %" PRIu64 "\n", state.next);
  for (; state.next < limit; state.next++) {
    uint64_t found = steps(state.next);
    if (found > state.steps) {
      state.best = state.next;
      state.steps = found;
    }
    if (wanted) {
      wanted = 0;
      // This number is done, so a resumed attempt starts with the next one.
      struct state after = state;
      after.next++;
      store(path, &after);
    }
  }
  printf("%" PRIu64 " takes %" PRIu64 " steps\n", state.best, state.steps);
}
