"""The state that a child process would inherit from the caller."""

import hashlib
import logging
import multiprocessing
import os
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..client.spec import user_environment
from ..client.upload import sizes_to_send
from ..workers.template import module_path
from . import frames, pickling

# These variables describe the caller's machine or task.
_LOCAL_PREFIXES = ("REEVE_", "SLURM_", "HOSTNAME", "XDG_RUNTIME_DIR", "GPU_DEVICE_ORDINAL")
_LOCAL_SUFFIXES = ("_VISIBLE_DEVICES",)
# These variables describe a terminal, a login, a service or a notebook's kernel. They change with each restart.
_SESSION_VARIABLES = re.compile(
    r"_|COLORTERM|COLUMNS|DISPLAY|GPG_TTY|HISTFILE|INVOCATION_ID|JOURNAL_STREAM|KRB5CCNAME|LINES|LS_COLORS|MAIL"
    r"|MOTD_SHOWN|OLDPWD|PWD|SHLVL|STY|SYSTEMD_EXEC_PID|TERM|TMPDIR|WINDOW|WINDOWID|XAUTHORITY"
    r"|(DBUS_|GNOME_TERMINAL_|JPY_|LC_TERMINAL|SSH_|TERM_|TMUX|VSCODE_|XDG_SESSION_).*"
)
_SETTINGS_OF_RESULTS = ("directory", "env", "image", "inputs", "mounts", "python", "sandbox", "secrets")


def variables(settings: Mapping[str, Any]) -> dict[str, str]:
    """Returns the variables that each adapter passes to the launcher of a task with these settings."""
    return {
        name: value
        for name, value in user_environment().items()
        if not (settings.get("image") or name.startswith(_LOCAL_PREFIXES) or name.endswith(_LOCAL_SUFFIXES))
    }


def capture(settings: Mapping[str, Any], initializer: bytes | None, wants_sources: bool) -> frames.Welcome:
    """Returns the first frame for workers with these settings."""
    manager_key = bytes(multiprocessing.current_process().authkey)
    return frames.Welcome(module_path(settings), list(sys.argv), manager_key, _log_levels(), initializer, wants_sources)


def fingerprint(settings: Mapping[str, Any], welcome: frames.Welcome, state: Path) -> bytes:
    """Hashes the state in which workers start, as far as it can change a result. Raises `OSError` and `ReeveError`."""
    start = [
        sys.version,
        os.getcwd(),
        welcome.path,
        # The arguments of a notebook's kernel name its connection.
        [] if "ipykernel" in sys.modules else welcome.argv[1:],
        sorted(item for item in variables(settings).items() if not _SESSION_VARIABLES.fullmatch(item[0])),
        [settings.get(key) for key in _SETTINGS_OF_RESULTS],
        _uploaded_files(Path(settings["upload"]).resolve(strict=True), state) if settings.get("upload") else None,
    ]
    return pickling.fingerprint((welcome.initializer or b"") + ascii(start).encode())


def _uploaded_files(root: Path, state: Path) -> dict[str, bytes]:
    """Hashes each file except the executor's own, and the main program, whose code is a part of each call."""
    left_out = [state.resolve(), Path(getattr(sys.modules["__main__"], "__file__", state)).resolve()]
    return {
        name: hashlib.sha256((root / name).read_bytes()).digest()
        for name in sorted(sizes_to_send(root, b""))
        if (root / name).is_file() and not any((root / name).is_relative_to(path) for path in left_out)
    }


def _log_levels() -> dict[str, int]:
    loggers = [logging.root, *logging.root.manager.loggerDict.values()] if logging.root.handlers else []
    return {
        each.name: each.level
        for each in loggers
        if isinstance(each, logging.Logger) and (each.level or not each.parent)
    }
