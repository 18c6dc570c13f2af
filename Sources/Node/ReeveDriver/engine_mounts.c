#define _GNU_SOURCE
#include "engine_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "entrypoint.h"
#include "failure.h"
#include "mount_failure.h"
#include "user_rights.h"

// MARK: Sources

/// Without repeated and final slashes, so that targets can be compared.
static const char *normalized_target(const struct task_mount *mount) {
  struct words parts = words_split(mount->target, "/");
  const char *path = "";
  for (size_t i = 0; i < parts.count; i++) {
    if (strcmp(parts.items[i], ".") != 0) path = formatted("%s/%s", path, parts.items[i]);
  }
  if (*path == 0 || has_prefix(formatted("%s/", path), ENTRYPOINT_DIRECTORY "/")) {
    fail(REASON_START, "cannot mount %s at %s: choose another target", mount->source, mount->target);
  }
  return path;
}

static int open_source(const struct task_user *user, const char *source) {
  // Only with O_DIRECTORY does the kernel start the automounter.
  int file = open_as_user(user, source, O_PATH | O_DIRECTORY);
  if (file < 0 && errno == ENOTDIR) file = open_as_user(user, source, O_PATH);
  if (file >= 0) return file;
  const char *advice = errno == ENOENT ? "create it on the node, or remove the mount" : "check that the task's user can reach it";
  fail(REASON_START, "cannot mount %s: %s; %s", source, strerror(errno), advice);
}

static int compare_targets(const void *first, const void *second) {
  return strcmp(((const struct opened_mount *)first)->mount.target, ((const struct opened_mount *)second)->mount.target);
}

struct opened_mounts engine_open_mounts(const struct task_user *user) {
  struct task_mounts wanted = setting_mounts();
  struct opened_mounts mounts = {resized(NULL, wanted.count * sizeof *mounts.items), 0, is_other_user(user)};
  for (size_t i = 0; i < wanted.count; i++) {
    struct opened_mount opened = {wanted.items[i], open_source(user, wanted.items[i].source)};
    opened.mount.target = normalized_target(&opened.mount);
    size_t index = 0;
    while (index < mounts.count && compare_targets(&mounts.items[index], &opened) != 0) index++;
    if (index == mounts.count) mounts.count++;
    mounts.items[index] = opened;
  }
  qsort(mounts.items, mounts.count, sizeof *mounts.items, compare_targets);
  return mounts;
}

/// A copy of the source with all mounts below it, which isn't attached anywhere yet.
static int detached_copy(const struct opened_mount *opened) {
  int flags = AT_EMPTY_PATH | AT_RECURSIVE;
  int tree = (int)syscall(SYS_open_tree, opened->file, "", flags | OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  // Without MS_SLAVE, a mount inside this one would also appear on the node.
  struct mount_attr attributes = {.attr_set = opened->mount.is_read_only ? MOUNT_ATTR_RDONLY : 0, .propagation = MS_SLAVE};
  if (tree >= 0 && syscall(SYS_mount_setattr, tree, "", flags, &attributes, sizeof attributes) == 0) return tree;
  if (errno == ENOSYS) fail(REASON_DRIVER, "containers of other users need Linux 5.12: upgrade the node");
  fail(REASON_START, "cannot mount %s: %s; remove the mount", opened->mount.source, strerror(errno));
}

// MARK: Targets

static bool is_in_image(int directory) {
  struct statx root, found;
  return statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) == 0 && statx(directory, "", AT_EMPTY_PATH, STATX_MNT_ID, &found) == 0
         && (root.stx_mask & found.stx_mask & STATX_MNT_ID) != 0 && root.stx_mnt_id == found.stx_mnt_id;
}

/// Opens an entry as the user, and creates it if it is missing. Root's rights are only used within the image.
static int open_entry(const struct task_user *user, int directory, const char *name, bool is_directory) {
  bool may_use_root = is_in_image(directory);
  if (!may_use_root && !user_rights_take(user)) return -1;
  int created = is_directory ? mkdirat(directory, name, 0755) : mknodat(directory, name, S_IFREG | 0644, 0);
  int creation_error = created == 0 ? ENOENT : errno;
  if (may_use_root && !user_rights_take(user)) return -1;
  int file = openat(directory, name, O_PATH | O_CLOEXEC | (is_directory ? O_DIRECTORY : 0));
  if (file < 0 && errno == ENOENT && creation_error != EEXIST) errno = creation_error;
  user_rights_leave();
  return file;
}

/// False, with errno: that failed.
static bool attach(const struct task_user *user, int tree, const char *target) {
  struct stat source;
  if (fstat(tree, &source) != 0) return false;
  struct words parts = words_split(target, "/");
  int point = open("/", O_PATH | O_CLOEXEC);
  for (size_t i = 0; i < parts.count && point >= 0; i++) {
    int parent = point;
    point = open_entry(user, parent, parts.items[i], i + 1 < parts.count || S_ISDIR(source.st_mode));
    if (point >= 0) close(parent);
  }
  struct stat found;
  // The kernel would only report an invalid argument.
  if (point >= 0 && !S_ISDIR(source.st_mode) && fstat(point, &found) == 0 && S_ISDIR(found.st_mode)) {
    errno = EISDIR;
    return false;
  }
  return point >= 0 && syscall(SYS_move_mount, tree, "", point, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0;
}

/// The process may have ended, and a process of the node may have got its ID. So the socket must prove the container.
static bool enter_container(int process, const char *socket_file) {
  struct stat outside, inside;
  int namespace = openat(process, "ns/mnt", O_RDONLY | O_CLOEXEC);
  if (namespace < 0 || stat(socket_file, &outside) != 0 || setns(namespace, CLONE_NEWNS) != 0) return false;
  if (stat(ENTRYPOINT_SOCKET, &inside) != 0) return false;
  errno = ESRCH;
  return inside.st_dev == outside.st_dev && inside.st_ino == outside.st_ino;
}

/// The progress of the child that attaches mounts. It can't call `fail`, because it sees the container's files.
struct attachment {
  bool has_entered;
  size_t attached;
  int error;
};

void engine_attach_mounts(const struct opened_mounts *mounts, const struct task_user *user, int process, const char *socket_file) {
  int *trees = resized(NULL, mounts->count * sizeof *trees);
  for (size_t i = 0; i < mounts->count; i++) trees[i] = detached_copy(&mounts->items[i]);
  struct attachment *state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t child = state == MAP_FAILED ? -1 : fork();
  if (child < 0) fail(REASON_DRIVER, "cannot start a process: %s; raise the task's limits", strerror(errno));
  if (child == 0) {
    umask(022);
    state->has_entered = enter_container(process, socket_file);
    for (size_t i = 0; state->has_entered && i < mounts->count && attach(user, trees[i], mounts->items[i].mount.target); i++) {
      state->attached++;
    }
    state->error = errno;
    _exit(0);
  }
  waitpid(child, NULL, 0);
  for (size_t i = 0; i < mounts->count; i++) close(trees[i]);
  if (!state->has_entered) {
    fail(REASON_DRIVER, "cannot enter the container: %s; run the agent as root, outside containers", strerror(state->error));
  }
  if (state->attached == mounts->count) return;
  fail_to_mount(&mounts->items[state->attached].mount, strerror(state->error));
}
