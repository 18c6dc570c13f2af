"""Turns tasks into the rows of `reeve results`."""

import re
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Any

from ..errors import ReeveError
from .status import TaskDetails, TaskStatus

# With a leading zero, digits are a name.
_INTEGER = re.compile(r"[-+]?(0|[1-9][0-9]{0,999})")
_NUMBER = re.compile(r"[-+]?(((0|[1-9][0-9]*)(\.[0-9]*)?|\.[0-9]+)(e[-+]?[0-9]+)?|inf|nan)", re.IGNORECASE | re.ASCII)


def private_details(task: TaskStatus) -> TaskDetails:
    """Raises `ReeveError` if the caller may not read the details."""
    if not task.details or task.details.redacted:
        raise ReeveError("denied", f'job "{task.job_id}" belongs to another user')
    return task.details


def rows_of(tasks: Iterable[TaskStatus], numbers: bool) -> list[dict[str, Any]]:
    """See `Client.result_rows`."""
    rows: list[dict[str, Any]] = []
    # The texts of each column by their row, under the prefix that the column gets if its name is taken.
    groups: dict[str, dict[str, dict[int, str]]] = {"value.": {}, "result.": {}}
    for i, task in enumerate(tasks):
        details = private_details(task)
        seconds = task.start_time and ((task.end_time or datetime.now(UTC)) - task.start_time).total_seconds()
        rows.append({"task": str(task), "state": str(task.state), "seconds": seconds})
        for prefix, cells in ("value.", details.parameters), ("result.", details.results):
            for name, text in cells.items():
                groups[prefix].setdefault(name, {})[i] = text
    for prefix, columns in groups.items():
        for name, texts in columns.items():
            key = name
            while key in rows[0]:
                key = prefix + key
            converted = _numbers(set(texts.values()), are_names=prefix == "value.") if numbers else {}
            for i, row in enumerate(rows):
                row[key] = converted.get(texts[i], texts[i]) if i in texts else None
    return rows


def _numbers(texts: set[str], are_names: bool) -> dict[str, float]:
    """Converts all texts or none. With `are_names`, texts such as 3.1 and 3.10 must remain different."""
    if not all(map(_NUMBER.fullmatch, texts)):
        return {}
    numbers = {text: int(text) if _INTEGER.fullmatch(text) else float(text) for text in texts}
    return {} if are_names and len(set(numbers.values())) < len(texts) else numbers
