"""Connections that no honest client makes. usage: strangers.py HOST:PORT TOKEN; prints what came of each, a line each."""

import resource
import socket
import sys
import threading
import time

# Only a failing test waits this long.
PATIENCE_SECONDS = 120
address = sys.argv[1].rsplit(":", 1)
place = (address[0], int(address[1]))
token = f"Authorization: Bearer {sys.argv[2]}\r\n"
head = f"Host: {sys.argv[1]}\r\n{token}"
soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 20_000), hard))


def connect():
    return socket.create_connection(place, timeout=PATIENCE_SECONDS)


def answer(data, shut=False):
    """The first line of what comes back, or nothing where the connection is ended without a word."""
    with connect() as connection:
        try:
            connection.sendall(data)
            if shut:
                connection.shutdown(socket.SHUT_WR)
            said = b""
            while b"\r\n" not in said:
                more = connection.recv(65_536)
                if not more:
                    break
                said += more
            return said.split(b"\r\n")[0].decode(errors="replace")
        except ConnectionError:
            return ""


def is_ended(connection):
    connection.settimeout(PATIENCE_SECONDS)
    try:
        while connection.recv(65_536):
            pass
    except OSError as error:
        return isinstance(error, ConnectionError)
    return True


print("half-closed:", answer(f"GET /v1/overview HTTP/1.1\r\n{head}\r\n".encode(), shut=True))
print("garbage:", answer(b"\x00\xff" * 5_000 + b"\r\n\r\n"))
print("long head:", answer(b"GET / HTTP/1.1\r\nX: " + b"x" * 1_000_000 + b"\r\n\r\n"))
print("no host:", answer(b"GET /v1/overview HTTP/1.1\r\n\r\n"))


def send_slowly():
    """One byte of a header a second."""
    slow = connect()
    slow.sendall(b"GET / HTTP/1.1\r\n")
    slow.settimeout(1)
    start = time.monotonic()
    while time.monotonic() - start < PATIENCE_SECONDS:
        try:
            slow.sendall(b"X")
            if slow.recv(1) == b"":
                break
        except TimeoutError:
            continue
        except ConnectionError:
            break
    else:
        return
    is_slow_ended.set()


# Its time passes while others are tried.
is_slow_ended = threading.Event()
sender = threading.Thread(target=send_slowly)
sender.start()

# Ten thousand that say nothing: others are served all the same, and these are gone soon.
many = []
wanted = 10_000 if hard == resource.RLIM_INFINITY or hard > 10_100 else 900
start = time.monotonic()
while len(many) < wanted and time.monotonic() - start < 8:
    try:
        many.append(socket.create_connection(place, timeout=0.5))
    except OSError:
        continue  # They come faster than they are taken in.
print(len(many), "silent connections", file=sys.stderr)
print("beside many:", answer(f"GET /v1/overview HTTP/1.1\r\n{head}\r\n".encode()))
print("silent ones ended:", is_ended(many[0]))
sender.join()
print("slow head ended:", is_slow_ended.is_set())
