// The guard holds the reading ends of all output pipes, too, and the next supervisor inherits them.
// While a killed supervisor is replaced, tasks therefore get no SIGPIPE, and unread output outlives its task.
// The guard also holds the writing end of each input pipe, so that the task sees no false end of its input.
//
// The descriptors travel over a socket. They already count as open there, so the guard is woken only now and then.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

/// The signal that tells the guard to call `held_pipes_receive`.
#define HELD_PIPES_SIGNAL SIGUSR1

/// Creates the socket. Call it before the first supervisor starts.
void held_pipes_prepare(void);

/// In the guard: takes and closes pipes, as the supervisor has requested.
void held_pipes_receive(void);

/// In a new supervisor: closes the guard's end of the socket. `pid` is that of the guard.
void held_pipes_leave_guard(pid_t pid);

/// Stops sending to the guard, because it has exited.
void held_pipes_forget_guard(void);

/// Passes the pipes of an attempt to the guard.
void held_pipes_add(uint64_t attempt, const int pipes[2]);

/// Lets the guard close the pipes of an attempt. Unless `is_urgent`, that happens together with a later request.
void held_pipes_remove(uint64_t attempt, bool is_urgent);

/// Takes the inherited pipes of an attempt. False: the guard never got them.
bool held_pipes_inherit(uint64_t attempt, int pipes[2]);

/// Closes this process's copies of the pipes that the guard holds for an attempt.
void held_pipes_close(uint64_t attempt);

/// Closes the inherited pipes that no attempt has taken.
void held_pipes_close_inherited(void);
