#define _GNU_SOURCE
#include "process_look.h"
#include "senders.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>


// Exceeds the depth of any real process tree.
#define DEPTH_MAX 1000

enum sender sender_of(pid_t pid, pid_t guard) {
  // The sender is the kernel, or a process outside this container.
  if (pid <= 0) return SENDER_OTHER;
  pid_t own = getpid();
  if (pid == own || pid == guard) return SENDER_OTHER;
  struct process_look look = process_look(pid);
  // `hidepid` may hide processes of other users, including process 1. They are not tasks.
  if (look.parent < 0) return kill(pid, 0) != 0 && errno == ESRCH ? SENDER_GONE : SENDER_OTHER;
  // Every process of a task descends from the supervisor or its guard, even after leaving the task's session.
  for (int depth = 0; look.parent > 0 && depth < DEPTH_MAX; depth++) {
    if (look.parent == own || look.parent == guard) return SENDER_TASK;
    look = process_look(look.parent);
  }
  return SENDER_OTHER;
}
