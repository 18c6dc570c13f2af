#define _GNU_SOURCE
#include "ledger.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "exits.h"
#include "files.h"
#include "guard.h"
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

static char boot[80];
static bool loaded_boot;

// MARK: Writing

void ledger_begin(const struct task *task) {
  static struct buffer record;  // reused, because every start writes a record
  record.length = 0;
  put_u64(&record, task->attempt);
  put_u64(&record, task->started_us);
  put_u64(&record, task->started_ms);
  put_u64(&record, task->over_at_ms);
  put_u32(&record, task->own_grace_ms);
  put_u8(&record, task->over_reason);
  put_u64(&record, task->output_most);
  put_u64(&record, task->output.inode);
  put_string(&record, task->tag, task->tag_length);
  put_string(&record, task->slot->path, strlen(task->slot->path));
  group_put(&record, task->group);
  exits_append(RECORD_TASK, record.bytes, record.length);
}

void ledger_start(const struct task *task) {
  static struct buffer record;
  record.length = 0;
  put_u64(&record, task->attempt);
  put_u32(&record, (uint32_t)task->pid);
  put_u64(&record, task->started_ms);
  exits_append(RECORD_STARTED, record.bytes, record.length);
}

void ledger_order(const struct task *task) {
  struct buffer record = {0};
  put_u64(&record, task->attempt);
  put_u8(&record, task->reason);
  put_u64(&record, wall_us());
  put_u32(&record, task->grace_ms);
  exits_append(RECORD_ORDER, record.bytes, record.length);
  free(record.bytes);
}

static void put_boot(void) { exits_append(RECORD_BOOT, boot, strlen(boot)); }

static void put_live_records(void) {
  put_boot();
  for (struct task *task = ended.first; task != NULL; task = task->next) {
    exits_append(task->end_kind == FRAME_ENDED ? RECORD_ENDED : RECORD_FAILED, task->end.bytes, task->end.length);
  }
  for (struct task *task = living.first; task != NULL; task = task->next) {
    ledger_begin(task);
    ledger_start(task);
    if (task->reason != 0) ledger_order(task);
  }
}

static void acknowledge(uint64_t attempt) {
  struct buffer record = {0};
  put_u32(&record, 1);
  put_u64(&record, attempt);
  exits_append(RECORD_ACKNOWLEDGED, record.bytes, record.length);
  free(record.bytes);
}

void ledger_forget(uint64_t attempt) {
  struct task *task = table_find(attempt);
  if (task == NULL || task->state != TASK_ENDED) return;
  table_remove(task, &ended);
  acknowledge(attempt);
  if (exits_should_compact()) exits_compact(put_live_records);
}

// MARK: Reading

/// Finds a task, or adds it to `living`. During loading, `task->end` holds the body of its RECORD_TASK, if any.
static struct task *find_or_add(uint64_t attempt) {
  struct task *task = table_find(attempt);
  if (task != NULL) return task;
  task = table_add(attempt);
  list_add(&living, task);
  return task;
}

/// Loads a RECORD_TASK. The last one of a task wins, because its limits may have changed.
static void load_task(struct reader *r, const unsigned char *body, size_t length) {
  uint64_t attempt = take_u64(r);
  if (r->bad) return;
  struct task *task = find_or_add(attempt);
  if (task->state == TASK_ENDED) return;
  if (!loaded_boot) task->pid = -1;
  task->end.length = 0;
  put_bytes(&task->end, body, length);
}

static void load_start(struct reader *r) {
  uint64_t attempt = take_u64(r);
  uint32_t pid = take_u32(r);
  uint64_t started_ms = take_u64(r);
  if (r->bad || !loaded_boot) return;
  struct task *task = find_or_add(attempt);
  if (task->state == TASK_ENDED) return;
  task->pid = (pid_t)pid;
  task->started_ms = started_ms;
}

static void load_order(struct reader *r) {
  struct task *task = table_find(take_u64(r));
  uint8_t reason = take_u8(r);
  take_u64(r);
  uint32_t grace_ms = take_u32(r);
  if (task == NULL || task->state == TASK_ENDED || r->bad) return;
  task->reason = reason;
  task->grace_ms = grace_ms;
}

