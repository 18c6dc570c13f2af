// A snapshot of processes, and the rules for signalling those of one task.
// Users choose the number of processes and the shape of their tree, so no function here may take more than n log n steps.
//
// reeve-driver and reeve-relay include this file too, because they apply the same rules inside containers.
#pragma once

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/// The purpose of a signal. The supervisor attaches it to signals for reeve-driver and reeve-step, with sigqueue(3).
enum signal_purpose { PURPOSE_NONE, PURPOSE_STOP, PURPOSE_WARNING, PURPOSE_USER, PURPOSE_PAUSE };

/// The processes that get a user's signal.
enum signal_target { TARGET_NONE, TARGET_COMMAND, TARGET_STEPS, TARGET_ALL };

// A driver can't catch every signal of a user. It gets this one instead, with the purpose, number and target as bytes.
#define USER_SIGNAL_CARRIER SIGRTMAX
// A driver catches this signal if the supervisor can't find its container. It carries SIGSTOP, SIGCONT and SIGTERM in
// the same way. Real-time signals keep their order, whereas SIGCONT and SIGTSTP would discard each other.
#define DETACHED_SIGNAL_CARRIER (SIGRTMAX - 1)
enum { CARRIED_NUMBER_SHIFT = 8, CARRIED_TARGET_SHIFT = 16 };

// Shells report a death by a signal as this exit code plus the signal's number.
#define EXIT_SIGNAL_BASE 128

// The names of the step server's processes. The second one is that of a member, once it passes signals on.
#define STEP_NAME "reeve-step"
#define STEP_MEMBER_NAME "reeve-step-main"
// The name of the process that holds a terminal.
#define RELAY_NAME "reeve-relay"
// The soft RLIMIT_LOCKS of a rank. Linux ignores this limit, and keeps it across exec. A variable can't be the mark,
// because a user chooses the size of the environment, and can make its pages block their reader.
#define RANK_MARK(pid) ((1ULL << 30) + (pid))

/// The reaction of a process to a signal.
enum reaction {
  REACTION_NONE,                   // it would die, or ignore the signal
  REACTION_HANDLES,
  REACTION_CATCHES_IN_FOREGROUND,  // it has a handler, and no shell has started it with `&`
  REACTION_UNKNOWN,                // Bash with a trap for EXIT catches all fatal signals, but dies of those without a trap
};

struct tree_process {
  pid_t pid, parent, group, session;
  struct tree_process *above;      // its parent. NULL: that isn't in the snapshot
  struct tree_process *next_down;  // see TREE_EACH_DOWN
  bool is_marked;                  // valid only within one function
  bool is_selected;
  bool is_target;  // see user_signals.h
  bool is_filter;  // see flush.h
  bool is_busy;  // it runs, or waits for a CPU or a disk
  bool is_stopped;
  unsigned long cpu_ticks;
  enum reaction reaction;
};

struct process_tree {
  struct tree_process *items;  // sorted by pid, without zombies
  size_t count, capacity;
  struct tree_process *first_down;
};

#define TREE_EACH(process, tree) \
  for (struct tree_process *process = (tree)->items; process < (tree)->items + (tree)->count; process++)
// Visits parents before their children.
#define TREE_EACH_DOWN(process, tree) \
  for (struct tree_process *process = (tree)->first_down; process != NULL; process = process->next_down)
// The commands of `reeve exec` in one task. Each costs the supervisor and the agent some descriptors.
#define GUESTS_MAX 16
// Their `oom_score_adj`. The kernel kills them first, and the unusual number marks them in its log.
#define GUEST_OOM_SCORE "997\n"
#define SIGNAL_BIT(number) (UINT64_C(1) << ((number) - 1))

/// Reads a file of /proc/PID. The text is empty if the process is gone.
static inline void process_read(pid_t pid, const char *name, char *text, size_t size) {
  char path[48];
  snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
  int file = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t count = file < 0 ? 0 : read(file, text, size - 1);
  text[count < 0 ? 0 : count] = 0;
  if (file >= 0) close(file);
}

static inline bool process_has_guest_score(pid_t pid) {
  char score[16];
  process_read(pid, "oom_score_adj", score, sizeof score);
  return strcmp(score, GUEST_OOM_SCORE) == 0;
}

/// A process with more rights than this one keeps its score.
static inline void process_set_oom_score(pid_t pid, const char *score) {
  char path[40];
  snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)pid);
  int file = open(path, O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  dprintf(file, "%s", score);
  close(file);
}

