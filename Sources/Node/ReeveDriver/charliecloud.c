// The driver for Charliecloud.
//
// ch-run can't create mount points in a read-only image, mount read-only or leave the network. So the driver first
// enters namespaces of its own, assembles the root directory there, and gives that to ch-run as the image.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "driver.h"
#include "failure.h"
#include "launcher.h"
#include "mount_failure.h"
#include "root_layout.h"
#include "settings.h"
#include "tools.h"

static const struct image_store store = {.driver = "charliecloud", .look_up = skopeo_look_up, .pull = skopeo_pull};

static void require(bool has_succeeded, const char *action, const char *object) {
  if (!has_succeeded) fail(REASON_DRIVER, "cannot %s %s: %s", action, object, strerror(errno));
}

static void write_setting(const char *path, const char *text) {
  int file = open(path, O_WRONLY | O_CLOEXEC);
  require(file >= 0 && write(file, text, strlen(text)) >= 0, "write", path);
  close(file);
}

static void enter_namespaces(bool has_network) {
  uid_t user = geteuid();
  gid_t group = getegid();
  if (unshare(CLONE_NEWUSER | CLONE_NEWNS | (has_network ? 0 : CLONE_NEWNET)) != 0) {
    fail(REASON_DRIVER, "cannot create namespaces: %s: allow user namespaces on this node", strerror(errno));
  }
  write_setting("/proc/self/uid_map", formatted("%u %u 1", user, user));
  write_setting("/proc/self/setgroups", "deny");
  write_setting("/proc/self/gid_map", formatted("%u %u 1", group, group));
  if (has_network) return;
  struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
  require(ioctl(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), SIOCSIFFLAGS, &loopback) == 0, "start", "the loopback");
}

/// ch-run fails without this variable.
static void name_user(void) { setenv("USER", "user", 0); }

static const char *missing(void) { return tool_find("ch-run") == NULL ? "ch-run" : NULL; }

static int check(void) {
  name_user();
  struct tool_result version = tool_run(WORDS("ch-run", "--version"), false);
  if (!version.has_succeeded) fail(REASON_DRIVER, "ch-run --version has failed: %s", version.message);
  enter_namespaces(true);
  // Some versions print to standard error.
  const char *number = *version.output == 0 ? version.message : last_line(version.output);
  printf("charliecloud %s\nimages: %s\n", number, skopeo_image_kinds());
  return 0;
}

static void make_read_only(const char *path) {
  struct mount_attr attributes = {.attr_set = MOUNT_ATTR_RDONLY};
  if (syscall(SYS_mount_setattr, AT_FDCWD, path, AT_RECURSIVE, &attributes, sizeof attributes) == 0) return;
  // Before Linux 5.12, only the top mount can be changed. A user namespace must keep its other flags.
  struct statvfs status;
  require(statvfs(path, &status) == 0, "inspect", path);
  unsigned long kept = status.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC);
  require(mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | kept, NULL) == 0, "protect", path);
}

static bool is_bind(const struct layout_step *step) { return step->action == LAYOUT_BIND || step->action == LAYOUT_BIND_READ_ONLY; }

static void perform(const struct layout_step *step, const char *root) {
  char *path = formatted("%s%s", root, step->target);
  struct stat source;
  bool is_file = is_bind(step) && stat(step->source, &source) == 0 && !S_ISDIR(source.st_mode);
  bool needs_only_parent = is_file || step->action == LAYOUT_LINK;
  char *directory = needs_only_parent ? formatted("%.*s", (int)(strrchr(path, '/') - path), path) : path;
  require(make_directories(directory, 0755), "create", step->target);
  if (is_file && access(path, F_OK) != 0) require(mknod(path, S_IFREG | 0644, 0) == 0, "create", step->target);
  if (step->action == LAYOUT_LINK) require(symlink(step->source, path) == 0, "create", step->target);
  // The image's /dev may lack a mount point for shm.
  bool is_tmpfs = step->action == LAYOUT_TMPFS || strcmp(step->target, "/dev") == 0;
  if (is_tmpfs) require(mount("tmpfs", path, "tmpfs", 0, "mode=755") == 0, "mount", step->target);
  if (is_bind(step)) require(mount(step->source, path, NULL, MS_BIND | MS_REC, NULL) == 0, "mount", step->target);
  if (step->action == LAYOUT_BIND_READ_ONLY) make_read_only(path);
}

/// An empty directory. Each task mounts its own root there, which other processes don't see.
static char *root_path(void) { return formatted("%s/charliecloud/root", setting_required("CACHE")); }

static struct root_layout layout;

static void assemble_root(void) {
  char *root = root_path();
  require(make_directories(root, 0700), "create", root);
  enter_namespaces(setting_has_network());
  require(mount("tmpfs", root, "tmpfs", 0, "mode=755") == 0, "mount", root);
  for (size_t i = 0; i < layout.count; i++) perform(&layout.steps[i], root);
  // ch-run shows this process's /dev.
  require(mount(formatted("%s/dev/shm", root), "/dev/shm", NULL, MS_BIND | MS_REC, NULL) == 0, "mount", "/dev/shm");
  // ch-run mounts this directory as /tmp.
  setenv("TMPDIR", formatted("%s/tmp", root), 1);
}

static void reject_hidden_mounts(void) {
  struct task_mounts own = setting_own_mounts();
  for (const struct task_mount *mount = own.items; mount < own.items + own.count; mount++) {
    if (path_below(mount->target, "/dev") == NULL && path_below(mount->target, "/sys") == NULL) continue;
    if (path_below(mount->target, "/dev/shm") != NULL) continue;
    // The mount is the node's own directory, which ch-run shows anyway.
    if (strcmp(mount->source, mount->target) == 0) continue;
    fail_to_mount(mount, "Charliecloud always shows the node's /dev and /sys");
  }
}

static int run(const char *image, char **command) {
  if (*image == 0) fail(REASON_START, "charliecloud needs an image: add --image");
  struct launch launch = {.image = image_open(&store, image), .prepare = assemble_root};
  image_choose_directory(&launch.image, command);
  reject_hidden_mounts();
  layout = root_layout_plan(launch.image.root);
  name_user();
  words_add_all(&launch.engine, WORDS(tool_required("ch-run"), "--no-passwd", root_path(), "--"));
  launcher_run(launch, command);
}

static int fetch(const char *image) { return image_fetch(&store, image); }
static int remove_image(const char *image) { return image_remove(&store, image); }

const struct driver charliecloud_driver = {
    .name = "charliecloud",
    .missing = missing,
    .check = check,
    .fetch = fetch,
    .run = run,
    .exec = launcher_exec,
    .clean = launcher_clean,
    .remove = remove_image,
};
