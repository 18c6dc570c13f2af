#define _GNU_SOURCE
#include "hierarchies.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "log.h"

// The end of this process's group in a scope that the agent has made. See TaskScope.swift.
#define IN_OWN_SCOPE ".scope/supervisor"

struct hierarchy hierarchies[HIERARCHIES_MAX];
int hierarchy_count;

static const struct {
  const char *name, *name_of_version_2;
  uint8_t control;
} controllers[] = {
    {"memory", "memory", CONTROL_MEMORY},
    {"cpu", "cpu", CONTROL_CPU},
    {"cpuacct", "cpu", CONTROL_CPU_TIME},
    {"pids", "pids", CONTROL_PROCESSES},
    // Only version 2 shares disks by weight. The weight follows the CPU share.
    {"blkio", "io", 0},
};

#define CONTROLLER_COUNT (sizeof controllers / sizeof *controllers)

uint8_t hierarchies_controls(void) {
  uint8_t all = 0;
  for (int i = 0; i < hierarchy_count; i++) all |= hierarchies[i].controls;
  return all;
}

const struct hierarchy *hierarchy_of(enum control control) {
  for (int i = 0; i < hierarchy_count; i++) {
    if (hierarchies[i].controls & control) return &hierarchies[i];
  }
  return NULL;
}

// Version 1 uses `tasks`, because a single-threaded process can move itself that way without blocking all other forks.
const char *hierarchy_door(const struct hierarchy *hierarchy) { return hierarchy->is_unified ? "cgroup.procs" : "tasks"; }

// MARK: Files

bool hierarchy_write(const struct hierarchy *hierarchy, const char *group, const char *file, const char *text) {
  char path[GROUP_FILE_MAX];
  snprintf(path, sizeof path, "%s/%s", group, file);
  return write_file(hierarchy->place, path, 0, text);
}

bool hierarchy_write_number(const struct hierarchy *hierarchy, const char *group, const char *file, uint64_t number) {
  char text[24];
  snprintf(text, sizeof text, "%llu", (unsigned long long)number);
  return hierarchy_write(hierarchy, group, file, text);
}

int hierarchy_open(const struct hierarchy *hierarchy, const char *group, const char *file, int access) {
  char path[GROUP_FILE_MAX];
  snprintf(path, sizeof path, "%s/%s", group, file);
  return openat(hierarchy->place, path, access | O_CLOEXEC);
}

uint64_t number_behind(const char *text, const char *word) {
  const char *found = strstr(text, word);
  return found == NULL ? 0 : strtoull(found + strlen(word), NULL, 10);
}

uint64_t hierarchy_sum(
    const struct hierarchy *hierarchy, const char *group, const char *file, const char *first, const char *second) {
  char path[GROUP_FILE_MAX], text[4096];
  snprintf(path, sizeof path, "%s/%s", group, file);
  // Prepend a newline, so that words that start with one also match the first line.
  text[0] = '\n';
  read_file(hierarchy->place, path, text + 1, sizeof text - 1);
  return number_behind(text, first) + (second == NULL ? 0 : number_behind(text, second));
}

uint64_t hierarchy_number(const struct hierarchy *hierarchy, const char *group, const char *file, const char *word) {
  return hierarchy_sum(hierarchy, group, file, word, NULL);
}

// MARK: Base directories

/// Whether a comma-separated list contains `word`.
static bool has_word(const char *list, const char *word) {
  size_t length = strlen(word);
  for (const char *at = list; (at = strstr(at, word)) != NULL; at += length) {
    if ((at == list || at[-1] == ',') && (at[length] == 0 || at[length] == ',')) return true;
  }
  return false;
}

/// Reads this process's group from /proc/self/cgroup. `controller` NULL: the group in version 2.
static bool own_group(const char *controller, char *path) {
  static char text[PLACE_MAX * 4];
  read_file(AT_FDCWD, "/proc/self/cgroup", text, sizeof text);
  char *rest = NULL;
  for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
    char *names = strchr(line, ':'), *group = names == NULL ? NULL : strchr(names + 1, ':');
    if (group == NULL) continue;
    *group = 0;
    if (controller == NULL ? names[1] != 0 : !has_word(names + 1, controller)) continue;
    snprintf(path, PLACE_MAX, "%s", group + 1);
    return true;
  }
  return false;
}

/// A line of /proc/self/mountinfo.
struct mount {
  char shown[PLACE_MAX], path[PLACE_MAX], kind[64], options[256];
};

static bool read_mount(char *line, struct mount *mount) {
  char *rest = strstr(line, " - ");
  return rest != NULL && sscanf(line, "%*s %*s %*s %4095s %4095s", mount->shown, mount->path) == 2
         && sscanf(rest, " - %63s %*s %255s", mount->kind, mount->options) == 2;
}

