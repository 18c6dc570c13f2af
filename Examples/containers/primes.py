"""Counts primes in parts. `count` handles one range, and `report` adds up the results of all ranges."""

import math
import os
import platform
import sys
from pathlib import Path

PART_SIZE = 250_000


def count(part):
    """Sieves the numbers of one part, and writes the number of primes to a file."""
    low, high = max(part * PART_SIZE, 2), (part + 1) * PART_SIZE
    is_prime = bytearray([1]) * (high - low)
    for factor in range(2, math.isqrt(high) + 1):
        first = max(factor * factor, -(-low // factor) * factor)
        is_prime[first - low :: factor] = bytes(len(range(first, high, factor)))
    Path(f"part-{part}.txt").write_text(str(sum(is_prime)))


def report():
    counts = [int(path.read_text()) for path in Path().glob("part-*.txt")]
    print(f"{sum(counts)} primes below {len(counts) * PART_SIZE}, counted by Python {platform.python_version()}")


if sys.argv[1] == "count":
    count(int(os.environ["REEVE_ARRAY_INDEX"]))
else:
    report()
