#define _GNU_SOURCE
#include "groups.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "buffer.h"
#include "group_limits.h"
#include "hierarchy_setup.h"
#include "members.h"
#include "oom_alarms.h"
#include "user_groups.h"

#define SPARE_MAX 128
// The most file cache that a reused group may keep, because the next task's limit would have to evict it first.
#define LEFT_MAX (16u << 20)

struct group {
  struct group *next;  // next in `spare`, `busy` (not removable yet) or `adopted`
  struct user_group *parent;
  uint64_t number;
  char name[GROUP_NAME_MAX];
  uint64_t counted_cpu;  // its part of the parent's weight. 0: it has no task
  struct limits limits;
  bool is_closed;      // no new process may start in it
  bool is_adopted;     // an earlier supervisor created it, and may have closed it
  bool is_leaf;        // `group_kill` has found no subgroups since `group_take`
  struct group_files files;
  struct oom_alarm alarm;
  uint64_t least_memory;  // the lowest limit since its task began, in bytes
  uint64_t cpu_before, kills_before, full_before;
};

static uint64_t made;
static struct group *spare, *busy, *adopted;
static int spare_count;

const char *group_name(const struct group *group) { return group->name; }
struct group_files *group_files_of(struct group *group) { return &group->files; }
bool group_limits_memory(const struct group *group) { return group->limits.memory > 0; }
bool group_has_room(const struct group *group) { return !user_group_is_full(group->parent); }

// MARK: Limits

/// Sets the group's part of its user's weight.
static void count_cpu(struct group *group, uint64_t millis) {
  user_group_change_cpu(group->parent, group->counted_cpu, millis);
  group->counted_cpu = millis;
}

/// Writes the limits that have changed.
static bool set_limits(struct group *group, const struct limits *new) {
  struct limits *known = &group->limits;
  // A closed group has a process limit of 0, which `struct limits` can't express. Force the write.
  if (group->is_closed) known->processes = UINT64_MAX;
  group->is_closed = false;
  count_cpu(group, new->cpu);
  bool done = limit_memory(group->name, &known->memory, new->memory);
  done &= limit_cpu_weight(group->name, &known->cpu, new->cpu);
  done &= limit_cpu_time(group->name, &known->cpu_most, new->cpu_most);
  done &= limit_processes(group->name, &known->processes, new->processes);
  return done;
}

// MARK: Usage

static uint64_t cpu_in_all(struct group *group) {
  const struct hierarchy *cpu = hierarchy_of(CONTROL_CPU_TIME);
  if (cpu == NULL) return 0;
  if (cpu->is_unified) return group_files_number(&group->files, FILE_CPU_TIME, "\nusage_usec ");
  return group_files_number(&group->files, FILE_CPU_TIME, "") / 1000;
}

uint64_t group_cpu(struct group *group) { return cpu_in_all(group) - group->cpu_before; }

uint64_t group_memory(const struct group *group) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  if (memory == NULL) return 0;
  if (memory->is_unified) return hierarchy_sum(memory, group->name, "memory.stat", "\nanon ", "\nshmem ");
  return hierarchy_sum(memory, group->name, "memory.stat", "\ntotal_rss ", "\ntotal_shmem ");
}

uint64_t group_memory_peak(struct group *group) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  // In version 2, the peak can't be reset, so it may belong to an earlier task.
  if (memory == NULL || memory->is_unified) return 0;
  uint64_t most = group_files_number(&group->files, FILE_MEMORY_PEAK, "");
  uint64_t left = group_files_number(&group->files, FILE_MEMORY_USAGE, "");
  return most > left ? most - left : 0;
}

/// The number of OOM kills, and how often the memory limit was reached (version 2 only).
struct memory_events {
  uint64_t kills, full;
};

static struct memory_events memory_events(struct group *group) {
  char text[512];
  group_files_read(&group->files, FILE_MEMORY_EVENTS, text, sizeof text);
  return (struct memory_events){.kills = number_behind(text, "\noom_kill "), .full = number_behind(text, "\nmax ")};
}

static enum killing killing_in_version_1(const struct hierarchy *memory, struct group *group, bool has_killed) {
  bool has_rung = oom_alarm_has_rung(&group->alarm);
  struct kills_below below = group->is_leaf ? (struct kills_below){0} : oom_kills_below(memory, group->name);
  if (!has_killed && !has_rung && below.count == 0) return KILLED_NONE;
  bool was_full = group->limits.memory > 0 && oom_was_near_limit(memory, group->name, group->least_memory);
  // The alarm alone proves nothing, because a parent group's notification can arrive between two reads.
  if (!was_full && !has_killed && below.count == 0) return KILLED_NONE;
  return was_full || below.is_at_own_limit ? KILLED_AT_LIMIT : KILLED_BY_MACHINE;
}

