#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

void read_file(int at, const char *path, char *text, size_t size) {
  int file = openat(at, path, O_RDONLY | O_CLOEXEC);
  size_t used = 0;
  for (ssize_t count = 1; file >= 0 && count > 0 && used < size - 1; used += count > 0 ? (size_t)count : 0) {
    count = read(file, text + used, size - 1 - used);
  }
  text[used] = 0;
  if (file >= 0) close(file);
}

bool write_file(int at, const char *path, int flags, const char *text) {
  int file = openat(at, path, O_WRONLY | O_CLOEXEC | flags, 0600);
  if (file < 0) return false;
  bool done = write(file, text, strlen(text)) == (ssize_t)strlen(text);
  int error = errno;
  close(file);
  errno = error;
  return done;
}
