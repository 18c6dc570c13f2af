// Unix sockets with paths of any length, and the passing of descriptors. reeve-driver and reeve-relay include this file too.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define PASSED_FILES_MAX 4

enum socket_role { SOCKET_CONNECTS, SOCKET_LISTENS };

/// Opens the socket `name` in a directory. Only this user can connect to a new listener. -1 with errno: failure.
static inline int socket_open(const char *directory, const char *name, int type, enum socket_role role) {
  int parent = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (parent < 0) return -1;
  // The whole path may be too long for an address.
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", parent, name);
  int file = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
  bool is_open = false;
  if (file >= 0 && role == SOCKET_CONNECTS) is_open = connect(file, (struct sockaddr *)&address, sizeof address) == 0;
  if (file >= 0 && role == SOCKET_LISTENS) {
    unlinkat(parent, name, 0);
    mode_t mask = umask(0177);
    is_open = bind(file, (struct sockaddr *)&address, sizeof address) == 0 && listen(file, SOMAXCONN) == 0;
    umask(mask);
  }
  int error = errno;
  close(parent);
  if (!is_open && file >= 0) close(file);
  errno = error;
  return is_open ? file : -1;
}

union passed_files {
  struct cmsghdr header;
  char bytes[CMSG_SPACE(PASSED_FILES_MAX * sizeof(int))];
};

/// Sends a message with at least one descriptor, without waiting. False with errno: failure.
static inline bool socket_send(int connection, const void *bytes, size_t size, const int *files, size_t count) {
  union passed_files control = {.bytes = {0}};
  control.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(count * sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(control.bytes + CMSG_LEN(0), files, count * sizeof(int));
  struct iovec part = {(void *)bytes, size};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_SPACE(count * sizeof(int))};
  return sendmsg(connection, &message, MSG_NOSIGNAL | MSG_DONTWAIT) == (ssize_t)size;
}

/// Receives a message of `size` bytes, and returns the number of its descriptors. -1: there is no such message.
static inline int socket_receive(int connection, void *bytes, size_t size, int files[PASSED_FILES_MAX]) {
  union passed_files control = {.bytes = {0}};
  struct iovec part = {bytes, size};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  if (recvmsg(connection, &message, MSG_CMSG_CLOEXEC) != (ssize_t)size) return -1;
  if (control.header.cmsg_type != SCM_RIGHTS) return 0;
  size_t length = control.header.cmsg_len - CMSG_LEN(0);
  memcpy(files, control.bytes + CMSG_LEN(0), length);
  return (int)(length / sizeof(int));
}
