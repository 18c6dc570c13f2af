// Runs the ranks of one step on one node, and connects them with the client.
#pragma once

#include "link.h"

/// Call this in a new process.
noreturn void runner_main(struct link *client);
