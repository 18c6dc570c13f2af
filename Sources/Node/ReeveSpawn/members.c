#define _GNU_SOURCE
#include "members.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "buffer.h"
#include "protocol.h"

// The kernel returns at most a page per call.
#define READ_BYTES 4096

static void visit_below(const struct hierarchy *hierarchy, const char *group, int depth, group_visitor visit, void *context) {
  struct stat found;
  // A directory has two links, and one for each directory in it.
  if (depth == 0 || fstatat(hierarchy->place, group, &found, 0) != 0 || found.st_nlink <= 2) return;
  int file = openat(hierarchy->place, group, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR *groups = file < 0 ? NULL : fdopendir(file);
  if (groups == NULL) {
    if (file >= 0) close(file);
    return;
  }
  for (struct dirent *entry = readdir(groups); entry != NULL; entry = readdir(groups)) {
    char path[PATH_BYTES_MAX];
    if (entry->d_type != DT_DIR || strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
    if (snprintf(path, sizeof path, "%s/%s", group, entry->d_name) >= (int)sizeof path) continue;
    visit_below(hierarchy, path, depth - 1, visit, context);
    visit(hierarchy, path, context);
  }
  closedir(groups);
}

void members_each_group(const struct hierarchy *hierarchy, const char *group, group_visitor visit, void *context) {
  visit_below(hierarchy, group, GROUP_DEPTH_MAX, visit, context);
}

struct process_visitor {
  void (*visit)(pid_t pid, void *context);
  void *context;
};

static void visit_processes(const struct hierarchy *hierarchy, const char *group, void *context) {
  const struct process_visitor *visitor = context;
  int file = hierarchy_open(hierarchy, group, "cgroup.procs", O_RDONLY);
  if (file < 0) return;
  // The whole list is read first. Otherwise a task could extend it as fast as it is visited.
  struct buffer text = {0};
  for (ssize_t count = 1; count > 0;) {
    buffer_reserve(&text, READ_BYTES);
    count = read(file, text.bytes + text.length, READ_BYTES);
    if (count > 0) text.length += (size_t)count;
  }
  close(file);
  // An incomplete last line is dropped, because a truncated pid would name another process.
  unsigned char *line = text.bytes;
  for (unsigned char *end; (end = memchr(line, '\n', text.bytes + text.length - line)) != NULL; line = end + 1) {
    *end = 0;
    int pid = atoi((const char *)line);
    if (pid > 1) visitor->visit(pid, visitor->context);
  }
  free(text.bytes);
}

void members_each_in(const struct hierarchy *hierarchy, const char *group, void (*visit)(pid_t pid, void *context), void *context) {
  struct process_visitor visitor = {visit, context};
  visit_processes(hierarchy, group, &visitor);
  members_each_group(hierarchy, group, visit_processes, &visitor);
}

bool members_is_leaf(const char *group) {
  for (int i = 0; i < hierarchy_count; i++) {
    struct stat found;
    if (fstatat(hierarchies[i].place, group, &found, 0) != 0 || found.st_nlink > 2) return false;
  }
  return true;
}

bool members_each(const char *group, void (*visit)(pid_t pid, void *context), void *context) {
  struct process_visitor visitor = {visit, context};
  visit_processes(&hierarchies[0], group, &visitor);
  if (members_is_leaf(group)) return true;
  for (int i = 0; i < hierarchy_count; i++) members_each_group(&hierarchies[i], group, visit_processes, &visitor);
  return false;
}

static void kill_member(pid_t pid, void *any) {
  if (kill(pid, SIGKILL) == 0) *(bool *)any = true;
}

bool members_kill(const char *group, bool *is_leaf) {
  bool any = false;
  *is_leaf = members_each(group, kill_member, &any);
  return any;
}

static bool is_removed(const struct hierarchy *hierarchy, const char *group) {
  return unlinkat(hierarchy->place, group, AT_REMOVEDIR) == 0 || errno != EBUSY;
}

static void remove_group(const struct hierarchy *hierarchy, const char *group, void *unused) {
  (void)unused;
  is_removed(hierarchy, group);
}

bool members_remove(const struct hierarchy *hierarchy, const char *group) {
  if (is_removed(hierarchy, group)) return true;
  bool any = false;
  members_each_in(hierarchy, group, kill_member, &any);
  members_each_group(hierarchy, group, remove_group, NULL);
  return is_removed(hierarchy, group);
}