/// Creates a base directory. It is named after the node's directory, so that the node's next supervisor finds it.
static void add_place(const char *parent, const char *below, bool is_unified, uint8_t controls) {
  struct stat here;
  if (hierarchy_count == HIERARCHIES_MAX || stat(".", &here) != 0) return;
  struct hierarchy *new = &hierarchies[hierarchy_count];
  unsigned long long device = here.st_dev, inode = here.st_ino;
  int length = snprintf(new->path, sizeof new->path, "%s%s/reeve-%llx-%llx", parent, below, device, inode);
  if (length >= (int)sizeof new->path) return;
  bool made = mkdir(new->path, 0755) == 0 || errno == EEXIST;
  new->place = made ? open(new->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
  if (new->place < 0) {
    // `reeve up` shows the last of these notes to its user.
    note("no control groups in %s%s: %s", parent, below, strerror(errno));
    return;
  }
  new->is_unified = is_unified;
  new->controls = controls;
  hierarchy_count++;
}

/// The path of a group below the mount point, which may show only a part of the hierarchy.
static const char *visible_part(const struct mount *mount, const char *group) {
  size_t shown = strcmp(mount->shown, "/") == 0 ? 0 : strlen(mount->shown);
  return strncmp(group, mount->shown, shown) == 0 ? group + shown : group;
}

/// Creates a base directory in a hierarchy of version 1, below this process's own group.
static void add_version_1(const struct mount *mount, bool needs_devices) {
  char group[PLACE_MAX];
  uint8_t controls = 0;
  for (size_t i = 0; i < CONTROLLER_COUNT; i++) {
    if (has_word(mount->options, controllers[i].name) && own_group(controllers[i].name, group)) {
      controls |= controllers[i].control;
    }
  }
  if (needs_devices && has_word(mount->options, "devices") && own_group("devices", group)) controls |= CONTROL_DEVICES;
  if (controls == 0 || (hierarchies_controls() & controls) != 0) return;
  add_place(mount->path, visible_part(mount, group), false, controls);
}

/// Reads a controller list of version 2, and returns it as `enum control` bits.
static uint8_t controls_in(int at, const char *path) {
  char found[256];
  read_file(at, path, found, sizeof found);
  for (char *end = found; (end = strpbrk(end, " \n")) != NULL;) *end = ',';
  uint8_t controls = 0;
  for (size_t i = 0; i < CONTROLLER_COUNT; i++) {
    if (has_word(found, controllers[i].name_of_version_2)) controls |= controllers[i].control;
  }
  return controls;
}

bool hierarchy_make_parent(const struct hierarchy *hierarchy, const char *group) {
  if (mkdirat(hierarchy->place, group, 0755) != 0 && errno != EEXIST) return false;
  for (size_t i = 0; hierarchy->is_unified && i < CONTROLLER_COUNT; i++) {
    char wanted[32];
    snprintf(wanted, sizeof wanted, "+%s", controllers[i].name_of_version_2);
    // ENOENT: the base directory lacks the controller. EINVAL: so does the kernel.
    if (!hierarchy_write(hierarchy, group, "cgroup.subtree_control", wanted) && errno != ENOENT && errno != EINVAL) return false;
  }
  return true;
}

/// Creates the base directory in `group`, and enables the controllers for it. False: this user may not change the group.
static bool add_unified(const struct mount *mount, const char *group) {
  char wanted[32];
  int before = hierarchy_count;
  add_place(mount->path, group, true, 0);
  if (hierarchy_count == before) return false;
  struct hierarchy *new = &hierarchies[before];
  for (size_t i = 0; i < CONTROLLER_COUNT; i++) {
    snprintf(wanted, sizeof wanted, "+%s", controllers[i].name_of_version_2);
    // In a container, the parent group may have processes (EBUSY).
    // Stop then, because enabling only some controllers would make its other subgroups unusable.
    if (!write_file(new->place, "../cgroup.subtree_control", 0, wanted) && errno == EBUSY) break;
    write_file(new->place, "cgroup.subtree_control", 0, wanted);
  }
  new->controls = controls_in(new->place, "cgroup.subtree_control");
  return true;
}

/// Creates the base directory in the supervisor's scope. Without one, it uses the highest ancestor of this process's group
/// that this user may change. For root, that is the root of the hierarchy. For other users, it is a delegated subtree.
/// The process's own group doesn't qualify, because only groups without processes can pass controllers on.
static void add_version_2(const struct mount *mount) {
  char file[PLACE_MAX + 32], group[PLACE_MAX] = "/", above[PLACE_MAX];
  snprintf(file, sizeof file, "%s/cgroup.controllers", mount->path);
  if (controls_in(AT_FDCWD, file) == 0 || hierarchies_controls() != 0) return;
  own_group(NULL, group);
  const char *path = visible_part(mount, group);
  if (*path == 0) path = "/";
  const char *end = path + strlen(path);
  bool has_scope = strlen(path) > strlen(IN_OWN_SCOPE) && strcmp(end - strlen(IN_OWN_SCOPE), IN_OWN_SCOPE) == 0;
  size_t length = has_scope ? (size_t)(strrchr(path, '/') - path) : 0;
  do {
    snprintf(above, sizeof above, "%.*s", (int)length, path);
    if (add_unified(mount, above)) return;
    length += 1 + strcspn(path + length + 1, "/");
  } while (path[length] != 0);
}

void hierarchies_find(bool needs_devices) {
  static char text[1 << 16];
  static struct mount mount;
  read_file(AT_FDCWD, "/proc/self/mountinfo", text, sizeof text);
  char *rest = NULL;
  bool any = false;
  for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
    if (!read_mount(line, &mount)) continue;
    if (strcmp(mount.kind, "cgroup") == 0) add_version_1(&mount, needs_devices);
    if (strcmp(mount.kind, "cgroup2") == 0) add_version_2(&mount);
    any |= strncmp(mount.kind, "cgroup", strlen("cgroup")) == 0;
  }
  if (!any) note("no control groups are mounted");
}
