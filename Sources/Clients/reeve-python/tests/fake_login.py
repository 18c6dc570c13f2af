"""Login files and login sockets."""

import itertools
import os
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from certificates import authority


def login_text(name: str, addresses: str = "login:1") -> str:
    """Returns the text of a login whose token ends with `name`."""
    return (
        f"# A login\naddresses={addresses}\nfingerprint=00\ntoken=reeve1.0123456789.{name}\n{authority().certificate}"
    )


def write_private(path: Path, text: str) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o600)
    return str(path)


@contextmanager
def login_socket(path: Path, addresses: str = "login:1", answer: str | None = None) -> Iterator[str]:
    """Serves a login socket at `path`. The socket's file isn't removed afterwards.

    Without `answer`, each token ends with the socket's name and the number of the request.
    If `answer` is empty, the first request gets an empty response, and later ones get a login.
    """

    def serve() -> None:
        with suppress(OSError):
            for count in itertools.count(1):
                with listener.accept()[0] as line:
                    if answer != "" or count > 1:
                        line.sendall((answer or login_text(f"{path.name}-{count}", addresses)).encode())

    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX) as listener:
        directory = os.open(path.parent, os.O_PATH)
        listener.bind(f"/proc/self/fd/{directory}/{path.name}")
        os.close(directory)
        listener.listen()
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield str(path)
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()
