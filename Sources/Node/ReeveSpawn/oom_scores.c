#define _GNU_SOURCE
#include "oom_scores.h"

#include <fcntl.h>

#include "files.h"
#include "groups.h"
#include "launch.h"
#include "log.h"
#include "members.h"
#include "process_tree.h"

// The delay before a score is raised. On a busy node, most tasks have ended by then, and none has filled the memory yet.
#define RAISED_AFTER_MS 10
// Nearly the maximum. It is below GUEST_OOM_SCORE, because a guest in a container inherits it, and can't lower it.
#define RAISED_SCORE "996"

static uint64_t next_ms = UINT64_MAX;

static void write_score(pid_t pid, void *score) { process_set_oom_score(pid, score); }

static void write_score_unless_guest(pid_t pid, void *score) {
  if (!process_has_guest_score(pid)) process_set_oom_score(pid, score);
}

/// Sets the score of a task's current processes. Later processes inherit it.
static void set_score(const struct task *task, char *score) {
  if (task->group != NULL) members_each(group_name(task->group), task->guest_count > 0 ? write_score_unless_guest : write_score, score);
  else write_score(task->pid, score);
}

void oom_scores_expect(struct task *task) {
  task->gets_oom_score = true;
  uint64_t due = boot_ms() + RAISED_AFTER_MS;
  if (due < next_ms) next_ms = due;
}

void oom_scores_reset(struct task *task) {
  char own[16];
  task->gets_oom_score = false;
  read_file(AT_FDCWD, "/proc/self/oom_score_adj", own, sizeof own);
  set_score(task, own);
}

uint64_t oom_scores_next_tick(void) { return next_ms; }

void oom_scores_tick(uint64_t now) {
  if (now < next_ms) return;
  next_ms = UINT64_MAX;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (!task->gets_oom_score || task->state != TASK_RUNNING) continue;
    // Wait for execve, because processes that share memory share the score. Otherwise the supervisor's would change too.
    bool is_young = now < task->started_ms + RAISED_AFTER_MS;
    if (is_young || !launch_has_left(task->launch)) {
      next_ms = now + RAISED_AFTER_MS;
      continue;
    }
    task->gets_oom_score = false;
    set_score(task, RAISED_SCORE);
  }
}
