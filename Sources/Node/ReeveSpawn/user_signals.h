// Finds the processes for a user's signal. Those of Reeve never get it, so that none passes it on a second time.
//
// reeve-driver includes this file too.
#pragma once

#include "process_tree.h"

static inline bool process_is_called(pid_t pid, const char *prefix) {
  char name[32];
  process_read(pid, "comm", name, sizeof name);
  return strncmp(name, prefix, strlen(prefix)) == 0;
}

static inline bool process_is_wrapper(pid_t pid) {
  return process_is_called(pid, STEP_NAME) || process_is_called(pid, RELAY_NAME "\n");
}

/// The RANK_MARK that a process has set or inherited. 0: none.
static inline unsigned long long process_rank_mark(pid_t pid) {
  static const char label[] = "\nMax file locks";
  char limits[2048];
  process_read(pid, "limits", limits, sizeof limits);
  const char *line = strstr(limits, label);
  unsigned long long value = line == NULL ? 0 : strtoull(line + strlen(label), NULL, 10);
  return value > RANK_MARK(0) ? value : 0;
}

/// A rank is the child of a runner. A single local rank has replaced `srun`, and only its mark shows that.
static inline bool tree_is_rank(const struct tree_process *process) {
  const struct tree_process *parent = process->above;
  if (parent != NULL && parent->is_selected && process_is_called(parent->pid, STEP_NAME "\n")) return true;
  unsigned long long mark = process_rank_mark(process->pid);
  return mark != 0 && mark != process_rank_mark(process->parent);
}

/// Follows the oldest children from the task's first process to its command. 0: the command is `srun` itself.
static inline pid_t tree_find_command(const struct process_tree *tree, pid_t first) {
  // A member and a relay can wrap the command.
  for (int depth = 0; depth < 2 && first != 0 && process_is_wrapper(first); depth++) {
    pid_t oldest = 0;
    TREE_EACH(child, tree) {
      if (child->parent != first || process_is_called(child->pid, STEP_NAME)) continue;
      // The difference is unsigned, because pids wrap around.
      if (oldest == 0 || (unsigned)(child->pid - first) < (unsigned)(oldest - first)) oldest = child->pid;
    }
    first = oldest;
  }
  return first;
}

/// Signals a target among the selected processes.
static inline void tree_signal_target(struct process_tree *tree, pid_t first, int number, enum signal_target target) {
  pid_t command = target == TARGET_COMMAND ? tree_find_command(tree, first) : 0;
  // All are chosen first, because the death of a rank would make its children look like ranks.
  TREE_EACH(process, tree) {
    process->is_target = process->is_selected && !process_is_wrapper(process->pid)
                         && (target == TARGET_ALL || (command != 0 ? process->pid == command : tree_is_rank(process)));
  }
  TREE_EACH(process, tree) {
    if (process->is_target) kill(process->pid, number);
  }
}
