"""An event loop for blocking callers."""

import asyncio
import threading
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, TypeVar

T = TypeVar("T")

# A signal that the kernel delivers to another thread doesn't end a wait of the main thread.
_SIGNAL_POLL_SECONDS = 0.2


class LoopThread:
    """Runs an event loop in a daemon thread, until `close`."""

    def __init__(self, name: str) -> None:
        self.loop = asyncio.new_event_loop()
        self._closed = asyncio.Event()
        self._thread = threading.Thread(target=self._serve, name=name, daemon=True)
        self._thread.start()

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine in the loop, and returns its result. Ctrl-C cancels it."""
        future = asyncio.run_coroutine_threadsafe(work, self.loop)
        try:
            while not future.done():
                with suppress(TimeoutError):
                    future.exception(_SIGNAL_POLL_SECONDS)
            return future.result()
        finally:
            future.cancel()

    def close(self) -> None:
        """Cancels the remaining coroutines, and ends the thread. You can call it again, and from the loop."""
        with suppress(RuntimeError):
            self.loop.call_soon_threadsafe(self._closed.set)
        if threading.current_thread() is not self._thread:
            self._thread.join()

    def _serve(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self.loop) as runner:
            runner.run(self._closed.wait())
