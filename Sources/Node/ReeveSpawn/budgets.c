#define _GNU_SOURCE
#include "budgets.h"

#include <time.h>

#include "buffer.h"
#include "log.h"

// An account gets a tenth of the time, after a burst of 200 ms.
#define COST_FACTOR 10
#define BURST_MS (200 * COST_FACTOR)

struct budget *budget_of(struct budget **list, uint32_t owner) {
  struct budget *budget = *list;
  while (budget != NULL && budget->owner != owner) budget = budget->next;
  if (budget != NULL) return budget;
  budget = must_allocate(sizeof *budget);
  *budget = (struct budget){.next = *list, .owner = owner};
  *list = budget;
  return budget;
}

uint64_t budget_due_ms(const struct budget *budget) {
  uint64_t paid_off_ms = budget->paid_off_us / 1000;
  return paid_off_ms > boot_ms() + BURST_MS ? paid_off_ms - BURST_MS : 0;
}

bool budget_allows(struct budget *budget, uint64_t series) {
  if (budget_due_ms(budget) == 0) budget->series = series;
  return budget->series == series;
}

uint64_t budget_cpu_us(void) {
  struct timespec used;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
}

void budget_charge(struct budget *budget, uint64_t cost_us) {
  uint64_t start_us = boot_ms() * 1000 - cost_us;
  if (budget->paid_off_us < start_us) budget->paid_off_us = start_us;
  budget->paid_off_us += cost_us * COST_FACTOR;
}
