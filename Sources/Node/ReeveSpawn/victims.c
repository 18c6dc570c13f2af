#define _GNU_SOURCE
#include "victims.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "hierarchies.h"
#include "process_tree.h"

#define KEPT 32
#define RECORD_MAX 8192

static int kernel_log = -1;
static struct victim {
  char group[GROUP_NAME_MAX], name[96];
  int pid;
  bool is_guest;
} victims[KEPT];
static unsigned next;

void victims_follow(void) {
  kernel_log = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (kernel_log >= 0) lseek(kernel_log, 0, SEEK_END);
}

/// The length of `user-UID/NUMBER` at the start of a path. A task may have made groups below its own.
static int group_name_length(const char *path) {
  size_t user = strcspn(path, "/,");
  return (int)(path[user] == '/' ? user + 1 + strcspn(path + user + 1, "/,") : user);
}

/// Example: `6,421,29643854,-;oom-kill:…,task_memcg=/a/reeve-1-2/user-0/17,task=python3,pid=4711,uid=0`.
static void take(const char *record, const char *place) {
  const char *killed = strstr(record, ";oom-kill:");
  const char *path = killed == NULL ? NULL : strstr(killed, ",task_memcg=");
  const char *group = path == NULL ? NULL : strstr(path, place);
  const char *name = group == NULL ? NULL : strstr(group, ",task=");
  if (name == NULL || group[strlen(place)] != '/') return;
  struct victim *victim = &victims[next++ % KEPT];
  *victim = (struct victim){0};
  group += strlen(place) + 1;
  snprintf(victim->group, sizeof victim->group, "%.*s", group_name_length(group), group);
  name += strlen(",task=");
  // The name may hold commas.
  const char *pid = NULL;
  for (const char *found = name; (found = strstr(found, ",pid=")) != NULL; found++) pid = found;
  if (pid == NULL) return;
  victim->pid = atoi(pid + strlen(",pid="));
  snprintf(victim->name, sizeof victim->name, "%.*s (process %d)", (int)(pid - name), name, victim->pid);
}

/// Reads the record after that of `take`. Example: `…: Killed process 4711 (python3) … oom_score_adj:0`.
static void take_score(const char *record) {
  struct victim *victim = &victims[(next - 1) % KEPT];
  char subject[48];
  snprintf(subject, sizeof subject, ": Killed process %d (", victim->pid);
  if (strstr(record, subject) != NULL) victim->is_guest = strstr(record, " oom_score_adj:" GUEST_OOM_SCORE) != NULL;
}

static void read_log(void) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  if (kernel_log < 0 || memory == NULL) return;
  char record[RECORD_MAX];
  for (;;) {
    ssize_t count = read(kernel_log, record, sizeof record - 1);
    // Records that were overwritten in the meantime are skipped.
    if (count < 0 && errno == EPIPE) continue;
    if (count <= 0) break;
    record[count] = 0;
    take(record, strrchr(memory->path, '/'));
    take_score(record);
  }
}

unsigned victims_take_guests(const char *group) {
  read_log();
  // All tasks would inherit the mark.
  if (process_has_guest_score(getpid())) return 0;
  unsigned count = 0;
  for (struct victim *victim = victims; victim < victims + KEPT; victim++) {
    if (!victim->is_guest || strcmp(victim->group, group) != 0) continue;
    victim->group[0] = 0;
    count++;
  }
  return count;
}

const char *victim_in(const char *group) {
  static char found[96];
  read_log();
  found[0] = 0;
  for (unsigned i = next < KEPT ? 0 : next - KEPT; i != next; i++) {
    struct victim *victim = &victims[i % KEPT];
    if (strcmp(victim->group, group) != 0) continue;
    memcpy(found, victim->name, sizeof found);
    victim->group[0] = 0;
  }
  return found;
}
