#include "files.h"

#include <fcntl.h>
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
