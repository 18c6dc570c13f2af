// Tasks by attempt, and running ones by pid.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "groups.h"
#include "launch.h"
#include "slots.h"

enum task_state { TASK_RUNNING, TASK_DRAINING, TASK_ENDED };

// What a task that ran for less may have left, or used otherwise than its exit tells, is not worth a look: that would cost
// more than the task.
#define SHORT_TASK_MS 200

struct usage {
  uint64_t cpu_us, memory_bytes, peak_bytes, read_bytes, written_bytes, processes;
};

struct task {
  struct task *next_of_attempt, *next_of_pid;
  struct task *next, *previous;  // of its list: the living, or the ended
  enum task_state state;
  uint64_t attempt;
  pid_t pid;
  uint8_t reason;
  bool order_waits;              // the kill order is not carried out yet
  bool session_strays;           // processes of its session outside its group were seen
  bool is_adopted;               // an earlier supervisor has started it, and the guard reaps it
  bool is_missing;               // its process was gone at the last look, and the guard has not told of it
  bool is_gone;                  // nothing of it is left
  bool answers_term;             // its exit with 0 may be an answer to TERM
  bool gets_oom_score;           // see oom_scores.h
  uint64_t tell_at_ms;           // its end is held back until then
  uint32_t grace_ms;
  uint64_t kill_at_ms;           // 0: no order, or KILL was sent
  uint64_t over_at_ms;           // when its time is over; 0: never, or it has been ordered to end for that
  uint32_t over_grace_ms;
  uint8_t over_reason;
  uint64_t started_us, started_ms, ended_us;
  int status;
  struct usage usage;            // of what has been reaped; the peak, of all that was seen
  struct usage now;              // of what ran at the last look
  uint64_t output_most;          // bytes that are kept of each stream; 0: all
  int input;                     // keeps its standard input open for more; -1: that has ended, or is no pipe
  struct launch *launch;
  struct slot *slot;
  struct group *group;           // NULL: it has no limits
  unsigned char *tag;
  uint32_t tag_length;
  uint8_t end_kind;              // what is told of its end: FRAME_ENDED or FRAME_FAILED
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

/// Takes the task out of everything and frees it.
void table_remove(struct task *task, struct task_list *list);

void list_add(struct task_list *list, struct task *task);
void list_remove(struct task_list *list, struct task *task);
