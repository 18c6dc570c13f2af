"""The open job that holds the tasks of one start of Snakemake."""

import contextlib
import hashlib
import itertools
import os
import queue
import re
import subprocess
import sys
import textwrap
import threading
import time
from functools import partial
from logging import Logger

from snakemake_interface_common.exceptions import WorkflowError

from reeve_scheduler import Client, Cluster, ReeveError, Settings, TaskSpec, TaskStatus
from reeve_scheduler.workers.limits import LimitWait

# Snakemake writes about 20 lines of its own after the error of a command.
_LOG_LINES = 40
# The master's explanations name the options of `reeve submit`.
_RESOURCES = {"memory": "the resource mem", "disk": "the resource disk", "time": "the resource runtime"}
# The time without a running task after which the reason is logged.
_IDLE_SECONDS = 10
# Cancelled tasks end within their grace period, unless their node doesn't answer.
_STOP_SECONDS_MAX = 60
# A workflow of several days should outlast a reboot of the only master.
_OUTAGE_MAX = "15m"
# The shell deletes a file and runs a command, unless it reads a line first. A signal interrupts `read`.
_WATCHDOG = 'trap : HUP INT TERM; read -r line || { rm -f "$1"; shift; exec "$@"; }'
_CANCEL = f"import sys, reeve_scheduler; reeve_scheduler.Client(connect_timeout='{_OUTAGE_MAX}').cancel(sys.argv[1])"


