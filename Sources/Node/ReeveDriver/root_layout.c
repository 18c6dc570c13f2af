#define _GNU_SOURCE
#include "root_layout.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "accounts.h"
#include "failure.h"
#include "settings.h"
#include "tools.h"

/// The kernel's limit for one path.
#define LINKS_MAX 40

/// Paths of the container have no slash at their end, so the root is empty.
struct planner {
  const char *image;
  /// The mounts on top of the image, in their order.
  struct root_layout mounts;
  /// Directories of the image that lack a mount point.
  struct words replaced;
};

static void add(struct root_layout *layout, enum layout_action action, const char *source, const char *target) {
  layout->steps = resized(layout->steps, (layout->count + 1) * sizeof *layout->steps);
  layout->steps[layout->count++] = (struct layout_step){action, source, target};
}

static bool is_mount_point(const struct planner *planner, const char *path) {
  for (size_t i = 0; i < planner->mounts.count; i++) {
    if (strcmp(planner->mounts.steps[i].target, path) == 0) return true;
  }
  return false;
}

static bool is_replaced(const struct planner *planner, const char *path) {
  for (size_t i = 0; i < planner->replaced.count; i++) {
    if (strcmp(planner->replaced.items[i], path) == 0) return true;
  }
  return false;
}

/// The content of a symbolic link. NULL: the path is something else, and `errno` is `ENOENT` if it is missing.
static char *link_text(const char *path) {
  char text[PATH_MAX];
  ssize_t length = readlink(path, text, sizeof text);
  return length < 0 ? NULL : formatted("%.*s", (int)length, text);
}

/// Follows the links of the image in `target`, and notes the directory that lacks the rest of the path.
static char *resolve(struct planner *planner, const char *target) {
  char *path = formatted("%s", ""), *rest = formatted("%s", target);
  bool is_in_image = true;
  int links = 0;
  for (char *name; (name = strsep(&rest, "/")) != NULL;) {
    if (*name == 0 || strcmp(name, ".") == 0) continue;
    if (strcmp(name, "..") == 0) {
      if (*path != 0) *strrchr(path, '/') = 0;
      continue;
    }
    char *next = formatted("%s/%s", path, name);
    is_in_image &= !is_mount_point(planner, next);
    char *link = is_in_image ? link_text(formatted("%s%s", planner->image, next)) : NULL;
    if (link != NULL) {
      if (++links > LINKS_MAX) fail(REASON_START, "the image has a loop of links at %s: repair the image", target);
      if (*link == '/') *path = 0;
      rest = formatted("%s/%s", link, rest == NULL ? "" : rest);
      continue;
    }
    if (is_in_image && errno == ENOENT) {
      if (!is_replaced(planner, path)) words_add(&planner->replaced, path);
      is_in_image = false;
    }
    path = next;
  }
  if (*path == 0) fail(REASON_START, "a mount at %s would hide the whole image: use another target", target);
  return path;
}

static void mount_at(struct planner *planner, enum layout_action action, const char *source, const char *target) {
  add(&planner->mounts, action, source, resolve(planner, target));
}

/// Puts the entries of a directory of the image into a tmpfs.
static void replace(const struct planner *planner, const char *directory, struct root_layout *layout) {
  if (*directory != 0) add(layout, LAYOUT_TMPFS, NULL, directory);
  struct words names = directory_names(formatted("%s%s/", planner->image, directory));
  for (size_t i = 0; i < names.count; i++) {
    char *target = formatted("%s/%s", directory, names.items[i]), *source = formatted("%s%s", planner->image, target);
    if (is_mount_point(planner, target) || is_replaced(planner, target)) continue;
    char *link = link_text(source);
    struct stat status;
    if (link != NULL) {
      add(layout, LAYOUT_LINK, link, target);
    } else if (stat(source, &status) == 0 && S_ISDIR(status.st_mode) && status.st_nlink == 2
               && directory_names(source).count == 0) {
      // A directory costs much less than a mount.
      add(layout, LAYOUT_DIRECTORY, NULL, target);
    } else {
      add(layout, LAYOUT_BIND_READ_ONLY, source, target);
    }
  }
}

static int compare_paths(const void *left, const void *right) { return strcmp(*(char **)left, *(char **)right); }

static void plan_mounts(struct planner *planner) {
  for (char **path = WORDS("/dev", "/proc", "/sys"); *path != NULL; path++) mount_at(planner, LAYOUT_DIRECTORY, NULL, *path);
  mount_at(planner, LAYOUT_TMPFS, NULL, "/dev/shm");
  if (*setting("TEMPORARY") == 0) mount_at(planner, LAYOUT_TMPFS, NULL, "/tmp");
  for (char **path = WORDS("/home", "/root", "/run"); *planner->image == 0 && *path != NULL; path++) {
    if (access(*path, F_OK) == 0) mount_at(planner, LAYOUT_TMPFS, NULL, *path);
  }
  for (char **path = WORDS("/etc/hosts", "/etc/resolv.conf"); *path != NULL; path++) {
    if (access(*path, R_OK) == 0) mount_at(planner, LAYOUT_BIND_READ_ONLY, *path, *path);
  }
  ACCOUNT_FILES_EACH(file) {
    char *target = resolve(planner, file->path);
    const char *of_image = file_text(formatted("%s%s", planner->image, target));
    add(&planner->mounts, LAYOUT_BIND_READ_ONLY, account_file_store(file, of_image), target);
  }
  struct task_mounts mounts = setting_mounts();
  for (struct task_mount *mount = mounts.items; mount < mounts.items + mounts.count; mount++) {
    mount_at(planner, mount->is_read_only ? LAYOUT_BIND_READ_ONLY : LAYOUT_BIND, mount->source, mount->target);
  }
}

struct root_layout root_layout_plan(const char *image) {
  struct planner planner = {.image = strcmp(image, "/") == 0 ? "" : image};
  plan_mounts(&planner);
  struct root_layout layout = {0};
  if (!is_replaced(&planner, "")) add(&layout, LAYOUT_BIND_READ_ONLY, image, "/");
  // A parent sorts before its children.
  if (planner.replaced.count > 0) qsort(planner.replaced.items, planner.replaced.count, sizeof(char *), compare_paths);
  for (size_t i = 0; i < planner.replaced.count; i++) replace(&planner, planner.replaced.items[i], &layout);
  for (struct layout_step *step = planner.mounts.steps; step < planner.mounts.steps + planner.mounts.count; step++) {
    add(&layout, step->action, step->source, step->target);
  }
  return layout;
}
