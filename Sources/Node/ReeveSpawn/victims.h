// Finds the victims of the OOM killer in the kernel's log. On many machines, only root can read that log.
#pragma once

/// Begins to follow the kernel's log.
void victims_follow(void);

/// The last victim in a control group, such as "python3 (process 4711)"; empty if the log doesn't name one.
const char *victim_in(const char *group);
