// Finds out whether a signal comes from a task.
// A task can signal its parent by accident, because scripts use `kill $PPID` to close a login shell's window.
#pragma once

#include <sys/types.h>

enum sender {
  SENDER_OTHER,  // outside of all tasks
  SENDER_TASK,
  SENDER_GONE,   // not known: the process has ended and was reaped
};

/// `guard` is the pid of this process's guard. 0: it has none.
enum sender sender_of(pid_t pid, pid_t guard);
