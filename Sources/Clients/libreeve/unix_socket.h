// Connections to Unix sockets, without gRPC.
#pragma once

/// Connects to the socket at `path`, which may be of any length.
/// Connecting, sending and receiving each fail after `timeout_seconds`. 0: no limit.
/// Returns the descriptor, or -1 with `errno`.
int unix_socket_connect(const char *path, int timeout_seconds);