enum killing group_killing(struct group *group) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  struct memory_events events = memory_events(group);
  bool has_killed = events.kills > group->kills_before, was_full = events.full > group->full_before;
  group->kills_before = events.kills;
  group->full_before = events.full;
  if (memory == NULL) return KILLED_NONE;
  // Only version 1 needs extra checks, because version 2 also counts the events of subgroups.
  if (!memory->is_unified) return killing_in_version_1(memory, group, has_killed);
  if (!has_killed) return KILLED_NONE;
  return group->limits.memory > 0 && was_full ? KILLED_AT_LIMIT : KILLED_BY_MACHINE;
}

void group_excuse_kills(struct group *group, uint64_t count) {
  uint64_t counted = memory_events(group).kills - group->kills_before;
  group->kills_before += count < counted ? count : counted;
  oom_alarm_has_rung(&group->alarm);
}

static void begin_to_count(struct group *group) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  group->cpu_before = cpu_in_all(group);
  group->least_memory = group->limits.memory;
  if (group->limits.memory > 0) oom_alarm_set(&group->alarm, group->name);
  group_files_reset_peak(&group->files);
  if (memory != NULL && memory->is_unified && group->limits.memory > 0) group->full_before = memory_events(group).full;
}

// MARK: Groups

/// Tries to remove the discarded groups without waiting. Killed processes may need a moment to exit.
static void remove_busy(void) {
  for (struct group **link = &busy; *link != NULL;) {
    struct group *group = *link;
    bool gone = true;
    for (int i = 0; i < hierarchy_count; i++) gone &= members_remove(&hierarchies[i], group->name);
    if (!gone) {
      link = &group->next;
      continue;
    }
    *link = group->next;
    group_files_close(&group->files);
    oom_alarm_close(&group->alarm);
    user_group_release(group->parent);
    free(group);
  }
}

void group_discard(struct group *group) {
  int error = errno;
  count_cpu(group, 0);
  group->next = busy;
  busy = group;
  remove_busy();
  errno = error;
}

static struct group *new_group(uint32_t user, uint64_t number) {
  struct user_group *parent = user_group_retain(user);
  if (parent == NULL) return NULL;
  struct group *group = must_allocate(sizeof *group);
  *group = (struct group){.parent = parent, .number = number, .limits.user = user, .alarm.file = -1};
  snprintf(group->name, sizeof group->name, "%s/%llu", user_group_name(parent), (unsigned long long)number);
  group_files_prepare(&group->files, group->name);
  return group;
}

static struct group *make_next(uint32_t user) {
  struct group *group = new_group(user, ++made);
  if (group == NULL) return NULL;
  for (int i = 0; i < hierarchy_count; i++) {
    if (mkdirat(hierarchies[i].place, group->name, 0755) == 0) continue;
    group_discard(group);
    return NULL;
  }
  return group;
}

static struct group *make(uint32_t user) {
  struct group *group;
  // Skip existing names, because an earlier supervisor may have left a group that could not be removed.
  do group = make_next(user);
  while (group == NULL && errno == EEXIST);
  return group;
}

static struct group *unlink_spare(struct group **link) {
  struct group *group = *link;
  *link = group->next;
  spare_count--;
  return group;
}

static bool suits(const struct group *group, const struct limits *limits) {
  return group->limits.user == limits->user && devices_are_equal(&group->limits.denied, &limits->denied);
}

static struct group *take_spare(const struct limits *limits) {
  struct group **link = &spare;
  while (*link != NULL && !suits(*link, limits)) link = &(*link)->next;
  return *link == NULL ? NULL : unlink_spare(link);
}

static void discard_oldest_spare(void) {
  struct group **link = &spare;
  while ((*link)->next != NULL) link = &(*link)->next;
  group_discard(unlink_spare(link));
}

static bool prepare(struct group *group, const struct limits *limits) {
  return set_limits(group, limits) && user_group_limit_processes(group->parent, limits->user_processes);
}

