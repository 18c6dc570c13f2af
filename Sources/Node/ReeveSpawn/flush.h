// Lets the filters of an ended command pass on its last output, as after `exec > >(tee log)`.
//
// A filter is an orphan whose standard input is a pipe, or a descendant of such a process. All other leftover processes
// are killed first, because they may keep that pipe open. A filter then reads the end of its input, and exits.
// The supervisor, the driver, the relay and the step server all follow this rule.
// If a filter has to be killed, they say so in the error output. If that loses data, the command fails.
//
// In a stop, a filter gets no SIGTERM while its writer may still handle that signal: see `flush_stop_writers`.
#pragma once

#include <sys/stat.h>
#include <time.h>

#include "flush_probe.h"
#include "process_tree.h"

// A daemon can read from a pipe, too. These limits end it: one for the time without work, and one for the whole time.
#define FLUSH_IDLE_MS 5000
#define FLUSH_MAX_MS 60000
// The time for other processes while they are busy. One may be a filter that hasn't connected its input yet.
#define FLUSH_BUSY_MS 2000
// The time for the probe. If it takes longer, data counts as lost.
#define FLUSH_PROBE_MS 5000
// The longest planned pause between two looks.
#define FLUSH_LOOK_MAX_MS 100
// A longer pause counts as this, so that a stalled caller shortens no filter's time.
#define FLUSH_PAUSE_MAX_MS 250
// The most filters in a row that a stop spares. Each costs another look at all processes.
#define FLUSH_CHAIN_MAX 4

#define FLUSH_KILLED_LINE \
  "reeve: killed a background process that reads from a pipe, because it didn't finish in time after the command; " \
  "its output may be incomplete; wait for a filter, as in 'program | filter', or start a daemon with '</dev/null'\n"

struct flush {
  const uint64_t *inputs;  // the inodes of the commands' own standard inputs. Their heirs aren't filters
  size_t input_count;
  uint64_t looked_ms;      // 0: there was no look yet
  uint64_t counted_ms;     // the time up to which `age_ms` counts
  uint64_t age_ms, idle_ms;
  uint64_t progress;       // the sum of the filters' read bytes and CPU ticks at the last look
  struct flush_probe *probe;  // NULL: the filters still have time
  uint64_t probe_due_ms;      // an age
  enum flush_verdict verdict;  // set if filters were killed
};

/// The wait status of a command after its flush.
static inline int flush_status(enum flush_verdict verdict, int status) {
  return verdict == FLUSH_LOST_DATA && status == 0 ? W_EXITCODE(0, SIGKILL) : status;
}

static inline uint64_t flush_now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/// The time until the next look is due. Looks become rarer, because each one reads a snapshot.
static inline int flush_wait_ms(const struct flush *flush) {
  uint64_t pause = flush->age_ms / 4 < FLUSH_LOOK_MAX_MS ? flush->age_ms / 4 + 1 : FLUSH_LOOK_MAX_MS;
  uint64_t passed = flush_now_ms() - flush->looked_ms;
  return passed < pause ? (int)(pause - passed) : 0;
}

/// The inode of an open pipe. 0: it is another kind of file.
static inline uint64_t pipe_inode(int file) {
  struct stat found;
  return fstat(file, &found) == 0 && S_ISFIFO(found.st_mode) ? found.st_ino : 0;
}

/// The same as `pipe_inode`, for a descriptor of another process.
static inline uint64_t process_pipe_inode(pid_t pid, int file) {
  char path[48];
  snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, file);
  struct statx found;
  // It may be a file whose server doesn't answer.
  if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &found) != 0) return 0;
  return S_ISFIFO(found.stx_mode) ? found.stx_ino : 0;
}

static inline bool flush_reads_pipe(const struct flush *flush, pid_t pid) {
  uint64_t input = process_pipe_inode(pid, STDIN_FILENO);
  for (size_t i = 0; i < flush->input_count; i++) {
    if (flush->inputs[i] == input) return false;
  }
  return input != 0;
}

/// Sets `is_filter` in the selection. Returns whether there are any filters.
static inline bool flush_mark_filters(const struct flush *flush, struct process_tree *tree) {
  bool has_filters = false;
  TREE_EACH(process, tree) {
    bool is_orphan = process->is_selected && (process->above == NULL || !process->above->is_selected);
    process->is_filter = is_orphan && flush_reads_pipe(flush, process->pid);
    has_filters |= process->is_filter;
  }
  TREE_EACH_DOWN(process, tree) process->is_filter |= process->above != NULL && process->above->is_filter;
  return has_filters;
}

/// Whether a filter is busy, or has read or computed since the last look.
static inline bool flush_sees_work(struct flush *flush, const struct process_tree *tree) {
  uint64_t progress_before = flush->progress;
  bool is_busy = false;
  flush->progress = 0;
  TREE_EACH(process, tree) {
    if (!process->is_filter) continue;
    char text[64];
    process_read(process->pid, "io", text, sizeof text);
    if (strncmp(text, "rchar:", 6) == 0) flush->progress += strtoull(text + 6, NULL, 10);
    // The state shows only the first thread.
    flush->progress += process->cpu_ticks;
    is_busy |= process->is_busy;
  }
  return is_busy || flush->progress != progress_before;
}

