#include <malloc.h>
#include <spawn.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

// spawn.h declares this function only with _GNU_SOURCE, which Swift doesn't define.
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);

// The function setgroups changes all threads of the process. The system call changes only the calling one.
static inline int set_groups_of_thread(size_t count, const gid_t *groups) {
  return (int)syscall(SYS_setgroups, count, groups);
}

// unistd.h declares this function only with _GNU_SOURCE.
int syncfs(int file);
