#define _GNU_SOURCE
#include "tools.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failure.h"

#define CHUNK_BYTES 4096
// An image controls some of the files that the driver reads into its memory. The accounts of a large site need a few MiB.
#define TEXT_MEBIBYTES_MAX 16

char *tool_find(const char *name) {
  const char *search = getenv("PATH");
  struct words directories = words_split(search == NULL ? "/usr/local/bin:/usr/bin:/bin" : search, ":");
  for (size_t i = 0; i < directories.count; i++) {
    char *path = formatted("%s/%s", directories.items[i], name);
    // A relative entry would search the directory of the task.
    if (*path == '/' && access(path, X_OK) == 0) return path;
  }
  return NULL;
}

char *tool_required(const char *name) {
  char *path = tool_find(name);
  if (path == NULL) fail(REASON_DRIVER, "%s not found: install it, or add its directory to the agent's PATH", name);
  return path;
}

/// Reads like `read_to_end`. If `copy` isn't negative, it gets each part at once.
static char *read_and_copy(int file, size_t *size, int copy) {
  char *text = NULL;
  size_t length = 0;
  for (;;) {
    text = resized(text, length + CHUNK_BYTES + 1);
    ssize_t count = read(file, text + length, CHUNK_BYTES);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    if (copy >= 0 && write(copy, text + length, (size_t)count) < 0) copy = -1;
    length += (size_t)count;
  }
  text[length] = 0;
  if (size != NULL) *size = length;
  return text;
}

char *read_to_end(int file, size_t *size) { return read_and_copy(file, size, -1); }

struct tool_result tool_run(char *const *command, bool shows_progress) {
  char *program = tool_required(command[0]);
  int output = memfd_create("output", MFD_CLOEXEC), errors[2];
  pid_t child = output < 0 || pipe2(errors, O_CLOEXEC) != 0 ? -1 : fork();
  if (child < 0) fail(REASON_DRIVER, "cannot start %s: %s", program, strerror(errno));
  if (child == 0) {
    dup2(shows_progress ? errors[1] : output, STDOUT_FILENO);
    dup2(errors[1], STDERR_FILENO);
    execv(program, command);
    dprintf(STDERR_FILENO, "cannot start %s: %s\n", program, strerror(errno));
    _exit(EXIT_NOT_EXECUTABLE);
  }
  close(errors[1]);
  char *messages = read_and_copy(errors[0], NULL, shows_progress ? STDERR_FILENO : -1);
  int status = -1;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  lseek(output, 0, SEEK_SET);
  struct tool_result result = {status == 0, read_to_end(output, NULL), last_line(messages)};
  close(output);
  close(errors[0]);
  return result;
}

char *file_text(const char *path) {
  int file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  if (file < 0) return NULL;
  struct stat status;
  bool is_regular = fstat(file, &status) == 0 && S_ISREG(status.st_mode);
  if (is_regular && status.st_size > TEXT_MEBIBYTES_MAX << 20) {
    fail(REASON_START, "%s has more than %d MiB: make it smaller", path, TEXT_MEBIBYTES_MAX);
  }
  char *text = is_regular ? read_to_end(file, NULL) : NULL;
  close(file);
  return text;
}

/// Apptainer colours some messages even with --nocolor.
static char *without_colours(const char *text) {
  char *plain = formatted("%s", text), *end = plain;
  for (; *text != 0; text++) {
    size_t length = has_prefix(text, "\033[") ? 2 + strspn(text + 2, "0123456789;") : 0;
    if (length > 0 && text[length] == 'm') {
      text += length;
    } else {
      *end++ = *text;
    }
  }
  *end = 0;
  return plain;
}

char *last_line(const char *text) {
  struct words lines = words_split(without_colours(text), "\r\n");
  return lines.count == 0 ? "" : lines.items[lines.count - 1];
}

const char *path_below(const char *path, const char *directory) {
  size_t length = strlen(directory);
  while (length > 0 && directory[length - 1] == '/') length--;
  if (strncmp(path, directory, length) != 0 || (path[length] != 0 && path[length] != '/')) return NULL;
  return path + length + strspn(path + length, "/");
}

bool make_directories(const char *path, unsigned mode) {
  if (mkdir(path, mode) == 0 || errno == EEXIST) return true;
  const char *slash = strrchr(path, '/');
  if (errno != ENOENT || slash == NULL || slash == path) return false;
  if (!make_directories(formatted("%.*s", (int)(slash - path), path), mode)) return false;
  return mkdir(path, mode) == 0 || errno == EEXIST;
}

void remove_tree(const char *path) {
  struct stat status;
  if (lstat(path, &status) != 0) return;
  if (S_ISDIR(status.st_mode)) {
    // Images have directories that even their owner may not change.
    chmod(path, 0700);
    struct words names = directory_names(path);
    for (size_t i = 0; i < names.count; i++) remove_tree(formatted("%s/%s", path, names.items[i]));
  }
  if (remove(path) != 0 && errno != ENOENT) fail(REASON_DRIVER, "cannot remove %s: %s", path, strerror(errno));
}

struct words directory_names(const char *path) {
  struct words names = {0};
  DIR *directory = opendir(path);
  if (directory == NULL) return names;
  for (struct dirent *entry; (entry = readdir(directory)) != NULL;) {
    if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
    words_add(&names, formatted("%s", entry->d_name));
  }
  closedir(directory);
  return names;
}
