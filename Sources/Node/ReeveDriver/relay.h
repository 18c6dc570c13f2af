// Passes the supervisor's stops and warnings on to the processes in a container.
//
// The driver sends them to the parent of the command, which also adopts the orphans of the container.
#pragma once

#include <stdbool.h>
#include <sys/signalfd.h>
#include <sys/types.h>

// MARK: In the driver

void relay_send(int channel, const struct signalfd_siginfo *received);

// MARK: In the container

/// Delivers signals until the command has ended. After a stop, it also waits for all other descendants.
///
/// All signals must be blocked. `*status` gets the command's wait status. False: the driver is gone, or a call has failed.
bool relay_serve(int channel, pid_t command, int *status);
