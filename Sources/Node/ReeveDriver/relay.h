// Passes the supervisor's stops, pauses and warnings on to the processes in a container.
//
// The driver sends them to the parent of the command, which also adopts the orphans of the container.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/signalfd.h>
#include <sys/types.h>

// MARK: In the driver

/// Makes the supervisor send pauses through this driver, instead of stopping it. All signals must be blocked.
void relay_request_pauses(void);

void relay_send(int channel, const struct signalfd_siginfo *received);

/// Accepts a connection of the verb `exec`, and passes it on with the task's plan. See exec.h.
void relay_send_guest(int channel, int listener, int plan);

// A flag beside the wait status of `relay_serve`, which may lack the task's error output.
#define STATUS_KILLED_FILTER (1 << 16)

/// Returns the plain wait status for that of `relay_serve`. Tells the user if a filter was killed.
int relay_take_status(int status);

// MARK: In the container

/// Delivers signals and starts guests until the command and its filters have ended. After a stop, it waits for all descendants.
///
/// All signals must be blocked. `*status` gets the command's wait status. False: the driver is gone, or a call has failed.
/// `*input` is the `pipe_inode` of the command's standard input. It is read after the command's end.
/// `confine` takes from a guest all rights that the command lacks, and returns whether it has. NULL: there are none.
bool relay_serve(int channel, pid_t command, const uint64_t *input, bool (*confine)(void), int *status);
