#include "frames.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool queue_add(struct queue *queue, const void *bytes, size_t count) {
  if (count > QUEUE_BYTES - queue->length) return false;
  memcpy(queue->bytes + queue->length, bytes, count);
  queue->length += count;
  return true;
}

void queue_remove(struct queue *queue, size_t count) {
  queue->length -= count;
  memmove(queue->bytes, queue->bytes + count, queue->length);
}

bool queue_read(struct queue *queue, int file) {
  ssize_t count = read(file, queue->bytes + queue->length, QUEUE_BYTES - queue->length);
  if (count > 0) queue->length += (size_t)count;
  return count > 0 || (count < 0 && errno == EAGAIN);
}

bool queue_write(struct queue *queue, int file) {
  ssize_t count = queue->length == 0 ? 0 : write(file, queue->bytes, queue->length);
  if (count > 0) queue_remove(queue, (size_t)count);
  return count >= 0 || errno == EAGAIN;
}

void frame_add(struct queue *queue, enum frame_kind kind, const void *body, uint32_t length) {
  if (!queue_add(queue, &length, sizeof length) || !queue_add(queue, &(uint8_t){kind}, 1) || !queue_add(queue, body, length)) abort();
}

bool frame_peek(struct queue *queue, struct frame *frame) {
  if (queue->length < FRAME_HEAD) return false;
  memcpy(&frame->length, queue->bytes, sizeof frame->length);
  frame->kind = queue->bytes[FRAME_HEAD - 1];
  frame->body = queue->bytes + FRAME_HEAD;
  return queue->length - FRAME_HEAD >= frame->length;
}
