"""A worker, which runs as the task `python -m reeve_scheduler.pool.worker HOST PORT PATIENCE`.

The main thread runs calls, so that signals reach them. A second thread receives frames. A third sends results while
a long call runs. If the connection breaks, the worker tries to reconnect for `PATIENCE` seconds.
"""

import faulthandler
import logging
import multiprocessing
import os
import pickle
import queue
import sys
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable
from contextlib import closing, suppress
from typing import Any, NoReturn

import cloudpickle

from ..workers import tls
from . import frames, mapped, output, pickling
from .channel import Channel
from .sources import Sources

_RETRY_SECONDS = 0.1
# A signal handler or a finalizer may print while its thread holds the lock. Its text is sent with the next one.
_PRINT_SECONDS_MAX = 1.0
# Results are sent in batches, because a frame costs as much as several calls.
_GATHERED_MAX = 256
_GATHERING_SECONDS = 0.005


class Worker:
    """Runs calls until the executor tells it to exit or stays unreachable."""

    def __init__(self, address: tuple[str, int], credential: str, patience: float) -> None:
        self._address = address
        self._context = tls.context(credential, is_server=False)
        self._task = os.environ["REEVE_TASK_ID"]
        self._name = f"worker {os.environ['REEVE_JOB_ID']}/{self._task} on node {os.environ['REEVE_NODE']}"
        self._welcomes: queue.SimpleQueue[frames.Welcome] = queue.SimpleQueue()
        self._patience = patience
        # The queued calls, each with its pickled function. `None`: exit.
        self._calls: queue.SimpleQueue[tuple[frames.Call, bytes] | None] = queue.SimpleQueue()
        self._has_gathered = threading.Event()
        self._pickled: dict[bytes, bytes] = {}
        # Only the latest function stays unpickled, because the next one may replace its global variables.
        self._function: tuple[bytes, Callable[..., Any]] | None = None
        self._streams = [output.copying_stream(descriptor, self._print) for descriptor in (1, 2)]
        self._printed: deque[frames.Output | frames.Log] = deque()
        # Guards the connection and the fields below.
        self._lock = threading.Lock()
        self._channel: Channel | None = None
        self._is_initialized = False
        self._held: dict[bytes, None] = {}
        self._gathered: list[frames.Result] = []
        self._unkept: dict[bytes, frames.Result] = {}
        self._sources = Sources()

    def run(self) -> None:
        """Runs calls until the executor says to exit. All results are sent first."""
        threading.Thread(target=self._listen, daemon=True).start()
        threading.Thread(target=self._send_gathered, daemon=True).start()
        self._initialize(self._welcomes.get())
        while work := self._calls.get():
            result = self._run(*work)
            for stream in self._streams:
                # The call may have closed or detached the stream.
                with suppress(ValueError, OSError):
                    stream.flush()
            with self._lock:
                self._gathered.append(result)
            del work, result
            if self._calls.empty() or len(self._gathered) >= _GATHERED_MAX:
                self._send_results()
            else:
                self._has_gathered.set()
        self._send_results()

    # The main thread.

    def _initialize(self, welcome: frames.Welcome) -> None:
        sys.stdout, sys.stderr = self._streams
        sys.modules["__main__"] = pickling.main
        sys.path[:] = dict.fromkeys(map(os.path.abspath, welcome.path + sys.path))
        sys.argv[:] = welcome.argv
        multiprocessing.current_process().authkey = welcome.manager_key
        for name, level in welcome.log_levels.items():
            logging.getLogger(name).setLevel(level)
        if welcome.wants_sources:
            self._sources.watch()
        if welcome.initializer:
            pickle.loads(welcome.initializer)()
            pickling.pin_globals()
        if welcome.log_levels and not logging.root.handlers:
            logging.root.addHandler(output.LogForwarder(self._print))
        with self._lock:
            self._is_initialized = True
            self._send_hello()

    def _run(self, call: frames.Call, pickled: bytes) -> frames.Result:
        began = time.perf_counter()
        try:
            function, (args, kwargs) = self._unpickle(call, pickled)
            outcome, succeeded = _dumps(function(*args, **kwargs)), True
            mapped.check_unchanged()
        # `SystemExit` ends only the call.
        except BaseException as error:
            outcome, succeeded = _dumps_error(error, self._name), False
        if mapped.forget_copies() and not succeeded:
            # The function may hold a changed copy.
            self._function = None
        return frames.Result(call.key, succeeded, outcome, time.perf_counter() - began)

    def _unpickle(self, call: frames.Call, pickled: bytes) -> tuple[Callable[..., Any], Any]:
        try:
            if not self._function or self._function[0] != call.function:
                self._function = None
                self._function = (call.function, pickle.loads(pickled))
            return self._function[1], pickle.loads(call.arguments)
        except BaseException as error:
            # This import would delay the start.
            from concurrent.futures.process import BrokenProcessPool

            hint = "\nhint: install it on the node, or send it with `upload`" if isinstance(error, ImportError) else ""
            raise BrokenProcessPool(f"{self._name} cannot unpickle the call: {error!r}{hint}") from error

    # Any thread.

    def _print(self, text: frames.Output | frames.Log) -> None:
        self._printed.append(text)
        if self._lock.acquire(timeout=_PRINT_SECONDS_MAX):
            try:
                self._send_printed()
            finally:
                self._lock.release()

    def _send_results(self) -> None:
        with self._lock:
            self._send_printed()
            results, self._gathered = self._gathered, []
            for result in results:
                del self._held[result.key]
                if self._patience:
                    self._unkept[result.key] = result
            if results:
                self._send(frames.Results(results, self._sources.take_new()))

    # Any thread that holds the lock.

    def _send_printed(self) -> None:
        while self._printed:
            self._send(self._printed.popleft())

    def _send_hello(self) -> None:
        if self._is_initialized:
            self._sources.take_new()
            self._send(frames.Hello(self._task, list(self._held), list(self._unkept.values()), self._sources.reported))

    def _send(self, frame: frames.Frame) -> None:
        if self._channel:
            # The receiving thread notices a broken connection.
            with suppress(OSError):
                self._channel.send(frame)

    # The thread that sends batches of results.

    def _send_gathered(self) -> NoReturn:
        while True:
            self._has_gathered.wait()
            time.sleep(_GATHERING_SECONDS)
            self._has_gathered.clear()
            self._send_results()

    # The thread that listens.

    def _listen(self) -> NoReturn:
        patient_until = time.monotonic() + self._patience
        while True:
            try:
                with closing(Channel(self._address, self._context)) as channel:
                    try:
                        self._follow(channel)
                    finally:
                        patient_until = time.monotonic() + self._patience
                        with self._lock:
                            self._channel = None
            except OSError as error:
                if time.monotonic() >= patient_until:
                    _exit(f"no connection to the executor at {self._address[0]}:{self._address[1]}: {error}\n")
            except Exception:
                # The executor may have another version. A worker that can't receive would never exit.
                _exit(traceback.format_exc())
            time.sleep(_RETRY_SECONDS)

    def _follow(self, channel: Channel) -> None:
        while True:
            match channel.receive():
                case frames.Welcome() as welcome:
                    with self._lock:
                        self._channel = channel
                        self._send_hello()
                    self._welcomes.put(welcome)
                case frames.Calls(calls, functions, forget):
                    if forget:
                        self._pickled.clear()
                    self._pickled.update(functions)
                    with self._lock:
                        self._held.update((call.key, None) for call in calls)
                    for call in calls:
                        self._calls.put((call, self._pickled[call.function]))
                case frames.GiveBack():
                    self._give_back()
                case frames.Kept(keys):
                    with self._lock:
                        for key in keys:
                            self._unkept.pop(key, None)
                case frames.Leave():
                    self._calls.put(None)

    def _give_back(self) -> None:
        keys = []
        try:
            while work := self._calls.get_nowait():
                keys.append(work[0].key)
        except queue.Empty:
            pass
        with self._lock:
            for key in keys:
                del self._held[key]
            self._send(frames.GivenBack(keys))


