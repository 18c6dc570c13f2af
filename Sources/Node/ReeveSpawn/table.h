// Tasks by attempt, and running ones by pid.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "flush.h"
#include "groups.h"
#include "launch.h"
#include "namespaces.h"
#include "outputs.h"
#include "slots.h"

enum task_state { TASK_RUNNING, TASK_DRAINING, TASK_ENDED };

// Shorter tasks are not checked for strays or for usage beyond their rusage, because that would cost more than the task.
#define SHORT_TASK_MS 200

struct usage {
  uint64_t cpu_us, memory_bytes, peak_bytes, read_bytes, written_bytes, processes;
};

struct task {
  struct task *next_of_attempt, *next_of_pid;
  struct task *next, *previous;  // neighbors in `living` or `ended`
  enum task_state state;
  uint64_t attempt;
  pid_t pid;
  uint8_t reason;
  bool order_waits;              // the kill command has not been carried out yet
  bool session_strays;           // processes of its session were seen outside its process group
  bool is_adopted;               // an earlier supervisor has started it, and the guard reaps it
  bool is_missing;               // its process was gone at the last check, and the guard has not reported it
  bool is_dying;                 // the last `processes_kill_rest` has found processes
  bool is_gone;                  // none of its processes is left
  bool is_spared;                // its main process has exited, and the others may use the rest of the grace period
  bool is_stopped_by_driver;     // its driver waits for all processes of the container
  bool has_wrapped_handler;      // when it was stopped, a process besides the main one handled SIGTERM
  bool has_lost_pid;             // only other sessions have processes left, so `pid` may be reused
  struct buffer sessions;        // the sorted `pid_t` of each session that had its processes at `searched_ms`
  struct buffer signals;         // see signal_queue.h
  uint64_t searched_ms;          // 0: its sessions were never searched
  pid_t survivor;                // one of its processes at `searched_ms`; 0: none
  bool is_reported_gone;         // GONE was sent
  bool gets_oom_score;           // see oom_scores.h
  uint64_t tell_at_ms;           // its result is delayed until then
  bool has_output_files;         // its own pipes can't tell whether it has filters
  bool is_flushing;              // its main process has ended by itself, and filters may pass on output
  bool has_leftovers;            // processes may have outlived its main process
  struct flush flush;
  uint64_t input_inode;          // for `flush`
  uint32_t grace_ms;
  uint64_t kill_at_ms;           // when to send SIGKILL; 0: no kill command, or SIGKILL was sent
  uint64_t over_at_ms;           // deadline of its time limit; 0: no limit, or the deadline was handled
  uint32_t own_grace_ms;         // LIMIT_GRACE
  uint8_t over_reason;
  uint64_t started_us, started_ms, ended_us;
  int status;
  struct usage usage;            // totals of the reaped processes; the peak also covers all samples
  struct usage now;              // the latest sample
  struct usage members;          // the latest sums over the processes in its control group
  uint64_t output_most;          // bytes to keep of each stream; 0: all
  int input;                     // write end that keeps its standard input open; -1: closed, or not a pipe
  struct output output;
  uint64_t output_due_ms;        // its last output counts as lost after this time; 0: no write has failed
  struct namespaces *namespaces; // NULL: it has none of its own, or an earlier supervisor has provided them
  struct text spawn;             // a copy of its SPAWN frame while it runs; never on disk, because it has secrets
  uint32_t guest_count;          // see guests.h
  struct launch *launch;
  struct slot *slot;
  struct group *group;           // NULL: the task has no control group
  unsigned char *tag;
  uint32_t tag_length;
  uint8_t end_kind;              // frame kind of its result: FRAME_ENDED or FRAME_FAILED
  struct buffer end;
};

struct task_list {
  struct task *first;
  uint32_t count;
};

extern struct task_list living, ended;

struct task *table_find(uint64_t attempt);
struct task *table_find_pid(pid_t pid);

/// A new task, in no list.
struct task *table_add(uint64_t attempt);
void table_add_pid(struct task *task);
void table_remove_pid(struct task *task);

/// Removes the task from the table of attempts and from `list`, and frees it.
void table_remove(struct task *task, struct task_list *list);

void list_add(struct task_list *list, struct task *task);
void list_remove(struct task_list *list, struct task *task);

/// Whether signals and kill commands still have an effect on the task.
bool task_takes_signals(const struct task *task);
