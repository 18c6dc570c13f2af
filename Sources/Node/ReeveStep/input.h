// Passes the input of a step to the ranks of a runner, as fast as the fastest one reads.
#pragma once

#include "link.h"

/// Takes a FRAME_INPUT of the client.
void input_add(struct frame frame);

/// Writes as much as possible, requests more, and watches the pipes for `await_events`.
void input_feed(void);
