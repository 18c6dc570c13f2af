#define _GNU_SOURCE
#include "hierarchies.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "devices.h"
#include "files.h"
#include "guard.h"
#include "log.h"
#include "members.h"

#define LEFT_TRIES 100
#define PATH_FILE "groups"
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

static bool write_file(int at, const char *path, int flags, const char *text) {
  int file = openat(at, path, O_WRONLY | O_CLOEXEC | flags, 0600);
  if (file < 0) return false;
  bool done = write(file, text, strlen(text)) == (ssize_t)strlen(text);
  int error = errno;
  close(file);
  errno = error;
  return done;
}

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

static void find_places(bool needs_devices) {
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

// MARK: Removing groups

/// Removes groups and kills their processes, except those that `stays` selects (NULL: none).
/// `user` is the group that contains them. NULL: the base directory. Returns whether all the other groups are gone.
static bool remove_all(const struct hierarchy *hierarchy, const char *user, bool (*stays)(const char *group)) {
  bool done = true;
  int file = openat(hierarchy->place, user == NULL ? "." : user, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR *groups = file < 0 ? NULL : fdopendir(file);
  for (struct dirent *entry = groups == NULL ? NULL : readdir(groups); entry != NULL; entry = readdir(groups)) {
    if (entry->d_type != DT_DIR || entry->d_name[0] == '.') continue;
    char group[PLACE_MAX];
    snprintf(group, sizeof group, "%s%s%s", user == NULL ? "" : user, user == NULL ? "" : "/", entry->d_name);
    if (stays == NULL || !stays(group)) done &= members_remove(hierarchy, group);
    else if (user == NULL) done &= remove_all(hierarchy, entry->d_name, stays);
  }
  if (groups != NULL) closedir(groups);
  return done;
}

/// Repeats `remove_all`, because a killed process needs a moment to exit.
static void clear(const struct hierarchy *hierarchy, bool (*stays)(const char *group)) {
  for (int tries = 0; !remove_all(hierarchy, NULL, stays) && tries < LEFT_TRIES; tries++) {
    nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
  }
}

void hierarchies_clear(bool (*stays)(const char *group)) {
  for (int i = 0; i < hierarchy_count; i++) clear(&hierarchies[i], stays);
}

/// Removes a base directory with all its groups and processes.
static void close_place(struct hierarchy *hierarchy) {
  clear(hierarchy, NULL);
  close(hierarchy->place);
  rmdir(hierarchy->path);
}

void hierarchies_close(void) {
  while (hierarchy_count > 0) close_place(&hierarchies[--hierarchy_count]);
}

// MARK: Startup

/// Removes the base directories that an earlier supervisor recorded.
/// They may differ from ours, because that supervisor may have run in another group.
static void end_former_places(void) {
  static char text[HIERARCHIES_MAX * PLACE_MAX];
  static struct hierarchy former;
  read_file(AT_FDCWD, PATH_FILE, text, sizeof text);
  char *rest = NULL;
  for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
    snprintf(former.path, sizeof former.path, "%s", line);
    former.place = line[0] == '/' ? open(line, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (former.place >= 0) close_place(&former);
  }
}

static void note_places(void) {
  static char text[HIERARCHIES_MAX * PLACE_MAX];
  size_t used = 0;
  for (int i = 0; i < hierarchy_count && used < sizeof text; i++) {
    used += (size_t)snprintf(text + used, sizeof text - used, "%s\n", hierarchies[i].path);
  }
  if (!write_file(AT_FDCWD, PATH_FILE, O_CREAT | O_TRUNC, text)) note("cannot write " PATH_FILE ": %s", strerror(errno));
}

/// Whether the hierarchy has controllers, and a process can join a group in it. Directory permissions don't prove that.
static bool works(const struct hierarchy *hierarchy) {
  errno = ENOTSUP;
  if (hierarchy->controls == 0) return false;
  if (mkdirat(hierarchy->place, "0", 0755) != 0 && errno != EEXIST) return false;
  pid_t child = fork();
  if (child == 0) _exit(hierarchy_write(hierarchy, "0", hierarchy_door(hierarchy), "0") ? 0 : errno);
  int status = 0;
  waitpid(child, &status, 0);
  errno = child < 0 ? errno : WEXITSTATUS(status);
  return errno == 0;
}

/// Sets CONTROL_DEVICES only if the filter works on the group that `works` has created.
static void probe_devices(struct hierarchy *hierarchy, bool needs_devices) {
  if (!hierarchy->is_unified && !(hierarchy->controls & CONTROL_DEVICES)) return;
  hierarchy->controls &= (uint8_t)~CONTROL_DEVICES;
  if (devices_probe(hierarchy, "0")) hierarchy->controls |= CONTROL_DEVICES;
  else if (needs_devices) note("no device filter in %s: %s", hierarchy->path, strerror(errno));
}

void hierarchies_prepare(bool needs_devices) {
  if (!guard_has_replaced()) end_former_places();
  find_places(needs_devices);
  if (hierarchy_count == 0) note("no control groups: this user may not create any");
  note_places();
  int kept = 0;
  for (int i = 0; i < hierarchy_count; i++) {
    if (works(&hierarchies[i])) {
      probe_devices(&hierarchies[i], needs_devices);
      if (kept != i) hierarchies[kept] = hierarchies[i];
      kept++;
    } else {
      note("no control groups in %s: %s", hierarchies[i].path, strerror(errno));
      close_place(&hierarchies[i]);
    }
  }
  hierarchy_count = kept;
  for (int i = 0; i < kept; i++) {
    for (int tries = 0; !members_remove(&hierarchies[i], "0") && tries < LEFT_TRIES; tries++) {
      nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
  }
}
