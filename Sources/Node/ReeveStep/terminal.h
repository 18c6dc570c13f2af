// The terminal of `srun --pty`. The runner of rank 0 opens one, and the client connects its own to it.
#pragma once

#include "link.h"

// MARK: In the client

void terminal_send_size(struct link *runner);

/// Passes all keys on unchanged, including Ctrl-C.
void terminal_make_raw(void);

void terminal_restore(void);

// MARK: In the runner

/// Handles FRAME_TERMINAL. The first one opens the terminal. False: that has failed.
bool terminal_resize(struct frame frame);

/// Like `pipe2`, with the runner's end first. False: the client has requested no terminal.
bool terminal_connect(int ends[2]);
