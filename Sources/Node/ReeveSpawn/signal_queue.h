// Signals that users cause. Each needs a search of all processes, so each account has a budget of the supervisor's time.
// Beyond it, signals wait in their task, and equal ones merge as in the kernel. They are lost if the supervisor dies.
#pragma once

#include "table.h"

void signal_queue_add(struct task *task, uint8_t number, uint8_t target);

/// Sends the signals that the budgets allow.
void signal_queue_serve(void);

/// The time of the next call of `signal_queue_serve`, in ms on the boot clock. UINT64_MAX: no signal waits.
uint64_t signal_queue_next_tick(void);
