#define _GNU_SOURCE
#include "usage.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "budgets.h"
#include "files.h"
#include "groups.h"
#include "guests.h"
#include "hierarchies.h"
#include "log.h"
#include "members.h"
#include "process_look.h"
#include "protocol.h"

// Sessions within sessions, as of a terminal. The bound is for cycles, which reused pids can cause.
#define SESSION_DEPTH_MAX 4

static struct budget *budgets;
static uint64_t series;  // the number of samples

void usage_add(struct task *task, const struct rusage *found) {
  struct usage *usage = &task->usage;
  struct timeval user = found->ru_utime, system = found->ru_stime;
  usage->cpu_us += (uint64_t)(user.tv_sec + system.tv_sec) * 1000000 + (uint64_t)(user.tv_usec + system.tv_usec);
  uint64_t peak = (uint64_t)found->ru_maxrss * 1024;
  if (peak > usage->peak_bytes) usage->peak_bytes = peak;
  usage->read_bytes += (uint64_t)found->ru_inblock * 512;
  usage->written_bytes += (uint64_t)found->ru_oublock * 512;
}

void usage_complete(struct task *task) {
  if (task->group == NULL || boot_ms() - task->started_ms < SHORT_TASK_MS) return;
  // The group's CPU time also includes children that were never waited for.
  uint64_t cpu_us = group_cpu(task->group);
  if (cpu_us > task->usage.cpu_us) task->usage.cpu_us = cpu_us;
  // Prefer the sampled peak if there is one, because the group's peak includes the cache of files that the task deleted.
  uint64_t peak = task->now.processes == 0 ? group_memory_peak(task->group) : 0;
  if (peak > task->usage.peak_bytes) task->usage.peak_bytes = peak;
}

// MARK: Sampling

/// Leaves out mapped files, as the limit does. The kernel can drop their pages at any time.
static void add_memory(pid_t pid, struct usage *now) {
  char path[32], text[16384];  // A list of all groups comes first.
  snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
  read_file(AT_FDCWD, path, text, sizeof text);
  now->memory_bytes += (number_behind(text, "\nRssAnon:") + number_behind(text, "\nRssShmem:")) * 1024;
}

static void add_transfers(pid_t pid, struct usage *now) {
  char path[32], text[512];
  snprintf(path, sizeof path, "/proc/%d/io", (int)pid);
  read_file(AT_FDCWD, path, text, sizeof text);
  now->read_bytes += number_behind(text, "\nread_bytes:");
  now->written_bytes += number_behind(text, "\nwrite_bytes:");
}

/// Adds all but the memory. Returns false if the process has ended.
static bool add_process(pid_t pid, struct usage *now) {
  struct process_look look = process_look(pid);
  if (!look.runs) return false;
  now->processes++;
  now->cpu_us += look.cpu_us;
  add_transfers(pid, now);
  return true;
}

/// Adds a process of a control group. Its memory is only needed if the group doesn't count that.
static void add_member(pid_t pid, void *context) {
  if (add_process(pid, context) && hierarchy_of(CONTROL_MEMORY) == NULL) add_memory(pid, context);
}

/// Keeps the earlier sums if the user has no time left, because a task can cause any number of samples by resizing.
static void sum_members(struct task *task, const struct hierarchy *hierarchy) {
  struct budget *budget = budget_of(&budgets, task->slot->owner);
  if (!budget_allows(budget, series)) return;
  uint64_t start_us = budget_cpu_us();
  task->members = (struct usage){0};
  members_each_in(hierarchy, group_name(task->group), add_member, &task->members);
  budget_charge(budget, budget_cpu_us() - start_us);
}

static void look_at_group(struct task *task) {
  const struct hierarchy *memory = hierarchy_of(CONTROL_MEMORY);
  sum_members(task, memory != NULL ? memory : &hierarchies[0]);
  task->now = task->members;
  // Prefer the group's counters, because they count shared memory once and include reaped processes.
  if (memory != NULL) task->now.memory_bytes = group_memory(task->group);
  if (hierarchy_of(CONTROL_CPU_TIME) != NULL) task->now.cpu_us = group_cpu(task->group);
}

/// Adds a process to the task that has started its session, if that task has no control group.
static void look_at_process(pid_t pid) {
  struct task *task = NULL;
  for (pid_t member = pid, depth = 0; member > 1 && depth < SESSION_DEPTH_MAX; depth++) {
    pid_t session = getsid(member);
    if (session <= 1 || (task = table_find_pid(session)) != NULL || (task = guests_task(session)) != NULL) break;
    member = process_look(session).parent;
  }
  if (task == NULL || task->group != NULL) return;
  if (add_process(pid, &task->now)) add_memory(pid, &task->now);
}

static void look(void) {
  series++;
  bool any_without_group = false;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    task->now = (struct usage){0};
    if (task->group != NULL) look_at_group(task);
    else any_without_group = true;
  }
  if (any_without_group) each_process(look_at_process);
  for (struct task *task = living.first; task != NULL; task = task->next) {
    struct usage *now = &task->now, *before = &task->usage;
    if (now->memory_bytes > before->peak_bytes) before->peak_bytes = now->memory_bytes;
    now->peak_bytes = before->peak_bytes;
    now->read_bytes += before->read_bytes;
    now->written_bytes += before->written_bytes;
    if (task->group == NULL || hierarchy_of(CONTROL_CPU_TIME) == NULL) now->cpu_us += before->cpu_us;
  }
}

static void put_column(struct buffer *out, size_t offset) {
  for (const struct task *task = living.first; task != NULL; task = task->next) {
    uint64_t value;
    memcpy(&value, (const char *)&task->now + offset, sizeof value);
    put_u64(out, value);
  }
}

void usage_put_all(struct buffer *out) {
  static const size_t columns[] = {
      offsetof(struct usage, cpu_us),     offsetof(struct usage, memory_bytes),  offsetof(struct usage, peak_bytes),
      offsetof(struct usage, read_bytes), offsetof(struct usage, written_bytes), offsetof(struct usage, processes),
  };
  look();
  size_t frame = frame_begin(out, FRAME_USAGE);
  put_u32(out, living.count);
  for (const struct task *task = living.first; task != NULL; task = task->next) put_u64(out, task->attempt);
  for (size_t i = 0; i < sizeof columns / sizeof *columns; i++) put_column(out, columns[i]);
  frame_end(out, frame);
}
