"""Logins: the text of a file from `reeve token create`, or the answer of a login socket."""

import re
import socket
import time
from dataclasses import dataclass, field
from pathlib import Path

from . import unix_socket
from .errors import ReeveError

# A login has about 1 KiB.
_TEXT_BYTES_MAX = 1 << 16
# An agent waits for a master before it answers.
_LOGIN_SECONDS_MAX = 15
_PAUSE_SECONDS = 0.1
# Masters make tokens of 64 bytes, so a much shorter one is a mistake. A header allows only these characters.
_TOKEN = re.compile(r"[!-~]{16,}")
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


@dataclass(frozen=True, slots=True)
class Login:
    """The masters' comma-separated addresses, a token, and the certificate of the cluster's authority."""

    addresses: str
    token: str = field(repr=False)
    authority: str = field(repr=False)

    @classmethod
    def parse(cls, text: str, path: Path) -> "Login":
        """Reads the text of a file. Raises `ReeveError` if a part is missing."""
        login = cls(_value(text, "addresses"), _value(text, "token"), certificate(text))
        parts = {"addresses": login.addresses, "token": is_token(login.token), "complete certificate": login.authority}
        for name, part in parts.items():
            if not part:
                raise ReeveError(
                    "denied",
                    f'the login "{path}" is truncated: it has no {name}',
                    hint="copy the whole file again, or get a new one from `reeve token create`",
                )
        return login

    @classmethod
    def ask(cls, path: Path, seconds: float = _LOGIN_SECONDS_MAX) -> "Login":
        """Asks a login socket, and waits `seconds` at most. Raises `ReeveError`."""
        try:
            text = _read_answer(path, seconds)
        except OSError as error:
            raise _no_answer(path, error.strerror or str(error)) from None
        if rejection := _value(text, "error"):
            raise ReeveError("denied", f'the login at "{path}" failed: {rejection}')
        try:
            return cls.parse(text, path)
        except ReeveError:
            raise _no_answer(path, "the answer is truncated") from None


def is_login(text: str) -> bool:
    """Whether the text is a login, or the beginning of one. Otherwise it may be a bare token."""
    return text.startswith(("#", "addresses="))


def is_token(text: str) -> bool:
    """Whether the text is long enough for a token, and valid in a header."""
    return _TOKEN.fullmatch(text) is not None


def certificate(text: str) -> str:
    """The first certificate in the text. Empty: it has no complete one."""
    match = _CERTIFICATE.search(text)
    return match.group() + "\n" if match else ""


def _read_answer(path: Path, seconds: float) -> str:
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        with socket.socket(socket.AF_UNIX) as line:
            line.settimeout(left)
            unix_socket.connect(line, str(path))
            with line.makefile("rb") as answer:
                if text := answer.read(_TEXT_BYTES_MAX):
                    return text.decode(errors="replace")
        # An empty answer asks for another try, for example while the agent has no master.
        time.sleep(_PAUSE_SECONDS)
    raise TimeoutError("timed out")


def _value(text: str, key: str) -> str:
    lines = (line.strip() for line in text.splitlines())
    return next((line.partition("=")[2] for line in lines if line.startswith(f"{key}=")), "")


def _no_answer(path: Path, problem: str) -> ReeveError:
    return ReeveError(
        "unavailable",
        f'the login socket "{path}" doesn\'t answer ({problem})',
        hint="check that the cluster is running",
    )
