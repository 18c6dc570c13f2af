// Connects all members with the first one.
#pragma once

#include "link.h"

// After the loss of a member, the master usually stops the others, and knows the better reason.
#define STOP_WAIT_MS MIN(10000, network_timeout_ms())

/// The links by rank. The first member has one to each other member, and those only to the first.
extern struct link **peers;

/// Returns when all members are known and stored. The result is a free port of the first member, for PyTorch.
int rendezvous(void);

noreturn void fail_for_lost_member(int rank);
