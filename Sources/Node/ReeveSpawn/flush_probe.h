// Tells a filter that would lose data from a daemon whose input happens to be a pipe. See flush.h.
//
// A thread does this, because opening a pipe needs its lock, and a task can hold that for any time.
#pragma once

#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "process_tree.h"

enum flush_verdict { FLUSH_NO_VERDICT, FLUSH_KILLED_DAEMON, FLUSH_LOST_DATA };

struct flush_probe {
  enum flush_verdict verdict;  // atomic. The thread sets it last
  size_t count;
  pid_t pids[];
};

/// False: the descriptor isn't open. The call doesn't wait for the server of a file.
static inline bool probe_describe(int directory, const char *name, struct statx *found) {
  return statx(directory, name, AT_STATX_DONT_SYNC | AT_EMPTY_PATH, STATX_TYPE | STATX_INO, found) == 0;
}

/// A single byte doesn't count, because `echo | program` is a common way to give no input.
static inline bool probe_has_unread_input(int descriptors) {
  // The process could replace its input with a device, so the type is checked on a handle.
  int handle = openat(descriptors, "0", O_PATH | O_CLOEXEC);
  if (handle < 0) return false;
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", handle);
  struct statx found;
  bool is_pipe = probe_describe(handle, "", &found) && S_ISFIFO(found.stx_mode);
  int input = is_pipe ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
  close(handle);
  if (input < 0) return false;
  int unread = 0;
  ioctl(input, FIONREAD, &unread);
  close(input);
  return unread > 1;
}

/// The file of the standard error doesn't count, because that is the log of a daemon.
static inline bool probe_writes_file(DIR *descriptors) {
  struct statx log = {0};
  probe_describe(dirfd(descriptors), "2", &log);
  for (struct dirent *entry; (entry = readdir(descriptors)) != NULL;) {
    struct statx found;
    if (!probe_describe(dirfd(descriptors), entry->d_name, &found) || !S_ISREG(found.stx_mode)) continue;
    if (S_ISREG(log.stx_mode) && found.stx_ino == log.stx_ino) continue;
    // The mode of the link shows how the file was opened.
    struct stat link;
    if (fstatat(dirfd(descriptors), entry->d_name, &link, AT_SYMLINK_NOFOLLOW) == 0 && (link.st_mode & S_IWUSR)) return true;
  }
  return false;
}

static inline void *probe_run(void *pointer) {
  struct flush_probe *probe = pointer;
  bool has_data = false;
  for (size_t i = 0; i < probe->count && !has_data; i++) {
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)probe->pids[i]);
    DIR *descriptors = opendir(path);
    if (descriptors == NULL) continue;
    has_data = probe_has_unread_input(dirfd(descriptors)) || probe_writes_file(descriptors);
    closedir(descriptors);
  }
  __atomic_store_n(&probe->verdict, has_data ? FLUSH_LOST_DATA : FLUSH_KILLED_DAEMON, __ATOMIC_RELEASE);
  return NULL;
}

/// Starts to examine the filters. The caller may free the result once it has a verdict.
static inline struct flush_probe *probe_start(const struct process_tree *tree) {
  size_t count = 0;
  TREE_EACH(process, tree) count += process->is_filter;
  struct flush_probe *probe = calloc(1, sizeof *probe + count * sizeof(pid_t));
  if (probe == NULL) abort();
  TREE_EACH(process, tree) {
    if (process->is_filter) probe->pids[probe->count++] = process->pid;
  }
  pthread_t thread;
  if (pthread_create(&thread, NULL, probe_run, probe) == 0) pthread_detach(thread);
  else probe->verdict = FLUSH_LOST_DATA;
  return probe;
}
