#define _GNU_SOURCE
#include "unix_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

static void close_keeping_errno(int descriptor) {
  int error = errno;
  close(descriptor);
  errno = error;
}

static int connect_to(const char *path, int timeout_seconds) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) {
    errno = ENAMETOOLONG;
    return -1;
  }
  strcpy(address.sun_path, path);
  int line = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (line < 0) return -1;
  struct timeval timeout = {.tv_sec = timeout_seconds};
  setsockopt(line, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  setsockopt(line, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  if (connect(line, (const struct sockaddr *)&address, sizeof address) == 0) return line;
  close_keeping_errno(line);
  return -1;
}

int unix_socket_connect(const char *path, int timeout_seconds) {
  const char *name = strrchr(path, '/');
  if (name == NULL || strlen(path) < sizeof((struct sockaddr_un *)NULL)->sun_path) return connect_to(path, timeout_seconds);
  // The path is too long for a socket's address. The open directory has a short name in /proc.
  char *place = strndup(path, (size_t)(name - path) + 1), *way = NULL;
  int directory = place == NULL ? -1 : open(place, O_PATH | O_DIRECTORY | O_CLOEXEC), line = -1;
  free(place);
  if (directory < 0) return -1;
  if (asprintf(&way, "/proc/self/fd/%d%s", directory, name) >= 0) {
    line = connect_to(way, timeout_seconds);
    free(way);
  }
  close_keeping_errno(directory);
  return line;
}
