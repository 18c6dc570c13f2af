// Starts the ranks of a runner, and keeps their state for its other files.
#pragma once

#include "link.h"

enum { CHANNEL_INPUT, CHANNEL_OUTPUT, CHANNEL_ERROR, CHANNEL_PMI, CHANNEL_COUNT };

struct rank {
  int number;
  struct words variables;
  pid_t pid;                 // 0: it doesn't run
  int files[CHANNEL_COUNT];  // -1: closed
  off_t input_offset;
};

extern struct runner {
  struct link *client, *pmix;
  struct rank *ranks;
  uint64_t *inputs;  // the `pipe_inode` of each rank's standard input
  int rank_count, running_count, flags;
  int start_error;  // the error number of a rank that couldn't start
  pid_t pmix_pid;
  char *pmix_directory;
} runner;

#define EACH_RANK(rank) for (struct rank *rank = runner.ranks; rank < runner.ranks + runner.rank_count; rank++)

/// Reads the request of the client, and starts its ranks. Returns a message if that fails, or else NULL.
const char *runner_start(void);
