#define _GNU_SOURCE
#include "oom_scores.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "files.h"
#include "groups.h"
#include "launch.h"
#include "log.h"
#include "members.h"

// The delay before a score is raised. On a busy node, most tasks have ended by then, and none has filled the memory yet.
#define RAISED_AFTER_MS 10
#define HIGHEST "1000"

static uint64_t next_ms = UINT64_MAX;

static void write_score(pid_t pid, void *score) {
  char path[40];
  snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)pid);
  int file = open(path, O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  // A process with more rights than this one keeps its score.
  ssize_t ignored = write(file, score, strlen(score));
  (void)ignored;
  close(file);
}

/// Sets the score of a task's current processes. Later processes inherit it.
static void set_score(const struct task *task, char *score) {
  if (task->group != NULL) members_each(group_name(task->group), write_score, score);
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

void oom_scores_copy(const struct task *task, pid_t guest) {
  char path[40], score[16];
  snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)task->pid);
  read_file(AT_FDCWD, path, score, sizeof score);
  write_score(guest, score);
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
    set_score(task, HIGHEST);
  }
}