/// Examines filters whose time is over. False: `verdict` is set.
static inline bool flush_continue_probe(struct flush *flush, const struct process_tree *tree) {
  if (flush->probe == NULL) {
    flush->probe = probe_start(tree);
    flush->probe_due_ms = flush->age_ms + FLUSH_PROBE_MS;
  }
  flush->verdict = __atomic_load_n(&flush->probe->verdict, __ATOMIC_ACQUIRE);
  if (flush->verdict == FLUSH_NO_VERDICT && flush->age_ms < flush->probe_due_ms) return true;
  // A thread that hangs keeps its few bytes.
  if (flush->verdict == FLUSH_NO_VERDICT) flush->verdict = FLUSH_LOST_DATA;
  else free(flush->probe);
  flush->probe = NULL;
  return false;
}

/// Adds the time since the last call to the age, and returns it. The age starts at the first look.
static inline uint64_t flush_count_time(struct flush *flush) {
  uint64_t now = flush_now_ms();
  uint64_t passed = flush->looked_ms == 0 ? 0 : now - flush->counted_ms;
  if (passed > FLUSH_PAUSE_MAX_MS) passed = FLUSH_PAUSE_MAX_MS;
  flush->counted_ms = now;
  flush->age_ms += passed;
  return passed;
}

/// Leaves out a look that is due, without extending the filters' time. The next look sees whether they have worked.
static inline void flush_skip_look(struct flush *flush) { flush->idle_ms += flush_count_time(flush); }

/// Looks at the leftover processes, which must be selected. False: the flush is over, and they can all be killed.
static inline bool flush_look(struct flush *flush, struct process_tree *tree) {
  uint64_t passed = flush_count_time(flush);
  flush->looked_ms = flush->counted_ms;
  bool has_filters = flush_mark_filters(flush, tree);
  TREE_EACH(process, tree) {
    if (process->is_selected && !process->is_filter && process->is_busy && flush->age_ms < FLUSH_BUSY_MS) return true;
  }
  if (!has_filters) return false;
  flush->idle_ms = flush_sees_work(flush, tree) ? 0 : flush->idle_ms + passed;
  bool is_over = flush->probe != NULL || flush->idle_ms >= FLUSH_IDLE_MS || flush->age_ms >= FLUSH_MAX_MS;
  bool has_time = !is_over || flush_continue_probe(flush, tree);
  TREE_EACH(process, tree) {
    if (process->is_selected && !(process->is_filter && has_time)) kill(process->pid, SIGKILL);
  }
  return has_time;
}

/// Continues the flush for the descendants of a subreaper, except the child `helper`. 0: there is none.
///
/// Call it again after `flush_wait_ms`, or earlier. False: the flush is over.
static inline bool flush_descendants(struct flush *flush, pid_t helper) {
  static struct process_tree tree;
  if (waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOHANG | WNOWAIT) != 0) return false;
  if (flush_wait_ms(flush) > 0) return true;
  tree_read(&tree);
  pid_t own = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == own && process->pid != helper;
  tree_select_descendants(&tree);
  return flush_look(flush, &tree);
}

// MARK: Stops

static inline int inodes_compare(const void *left, const void *right) {
  uint64_t first = *(const uint64_t *)left, second = *(const uint64_t *)right;
  return (first > second) - (first < second);
}

/// Sets `is_filter` for the readers of the processes that outlive SIGTERM. Returns whether any of them is new.
static inline bool flush_mark_readers(struct process_tree *tree) {
  uint64_t *outputs = calloc(2 * tree->count + 1, sizeof *outputs);
  if (outputs == NULL) abort();
  size_t count = 0;
  TREE_EACH(process, tree) {
    if (process->reaction == REACTION_NONE && !process->is_filter) continue;
    outputs[count++] = process_pipe_inode(process->pid, STDOUT_FILENO);
    outputs[count++] = process_pipe_inode(process->pid, STDERR_FILENO);
  }
  qsort(outputs, count, sizeof *outputs, inodes_compare);
  bool has_new = false;
  TREE_EACH(process, tree) {
    // The command itself is no filter, even if it reads from one of its children.
    bool is_child = process->is_selected && process->above != NULL && process->above->is_selected;
    if (count == 0 || !is_child || process->reaction != REACTION_NONE || process->is_filter) continue;
    uint64_t input = process_pipe_inode(process->pid, STDIN_FILENO);
    process->is_filter = input != 0 && bsearch(&input, outputs, count, sizeof *outputs, inodes_compare) != NULL;
    has_new |= process->is_filter;
  }
  free(outputs);
  return has_new;
}

/// Sends SIGTERM to the selection, except for filters that would die before their writers. They end with their input.
/// Without such filters, it is the same as `tree_signal_groups`.
static inline void flush_stop_writers(struct process_tree *tree, pid_t leader) {
  TREE_EACH(process, tree) {
    process->is_filter = false;
    process->reaction = process->is_selected ? process_reaction(process->pid, SIGTERM) : REACTION_NONE;
  }
  int chain = 0;
  while (chain < FLUSH_CHAIN_MAX && flush_mark_readers(tree)) chain++;
  if (chain == 0) {
    tree_signal_groups(tree, SIGTERM, leader);
    return;
  }
  pid_t own = getpgrp();
  // A shell comes before its children, so that it doesn't start its next command.
  TREE_EACH_DOWN(process, tree) {
    if (process->is_selected && !process->is_filter && process->group != own) kill(process->pid, SIGTERM);
  }
}
