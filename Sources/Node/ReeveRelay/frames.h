// The frames between reeve-relay and its client. Agents pass them on, and the master converts them.
//
//   frame = u32 length of the body, u8 kind, body. Numbers are little-endian.
//
// To the relay
//   START      u8 whether the command gets a terminal, u16 rows, u16 columns. Then TERM and the words, each with a final NUL.
//   INPUT      bytes for standard input.
//   END_INPUT  Ends standard input.
//   RESIZE     u16 rows, u16 columns.
//   SIGNAL     u8 number, for the command's process group.
//
// From the relay
//   STARTED    The answer to START.
//   OUTPUT     bytes of standard output or of the terminal.
//   ERROR      bytes of standard error.
//   TAKEN      u32 further bytes of input that have left the relay. A client that waits for these never blocks the stream.
//   EXIT       u8 exit code, u8 signal. The last frame.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum frame_kind {
  FRAME_START = 1,
  FRAME_INPUT,
  FRAME_END_INPUT,
  FRAME_RESIZE,
  FRAME_SIGNAL,

  FRAME_STARTED = 65,
  FRAME_OUTPUT,
  FRAME_ERROR,
  FRAME_TAKEN,
  FRAME_EXIT,
};

#define FRAME_HEAD 5u
#define CHUNK_BYTES (64u << 10)
// The unconfirmed input of a client and one more chunk. It also holds the longest START.
#define QUEUE_BYTES (5 * CHUNK_BYTES)

/// Bytes that wait to be written or parsed. Its memory counts towards the task's only when it is used.
struct queue {
  size_t length;
  unsigned char bytes[QUEUE_BYTES];
};

struct frame {
  uint8_t kind;
  uint32_t length;
  unsigned char *body;
};

/// False: the queue has no room.
bool queue_add(struct queue *queue, const void *bytes, size_t count);
void queue_remove(struct queue *queue, size_t count);

/// These transfer as many bytes as possible without waiting. False: the file has ended or failed.
bool queue_read(struct queue *queue, int file);
bool queue_write(struct queue *queue, int file);

/// Appends a frame. The queue must have room.
void frame_add(struct queue *queue, enum frame_kind kind, const void *body, uint32_t length);

/// Finds the first frame without removing it. False: it is incomplete.
bool frame_peek(struct queue *queue, struct frame *frame);
