#define _GNU_SOURCE
#include "ledger.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exits.h"
#include "files.h"
#include "guard.h"
#include "log.h"
#include "process_look.h"
#include "protocol.h"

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

void ledger_boot(void) { exits_append(RECORD_BOOT, boot, strlen(boot)); }

static void put_live_records(void) {
  ledger_boot();
  for (struct task *task = ended.first; task != NULL; task = task->next) {
    exits_append(task->end_kind == FRAME_ENDED ? RECORD_ENDED : RECORD_FAILED, task->end.bytes, task->end.length);
  }
  for (struct task *task = living.first; task != NULL; task = task->next) {
    ledger_begin(task);
    ledger_start(task);
    if (task->reason != 0) ledger_order(task);
  }
}

void ledger_acknowledge(uint64_t attempt) {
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
  ledger_acknowledge(attempt);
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
}

void ledger_restore(struct task *task) {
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
