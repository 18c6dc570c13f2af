// The verb `exec`: starts another command, a guest, in a running container.
//
// The parent of the task's command forks the guest. It therefore has the same namespaces, filters and rights, and no
// engine takes part:
//
//   driver (exec) -> socket in REEVE_DRIVER_STATE -> driver (run) -> its channel -> parent in the container -> guest
#pragma once

#include <stdbool.h>
#include <stdnoreturn.h>
#include <sys/types.h>

/// For the verb `run`: opens the socket for guests. -1: the caller has given no directory for it.
int exec_listen(void);

/// For the verb `exec`: runs the command, and ends like it. `prepare` gets the guest before its start, and may be NULL.
noreturn void exec_run(char **command, void (*prepare)(pid_t pid));

/// In the container: follows the task's plan, and becomes the command of `connection`.
noreturn void exec_become(int connection, int task_plan);
