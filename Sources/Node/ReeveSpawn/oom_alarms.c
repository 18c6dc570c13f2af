#define _GNU_SOURCE
#include "oom_alarms.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "members.h"

// Alarms use only the first quarter of the descriptors that this process may open. The rest is for tasks.
#define FILES_PART 4

static int above_file = -1;
static uint64_t above_count;

/// Returns an eventfd that counts a group's OOM notifications. -1: the kernel or the descriptor limit doesn't allow it.
static int listen_to(const struct hierarchy *memory, const char *group) {
  int file = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), control = hierarchy_open(memory, group, "memory.oom_control", O_RDONLY);
  struct rlimit files;
  char text[32];
  snprintf(text, sizeof text, "%d %d", file, control);
  bool listens = file >= 0 && control >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0 && (rlim_t)file < files.rlim_cur / FILES_PART
                 && hierarchy_write(memory, group, "cgroup.event_control", text);
  if (control >= 0) close(control);
  if (!listens && file >= 0) close(file);
  return listens ? file : -1;
}

static uint64_t take_count(int file) {
  eventfd_t count;
  return eventfd_read(file, &count) == 0 ? count : 0;
}

bool oom_alarm_has_rung(struct oom_alarm *alarm) {
  uint64_t own = alarm->file < 0 ? 0 : take_count(alarm->file);
  if (own == 0) return false;
  // The kernel notifies a parent first, so this count includes every notification that the group got from above.
  above_count += take_count(above_file);
  uint64_t from_above = above_count - alarm->above_before;
  alarm->above_before = above_count;
  return own > from_above;
}

void oom_alarm_set(struct oom_alarm *alarm, const char *group) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  if (memory == NULL || memory->is_unified) return;
  if (alarm->file >= 0) {
    oom_alarm_has_rung(alarm);
    return;
  }
  if (above_file < 0) above_file = listen_to(memory, ".");
  if (above_file < 0) return;
  above_count += take_count(above_file);
  alarm->above_before = above_count;
  alarm->file = listen_to(memory, group);
}

void oom_alarm_close(struct oom_alarm *alarm) {
  if (alarm->file >= 0) close(alarm->file);
  alarm->file = -1;
}

// This uses the peak, because version 1 doesn't count every hit of the limit if swap is limited too.
bool oom_was_near_limit(const struct hierarchy *memory, const char *group, uint64_t limit) {
  return hierarchy_number(memory, group, "memory.max_usage_in_bytes", "") >= limit / 8 * 7;
}

static void add_kills(const struct hierarchy *memory, const char *group, void *context) {
  struct kills_below *kills = context;
  kills->count += hierarchy_number(memory, group, "memory.oom_control", "\noom_kill ");
  if (kills->count == 0) return;
  kills->is_at_own_limit |= oom_was_near_limit(memory, group, hierarchy_number(memory, group, "memory.limit_in_bytes", ""));
}

struct kills_below oom_kills_below(const struct hierarchy *memory, const char *group) {
  struct kills_below kills = {0};
  members_each_group(memory, group, add_kills, &kills);
  return kills;
}
