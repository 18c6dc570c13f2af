// A connection that carries frames. Only the functions with a deadline block.
#pragma once

#include "frame.h"
#include "system.h"

struct link {
  int socket;  // -1: closed
  struct mbedtls_ssl_context *tls;
  bool is_established, is_broken;
  struct buffer received, unsent, payload;
  size_t consumed;
};

/// A zero follows the bytes. They are valid until the next frame of the link.
struct frame {
  enum frame_type type;
  int number;
  char *bytes;
  size_t length;
};

enum link_role { LINK_LOCAL, LINK_CLIENT, LINK_SERVER };

/// The ports that the first member tries, in order. They follow from the key.
#define PORT_CHOICES 8
// Linux doesn't use these ports for outgoing connections.
#define PORT_FIRST 61000
#define PORT_COUNT 4000
int link_port_choice(int index);

struct link *link_open(int socket, enum link_role role);
void link_free(struct link *link);

/// Queues a frame on an established link.
void link_send(struct link *link, enum frame_type type, int number, const void *bytes, size_t length);
void link_send_words(struct link *link, enum frame_type type, int number, char *const *words);

/// Sends as much as possible, and watches the socket for `await_events`.
void link_watch(struct link *link);

/// Reads from the socket. A link that this closes may still have frames.
void link_receive(struct link *link);
bool link_next(struct link *link, struct frame *frame);

/// These return false if the link closes or the deadline passes.
bool link_establish(struct link *link, int64_t deadline);
bool link_await(struct link *link, struct frame *frame, int64_t deadline);
void link_flush(struct link *link, int64_t deadline);
