// Control groups that the agent borrows for programs that work for an attempt before its start or after its end.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"
#include "groups.h"

/// Creates a group, and answers with LENT.
void loans_lend(uint64_t ticket, const struct limits *limits, struct buffer *out);

/// Kills the processes of a lent group, and removes it. An unknown ticket is ignored.
void loans_take_back(uint64_t ticket);

void loans_take_back_all(void);

bool loans_any(void);