class WorkflowJob:
    """An open job that is cancelled if this process dies. The file `private_path` is then deleted.

    Raises `ReeveError` if the job can't be opened.
    """

    def __init__(self, logger: Logger, allow_pending: bool, role: str | None, private_path: str) -> None:
        self._logger, self._allow_pending = logger, allow_pending
        self._cluster = Cluster.find()
        self._client, self._submitter = Client(self._cluster), Client(self._cluster, connect_timeout=_OUTAGE_MAX)
        self._limit_words = ""
        self._id = self._open(role)
        self._watchdog = subprocess.Popen(
            ["/bin/sh", "-c", _WATCHDOG, "reeve-watchdog", private_path, sys.executable, "-P", "-c", _CANCEL, self._id],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        self._task_ids: set[str] = set()
        # The tasks to submit with their titles, by priority and then by age.
        self._queued: queue.PriorityQueue[tuple[int, int, str, TaskSpec, str]] = queue.PriorityQueue()
        self._limit_wait, self._submit_time = self._new_wait(self._id), 0.0
        self._rejections: dict[str, ReeveError] = {}
        self._statuses: dict[str, TaskStatus] = {}
        self._watch_error: Exception | None = None
        self._explain_time, self._explanation = time.monotonic() + _IDLE_SECONDS, ""
        self._is_ending = False
        self._watcher = threading.Thread(target=self._watch_tasks, daemon=True)
        self._watcher.start()

    def queue_task(self, name: str, command: list[str], settings: Settings, title: str) -> str:
        """Queues a task, and returns it as "JOB/TASK". If `name` is in use, it gets a number. Raises `ReeveError`."""
        names = itertools.chain([name], (f"{name}-{number}" for number in itertools.count(2)))
        task_id = next(each for each in names if each not in self._task_ids)
        self._task_ids.add(task_id)
        task, spec = f"{self._id}/{task_id}", TaskSpec(task_id, command, **settings)
        self._queued.put((-(settings.get("priority") or 0), len(self._task_ids), task, spec, title))
        return task

    def submit_queued(self) -> None:
        """Submits tasks until a limit of the user is reached. Raises `WorkflowError` if no master answers."""
        while not self._queued.empty() and not self._is_ending and time.monotonic() >= self._submit_time:
            _, _, task, spec, title = entry = self._queued.get()
            try:
                self._submitter.add_tasks(self._id, [spec], allow_pending=self._allow_pending)
            except ReeveError as error:
                # Without an answer, the task may exist. A retry could then run next to it.
                if error.code == "unavailable" and not self._is_ending:
                    raise WorkflowError(f"cannot submit to Reeve: {error}") from None
                try:
                    self._submit_time = time.monotonic() + self._limit_wait.pause_after(error)
                    self._queued.put(entry)
                except ReeveError:
                    self._rejections[task] = error
            else:
                self._limit_wait = self._new_wait(self._id)
                self._logger.info(f"{title} is the Reeve task {task}.")

    def take_result(self, task: str) -> TaskStatus | ReeveError | None:
        """Returns the end or the rejection of a task once. Raises `WorkflowError` if the job can't be followed any more."""
        if self._is_ending:
            return None
        if self._watch_error:
            raise WorkflowError(f"cannot follow the Reeve job {self._id}: {self._watch_error}")
        status = self._statuses.get(task)
        return self._statuses.pop(task) if status and status.ended else self._rejections.pop(task, None)

    def describe_failure(self, task: TaskStatus) -> str:
        """Returns the cause of a failure, the end of the task's log, and the command that shows all of it."""
        lines = [f"Reeve task {task} ({task.reason})"]
        try:
            cause = self._client.explain(task).partition(" Last line of stderr")[0]
            lines[0] += ": " + re.sub("--(memory|disk|time)", lambda option: _RESOURCES[option[1]], cause)
            if task.start_time and task.reason != "node-lost":
                log = self._client.logs(task, stream="stderr", tail=_LOG_LINES)
                log = log.rpartition("Select jobs to execute...\n")[2]  # without Snakemake's banner
                lines += [textwrap.indent(log.rstrip(), "    | "), f"hint: see all output with `reeve logs {task}`"]
        except ReeveError as error:
            lines.append(f"cannot read its log: {error}")
        return "\n".join(filter(None, lines))

    def log_wait(self) -> None:
        """Logs why the first task waits, if no task has run for a while and the reason is new."""
        statuses = list(self._statuses.values())
        if statuses and all(each.state == "pending" for each in statuses):
            if time.monotonic() < self._explain_time:
                return
            with contextlib.suppress(ReeveError):
                explanation = f"Reeve task {statuses[0]} waits: {self._client.explain(statuses[0])}"
                if explanation != self._explanation:
                    self._logger.warning(explanation)
                self._explanation = explanation
        self._explain_time = time.monotonic() + _IDLE_SECONDS

    def end(self, is_cancelled: bool, is_completed: bool) -> None:
        """Closes the job, or cancels it if tasks remain. Waits for its end, so that no task writes files later."""
        if self._is_ending:
            return
        self._is_ending = True
        try:
            if is_cancelled or not self._client.close_job(self._id, completed=is_completed).ended:
                self._client.cancel(self._id)
            self._watchdog.communicate(b"\n")
            self._client.wait(self._id, timeout=_STOP_SECONDS_MAX)
        except (ReeveError, TimeoutError) as error:
            self._logger.warning(f"Reeve job {self._id} may still run: {error}")
        finally:
            self._client.close()
            self._submitter.close()
            self._watcher.join()

    def _open(self, role: str | None) -> str:
        directory = hashlib.sha256(os.getcwdb()).hexdigest()[:16]
        # The watchdog can't cancel a job if its whole machine fails.
        for other in self._client.jobs(state=["pending", "running"], label=f"snakemake={directory}"):
            hint = f"if its Snakemake is gone, run `reeve cancel {other}`"
            self._logger.warning(f"Reeve job {other} from this directory hasn't ended\nhint: {hint}")
        labels = {"snakemake": directory}
        submit = partial(self._client.submit_graph, [], name="snakemake", labels=labels, role=role, open=True)
        return self._new_wait().call(submit).id

    def _new_wait(self, job_id: str = "") -> LimitWait:
        return LimitWait(self._cluster, job_id, warn=self._name_limit)

    def _name_limit(self, reason: str) -> None:
        # A large workflow meets the same limit with each task.
        if (words := re.sub("[0-9]", "", reason)) != self._limit_words:
            self._limit_words = words
            self._logger.warning(f"Reeve is {reason}")

    def _watch_tasks(self) -> None:
        attempts: dict[str, int] = {}
        try:
            for task in self._client.events(self._id):
                if task.attempts > attempts.get(task.id, 1):
                    attempts[task.id] = task.attempts
                    self._logger.warning(f"Reeve task {task} runs again\nhint: see why with `reeve show {task}`")
                self._statuses[str(task)] = task
        except Exception as error:
            self._watch_error = error
