"""Runs a chunk of `map`. It is a separate module, so that workers don't import the executor's dependencies."""

from collections.abc import Callable
from typing import Any


def run(function: Callable[..., Any], rows: list[tuple[Any, ...]]) -> list[Any]:
    """Returns the results in order, or raises the first exception."""
    return [function(*row) for row in rows]
