// Limits the time that the supervisor spends on the processes of one account. Each service has its own list of budgets.
#pragma once

#include <stdbool.h>
#include <stdint.h>

/// A token bucket in the form of one time.
struct budget {
  struct budget *next;
  uint32_t owner;
  uint64_t paid_off_us;
  uint64_t slice_end_ms;  // see signal_queue.c
  uint64_t series;        // the last one that `budget_allows` has allowed
};

/// Finds an account's budget in a list, or adds it.
struct budget *budget_of(struct budget **list, uint32_t owner);

/// The time from which the account may be served again. 0: now.
uint64_t budget_due_ms(const struct budget *budget);

/// Whether the account may be served in a series of work. Series are numbered from 1.
/// The permission lasts for the whole series. Otherwise a large task could starve the other tasks of its user.
bool budget_allows(struct budget *budget, uint64_t series);

/// The CPU time of this thread. Unlike the wall clock, it charges no account for a stall of the supervisor.
uint64_t budget_cpu_us(void);

/// Charges work that has just ended.
void budget_charge(struct budget *budget, uint64_t cost_us);