static void load_acknowledged(struct reader *r) {
  for (uint32_t count = take_u32(r); count > 0 && !r->bad; count--) {
    struct task *task = table_find(take_u64(r));
    if (task != NULL && !r->bad) table_remove(task, task->state == TASK_ENDED ? &ended : &living);
  }
}

static void load_end(uint8_t kind, struct reader *r, const unsigned char *body, size_t length) {
  uint64_t attempt = take_u64(r);
  if (r->bad) return;
  struct task *task = find_or_add(attempt);
  if (task->state == TASK_ENDED) return;
  list_remove(&living, task);
  task->state = TASK_ENDED;
  task->end_kind = kind == RECORD_ENDED ? FRAME_ENDED : FRAME_FAILED;
  task->end.length = 0;
  put_bytes(&task->end, body, length);
  list_add(&ended, task);
}

/// Loads a RECORD_BOOT. Tasks from an earlier boot get pid -1, because they can't be running any more.
static void load_boot(const unsigned char *body, size_t length) {
  bool is_this = length == strlen(boot) && memcmp(body, boot, length) == 0;
  for (struct task *task = living.first; !is_this && task != NULL; task = task->next) task->pid = -1;
  loaded_boot = is_this;
}

static void load_record(uint8_t kind, const unsigned char *body, size_t length) {
  struct reader r = {body, body + length, false};
  switch (kind) {
    case RECORD_BOOT: load_boot(body, length); break;
    case RECORD_TASK: load_task(&r, body, length); break;
    case RECORD_STARTED: load_start(&r); break;
    case RECORD_ORDER: load_order(&r); break;
    case RECORD_ACKNOWLEDGED: load_acknowledged(&r); break;
    case RECORD_ENDED:
    case RECORD_FAILED: load_end(kind, &r, body, length); break;
  }
}

// MARK: Tasks of earlier supervisors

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

/// Restores a task from its RECORD_TASK. If the record is invalid, the task gets no slot.
static void restore(struct task *task) {
  struct buffer record = task->end;
  task->end = (struct buffer){0};
  struct reader r = {record.bytes, record.bytes + record.length, false};
  take_u64(&r);
  task->started_us = take_u64(&r);
  uint64_t started_ms = take_u64(&r);
  task->over_at_ms = take_u64(&r);
  task->own_grace_ms = take_u32(&r);
  task->over_reason = take_u8(&r);
  task->output_most = take_u64(&r);
  task->output.inode = take_u64(&r);
  struct text tag = take_string(&r, TAG_MAX), slot = take_name(&r, PATH_BYTES_MAX);
  if (!r.bad && slot.length > 0) {
    task->started_ms = started_ms;
    task->tag = must_allocate(tag.length + 1);
    memcpy(task->tag, tag.bytes, tag.length);
    task->tag_length = tag.length;
    task->slot = slot_adopt(slot);
    task->group = guard_has_replaced() && task->pid > 0 ? group_adopt(&r) : NULL;
  }
  free(record.bytes);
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

/// Builds the boot id from the kernel's id and the start time of process 1, because a container can restart without a boot.
static void read_boot(void) {
  char id[48];
  read_file(AT_FDCWD, "/proc/sys/kernel/random/boot_id", id, sizeof id);
  id[strcspn(id, "\n")] = 0;
  snprintf(boot, sizeof boot, "%s %llu", id, (unsigned long long)process_look(1).started_ms);
}

void ledger_load(void) {
  read_boot();
  exits_open(load_record);
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (guard_has_replaced() && task->pid == 0) task->pid = guard_find(task->attempt);
    // An attempt without a process is forgotten, as if its SPAWN had never arrived. No work is lost.
    if (!guard_has_replaced() || task->pid != 0) restore(task);
  }
  if (!guard_has_replaced()) end_leftovers();
  uint32_t adopted = 0;
  for (struct task *task = living.first, *next; task != NULL; task = next) {
    next = task->next;
    if (task->slot == NULL) {
      acknowledge(task->attempt);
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
  put_boot();
  exits_flush();
}