struct group *group_take(const struct limits *limits) {
  // A spare group may refuse the limits if its file cache can't be evicted.
  struct group *group = take_spare(limits);
  if (group != NULL && !prepare(group, limits)) {
    group_discard(group);
    group = NULL;
  }
  if (group == NULL) {
    group = make(limits->user);
    if (group == NULL) return NULL;
    group->limits.denied = limits->denied;
    if (!prepare(group, limits) || !devices_deny(group->name, &limits->denied)) {
      group_discard(group);
      return NULL;
    }
  }
  group->is_leaf = false;
  begin_to_count(group);
  return group;
}

bool group_change(struct group *group, const struct limits *limits) {
  struct limits all = group->limits;
  if (limits->memory > 0) all.memory = limits->memory;
  // Remember the lowest limit, because the task may have hit it just before it was raised.
  if (all.memory < group->least_memory || group->least_memory == 0) group->least_memory = all.memory;
  if (all.memory > 0 && group->alarm.file < 0) oom_alarm_set(&group->alarm, group->name);
  if (limits->cpu > 0) all.cpu = limits->cpu;
  if (limits->cpu_most > 0) all.cpu_most = limits->cpu_most;
  if (limits->processes > 0) all.processes = limits->processes;
  return set_limits(group, &all);
}

/// Whether the kernel counts no process in the group. That is much cheaper than listing them. False if it is unknown.
static bool counts_no_process(struct group *group) {
  char text[32];
  group_files_read(&group->files, FILE_PROCESSES, text, sizeof text);
  return strcmp(text, "\n0\n") == 0;
}

bool group_kill(struct group *group) {
  group->is_leaf = counts_no_process(group) && members_is_leaf(group->name);
  if (group->is_leaf) return false;
  const struct hierarchy *processes = hierarchy_of(CONTROL_PROCESSES);
  if (!members_kill(group->name, &group->is_leaf)) return false;
  // Block new processes. Otherwise the task might fork faster than its processes are killed.
  if (!group->is_closed && processes != NULL) hierarchy_write(processes, group->name, "pids.max", "0");
  group->is_closed = true;
  return true;
}

/// Whether the group can be reused: it has no subgroups and little file cache.
static bool is_clean(struct group *group) {
  return group->is_leaf && group_files_number(&group->files, FILE_MEMORY_USAGE, "") <= LEFT_MAX;
}

void group_give_back(struct group **held) {
  struct group *group = *held;
  if (group == NULL) return;
  *held = NULL;
  if (group->is_adopted || !is_clean(group)) {
    group_discard(group);
    return;
  }
  count_cpu(group, 0);
  if (spare_count == SPARE_MAX) discard_oldest_spare();
  group->next = spare;
  spare = group;
  spare_count++;
}

// MARK: Handover to the next supervisor

void group_put(struct buffer *out, const struct group *group) {
  put_u64(out, group == NULL ? 0 : group->number);
  if (group == NULL) return;
  put_u32(out, group->limits.user);
  const uint64_t words[] = {
      group->limits.memory,    group->limits.cpu,  group->limits.cpu_most, group->limits.processes,
      group->least_memory, group->cpu_before, group->kills_before,     group->full_before,
  };
  for (size_t i = 0; i < sizeof words / sizeof *words; i++) put_u64(out, words[i]);
}

struct group *group_adopt(struct reader *from) {
  uint64_t number = take_u64(from);
  if (number == 0 || from->bad) return NULL;
  uint32_t user = take_u32(from);
  uint64_t words[8];
  for (int i = 0; i < 8; i++) words[i] = take_u64(from);
  if (from->bad || hierarchy_count == 0) return NULL;
  struct group *group = new_group(user, number);
  if (group == NULL) return NULL;
  struct stat found;
  if (fstatat(hierarchies[0].place, group->name, &found, 0) != 0) {
    user_group_release(group->parent);
    free(group);
    return NULL;
  }
  group->limits = (struct limits){.user = user, .memory = words[0], .cpu = words[1], .cpu_most = words[2], .processes = words[3]};
  count_cpu(group, group->limits.cpu);
  group->least_memory = words[4];
  group->cpu_before = words[5];
  group->kills_before = words[6];
  group->full_before = words[7];
  if (group->limits.memory > 0) oom_alarm_set(&group->alarm, group->name);
  group->is_adopted = true;
  group->next = adopted;
  adopted = group;
  if (number > made) made = number;
  return group;
}

static bool is_adopted(const char *name) {
  for (const struct group *group = adopted; group != NULL; group = group->next) {
    if (strcmp(group->name, name) == 0 || strcmp(user_group_name(group->parent), name) == 0) return true;
  }
  return false;
}

void groups_clear(void) {
  hierarchies_clear(is_adopted);
  adopted = NULL;
}
