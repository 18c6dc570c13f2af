// Accepts the connections of a member. Strangers can't delay others, because no handshake blocks.
#pragma once

#include "link.h"

/// Listens on the address of this member, and notes the port in its description.
void listener_open(void);

void listener_watch(void);

/// Calls `handle` for each new link that has proved the key and sent its first frame. `handle` then owns the link.
void listener_serve(void (*handle)(struct link *, struct frame));
