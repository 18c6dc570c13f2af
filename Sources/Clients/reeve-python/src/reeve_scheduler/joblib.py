"""The backend "reeve" for joblib and scikit-learn. Importing this module registers it, because joblib finds no plugins.

    import reeve_scheduler.joblib

    with joblib.parallel_config(backend="reeve", memory="2GiB"):
        search.fit(samples, labels)

It needs the extra `reeve-scheduler[joblib]`.
"""

import operator
import os
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

from joblib.parallel import AutoBatchingMixin, ParallelBackendBase, register_parallel_backend

from .executor import ReeveExecutor, default_worker_count
from .pool.calls import Function

# joblib passes these options to every backend. They concern processes on one machine.
_LOCAL_OPTIONS = {"context", "max_nbytes", "mmap_mode", "prefer", "require", "temp_folder", "verbose"}
_RUN_BATCH: Any = Function.pack(operator.call, is_batched=True)


class ReeveBackend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """Runs joblib's batches in a `ReeveExecutor`, and takes its keyword arguments.

    The loops within one `parallel_config` share their workers. joblib doesn't announce the end of the block, so the
    executor ends when the backend is collected.
    """

    default_n_jobs = -1
    supports_inner_max_num_threads = True
    supports_retrieve_callback = True
    # `AutoBatchingMixin` reads this. The real `Parallel` would form a cycle, and keep the workers after their block.
    parallel = SimpleNamespace(verbose=0)

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._settings: Any = self.backend_kwargs
        self._cluster_size = 0
        self._needs_executor = True
        self._configuration: tuple[int, Any, str] = (0, {}, "")
        # joblib's callbacks run the user's generator, which would block the executor's connections.
        self._callbacks = ThreadPoolExecutor(1, "reeve-joblib")

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Returns the limit on workers. -1 stands for the whole cluster. Raises `ReeveError` if it isn't found."""
        if n_jobs == 0:
            raise ValueError("n_jobs must be positive, or -1 for the whole cluster, not 0")
        if n_jobs and n_jobs > 0:
            return n_jobs
        self._cluster_size = self._cluster_size or default_worker_count(self._settings)
        # With 1, joblib would run the calls in this process.
        return max(2, self._cluster_size + 1 + (n_jobs or -1))

    def configure(self, n_jobs: int = 1, parallel: object = None, **options: Any) -> int:
        """Prepares a loop, and returns its limit on workers."""
        self._settings = self.backend_kwargs | {name: options[name] for name in options.keys() - _LOCAL_OPTIONS}
        if self.inner_max_num_threads:
            limits = dict.fromkeys(self.MAX_NUM_THREADS_VARS, self.inner_max_num_threads)
            self._settings["env"] = {**limits, **(self._settings.get("env") or {})}
        count = self.effective_n_jobs(n_jobs)
        configuration = (count, self._settings, os.getcwd())
        if count > 1 and configuration != self._configuration:
            self._configuration, self._needs_executor = configuration, True
        return count

    def start_call(self) -> None:
        """Creates the executor, unless the last one can be used again. Raises `ReeveError`."""
        if self._needs_executor:
            count, settings, _ = self._configuration
            self._executor = ReeveExecutor(count, **{"name": "joblib", **settings})
            self._needs_executor = False

    def submit(self, func: Callable[[], Any], callback: Callable[[Future[Any]], None]) -> Future[Any]:
        """Schedules a batch. All errors go to the future, because joblib also calls this method from callbacks."""
        try:
            future = self._executor.submit(_RUN_BATCH, func)
        except Exception as error:
            future = Future()
            future.set_exception(error)
        future.add_done_callback(lambda done: self._callbacks.submit(callback, done))
        return future

    def retrieve_result_callback(self, out: Future[Any]) -> Any:
        """Returns the results of a batch, or raises its exception."""
        return out.result()

    def terminate(self) -> None:
        """Ends a loop. The workers stay for the next one."""
        self.reset_batch_stats()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        """Stops the workers after an exception or Ctrl-C. The next loop starts new ones."""
        self._needs_executor = True
        self._executor.terminate_workers()
        self._executor.shutdown()


register_parallel_backend("reeve", ReeveBackend)
