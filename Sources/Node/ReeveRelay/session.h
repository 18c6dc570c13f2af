// Passes the streams of one command to and from a client.
#pragma once

/// Runs the command that the client on standard input and output names.
void session_run(void);

/// Runs `words` in a terminal when the first client has attached. Each later client replaces the previous one.
///
/// A client connects to `listener`, and passes its two streams. Returns the command's wait status.
int session_hold(int listener, char **words);
