// Finds the victims of the OOM killer in the kernel's log. On many machines, only root can read that log.
#pragma once

/// Begins to follow the kernel's log.
void victims_follow(void);

/// Counts and forgets the victims in a control group that `reeve exec` had started.
unsigned victims_take_guests(const char *group);

/// The last victim in a control group, such as "python3 (process 4711)"; empty if the log doesn't name one.
const char *victim_in(const char *group);
