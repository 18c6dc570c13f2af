#define _GNU_SOURCE
#include "user_rights.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "failure.h"

bool is_other_user(const struct task_user *user) { return user->uid != getuid(); }

bool user_rights_take(const struct task_user *user) {
  return setgroups(user->group_count, user->groups) == 0 && setegid(user->gid) == 0 && seteuid(user->uid) == 0;
}

// Root needs no supplementary groups, so they aren't restored.
void user_rights_leave(void) {
  int error = errno;
  if (seteuid(getuid()) != 0 || setegid(getgid()) != 0) _exit(EXIT_DRIVER_FAILED);
  errno = error;
}

bool user_become(const struct task_user *user) {
  return setgroups(user->group_count, user->groups) == 0 && setgid(user->gid) == 0 && setuid(user->uid) == 0
         && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

int open_as_user(const struct task_user *user, const char *path, int flags) {
  if (!is_other_user(user)) return open(path, flags | O_CLOEXEC);
  if (!user_rights_take(user)) {
    user_rights_leave();
    fail(REASON_DRIVER, "cannot act as user %u: %s; run the agent as root", user->uid, strerror(errno));
  }
  struct open_how how = {.flags = (unsigned)(flags | O_CLOEXEC), .resolve = RESOLVE_NO_MAGICLINKS};
  int file = (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how);
  user_rights_leave();
  if (file < 0 && errno == ENOSYS) fail(REASON_DRIVER, "containers of other users need Linux 5.12: upgrade the node");
  return file;
}
