#define _GNU_SOURCE
#include "scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failure.h"
#include "start_directory.h"
#include "tools.h"
#include "user_rights.h"

/// A start directory that the user can't enter on the node is a path of the image.
static void find_directory(void) {
  const char *directory = setting("DIRECTORY");
  if (chdir(directory) == 0) return;
  if (errno != ENOENT && errno != ENOTDIR && errno != EACCES) {
    fail(REASON_START, "cannot enter %s on the node: %s; check its file system", directory, strerror(errno));
  }
  start_directory_reveal(directory, true);
}

static void create(const char *name, mode_t mode) {
  const char *path = formatted("%s/%s", setting_required("TEMPORARY"), name);
  if (make_directories(path, mode) && chmod(path, mode) == 0) return;
  fail(REASON_START, "cannot create %s: %s; check the node's disk", path, strerror(errno));
}

/// Some engines can't create a mount point within a mount, and others create it as root. The driver reports failures.
static void create_mount_points(void) {
  struct task_mounts mounts = setting_mounts();
  for (size_t i = 0; i < mounts.count; i++) {
    const struct task_mount *mount = &mounts.items[i], *outer = mount_containing((struct task_mounts){mounts.items, i}, mount->target);
    struct stat source;
    if (outer == NULL || path_below(outer->source, setting("TEMPORARY")) == NULL || stat(mount->source, &source) != 0) continue;
    char *point = formatted("%s/%s", outer->source, path_below(mount->target, outer->target));
    make_directories(S_ISDIR(source.st_mode) ? point : formatted("%.*s", (int)(strrchr(point, '/') - point), point), 0700);
    if (!S_ISDIR(source.st_mode)) mknod(point, S_IFREG | 0600, 0);
  }
}

noreturn void scratch_main(char **driver) {
  failure_prepare();
  struct task_user user = setting_user();
  bool is_borrowed = is_other_user(&user);
  if (is_borrowed && !user_rights_take(&user)) fail(REASON_DRIVER, "cannot act as user %u: %s", user.uid, strerror(errno));
  mode_t mask = umask(0);
  if (*setting("FIND_DIRECTORY") != 0) find_directory();
  unsetenv("REEVE_DRIVER_FIND_DIRECTORY");
  create("home", 0700);
  create("tmp", 01777);
  create("var-tmp", 01777);
  create_mount_points();
  umask(mask);
  if (is_borrowed) user_rights_leave();
  execvp(driver[0], driver);
  fail(REASON_DRIVER, "its program couldn't be started: %s; ask an operator to make it executable for all users", strerror(errno));
}
