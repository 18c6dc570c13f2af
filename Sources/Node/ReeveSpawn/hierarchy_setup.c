#define _GNU_SOURCE
#include "hierarchy_setup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "devices.h"
#include "files.h"
#include "guard.h"
#include "hierarchies.h"
#include "log.h"
#include "members.h"

#define LEFT_TRIES 100
#define PATH_FILE "groups"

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
  hierarchies_find(needs_devices);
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
