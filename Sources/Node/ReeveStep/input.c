#define _GNU_SOURCE
#include "input.h"

#include "runner_start.h"

#define CHUNK_BYTES 65536

// Often only one rank reads, and the others wait for it. Their input goes to a file, because they may still read it later.
static struct {
  int file;
  off_t stored, freed;   // the end and the start of the bytes in the file
  struct buffer newest;  // these bytes follow the file
  bool has_ended, has_failed, is_requested;
} input = {.file = -1};

static off_t input_end(void) { return input.stored + (off_t)input.newest.length; }

/// The pipes stay open, so that no rank takes a part of the input for the whole.
static void fail_input(void) {
  const char *message = formatted("cannot keep unread input in %s: %m; if only one process reads it, use --input=0", variable("TMPDIR", "/tmp"));
  link_send(runner.client, FRAME_FAILED, 0, message, strlen(message));
  input.has_failed = true;
}

static bool store_newest(void) {
  if (input.file < 0) {
    char *path = formatted("%s/input-XXXXXX", variable("TMPDIR", "/tmp"));
    if ((input.file = mkostemp(path, O_CLOEXEC)) < 0) return false;
    unlink(path);
  }
  return lseek(input.file, input.stored, SEEK_SET) >= 0 && write_all(input.file, input.newest.bytes, input.newest.length);
}

void input_add(struct frame frame) {
  input.is_requested = false;
  input.has_ended = frame.length == 0;
  if (input.has_ended || input.has_failed) return;
  off_t slowest = input_end();
  EACH_RANK(rank) {
    if (rank->files[CHANNEL_INPUT] >= 0) slowest = MIN(slowest, rank->input_offset);
  }
  if (slowest < input_end() && !store_newest()) fail_input();
  off_t unneeded = slowest - slowest % CHUNK_BYTES;
  if (input.file >= 0 && unneeded > input.freed) {
    fallocate(input.file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, input.freed, unneeded - input.freed);
    input.freed = unneeded;
  }
  input.stored = input_end();
  input.newest.length = 0;
  buffer_add(&input.newest, frame.bytes, frame.length);
}

static void feed_rank(struct rank *rank) {
  char chunk[CHUNK_BYTES];
  off_t offset = rank->input_offset;
  bool is_stored = offset < input.stored;
  ssize_t count = is_stored ? pread(input.file, chunk, MIN(CHUNK_BYTES, input.stored - offset), offset) : input_end() - offset;
  if (count <= 0) {
    fail_input();
    return;
  }
  count = write(rank->files[CHANNEL_INPUT], is_stored ? chunk : input.newest.bytes + (offset - input.stored), count);
  if (count > 0) rank->input_offset += count;
  else if (errno != EAGAIN) close_file(&rank->files[CHANNEL_INPUT]);
}

void input_feed(void) {
  EACH_RANK(rank) {
    int *file = &rank->files[CHANNEL_INPUT];
    if (*file < 0 || input.has_failed) continue;
    if (rank->input_offset < input_end() && is_ready(*file)) feed_rank(rank);
    if (rank->input_offset < input_end()) {
      watch(*file, POLLOUT);
    } else if (input.has_ended) {
      close_file(file);
    } else if (!input.is_requested) {
      input.is_requested = true;
      link_send(runner.client, FRAME_INPUT, 0, NULL, 0);
    }
  }
}
