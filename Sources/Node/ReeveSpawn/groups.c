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
#include "hierarchies.h"
#include "members.h"
#include "oom_alarms.h"

// The lowest memory limit. The child joins its group while it still shares the supervisor's memory.
// The kernel charges the program's arguments to that group. Without room for them, it could kill the supervisor too.
#define MEMORY_MIN (8u << 20)
// The lowest CPU share, in thousandths of a core, so that a task that requests no core still makes progress.
#define CPU_MIN 100
#define SPARE_MAX 128
// The most file cache that a reused group may keep, because the next task's limit would have to evict it first.
#define LEFT_MAX (16u << 20)

struct group {
  struct group *next;  // next in `spare`, `busy` (not removable yet) or `adopted`
  char name[24];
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

// MARK: Limits

static bool set_memory(const struct hierarchy *of, const char *group, uint64_t limit) {
  if (limit > 0 && limit < MEMORY_MIN) limit = MEMORY_MIN;
  char text[24];
  snprintf(text, sizeof text, "%llu", (unsigned long long)limit);
  if (of->is_unified) {
    // Forbid swap where the kernel accounts for it, so that a task can't bypass the limit.
    hierarchy_write(of, group, "memory.swap.max", limit > 0 ? "0" : "max");
    return hierarchy_write(of, group, "memory.max", limit > 0 ? text : "max");
  }
  const char *value = limit > 0 ? text : "-1";
  // The limit that includes swap must never be the lower one. So it is written first for a raise, and last for a cut.
  hierarchy_write(of, group, "memory.memsw.limit_in_bytes", value);
  bool done = hierarchy_write(of, group, "memory.limit_in_bytes", value);
  int error = errno;
  hierarchy_write(of, group, "memory.memsw.limit_in_bytes", value);
  errno = error;
  return done;
}

static bool set_cpu(const struct hierarchy *of, const char *group, uint64_t millis) {
  if (millis < CPU_MIN) millis = CPU_MIN;
  if (!of->is_unified) return hierarchy_write_number(of, group, "cpu.shares", millis * 1024 / 1000);
  uint64_t weight = millis / 10 < 10000 ? millis / 10 : 10000;
  // Disks get the same weight, if the kernel supports that.
  hierarchy_write_number(of, group, "io.weight", weight);
  return hierarchy_write_number(of, group, "cpu.weight", weight);
}

/// Sets the hard CPU cap as a quota per period of 100 ms.
static bool set_cpu_most(const struct hierarchy *of, const char *group, uint64_t millis) {
  if (of->is_unified && millis == 0) return hierarchy_write(of, group, "cpu.max", "max");
  if (millis == 0) return hierarchy_write(of, group, "cpu.cfs_quota_us", "-1");
  uint64_t quota = (millis > 10 ? millis : 10) * 100;
  return hierarchy_write_number(of, group, of->is_unified ? "cpu.max" : "cpu.cfs_quota_us", quota);
}

static bool set_processes(const struct hierarchy *of, const char *group, uint64_t most) {
  return most == 0 ? hierarchy_write(of, group, "pids.max", "max") : hierarchy_write_number(of, group, "pids.max", most);
}

/// Writes one limit, and records it in `*known` only if the kernel has accepted it.
static bool set_limit(
    const struct group *group, enum control control, bool set(const struct hierarchy *, const char *, uint64_t),
    uint64_t *known, uint64_t wanted) {
  const struct hierarchy *hierarchy = hierarchy_of(control);
  if (hierarchy != NULL && wanted != *known && !set(hierarchy, group->name, wanted)) return false;
  *known = wanted;
  return true;
}

/// Writes the limits that have changed.
static bool set_limits(struct group *group, const struct limits *new) {
  struct limits *known = &group->limits;
  // A closed group has a process limit of 0, which `struct limits` can't express. Force the write.
  if (group->is_closed) known->processes = UINT64_MAX;
  group->is_closed = false;
  bool done = set_limit(group, CONTROL_MEMORY, set_memory, &known->memory, new->memory);
  done &= set_limit(group, CONTROL_CPU, set_cpu, &known->cpu, new->cpu);
  done &= set_limit(group, CONTROL_CPU, set_cpu_most, &known->cpu_most, new->cpu_most);
  done &= set_limit(group, CONTROL_PROCESSES, set_processes, &known->processes, new->processes);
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
    free(group);
  }
}

void group_discard(struct group *group) {
  int error = errno;
  group->next = busy;
  busy = group;
  remove_busy();
  errno = error;
}

static struct group *new_group(uint64_t number) {
  struct group *group = must_allocate(sizeof *group);
  group->alarm.file = -1;
  snprintf(group->name, sizeof group->name, "%llu", (unsigned long long)number);
  group_files_prepare(&group->files, group->name);
  return group;
}

static struct group *make_next(void) {
  struct group *group = new_group(++made);
  for (int i = 0; i < hierarchy_count; i++) {
    if (mkdirat(hierarchies[i].place, group->name, 0755) == 0) continue;
    group_discard(group);
    return NULL;
  }
  return group;
}

static struct group *make(void) {
  struct group *group;
  // Skip existing names, because an earlier supervisor may have left a group that could not be removed.
  do group = make_next();
  while (group == NULL && errno == EEXIST);
  return group;
}

static struct group *take_spare(void) {
  struct group *group = spare;
  if (group == NULL) return NULL;
  spare = group->next;
  spare_count--;
  return group;
}

struct group *group_take(const struct limits *limits) {
  // A spare group may refuse the limits if its file cache can't be evicted.
  struct group *group = take_spare();
  if (group != NULL && !set_limits(group, limits)) {
    group_discard(group);
    group = NULL;
  }
  if (group == NULL) {
    group = make();
    if (group == NULL) return NULL;
    if (!set_limits(group, limits)) {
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

bool group_kill(struct group *group) {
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

void group_give_back(struct group *group) {
  if (group->is_adopted || spare_count >= SPARE_MAX || !is_clean(group)) {
    group_discard(group);
    return;
  }
  group->next = spare;
  spare = group;
  spare_count++;
}

// MARK: Handover to the next supervisor

void group_put(struct buffer *out, const struct group *group) {
  put_u64(out, group == NULL ? 0 : strtoull(group->name, NULL, 10));
  if (group == NULL) return;
  const uint64_t words[] = {
      group->limits.memory,    group->limits.cpu,  group->limits.cpu_most, group->limits.processes,
      group->least_memory, group->cpu_before, group->kills_before,     group->full_before,
  };
  for (size_t i = 0; i < sizeof words / sizeof *words; i++) put_u64(out, words[i]);
}

struct group *group_adopt(struct reader *from) {
  uint64_t number = take_u64(from);
  if (number == 0 || from->bad) return NULL;
  uint64_t words[8];
  for (int i = 0; i < 8; i++) words[i] = take_u64(from);
  if (from->bad || hierarchy_count == 0) return NULL;
  struct group *group = new_group(number);
  struct stat found;
  if (fstatat(hierarchies[0].place, group->name, &found, 0) != 0) {
    free(group);
    return NULL;
  }
  group->limits = (struct limits){words[0], words[1], words[2], words[3]};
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
    if (strcmp(group->name, name) == 0) return true;
  }
  return false;
}

void groups_clear(void) {
  hierarchies_clear(is_adopted);
  adopted = NULL;
}
