#include <linux/openat2.h>
#include <linux/stat.h>
#include <malloc.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

// spawn.h declares this function only with _GNU_SOURCE, which Swift doesn't define.
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);

// The function setgroups changes all threads of the process. The system call changes only the calling one.
static inline int set_groups_of_thread(size_t count, const gid_t *groups) {
  return (int)syscall(SYS_setgroups, count, groups);
}

// A part of statx(2), which is also hidden without _GNU_SOURCE.
struct cached_status {
  uint64_t device, inode, bytes;  // `bytes`: the space on disk
  uint32_t links, mode;
  bool is_mount;
};

// Like fstatat, but it never asks a file server, and mounts nothing. False with errno: the call has failed.
static inline bool get_cached_status(int directory, const char *name, bool follows_link, struct cached_status *status) {
  enum { NO_FOLLOW = 0x100, NO_AUTOMOUNT = 0x800, DONT_SYNC = 0x4000, MOUNT_ROOT = 0x2000 };
  struct statx found;
  int flags = NO_AUTOMOUNT | DONT_SYNC | (follows_link ? 0 : NO_FOLLOW);
  if (syscall(SYS_statx, directory, name, flags, STATX_BASIC_STATS, &found) != 0) return false;
  *status = (struct cached_status){
      (uint64_t)found.stx_dev_major << 32 | found.stx_dev_minor, found.stx_ino, found.stx_blocks * 512,
      found.stx_nlink, found.stx_mode, (found.stx_attributes & MOUNT_ROOT) != 0,
  };
  return true;
}

// The time at which a file was created, in nanoseconds. 0: its file system doesn't say.
static inline uint64_t get_creation_time(int file) {
  enum { EMPTY_PATH = 0x1000 };
  struct statx found;
  if (syscall(SYS_statx, file, "", EMPTY_PATH, STATX_BTIME, &found) != 0 || !(found.stx_mask & STATX_BTIME)) return 0;
  return (uint64_t)found.stx_btime.tv_sec * 1000000000 + found.stx_btime.tv_nsec;
}

// Like openat, but fails with EXDEV if the path leaves the directory. Linux has this call since version 5.6.
static inline int open_beneath(int directory, const char *path, int flags) {
  struct open_how how = {.flags = (unsigned)flags, .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
  return (int)syscall(SYS_openat2, directory, path, &how, sizeof how);
}

// Frees a range of a file, which keeps its size.
static inline int punch_hole(int file, int64_t offset, int64_t count) {
  enum { KEEP_SIZE = 1, PUNCH_HOLE = 2 };
  return (int)syscall(SYS_fallocate, file, PUNCH_HOLE | KEEP_SIZE, offset, count);
}
// unistd.h declares this function only with _GNU_SOURCE.
int syncfs(int file);
