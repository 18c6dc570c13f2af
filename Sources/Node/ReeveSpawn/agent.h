// The connection to the agent. There is at most one.
#pragma once

#include <stdbool.h>

#include "buffer.h"

/// Frames waiting to be sent to the agent. They are discarded while no agent has sent HELLO.
extern struct buffer agent_out;

/// Accepts a new connection, which replaces the previous one.
void agent_accept(int poll, int listener);

/// Reads (if `readable`) and handles requests, up to the limit for one turn.
void agent_receive(bool readable);

/// Whether requests are left over for the next turn.
bool agent_has_more(void);

/// Sends `agent_out` in one write. If it holds only STARTED frames, they are delayed briefly.
/// Returns the deadline for the next call, in ms on the boot clock. UINT64_MAX: no deadline.
uint64_t agent_send(int poll);

bool agent_connected(void);

/// Tells the agent that the shutdown has begun. The agent should stop sending, and stay connected for the results.
void agent_tell_shutdown(void);
