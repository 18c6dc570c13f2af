"""Connections to Unix sockets."""

import os
import socket

# The maximum length of a socket's address in bytes, without the NUL.
_ADDRESS_MAX = 107


def connect(line: socket.socket, path: str) -> None:
    """Connects to the socket at `path`, which may be of any length."""
    if len(os.fsencode(path)) <= _ADDRESS_MAX:
        return line.connect(path)
    # The open directory has a short name in /proc.
    place, name = os.path.split(path)
    directory = os.open(place, os.O_PATH | os.O_DIRECTORY)
    try:
        line.connect(f"/proc/self/fd/{directory}/{name}")
    finally:
        os.close(directory)