/// False: the process has exited.
static inline bool process_describe(pid_t pid, struct tree_process *process) {
  char text[1024], state;
  int threads;
  unsigned long user_ticks, system_ticks;
  process_read(pid, "stat", text, sizeof text);
  *process = (struct tree_process){.pid = pid};
  const char *fields = strrchr(text, ')');
  if (fields == NULL) return false;
  int count = sscanf(fields, ") %c %d %d %d %*s %*s %*s %*s %*s %*s %*s %lu %lu %*s %*s %*s %*s %d", &state,
                     &process->parent, &process->group, &process->session, &user_ticks, &system_ticks, &threads);
  if (count != 7) return false;
  process->cpu_ticks = user_ticks + system_ticks;
  process->is_busy = state == 'R' || state == 'D';
  process->is_stopped = state == 'T';
  // A process looks like a zombie as soon as its first thread has exited.
  return state != 'Z' || threads > 1;
}

// MARK: Reading

static inline int pids_compare(const void *left, const void *right) { return *(const pid_t *)left - *(const pid_t *)right; }

/// Sorts the pids and drops duplicates. Returns the new count.
static inline size_t pids_sort(pid_t *pids, size_t count) {
  if (count == 0) return 0;
  qsort(pids, count, sizeof *pids, pids_compare);
  size_t kept = 1;
  for (size_t i = 1; i < count; i++) {
    if (pids[i] != pids[kept - 1]) pids[kept++] = pids[i];
  }
  return kept;
}

static inline int tree_compare(const void *pid, const void *process) {
  return *(const pid_t *)pid - ((const struct tree_process *)process)->pid;
}

static inline struct tree_process *tree_find(const struct process_tree *tree, pid_t pid) {
  return tree->count == 0 ? NULL : bsearch(&pid, tree->items, tree->count, sizeof *tree->items, tree_compare);
}

/// Appends a process unless it has exited. Call `tree_link` when the snapshot is complete and sorted.
static inline void tree_add(struct process_tree *tree, pid_t pid) {
  if (tree->count == tree->capacity) {
    tree->capacity = 2 * tree->capacity + 256;
    tree->items = realloc(tree->items, tree->capacity * sizeof *tree->items);
    if (tree->items == NULL) abort();
  }
  if (pid > 1 && process_describe(pid, &tree->items[tree->count])) tree->count++;
}

/// Finds the parents, and sorts the new snapshot topologically. The marks also end cycles, which reused pids can cause.
static inline void tree_link(struct process_tree *tree) {
  TREE_EACH(process, tree) process->above = tree_find(tree, process->parent);
  tree->first_down = NULL;
  struct tree_process **end = &tree->first_down;
  TREE_EACH(process, tree) {
    if (process->is_marked) continue;
    // Each new ancestor is inserted before its child.
    for (struct tree_process *added = process; added != NULL && !added->is_marked; added = added->above) {
      added->is_marked = true;
      added->next_down = *end;
      *end = added;
    }
    end = &process->next_down;
  }
}

/// Replaces the snapshot with all visible processes. The kernel lists them in the order of their pids.
static inline void tree_read(struct process_tree *tree) {
  tree->count = 0;
  DIR *all = opendir("/proc");
  if (all != NULL) {
    for (struct dirent *entry; (entry = readdir(all)) != NULL;) tree_add(tree, atoi(entry->d_name));
    closedir(all);
  }
  tree_link(tree);
}

// MARK: Selecting

/// Adds the descendants of the selected processes to the selection.
static inline void tree_select_descendants(struct process_tree *tree) {
  TREE_EACH_DOWN(process, tree) process->is_selected |= process->above != NULL && process->above->is_selected;
}

/// Removes a child of this process and its descendants from the selection, and sends them a signal. 0: none.
static inline void tree_deselect(struct process_tree *tree, pid_t root, int number) {
  // This comes first, so that the child can't report the deaths of the others.
  kill(root, number);
  TREE_EACH(process, tree) process->is_marked = process->pid == root;
  TREE_EACH_DOWN(process, tree) {
    process->is_marked |= process->above != NULL && process->above->is_marked;
    if (!process->is_marked) continue;
    process->is_selected = false;
    kill(process->pid, number);
  }
}

// MARK: Signalling

/// Signals each process group of the selection once, except for the caller's. Clears the selection.
/// Unlike a signal for each process, this also reaches children that are newer than the snapshot.
///
/// The group of `leader` comes first, even if the snapshot lacks it. 0: there is none.
static inline void tree_signal_groups(struct process_tree *tree, int number, pid_t leader) {
  // Before a child has made its session there is no such group yet.
  if (leader != 0 && kill(-leader, number) != 0 && errno == ESRCH) kill(leader, number);
  pid_t *groups = calloc(tree->count + 1, sizeof *groups);
  if (groups == NULL) abort();
  size_t count = 0;
  TREE_EACH(process, tree) {
    if (process->is_selected) groups[count++] = process->group;
    process->is_selected = false;
  }
  count = pids_sort(groups, count);
  pid_t own = getpgrp();
  for (size_t i = 0; i < count; i++) {
    if (groups[i] > 1 && groups[i] != leader && groups[i] != own) kill(-groups[i], number);
  }
  free(groups);
}

