"""Parses sizes, numbers of CPUs and durations by the rules of a job file.

A text carries its unit. A number counts bytes, CPUs or seconds. Values are rounded up to whole bytes,
thousandths of a CPU and microseconds.
"""

import re
from datetime import timedelta
from decimal import ROUND_CEILING, Decimal

from .errors import ReeveError

_SIZE_EXAMPLES = 'use a size such as "512MiB", "1.5GiB" or "100MB", or a number of bytes'
_CPU_EXAMPLES = 'use a number such as 2 or 0.5, or thousandths such as "500m"'
_TIME_EXAMPLES = 'use a duration such as "90s", "10m" or "1h30m", or a number of seconds'

_AMOUNT = r"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)"
_SIZE = re.compile(_AMOUNT + r" *(?:([kmgtpe])(i|ib|b)?|b)", re.IGNORECASE)
_CPUS = re.compile(_AMOUNT + r" *(m?)")
_TIME = re.compile(_AMOUNT + r" *(us|ms|sec|s|min|m|h|d) *", re.IGNORECASE)
_TIME_MICROS = {"us": 1, "ms": 10**3, "s": 10**6, "m": 60 * 10**6, "h": 3_600 * 10**6, "d": 86_400 * 10**6}

_BYTES_MAX = 1 << 60
_CPU_MILLIS_MAX = 10**9
_MICROS_MAX = 3_650 * 86_400 * 10**6


def size(amount: int | str, field: str) -> int:
    """Returns the bytes of `512MiB`, `1.5 GiB`, `2G`, `100MB`, `7B` or a number.

    `K`, `Ki` and `KiB` mean 1024 and `KB` means 1000. The same holds for `M`, `G`, `T`, `P` and `E`.
    """
    if not isinstance(amount, str):
        return _whole(Decimal(amount), _BYTES_MAX, amount, "1EiB", _SIZE_EXAMPLES, field)
    match = _SIZE.fullmatch(amount)
    if not match:
        raise ReeveError("invalid", f'invalid size "{amount}"', field, _SIZE_EXAMPLES)
    number, letter, suffix = match.groups()
    step = 1_000 if (suffix or "").lower() == "b" else 1_024
    scale = step ** ("kmgtpe".index(letter.lower()) + 1) if letter else 1
    return _whole(Decimal(number) * scale, _BYTES_MAX, amount, "1EiB", _SIZE_EXAMPLES, field)


def cpu_millis(amount: float | str, field: str) -> int:
    """Returns the thousandths of a CPU of `2`, `0.5` or `500m`."""
    match = _CPUS.fullmatch(amount) if isinstance(amount, str) else None
    if isinstance(amount, str) and not match:
        raise ReeveError("invalid", f'invalid number of CPUs "{amount}"', field, _CPU_EXAMPLES)
    # The shortest text of a float is used, so that 0.1 is exactly one tenth.
    millis = Decimal(match[1]) * (1 if match[2] else 1_000) if match else Decimal(str(amount)) * 1_000
    return _whole(millis, _CPU_MILLIS_MAX, amount, "a million CPUs", _CPU_EXAMPLES, field)


def micros(amount: timedelta | float | str, field: str) -> int:
    """Returns the microseconds of `90s`, `1h30m`, `250ms`, a `timedelta` or a number of seconds."""
    if isinstance(amount, timedelta):
        amount = amount.total_seconds()
    # 0 is the same in every unit.
    if not isinstance(amount, str) or amount == "0":
        return _whole(Decimal(str(amount)) * 10**6, _MICROS_MAX, amount, "ten years", _TIME_EXAMPLES, field)
    total, place, last = Decimal(0), 0, _MICROS_MAX
    while match := _TIME.match(amount, place):
        unit = match[2].lower()
        scale = _TIME_MICROS[{"sec": "s", "min": "m"}.get(unit, unit)]
        # Units must get smaller, because `1m1h` is probably a typing error.
        if scale >= last:
            break
        total, place, last = total + Decimal(match[1]) * scale, match.end(), scale
    if place != len(amount) or not amount:
        raise ReeveError("invalid", f'invalid duration "{amount}"', field, _TIME_EXAMPLES)
    return _whole(total, _MICROS_MAX, amount, "ten years", _TIME_EXAMPLES, field)


def _whole(amount: Decimal, most: int, shown: float | str, most_shown: str, examples: str, field: str) -> int:
    quoted = f'"{shown}"' if isinstance(shown, str) else str(shown)
    if not amount.is_finite():
        raise ReeveError("invalid", f"invalid amount {quoted}", field, examples)
    if amount < 0:
        raise ReeveError("invalid", f"{quoted} is negative", field, examples)
    if amount > most:
        raise ReeveError("invalid", f"{quoted} is more than {most_shown}", field, examples)
    return int(amount.to_integral_value(ROUND_CEILING))
