"""Runs a pool in a thread of its own, and takes requests from all other threads."""

import asyncio
import atexit
import os
import sys
import threading
from collections.abc import Callable
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress

from ..workers.loop import LoopThread
from .calls import Call
from .pool import Pool

# A signal that the kernel delivers to another thread doesn't end a wait of the main thread.
_SIGNAL_POLL_SECONDS = 0.2


class PoolThread:
    """Outlives its executor until the last call has ended. `clean_up` runs after the pool."""

    def __init__(self, pool: Pool, clean_up: Callable[[], None]) -> None:
        self._pool = pool
        # Guards the two fields below. It is reentrant, because finalizers and signal handlers call `stop`.
        self._lock = threading.RLock()
        self._submitted: list[Call] = []
        self._is_stopped = False
        self._ended = threading.Event()
        self._process = os.getpid()
        self._thread = LoopThread("reeve-executor")
        try:
            self._thread.run(self._start(clean_up))
        except BaseException:
            self._thread.close()
            raise

    def submit(self, call: Call) -> None:
        """Passes a call to the pool. Raises `BrokenProcessPool`, or `RuntimeError` after `stop`."""
        with self._lock:
            if self._pool.broken:
                raise BrokenProcessPool(self._pool.broken)
            if self._is_stopped:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if not self._submitted:
                self._thread.loop.call_soon_threadsafe(self._hand_over)
            self._submitted.append(call)

    def stop(self, cancel: bool = False) -> None:
        """Lets the pool end after its last call. `cancel` cancels the calls that haven't started."""
        with self._lock, suppress(RuntimeError):
            self._is_stopped = True
            self._thread.loop.call_soon_threadsafe(self._pool.stop, cancel)

    def kill(self) -> None:
        """Lets the pool end at once."""
        self.stop(cancel=True)
        with suppress(RuntimeError):
            self._thread.loop.call_soon_threadsafe(self._pool.abort, "the executor's workers were stopped", "cancelled")

    def wait(self) -> None:
        """Waits for the end of the pool. Ctrl-C kills it. A second Ctrl-C doesn't wait for the master's answer."""
        # Neither a callback of a future nor a forked process could see the end.
        if threading.current_thread() is self._own_thread or os.getpid() != self._process:
            return
        try:
            self._join()
        except KeyboardInterrupt:
            atexit.unregister(self._finish_at_exit)
            if not self._pool.broken:
                self.kill()
                self._join()
            raise

    def _join(self) -> None:
        while not self._ended.wait(_SIGNAL_POLL_SECONDS):
            pass
        self._thread.close()

    def _finish_at_exit(self) -> None:
        if is_interruption(getattr(sys, "last_value", None)):
            self.kill()
        self.stop()
        self.wait()

    # Methods for the event loop.

    async def _start(self, clean_up: Callable[[], None]) -> None:
        await self._pool.start()
        self._own_thread = threading.current_thread()
        self._serving = asyncio.create_task(self._serve(clean_up))
        # Like the executors of the standard library, wait for all calls when the program exits.
        atexit.register(self._finish_at_exit)

    async def _serve(self, clean_up: Callable[[], None]) -> None:
        try:
            await self._pool.serve()
            self._hand_over()
        finally:
            clean_up()
            self._thread.close()
            self._ended.set()
            atexit.unregister(self._finish_at_exit)

    def _hand_over(self) -> None:
        with self._lock:
            submitted, self._submitted = self._submitted, []
        self._pool.enqueue(submitted)


def is_interruption(error: BaseException | None) -> bool:
    """Whether Ctrl-C has led to an exception. `asyncio.run` turns it into a cancellation."""
    if isinstance(error, SystemExit):
        error = error.__context__
    return isinstance(error, KeyboardInterrupt | asyncio.CancelledError)
