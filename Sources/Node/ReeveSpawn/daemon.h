// The steps that turn the supervisor into a daemon.
#pragma once

#include <signal.h>

/// The signal with which systemd stops the supervisor's scope. It also reaches all tasks, so it is one that they ignore.
#define SIGNAL_OF_UNIT SIGURG

/// Resets the state inherited from the agent: closes descriptors, restores signal actions and enters `directory`.
void settle_in(const char *directory);

/// Waits until standard input ends. Until then, the agent moves this process into its scope.
void await_end_of_input(void);

/// Locks DIR/spawn.pid, so that only one supervisor serves a directory. Exits if another one has the lock.
void lock_directory(void);

/// Returns a socket that listens at DIR/spawn.sock. Only this user can connect.
int listen_for_agents(void);

/// Forks and returns in the child, which leads a new session and logs to DIR/spawn.log.
/// The parent waits for `report_ready` and then exits.
void become_daemon(void);
void report_ready(void);

/// Closes the guard's end of the readiness pipe, so that the waiting parent notices if the supervisor dies.
void leave_ready_to_child(void);

/// Writes this process's pid to the lock file.
void write_pid(void);
