"""The state that a child process would inherit from the caller."""

import logging
import multiprocessing
import sys
from collections.abc import Mapping
from typing import Any

from ..client.spec import user_environment
from ..workers.template import module_path
from . import frames

# These variables describe the caller's machine or task.
_LOCAL_PREFIXES = ("REEVE_", "SLURM_", "HOSTNAME", "XDG_RUNTIME_DIR", "GPU_DEVICE_ORDINAL")
_LOCAL_SUFFIXES = ("_VISIBLE_DEVICES",)


def variables(settings: Mapping[str, Any]) -> dict[str, str]:
    """Returns the variables that each adapter passes to the launcher of a task with these settings."""
    return {
        name: value
        for name, value in user_environment().items()
        if not (settings.get("image") or name.startswith(_LOCAL_PREFIXES) or name.endswith(_LOCAL_SUFFIXES))
    }


def capture(settings: Mapping[str, Any], initializer: bytes | None) -> frames.Welcome:
    """Returns the first frame for workers with these settings."""
    manager_key = bytes(multiprocessing.current_process().authkey)
    return frames.Welcome(module_path(settings), list(sys.argv), manager_key, _log_levels(), initializer)


def _log_levels() -> dict[str, int]:
    loggers = [logging.root, *logging.root.manager.loggerDict.values()] if logging.root.handlers else []
    return {
        each.name: each.level
        for each in loggers
        if isinstance(each, logging.Logger) and (each.level or not each.parent)
    }
