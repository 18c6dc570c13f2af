#define _GNU_SOURCE
#include "inputs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "held_pipes.h"

struct path {
  char text[40];
};

static struct path path_of(uint64_t attempt) {
  struct path path;
  snprintf(path.text, sizeof path.text, "input/%" PRIu64, attempt);
  return path;
}

/// The number under which the guard holds the pipe. No attempt has it.
static uint64_t key_of(uint64_t attempt) { return ~attempt; }

static int open_writing_end(uint64_t attempt) {
  // This fails if the pipe has no reader.
  return open(path_of(attempt).text, O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
}

int input_adopt(uint64_t attempt) {
  int hold = open_writing_end(attempt);
  if (hold >= 0) held_pipes_close(key_of(attempt));
  return hold;
}

void input_end(uint64_t attempt, int *hold) {
  if (*hold < 0) return;
  close(*hold);
  *hold = -1;
  held_pipes_remove(key_of(attempt), true);
}

int input_open(uint64_t attempt, enum input kind, int *hold) {
  struct path path = path_of(attempt);
  // Without O_NONBLOCK, opening a pipe that has no writer would block.
  int file = open(path.text, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
  if (file < 0) return -1;
  // Clear O_NONBLOCK, because the task expects blocking reads.
  fcntl(file, F_SETFL, 0);
  if (kind == INPUT_FILE) {
    unlink(path.text);
    return file;
  }
  *hold = open_writing_end(attempt);
  if (*hold >= 0) {
    held_pipes_add(key_of(attempt), (int[]){*hold, *hold});
    return file;
  }
  int error = errno;
  close(file);
  errno = error;
  return -1;
}