/// Lets the stopped processes of the selection continue. Otherwise they couldn't use their grace period.
static inline void tree_continue(const struct process_tree *tree) {
  TREE_EACH(process, tree) {
    if (process->is_selected && process->is_stopped) kill(process->pid, SIGCONT);
  }
}

/// Leaves a stop to a step server, which knows whether another member has caused SIGTERM already.
/// False: the process isn't a step server.
static inline bool process_delegate_stop(pid_t pid) {
  char name[32];
  process_read(pid, "comm", name, sizeof name);
  return strcmp(name, STEP_MEMBER_NAME "\n") == 0 && sigqueue(pid, SIGTERM, (union sigval){.sival_int = PURPOSE_STOP}) == 0;
}

static inline bool status_has_signals(const char *status, const char *label, uint64_t signals) {
  const char *line = strstr(status, label);
  return line != NULL && (strtoull(line + strlen(label), NULL, 16) & signals) == signals;
}

/// Whether the process takes a signal with sigwait(3) or signalfd(2), instead of a handler.
static inline bool process_awaits(pid_t pid, const char *status, int number) {
  if (strstr(status, "Name:\t" STEP_MEMBER_NAME "\n") == status) return true;
  // The relay only notes SIGTERM, and ends with its command.
  if (strstr(status, "Name:\t" RELAY_NAME "\n") == status) return false;
  char place[64];
  process_read(pid, "wchan", place, sizeof place);
  // During sigwait, the kernel shows the awaited signals as unblocked.
  if (strstr(place, "sigtimedwait") != NULL) return true;
  if (!status_has_signals(status, "\nSigBlk:", SIGNAL_BIT(number))) return false;
  // Programs block all signals for a moment while they start a child. They don't sleep in that moment.
  return !status_has_signals(status, "\nSigBlk:", SIGNAL_BIT(SIGCHLD)) || strstr(status, "\nState:\tS") != NULL;
}

static inline enum reaction process_reaction(pid_t pid, int number) {
  char status[8192];
  process_read(pid, "status", status, sizeof status);
  if (!status_has_signals(status, "\nSigCgt:", SIGNAL_BIT(number))) {
    return process_awaits(pid, status, number) ? REACTION_HANDLES : REACTION_NONE;
  }
  if (status_has_signals(status, "\nSigCgt:", SIGNAL_BIT(SIGVTALRM) | SIGNAL_BIT(SIGSYS) | SIGNAL_BIT(SIGXCPU))) {
    // Programs in Go catch these signals too, but they have several threads.
    if (strstr(status, "\nThreads:\t1\n") != NULL) return REACTION_UNKNOWN;
  }
  bool is_in_background = status_has_signals(status, "\nSigIgn:", SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT));
  return is_in_background ? REACTION_HANDLES : REACTION_CATCHES_IN_FOREGROUND;
}

/// Whether a selected process other than `wrapper` handles SIGTERM.
static inline bool tree_has_wrapped_handler(const struct process_tree *tree, pid_t wrapper) {
  TREE_EACH(process, tree) {
    if (!process->is_selected || process->pid == wrapper) continue;
    char name[32];
    process_read(process->pid, "comm", name, sizeof name);
    // The processes of the step server only pass the signal on.
    if (strncmp(name, STEP_NAME, strlen(STEP_NAME)) == 0) continue;
    enum reaction reaction = process_reaction(process->pid, SIGTERM);
    if (reaction != REACTION_NONE && reaction != REACTION_UNKNOWN) return true;
  }
  return false;
}

/// The wait status of a stopped task whose wrapped program has handled SIGTERM, and ended in time.
/// It is an exit, because the agent saves no checkpoint after a death by a signal.
static inline int status_after_handler(int wrapper_status) {
  bool died_of_term = WIFSIGNALED(wrapper_status) && WTERMSIG(wrapper_status) == SIGTERM;
  return died_of_term ? W_EXITCODE(EXIT_SIGNAL_BASE + SIGTERM, 0) : wrapper_status;
}

/// Signals the selected processes that handle the signal.
///
/// A shell with an unknown reaction is left out if it waits for such a process. It couldn't run a trap now anyway.
static inline void tree_warn(struct process_tree *tree, int number) {
  TREE_EACH(process, tree) process->reaction = process->is_selected ? process_reaction(process->pid, number) : REACTION_NONE;
  TREE_EACH(process, tree) process->is_marked = false;
  TREE_EACH(process, tree) {
    if (process->reaction != REACTION_CATCHES_IN_FOREGROUND) continue;
    for (struct tree_process *above = process->above; above != NULL && !above->is_marked; above = above->above) {
      above->is_marked = true;
      if (above->reaction == REACTION_UNKNOWN) above->reaction = REACTION_NONE;
    }
  }
  TREE_EACH(process, tree) {
    if (process->reaction != REACTION_NONE) kill(process->pid, number);
  }
}
