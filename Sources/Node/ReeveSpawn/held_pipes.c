#define _GNU_SOURCE
#include "held_pipes.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "buffer.h"
#include "exits.h"
#include "log.h"

// Far fewer than the socket can hold, and than the lowest usual limit of open files.
#define MESSAGES_PER_WAKEUP 8
#define REMOVALS_MAX 255u

struct held {
  uint64_t attempt;
  int pipes[2];
};

/// A message has the pipes of `added`, if any. The guard handles `removed` first.
struct message {
  uint64_t added, removed[REMOVALS_MAX];
};

union rights {
  struct cmsghdr header;
  char bytes[CMSG_SPACE(2 * sizeof(int))];
};

static int ends[2];                // of the guard, and of the supervisor
static struct buffer all, removed;  // `struct held`, and the attempts for the next message
static pid_t guard;                 // 0: it has exited

void held_pipes_prepare(void) {
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0) die("socketpair: %s", strerror(errno));
}

void held_pipes_leave_guard(pid_t pid) {
  close(ends[0]);
  guard = pid;
}

void held_pipes_forget_guard(void) { guard = 0; }

bool held_pipes_inherit(uint64_t attempt, int pipes[2]) {
  struct held *rows = (struct held *)all.bytes;
  for (size_t count = all.length / sizeof *rows, i = 0; i < count; i++) {
    if (rows[i].attempt != attempt) continue;
    memcpy(pipes, rows[i].pipes, sizeof rows[i].pipes);
    rows[i] = rows[count - 1];
    all.length -= sizeof *rows;
    return true;
  }
  return false;
}

void held_pipes_close(uint64_t attempt) {
  int pipes[2];
  if (!held_pipes_inherit(attempt, pipes)) return;
  close(pipes[0]);
  close(pipes[1]);
}

void held_pipes_receive(void) {
  for (;;) {
    struct message message;
    union rights rights;
    struct iovec body = {&message, sizeof message};
    struct msghdr header = {.msg_iov = &body, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
    ssize_t length = recvmsg(ends[0], &header, MSG_CMSG_CLOEXEC);
    if (length <= 0) return;
    for (size_t i = 0; i + 1 < (size_t)length / sizeof(uint64_t); i++) held_pipes_close(message.removed[i]);
    if (header.msg_controllen == 0) continue;
    struct held row = {.attempt = message.added, .pipes = {-1, -1}};
    memcpy(row.pipes, CMSG_DATA(&rights.header), rights.header.cmsg_len - CMSG_LEN(0));
    put_bytes(&all, &row, sizeof row);
  }
}

/// Sends the waiting removals, and the pipes of an attempt. `pipes` may be NULL.
static void send_to_guard(uint64_t attempt, const int pipes[2]) {
  static unsigned sent;
  if (guard == 0) {
    removed.length = 0;
    return;
  }
  size_t most = REMOVALS_MAX * sizeof attempt, length = removed.length < most ? removed.length : most;
  struct iovec body[] = {{&attempt, sizeof attempt}, {removed.bytes, length}};
  struct msghdr header = {.msg_iov = body, .msg_iovlen = 2};
  union rights rights = {.bytes = {0}};
  if (pipes != NULL) {
    rights.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(2 * sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(&rights.header), pipes, 2 * sizeof(int));
    header.msg_control = &rights;
    header.msg_controllen = sizeof rights;
  }
  bool is_sent = sendmsg(ends[1], &header, MSG_NOSIGNAL) >= 0;
  if (is_sent && length > 0) buffer_consume(&removed, length);
  if (!is_sent || pipes == NULL || ++sent % MESSAGES_PER_WAKEUP == 0) kill(guard, HELD_PIPES_SIGNAL);
}

void held_pipes_add(uint64_t attempt, const int pipes[2]) {
  // The results must be written before the guard closes their pipes. Otherwise the next supervisor would find neither.
  if (removed.length > 0) exits_flush();
  send_to_guard(attempt, pipes);
}

void held_pipes_remove(uint64_t attempt, bool is_urgent) {
  put_bytes(&removed, &attempt, sizeof attempt);
  if (is_urgent) send_to_guard(0, NULL);
}

void held_pipes_close_inherited(void) {
  while (all.length > 0) {
    uint64_t attempt = ((struct held *)all.bytes)->attempt;
    held_pipes_close(attempt);
    held_pipes_remove(attempt, all.length == 0);
  }
}
