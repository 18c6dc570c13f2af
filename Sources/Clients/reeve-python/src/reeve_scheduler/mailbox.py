"""A queue of received values."""

import asyncio
from collections.abc import Hashable
from typing import Generic, TypeVar

K = TypeVar("K", bound=Hashable)
V = TypeVar("V")


class Mailbox(Generic[K, V]):
    """Keeps the newest value of each key, in the order in which the keys arrived. It has one reader."""

    def __init__(self) -> None:
        self._values: dict[K, V] = {}
        self._stirred = asyncio.Event()
        self._closed = False
        self._error: Exception | None = None

    def put(self, key: K, value: V) -> V | None:
        """Stores a value, and returns the one that it replaces."""
        old = self._values.get(key)
        self._values[key] = value
        self._stirred.set()
        return old

    def remove(self, key: K) -> None:
        """Removes a key if it is present."""
        self._values.pop(key, None)

    def close(self, error: Exception | None) -> None:
        """Closes the mailbox. The reader gets the remaining values, then the error or the end."""
        self._closed = True
        self._error = error
        self._stirred.set()

    async def wait(self) -> bool:
        """Waits for a value. Returns `False` at the end, or raises the error of `close`."""
        while not self._values:
            if self._error:
                raise self._error
            if self._closed:
                return False
            self._stirred.clear()
            await self._stirred.wait()
        return True

    def first(self) -> tuple[K, V]:
        """Returns the oldest entry without removing it."""
        return next(iter(self._values.items()))

    def get(self, key: K) -> V | None:
        """Returns the value of a key."""
        return self._values.get(key)

    def take(self) -> list[V]:
        """Removes and returns all values."""
        values, self._values = list(self._values.values()), {}
        return values

    def __len__(self) -> int:
        return len(self._values)
