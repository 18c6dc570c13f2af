#define _GNU_SOURCE
#include "reports.h"

#include <string.h>

#include "exits.h"
#include "hierarchies.h"
#include "ledger.h"
#include "log.h"
#include "namespaces.h"
#include "protocol.h"

// A smaller difference between the two clocks comes from rounding.
#define CLOCK_STEP_MIN_US 1000000

static size_t unsaid;

size_t starts_unsaid(void) { return unsaid; }
void starts_said(void) { unsaid = 0; }

void report(const struct task *task, struct buffer *out) {
  size_t frame = frame_begin(out, task->state == TASK_ENDED ? task->end_kind : FRAME_STARTED);
  if (task->state == TASK_ENDED) {
    put_bytes(out, task->end.bytes, task->end.length);
  } else {
    put_u64(out, task->attempt);
    put_u32(out, (uint32_t)task->pid);
    put_u64(out, task->started_us);
  }
  frame_end(out, frame);
  if (task->state != TASK_ENDED) unsaid += out->length - frame;
}

/// The start of a task, shifted by any step of the wall clock since then. A new agent takes the time left from it.
static uint64_t start_by_current_clock(const struct task *task) {
  uint64_t start = wall_us() - (boot_ms() - task->started_ms) * 1000;
  bool has_stepped = start > task->started_us + CLOCK_STEP_MIN_US || start + CLOCK_STEP_MIN_US < task->started_us;
  return has_stepped ? start : task->started_us;
}

void report_all(struct buffer *out) {
  size_t frame = frame_begin(out, FRAME_WELCOME);
  put_u32(out, PROTOCOL_VERSION);
  put_u32(out, ended.count);
  put_u32(out, living.count);
  for (struct task *task = living.first; task != NULL; task = task->next) {
    put_u64(out, task->attempt);
    put_u32(out, (uint32_t)task->pid);
    put_u64(out, start_by_current_clock(task));
    put_u8(out, task->reason);
    put_string(out, task->tag, task->tag_length);
    put_string(out, task->slot->path, strlen(task->slot->path));
  }
  put_u8(out, hierarchies_controls() | (namespaces_can_separate_ipc() ? WELCOME_SEPARATES_IPC : 0));
  put_u32(out, SUPERVISOR_REVISION);
  frame_end(out, frame);
  for (struct task *task = ended.first; task != NULL; task = task->next) report(task, out);
}

void report_gone(struct task *task, struct buffer *out) {
  size_t frame = frame_begin(out, FRAME_GONE);
  put_u64(out, task->attempt);
  frame_end(out, frame);
  task->is_reported_gone = true;
}

static void end(struct task *task, uint8_t frame, uint8_t record, struct buffer *out) {
  task->state = TASK_ENDED;
  task->end_kind = frame;
  list_add(&ended, task);
  exits_append(record, task->end.bytes, task->end.length);
  report(task, out);
}

void report_end(struct task *task, const struct slot_use *use, struct text killed, struct buffer *out) {
  struct buffer *end_of = &task->end;
  put_u64(end_of, task->attempt);
  put_u32(end_of, (uint32_t)task->status);
  put_u8(end_of, task->reason);
  put_u64(end_of, task->started_us);
  put_u64(end_of, task->ended_us);
  put_u64(end_of, task->usage.cpu_us);
  put_u64(end_of, task->usage.peak_bytes);
  put_u64(end_of, task->usage.read_bytes);
  put_u64(end_of, task->usage.written_bytes);
  put_u64(end_of, use->stdout_size);
  put_u64(end_of, use->stderr_size);
  put_u8(end_of, (use->touched ? 1 : 0) | (use->has_temporary_files ? 2 : 0));
  put_string(end_of, task->tag, task->tag_length);
  put_string(end_of, task->slot->path, strlen(task->slot->path));
  put_string(end_of, killed.bytes, killed.length);
  end(task, FRAME_ENDED, RECORD_ENDED, out);
}

void report_failure(struct task *task, int error, uint8_t step, struct text slot, struct buffer *out) {
  put_u64(&task->end, task->attempt);
  put_u32(&task->end, (uint32_t)error);
  put_u8(&task->end, step);
  put_string(&task->end, task->tag, task->tag_length);
  put_string(&task->end, slot.bytes, slot.length);
  end(task, FRAME_FAILED, RECORD_FAILED, out);
}