def _exit(message: str) -> NoReturn:
    """Ends the process at once. An exception wouldn't reach the main thread."""
    with suppress(OSError):
        os.write(2, message.encode())
    os._exit(1)


def _dumps(value: object) -> bytes:
    try:
        return pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
    except Exception:
        # Lambdas and local classes need cloudpickle. It is the second choice, because it is ten times slower.
        data: bytes = cloudpickle.dumps(value)
        return data


def _dumps_error(error: BaseException, worker: str) -> bytes:
    # Omit the worker's own frame from the traceback.
    frame = error.__traceback__.tb_next if error.__traceback__ else None
    trace = f"in {worker}\n" + "".join(traceback.format_exception(type(error), error, frame)).rstrip()
    try:
        data = _dumps((error, trace))
        # Many exceptions can't be unpickled, because they don't keep their constructor's arguments.
        pickle.loads(data)
        return data
    except Exception:
        return pickle.dumps((RuntimeError(f"{type(error).__qualname__}: {error}"), trace))


if __name__ == "__main__":
    # After a crash, the task's log shows the line.
    faulthandler.enable(all_threads=False)
    Worker((sys.argv[1], int(sys.argv[2])), os.environ.pop("REEVE_POOL_CREDENTIAL"), float(sys.argv[3])).run()
