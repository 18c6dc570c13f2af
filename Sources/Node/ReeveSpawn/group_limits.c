#define _GNU_SOURCE
#include "group_limits.h"

#include <errno.h>
#include <stdio.h>

// The lowest memory limit. The child joins its group while it still shares the supervisor's memory.
// The kernel charges the program's arguments to that group. Without room for them, it could kill the supervisor too.
#define MEMORY_MIN (8u << 20)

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
  if (millis < CPU_WEIGHT_MIN) millis = CPU_WEIGHT_MIN;
  if (!of->is_unified) return hierarchy_write_number(of, group, "cpu.shares", millis * 1024 / 1000);
  uint64_t weight = (millis < CPU_WEIGHT_MAX ? millis : CPU_WEIGHT_MAX) / CPU_WEIGHT_MIN;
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
    const char *group, enum control control, bool set(const struct hierarchy *, const char *, uint64_t),
    uint64_t *known, uint64_t wanted) {
  const struct hierarchy *hierarchy = hierarchy_of(control);
  if (hierarchy != NULL && wanted != *known && !set(hierarchy, group, wanted)) return false;
  *known = wanted;
  return true;
}

bool limit_memory(const char *group, uint64_t *known, uint64_t bytes) {
  return set_limit(group, CONTROL_MEMORY, set_memory, known, bytes);
}

bool limit_cpu_weight(const char *group, uint64_t *known, uint64_t millis) {
  return set_limit(group, CONTROL_CPU, set_cpu, known, millis);
}

bool limit_cpu_time(const char *group, uint64_t *known, uint64_t millis) {
  return set_limit(group, CONTROL_CPU, set_cpu_most, known, millis);
}

bool limit_processes(const char *group, uint64_t *known, uint64_t count) {
  return set_limit(group, CONTROL_PROCESSES, set_processes, known, count);
}
