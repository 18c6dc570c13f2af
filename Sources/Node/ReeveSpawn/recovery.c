#define _GNU_SOURCE
#include "recovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "exits.h"
#include "guard.h"
#include "ledger.h"
#include "log.h"
#include "process_look.h"
#include "protocol.h"
#include "reports.h"
#include "strays.h"
#include "tasks.h"

// How far a process's start time may differ from the recorded one. It can seem earlier, because the kernel counts in
// hundredths of a second. It can be later, because the supervisor may have waited for memory.
#define START_EARLY_MS 20
#define START_LATE_MS 2000
#define GONE_TRIES 200

/// Whether the pid still belongs to the task's process. The kernel may have reused it.
static bool is_same(const struct task *task) {
  uint64_t found = process_look(task->pid).started_ms;
  return found + START_EARLY_MS >= task->started_ms && found <= task->started_ms + START_LATE_MS;
}

static bool is_left(pid_t pid, pid_t ignored) {
  (void)ignored;
  pid_t session = getsid(pid);
  return session > 0 && table_find_pid(session) != NULL && process_look(pid).runs;
}

static struct {
  char pipe[40];
  pid_t session;
} sought;

static void compare_output(pid_t pid) {
  char path[40], found[sizeof sought.pipe] = "";
  snprintf(path, sizeof path, "/proc/%d/fd/1", (int)pid);
  if (readlink(path, found, sizeof found - 1) > 0 && strcmp(found, sought.pipe) == 0) sought.session = getsid(pid);
}

/// Finds a task's session by the pipe for its standard output. 0: not found.
/// This is for a task that started just before its supervisor was killed, so that its pid wasn't recorded.
static pid_t find_by_output(const struct task *task) {
  sought.session = 0;
  snprintf(sought.pipe, sizeof sought.pipe, "pipe:[%llu]", (unsigned long long)task->output.inode);
  each_process(compare_output);
  return sought.session;
}

static void end_leftovers(void) {
  uint32_t left = 0;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->pid == 0 && task->slot != NULL) task->pid = find_by_output(task);
    if (task->pid <= 0 || !is_same(task)) continue;
    table_add_pid(task);
    left++;
  }
  if (left == 0) return;
  note("tasks of previous supervisor killed count=%u", left);
  for (int tries = 0; kill_chosen(is_left) && tries < GONE_TRIES; tries++) {
    nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
  }
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (table_find_pid(task->pid) == task) table_remove_pid(task);
  }
}

/// Ends a task whose exit status is unknown. An earlier kill command still determines the reason.
static void end_unknown(struct task *task) {
  struct buffer nobody = {0};
  struct slot *slot = task->slot;
  if (task->reason == 0) task->reason = REASON_UNKNOWN;
  task->ended_us = wall_us();
  struct slot_use use = slot_look(slot);
  list_remove(&living, task);
  report_end(task, &use, (struct text){0}, &nobody);
  slot_release(slot, false);
  free(nobody.bytes);
}

void recover_tasks(void) {
  ledger_load();
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (guard_has_replaced() && task->pid == 0) task->pid = guard_find(task->attempt);
    // An attempt without a process is forgotten, as if its SPAWN had never arrived. No work is lost.
    if (!guard_has_replaced() || task->pid != 0) ledger_restore(task);
  }
  if (!guard_has_replaced()) end_leftovers();
  uint32_t adopted = 0;
  for (struct task *task = living.first, *next; task != NULL; task = next) {
    next = task->next;
    if (task->slot == NULL) {
      ledger_acknowledge(task->attempt);
      table_remove(task, &living);
    } else if (guard_has_replaced() && task->pid > 0) {
      tasks_adopt(task);
      adopted++;
    } else {
      end_unknown(task);
    }
  }
  if (adopted > 0) note("tasks of previous supervisor adopted count=%u", adopted);
  outputs_clear();
  groups_clear();
  ledger_boot();
  exits_flush();
}
