// The supervisor's parent. If the supervisor is killed, its tasks become children of the guard, which starts the next one.
//
// A task can kill the supervisor with `kill -9 $PPID`, and so can the OOM killer. Other tasks must survive both.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/types.h>

/// A reaped process.
struct reaped {
  pid_t pid, session;
  int status;
  struct rusage used;
};

/// Forks, and returns in the child, which is the supervisor. The calling process becomes the guard.
///
/// Returns again, in another child, when the supervisor was killed. All signals are blocked from then on.
void guard_stand(void);

/// Whether this supervisor replaces one that was killed.
bool guard_has_replaced(void);

/// Marks the supervisor as ready. If it is killed from now on, the guard replaces it.
void guard_note_ready(void);

/// A descriptor that is readable when the guard has reaped a process or has exited.
int guard_file(void);

/// Takes the next process that the guard has reaped; false: there is none.
bool guard_take(struct reaped *reaped);

/// The pid of the guard. 0: the guard has exited.
pid_t guard_pid(void);

/// Reaps an exited child. False: another call has reaped it first.
///
/// The exit is first recorded in memory that outlives the supervisor.
/// Otherwise it would be lost if the supervisor is killed before writing it to disk.
bool guard_reap(const siginfo_t *info, struct reaped *reaped);

/// Finds the recorded exit of a process. False: there is none, or later exits have overwritten it.
bool guard_recall(pid_t pid, struct reaped *reaped);

/// Records that an attempt's process is about to be created.
///
/// Returns the address for its pid. That memory outlives the supervisor, which may be killed before writing to disk.
pid_t *guard_expect(uint64_t attempt);

/// The pid that was recorded for an attempt. 0: no process was created. -1: unknown.
pid_t guard_find(uint64_t attempt);
