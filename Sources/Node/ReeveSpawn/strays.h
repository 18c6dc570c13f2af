// Strays are processes of a task's session that have left its process group.
// A shell with job control, for example, creates a process group for each of its jobs.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct group;

/// Discards the list of strays that the calls without a control group share.
void strays_expire(void);

/// Kills the processes of `session` outside its leader's process group. Returns whether there were any.
/// Without a control group, this scans /proc. So use it only for tasks that ran long enough to justify the cost.
bool kill_strays(const struct group *group, pid_t session);

/// Like `kill_strays`, but it only looks.
bool has_strays(const struct group *group, pid_t session);

/// Kills every process that `is_meant` selects. Returns whether there were any.
/// `is_meant` must ignore its `session` argument, which is always 0.
bool kill_chosen(bool (*is_meant)(pid_t pid, pid_t session));

void each_process(void (*visit)(pid_t pid));

struct process_look {
  pid_t parent;         // -1: there is no such process
  bool runs;            // it exists and is not a zombie
  uint64_t started_ms;  // since boot; 0: there is no such process
  uint64_t cpu_us;      // including the children that it has waited for
  uint64_t memory;      // bytes
};

struct process_look process_look(pid_t pid);
