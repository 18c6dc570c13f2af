#define _GNU_SOURCE
#include "signal_queue.h"

#include <string.h>

#include "budgets.h"
#include "log.h"
#include "processes.h"

// After its first signal, an account may continue for this time. Its further signals then share one snapshot.
#define SLICE_MS 50
// A waiting signal consists of its number and its target.
#define SIGNAL_SIZE 2

// A `slice_end_ms` of 0 means that the account has sent no signal in this call of `signal_queue_serve`.
static struct budget *budgets;
static uint64_t next_ms = UINT64_MAX;

uint64_t signal_queue_next_tick(void) { return next_ms; }

void signal_queue_add(struct task *task, uint8_t number, uint8_t target) {
  const uint8_t added[SIGNAL_SIZE] = {number, target};
  struct buffer *waiting = &task->signals;
  // The last of equal signals stays, so that STOP, CONT, STOP ends with a stopped task.
  for (size_t at = 0; at < waiting->length; at += SIGNAL_SIZE) {
    if (memcmp(waiting->bytes + at, added, SIGNAL_SIZE) != 0) continue;
    waiting->length -= SIGNAL_SIZE;
    memmove(waiting->bytes + at, waiting->bytes + at + SIGNAL_SIZE, waiting->length - at);
    break;
  }
  put_bytes(waiting, added, SIGNAL_SIZE);
  next_ms = 0;
}

static void serve(struct task *task) {
  struct budget *budget = budget_of(&budgets, task->slot->owner);
  while (task->signals.length > 0) {
    uint64_t start = boot_ms();
    uint64_t allowed_ms = budget_due_ms(budget);
    if (budget->slice_end_ms == 0 ? allowed_ms > start : budget->slice_end_ms < start) {
      if (allowed_ms < next_ms) next_ms = allowed_ms;
      return;
    }
    processes_notify(task, task->signals.bytes[0], task->signals.bytes[1]);
    buffer_consume(&task->signals, SIGNAL_SIZE);
    uint64_t end = boot_ms();
    budget_charge(budget, (end - start) * 1000);
    if (budget->slice_end_ms == 0) budget->slice_end_ms = end + SLICE_MS;
  }
}

void signal_queue_serve(void) {
  if (next_ms == UINT64_MAX || next_ms > boot_ms()) return;
  next_ms = UINT64_MAX;
  processes_expire();
  for (struct budget *budget = budgets; budget != NULL; budget = budget->next) budget->slice_end_ms = 0;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    if (task->signals.length > 0 && task_takes_signals(task)) serve(task);
  }
}
