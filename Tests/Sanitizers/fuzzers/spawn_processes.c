// The kernel's texts about processes: /proc/PID/stat and its log. A task chooses the names of its processes and groups in them.
#define _GNU_SOURCE
#include "ReeveSpawn/hierarchies.h"
#include "ReeveSpawn/process_look.h"
#include "ReeveSpawn/process_tree.h"
#include "ReeveSpawn/victims.h"
#include "harness.h"

const struct hierarchy *hierarchy_of(enum control) {
  static struct hierarchy memory = {.path = "/sys/fs/cgroup/reeve-1-2"};
  return &memory;
}

int __wrap_openat(int, const char *path, int flags) { return open(path, flags); }

void fuzz(const uint8_t *, size_t) {
  process_describe(2, &(struct tree_process){0});
  process_look(2);
  victims_follow();
  use_text(victim_in("user-0/17"));
}

/// The supervisor would skip the records that the log already has.
off_t __wrap_lseek(int, off_t, int) { return 0; }
