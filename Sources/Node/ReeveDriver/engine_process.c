#define _GNU_SOURCE
#include "engine_process.h"

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "failure.h"

// Both engines need the cgroups at this path.
#define GROUPS_ROOT "/sys/fs/cgroup"
// The most that the supervisor pins tasks to.
#define PROCESSORS_MAX 4096

/// The whole text of a file after a line break, so that each line follows one. Empty: the file can't be read.
static char *read_lines(int directory, const char *path) {
  int file = openat(directory, path, O_RDONLY | O_CLOEXEC);
  FILE *stream = file < 0 ? NULL : fdopen(file, "r");
  char *text = NULL;
  size_t size = 0;
  bool has_text = stream != NULL && getdelim(&text, &size, 0, stream) > 0;
  if (stream != NULL) fclose(stream);
  return has_text ? formatted("\n%s", text) : "";
}

/// The words after `label` in its line.
static struct words field(const char *lines, const char *label) {
  const char *line = strstr(lines, formatted("\n%s", label));
  if (line == NULL) return (struct words){0};
  line += 1 + strlen(label);
  return words_split(formatted("%.*s", (int)strcspn(line, "\n"), line), " \t");
}

// MARK: Rights

static bool are_all(struct words numbers, unsigned long long expected, int base) {
  for (size_t i = 0; i < numbers.count; i++) {
    if (strtoull(numbers.items[i], NULL, base) != expected) return false;
  }
  return numbers.count > 0;
}

static bool is_member(const struct task_user *user, gid_t group) {
  for (size_t i = 0; i < user->group_count; i++) {
    if (user->groups[i] == group) return true;
  }
  return group == user->gid;
}

void engine_check_rights(int process, const struct task_user *user) {
  const char *status = read_lines(process, "status");
  if (*status == 0) fail(REASON_DRIVER, "the container's process is not visible: run the agent outside containers");
  bool is_user = are_all(field(status, "Uid:"), user->uid, 10) && are_all(field(status, "Gid:"), user->gid, 10);
  struct words groups = field(status, "Groups:");
  for (size_t i = 0; i < groups.count; i++) is_user &= is_member(user, (gid_t)strtoul(groups.items[i], NULL, 10));
  if (!is_user) {
    fail(REASON_START, "the image changes the user or groups of the task: remove numeric names from its /etc/passwd and /etc/group");
  }
  if (!are_all(field(status, "CapPrm:"), 0, 16) || !are_all(field(status, "NoNewPrivs:"), 1, 10)) {
    fail(REASON_DRIVER, "the engine gives the container privileges: check its configuration");
  }
}

// MARK: Cgroups

/// A line of /proc/PID/cgroup.
struct membership {
  const char *directory;
  bool is_unified, has_memory;
};

static struct membership parse_membership(char *line) {
  strsep(&line, ":");
  const char *controllers = line == NULL ? "" : strsep(&line, ":");
  return (struct membership){
      .directory = formatted(GROUPS_ROOT "/%s%s", controllers, line == NULL ? "" : line),
      .is_unified = *controllers == 0,
      .has_memory = *controllers == 0 || strstr(controllers, "memory") != NULL,
  };
}

/// The supervisor names the group of an attempt `reeve-DEVICE-INODE/user-UID/NUMBER`.
static bool is_attempt_group(const char *directory) {
  struct words parts = words_split(directory, "/");
  const char *name = parts.items[parts.count - 1];
  return has_prefix(parts.items[parts.count - 3], "reeve-") && has_prefix(parts.items[parts.count - 2], "user-")
         && strspn(name, "0123456789") == strlen(name);
}

static void copy_processors(pid_t pid) {
  cpu_set_t *processors = CPU_ALLOC(PROCESSORS_MAX);
  size_t size = CPU_ALLOC_SIZE(PROCESSORS_MAX);
  if (processors != NULL && sched_getaffinity(0, size, processors) == 0) sched_setaffinity(pid, size, processors);
}

/// The supervisor raises the score of tasks without a memory limit, so that the kernel kills them first.
static void copy_oom_score(int process) {
  int file = openat(process, "oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  dprintf(file, "%d", atoi(read_lines(AT_FDCWD, "/proc/self/oom_score_adj")));
  close(file);
}

bool engine_join_groups(int process, pid_t pid) {
  struct words lines = words_split(read_lines(AT_FDCWD, "/proc/self/cgroup"), "\n");
  bool limits_memory = false;
  for (size_t i = 0; i < lines.count; i++) {
    struct membership own = parse_membership(lines.items[i]);
    if (!is_attempt_group(own.directory)) continue;
    int file = open(formatted("%s/cgroup.procs", own.directory), O_WRONLY | O_CLOEXEC);
    if (file < 0) continue;
    // The directory is empty once the process has been reaped, and its ID may be another's.
    bool has_joined = faccessat(process, "status", F_OK, 0) == 0 && dprintf(file, "%d", (int)pid) > 0;
    close(file);
    if (!has_joined || !own.has_memory) continue;
    limits_memory = !own.is_unified || access(formatted("%s/memory.max", own.directory), F_OK) == 0;
  }
  copy_processors(pid);
  copy_oom_score(process);
  return limits_memory;
}

bool engine_ran_out_of_memory(pid_t pid) {
  struct words lines = words_split(read_lines(AT_FDCWD, formatted("/proc/%d/cgroup", (int)pid)), "\n");
  for (size_t i = 0; i < lines.count; i++) {
    struct membership group = parse_membership(lines.items[i]);
    if (!group.has_memory) continue;
    const char *path = formatted("%s/%s", group.directory, group.is_unified ? "memory.events" : "memory.oom_control");
    struct words kills = field(read_lines(AT_FDCWD, path), "oom_kill ");
    if (kills.count > 0 && !are_all(kills, 0, 10)) return true;
  }
  return false;
}
