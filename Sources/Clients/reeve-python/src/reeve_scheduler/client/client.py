"""The blocking client."""

import math
import os
import time
import uuid
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any, Literal, Self, TypeVar, Unpack, cast

from .. import quantity
from .._api import analysis_pb2, channel_pb2, common_pb2, job_pb2, task_pb2
from .._api import job_service_pb2 as jobs_pb
from .._api import node_service_pb2 as nodes_pb
from .._api import task_service_pb2 as tasks_pb
from ..cluster import Cluster
from ..errors import ReeveError
from . import local_files, spec, submission
from .connection import RUN_JOBS, Connection, log
from .data import DataCopy, DataSet, decode_data_copy, decode_data_set
from .files import Sandbox, TaskFile
from .forecasts import Forecast, decode_forecast
from .logs import LogReader
from .messages import Message, decode_message, split_words
from .resizing import Resize, encode_change
from .results import private_details, rows_of
from .schedules import Cron, Schedule, decode_schedule, encode_schedule
from .spec import Command, Dependencies, FilePath, JobSettings, Settings, Target, TaskSpec, Time
from .status import Job, Node, TaskStatus, decode_job, decode_node, decode_task, encode_word, encode_words
from .upload import send_directory

LogStream = Literal["stdout", "stderr"]
_Page = TypeVar(
    "_Page",
    jobs_pb.ListJobsResponse,
    jobs_pb.ListSchedulesResponse,
    tasks_pb.ListTasksResponse,
    nodes_pb.ListNodesResponse,
    nodes_pb.ListDataSetsResponse,
)


class Client:
    """Submits, follows and controls jobs. Threads can share a client.

        with Client() as client:
            job = client.wait(client.submit(["./render", "%{index}"], array=100, memory="2GiB"))
            for task in client.tasks(job, state="failed"):
                print(task, client.logs(task))

    For a job or task, pass a `Job`, a `TaskStatus`, or a text as on the command line: "JOB" or "JOB/TASK".
    All methods raise `ReeveError` if the cluster rejects the request or can't be reached. If the leader fails,
    calls are repeated safely. Once they have begun, `wait`, `watch`, `events` and `follow` outlast any outage.

    Args:
        cluster: A `Cluster`, or a name from `reeve clusters` (default: the one that the command line uses).
        connect_timeout: The time for which a call is retried (default: `REEVE_CONNECT_TIMEOUT`, or 30s).
    """

    def __init__(self, cluster: Cluster | str | None = None, *, connect_timeout: Time | None = None) -> None:
        field = "connect_timeout"
        if connect_timeout is None:
            field = "REEVE_CONNECT_TIMEOUT"
            connect_timeout = os.environ.get(field) or "30s"
        found = cluster if isinstance(cluster, Cluster) else Cluster.find(name=cluster)
        self._connection = Connection(found, _seconds(connect_timeout, field))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connection. Your jobs continue."""
        self._connection.close()

    # Submit.

    def submit(
        self,
        command: Command,
        *,
        array: int | range | str | None = None,
        values: Iterable[object] | None = None,
        grid: Mapping[str, Iterable[object]] | None = None,
        max_parallel: int = 0,
        after: Dependencies = (),
        **settings: Unpack[JobSettings],
    ) -> Job:
        """Submits a command or an array, like `reeve submit`. Returns when the job is on disk.

        `after` names the jobs or tasks to wait for. `TaskSpec` and `JobSettings` describe the other arguments.
        """
        name, task = submission.single_task(
            command, after, array=array, values=values, grid=grid, max_parallel=max_parallel
        )
        settings["name"] = settings.get("name") or name
        return self.submit_graph([task], **settings)

    def run(self, command: Command, *, after: Dependencies = (), **settings: Unpack[JobSettings]) -> Job:
        """Runs one task, and returns its ended job. It reuses an open call, which is faster than `submit` and `wait`.

        A failed job raises no exception, so check its `state`. If you interrupt the wait, the job continues.
        """
        name, task = submission.single_task(command, after)
        settings["name"] = settings.get("name") or name
        # Looking for the files that a resume compares would cost as much as the call.
        may_resume = bool(settings.get("id") or settings.get("resume"))
        _, request = submission.create_job(self._connection, [task], spec.given(settings), records_files=may_resume)
        # The call carries many jobs, so its header can't identify this one.
        cast(jobs_pb.CreateJobRequest, request).request_id = uuid.uuid4().hex
        (job,) = self._connection.stream(RUN_JOBS, lambda: request, job_pb2.Job, is_long=True)
        return _report_repeats(decode_job(job))

    def submit_graph(self, tasks: Iterable[TaskSpec], **settings: Unpack[JobSettings]) -> Job:
        """Submits tasks that can depend on each other. A task's own settings take precedence over `settings`."""
        method, request = submission.create_job(self._connection, tasks, spec.given(settings))
        return decode_job(self._connection.call(method, request, job_pb2.Job))

    def submit_file(
        self,
        path: FilePath,
        *,
        id: str = "",
        role: str | None = None,
        upload: FilePath | None = None,
        params: Mapping[str, object] | None = None,
        env: Mapping[str, object] | None = None,
        secrets: Sequence[str] | None = None,
        priority: int | None = None,
        begin_time: datetime | None = None,
        after: Dependencies = (),
        resume: Target | spec.Resume | None = None,
    ) -> Job:
        """Submits a job file in YAML or JSON, like `reeve submit -f`.

        `params` has values or lists for the file's parameters. `after` names jobs or tasks that the job waits for.
        `JobSettings` describes the other settings, which take precedence over the file.
        Raises `OSError` if a file can't be read.
        """
        settings = {"env": env, "secrets": secrets, "priority": priority, "begin_time": begin_time}
        request = self._file_request(path, id, role, upload, spec.encode_file_options(params or {}, after, settings))
        effort = local_files.THOROUGH if resume else local_files.BRIEF
        request.submitter.local_files.CopyFrom(local_files.of_job_file(request, effort))
        request.MergeFrom(jobs_pb.CreateJobRequest(resume=submission.encode_resume(resume)))
        return decode_job(self._connection.call("JobService/CreateJob", request, job_pb2.Job))

    def add_tasks(
        self,
        job: Target,
        tasks: Iterable[TaskSpec],
        *,
        upload: FilePath | None = None,
        allow_pending: bool = False,
        **settings: Unpack[Settings],
    ) -> Job:
        """Adds tasks to a job that was submitted with `open=True`. The settings of earlier calls don't apply."""
        defaults, messages = submission.prepare_tasks(
            self._connection, tasks, spec.given({**settings, "upload": upload})
        )
        request = jobs_pb.AddTasksRequest(
            job_id=_job_id(job),
            tasks=messages,
            defaults=defaults,
            allow_pending=allow_pending,
        )
        return decode_job(self._connection.call("JobService/AddTasks", request, jobs_pb.AddTasksResponse).job)

    def close_job(self, job: Target, *, completed: bool = False) -> Job:
        """Closes an open job, so that it ends with its last task.

        With `completed`, its failed tasks don't count for its state. All tasks must then have ended.
        """
        request = jobs_pb.CloseJobRequest(job_id=_job_id(job), completed=completed)
        return decode_job(self._connection.call("JobService/CloseJob", request, job_pb2.Job))

    # Follow.

    def wait(self, job: Target, *, timeout: Time | None = None) -> Job:
        """Waits until the job has ended, and returns it. A failed job raises no exception, so check its `state`.

        Raises `TimeoutError` after `timeout`. The job then continues.
        """
        for latest in self.watch(job, timeout=timeout):
            if latest.ended:
                return _report_repeats(latest)
        raise ReeveError("unavailable", f'the master stopped reporting on job "{job}" before it ended')

    def watch(self, job: Target, *, timeout: Time | None = None) -> Iterator[Job]:
        """Yields the job now and after changes, until it has ended. Raises `TimeoutError` after `timeout`."""
        request, last = jobs_pb.WatchJobRequest(job_id=_job_id(job)), None
        for message in self._connection.stream(
            "JobService/WatchJob", lambda: request, job_pb2.Job, is_long=True, timeout=_seconds(timeout, "timeout")
        ):
            if (latest := decode_job(message)) != last:
                yield (last := latest)

    def events(
        self, target: Target, *, state: str | Iterable[str] = (), details: bool = False, timeout: Time | None = None
    ) -> Iterator[TaskStatus]:
        """Yields each task now and when its state changes, until all have ended. A very short state may be left out.

        With `state`, you get only tasks in these states. Raises `TimeoutError` after `timeout`.
        """
        job_id, task_id = spec.split(target)
        states = encode_words(task_pb2.TaskState, state, "state")
        request = tasks_pb.WatchTasksRequest(job_id=job_id, task_id=task_id, states=states, include_details=details)
        # After a fail-over, the master sends all tasks again.
        known: dict[str, tuple[int, str]] = {}
        for message in self._connection.stream(
            "TaskService/WatchTasks",
            lambda: request,
            tasks_pb.WatchTasksResponse,
            is_long=True,
            timeout=_seconds(timeout, "timeout"),
        ):
            for task in message.tasks:
                version = (task.state, "" if task.state == task_pb2.TASK_STATE_PENDING else task.attempt_id)
                if known.get(task.task_id) != version:
                    known[task.task_id] = version
                    yield decode_task(task)

    def logs(self, task: Target, *, stream: LogStream | None = None, tail: int = 0) -> str:
        """Returns the output that a task has written so far: first standard output, then standard error.

        `tail` limits each stream to its last lines. Invalid UTF-8 is replaced. You can pass a job that has only one task.
        """
        return self.raw_logs(task, stream=stream, tail=tail).decode(errors="replace")

    def raw_logs(self, task: Target, *, stream: LogStream | None = None, tail: int = 0) -> bytes:
        """Like `logs`, but returns bytes."""
        reader = LogReader(str(task))
        return b"".join(map(reader.new_bytes, self._log_chunks(task, stream, tail, reader, follow=False)))

    def follow(self, task: Target, *, stream: LogStream | None = None, tail: int = 0) -> Iterator[str]:
        """Yields the lines of a task's output, without their newline, until the task has ended."""
        reader = LogReader(str(task))
        return reader.lines(self._log_chunks(task, stream, tail, reader, follow=True))

    def results(self, target: Target) -> dict[str, dict[str, str]]:
        """Returns the values that each completed task has set with `task.output`, by task ID. It doesn't wait."""
        tasks = self.tasks(target, state="completed", details=True)
        return {task.id: dict(private_details(task).results) for task in tasks}

    def result_rows(self, target: Target, *, numbers: bool = True) -> list[dict[str, Any]]:
        """Returns a row for each task, like `reeve results`. You can pass the list to `pandas.DataFrame`.

        Each row has `task`, `state`, `seconds`, the parameters and the results. A missing value is `None`.
        If a column has only numbers, they become `int` or `float`. With `numbers=False`, you get the exact texts.
        """
        return rows_of(self.tasks(target, details=True), numbers)

    def files(self, task: Target, path: str = "") -> list[TaskFile]:
        """Lists the files that a task has written to its sandbox, like `reeve ls`.

        `path` selects a file, a directory or a pattern. You can pass a job that has only one task.
        """
        return Sandbox(self._connection, self._one_task(task), path).files

    def download(self, task: Target, path: str = "", *, to: FilePath = ".", overwrite: bool = False) -> list[Path]:
        """Copies the entries of `files` into the directory `to`, like `reeve get`. Returns the local files and links.

        Files that you have already aren't copied again. If one differs, you get the code `conflict`, unless you set
        `overwrite`. Pipes, devices and links that lead out of the sandbox are left out with a warning in the log.
        Raises `OSError` if a file can't be written. If the node can't read one, you get `unavailable` after the others.
        """
        return Sandbox(self._connection, self._one_task(task), path).download(Path(to), overwrite)

    # Look up.

    def job(self, job: Target) -> Job:
        """Returns the current state of a job."""
        request = jobs_pb.GetJobRequest(job_id=_job_id(job))
        return decode_job(self._connection.call("JobService/GetJob", request, job_pb2.Job))

    def task(self, task: Target) -> TaskStatus:
        """Returns the current state of a task, with its `details`."""
        request = tasks_pb.GetTaskRequest(**self._one_task(task))
        return decode_task(self._connection.call("TaskService/GetTask", request, task_pb2.Task))

    def explain(self, task: Target) -> str:
        """Returns a sentence that says why a task waits, like `reeve explain`."""
        request = tasks_pb.ExplainTaskRequest(**self._one_task(task))
        return self._connection.call("TaskService/ExplainTask", request, task_pb2.Explanation).message

    def forecast(self, target: Target, *, advice: bool = False) -> Forecast:
        """Says when a job, array or task starts and ends. With `advice`, it looks for changes that start it earlier."""
        job_id, task_id = spec.split(target)
        request = analysis_pb2.ForecastJobsRequest(job_ids=[job_id], task_ids=[task_id], include_advice=advice)
        response = self._connection.call("JobService/ForecastJobs", request, analysis_pb2.ForecastJobsResponse)
        return decode_forecast(response.forecasts[0])

    def forecast_new(self, work: Command | Sequence[TaskSpec], **settings: Unpack[JobSettings]) -> Forecast:
        """Says when a command, or up to 1,000 tasks and arrays, would start and end. It submits nothing."""
        if not any(isinstance(task, TaskSpec) for task in work):
            # Run times are learned by the name that `submit` gives the job.
            settings["name"] = settings.get("name") or submission.single_task(cast(Command, work), ())[0]
        request = self._job_request(work, settings)
        return decode_forecast(self._connection.call("JobService/ForecastNewJob", request, analysis_pb2.Forecast))

    def jobs(
        self,
        *,
        state: str | Iterable[str] = (),
        reason: str | Iterable[str] = (),
        name: str = "",
        user: str = "",
        label: str = "",
        since: datetime | None = None,
        until: datetime | None = None,
        order_by: str = "",
    ) -> Iterator[Job]:
        """Yields the jobs that match all filters, the newest first. It fetches them page by page.

        `label` is "key=value". `since` and `until` limit the time of submission. `order_by` is "create_time" or
        "end_time", optionally followed by " desc". `name` is a part of the ID or name. `reason` selects jobs in which
        a task has ended for it, such as "out-of-memory".
        """
        request = jobs_pb.ListJobsRequest(
            states=encode_words(job_pb2.JobState, state, "state"),
            reasons=encode_words(common_pb2.FailureReason, reason, "reason"),
            text=name,
            user=user,
            label=label,
            order_by=order_by,
            **_period(since, until),
        )
        for page in self._pages("JobService/ListJobs", request, jobs_pb.ListJobsResponse):
            for warning in page.warnings:
                warnings.warn(warning, stacklevel=2)
            yield from map(decode_job, page.jobs)

    def tasks(
        self,
        target: Target | None = None,
        *,
        state: str | Iterable[str] = (),
        reason: str | Iterable[str] = (),
        user: str = "",
        label: str = "",
        since: datetime | None = None,
        until: datetime | None = None,
        order_by: str = "",
        details: bool = False,
    ) -> Iterator[TaskStatus]:
        """Yields the tasks of a job, an array or all jobs, in the order of submission. It fetches them page by page.

        The filters are those of `jobs`. `order_by` also accepts "start_time".
        """
        job_id, task_id = ("", "") if target is None else spec.split(target)
        request = tasks_pb.ListTasksRequest(
            job_id=job_id,
            task_id=task_id,
            states=encode_words(task_pb2.TaskState, state, "state"),
            reasons=encode_words(common_pb2.FailureReason, reason, "reason"),
            user=user,
            label=label,
            order_by=order_by,
            include_details=details,
            **_period(since, until),
        )
        for page in self._pages("TaskService/ListTasks", request, tasks_pb.ListTasksResponse):
            yield from map(decode_task, page.tasks)

    def nodes(self, *, state: str | Iterable[str] = (), rack: str = "") -> Iterator[Node]:
        """Yields the nodes, ordered by name."""
        request = nodes_pb.ListNodesRequest(states=encode_words(nodes_pb.NodeState, state, "state"), rack=rack)
        for page in self._pages("NodeService/ListNodes", request, nodes_pb.ListNodesResponse):
            yield from map(decode_node, page.nodes)

    def drain_nodes(
        self,
        *nodes: str,
        rack: str | None = None,
        all: bool = False,
        reason: str = "",
        deadline: Time | None = None,
        at: datetime | None = None,
        duration: Time | None = None,
    ) -> int:
        """Drains nodes, or plans a maintenance window with `at` and `duration`. Returns the number of their tasks."""
        request = nodes_pb.DrainNodesRequest(
            nodes=nodes,
            racks=[] if rack is None else [rack],
            all=all,
            reason=reason,
            deadline=None if deadline is None else spec.duration(deadline, "deadline"),
            start_time=None if at is None else spec.timestamp(at),
            duration=None if duration is None else spec.duration(duration, "duration"),
        )
        return self._connection.call("NodeService/DrainNodes", request, nodes_pb.DrainNodesResponse).running_task_count

    def resume_nodes(
        self,
        *nodes: str,
        rack: str | None = None,
        all: bool = False,
        cancel_windows: bool = False,
        at: datetime | None = None,
    ) -> int:
        """Resumes nodes, or cancels their windows: all, or those that include `at`. Returns how many have changed."""
        request = nodes_pb.ResumeNodesRequest(
            nodes=nodes,
            racks=[] if rack is None else [rack],
            all=all,
            cancel_windows=cancel_windows,
            window_time=None if at is None else spec.timestamp(at),
        )
        return self._connection.call("NodeService/ResumeNodes", request, nodes_pb.ResumeNodesResponse).resumed_count

    def data_sets(self) -> Iterator[DataSet]:
        """Yields the directories that nodes share, ordered by name."""
        request = nodes_pb.ListDataSetsRequest()
        for page in self._pages("NodeService/ListDataSets", request, nodes_pb.ListDataSetsResponse):
            yield from map(decode_data_set, page.data_sets)

    def data_copies(self, name: str) -> Iterator[DataCopy]:
        """Yields the nodes that have a share, or a path such as `models:v1`."""
        share, _, path = name.partition(":")
        request = nodes_pb.LocateDataRequest(data_set=share, path=path)
        response = self._connection.call("NodeService/LocateData", request, nodes_pb.LocateDataResponse)
        yield from map(decode_data_copy, response.copies)

    # Control.

    def cancel(self, *targets: Target) -> int:
        """Cancels jobs or tasks, and returns the number of affected tasks. Running tasks get their grace period."""
        return self._change("CancelTasks", tasks_pb.CancelTasksRequest(), targets)

    def retry(
        self, *targets: Target, cancelled: bool = False, completed: bool = False, **amounts: Unpack[Resize]
    ) -> int:
        """Runs failed tasks again, and optionally cancelled and completed ones. Returns their number.

        Amounts such as `memory="8GiB"` apply to all of them, except those that never ran because of a dependency.
        """
        request = tasks_pb.RetryTasksRequest(change=encode_change(amounts))
        request.include_cancelled, request.include_completed = cancelled, completed
        return self._change("RetryTasks", request, targets)

    def resize(self, target: Target, **amounts: Unpack[Resize]) -> int:
        """Sets the resources or the time limit of pending and running tasks, and returns their number."""
        request = tasks_pb.ResizeTasksRequest(change=encode_change(amounts))
        request.selector.job_id, request.selector.task_id = spec.split(target)
        return self._connection.call("TaskService/ResizeTasks", request, tasks_pb.ResizeTasksResponse).changed_count

    def hold(self, *targets: Target) -> int:
        """Keeps pending tasks from starting, and returns their number."""
        return self._change("HoldTasks", tasks_pb.HoldTasksRequest(), targets)

    def release(self, *targets: Target) -> int:
        """Lets held tasks start, and returns their number."""
        return self._change("ReleaseTasks", tasks_pb.ReleaseTasksRequest(), targets)

    def requeue(self, *targets: Target) -> int:
        """Stops running tasks, queues them again without using a retry, and returns their number."""
        return self._change("RequeueTasks", tasks_pb.RequeueTasksRequest(), targets)

    def signal(self, signal: str | int, *targets: Target, to: Literal["command", "steps", "all"] = "command") -> int:
        """Sends a signal such as `"USR1"` to running tasks, and returns their number."""
        request = tasks_pb.SignalTasksRequest(signal=str(signal), target=encode_word(tasks_pb.SignalTarget, to, "to"))
        return self._change("SignalTasks", request, targets)

    def set_priority(self, *targets: Target, priority: int) -> int:
        """Changes the priority of tasks that haven't ended, and returns their number."""
        return self._change("UpdateTasks", tasks_pb.UpdateTasksRequest(priority=priority), targets)

    def delete(self, job: Target, *, forget: bool = False) -> None:
        """Deletes the output and files of an ended job on all nodes. With `forget`, it also leaves the lists."""
        request = jobs_pb.DeleteJobRequest(job_id=_job_id(job), forget=forget)
        self._connection.call("JobService/DeleteJob", request, job_pb2.Job)

    def set_secret(self, name: str, value: str) -> None:
        """Stores a value of up to 16 KiB, or replaces it. Your tasks get it as a variable with `secrets=[name]`."""
        self._connection.call("JobService/SetSecret", jobs_pb.SetSecretRequest(name=name, value=value), jobs_pb.Secret)

    def secrets(self) -> list[str]:
        """Returns the sorted names of your secrets. No method returns their values."""
        request = jobs_pb.ListSecretsRequest()
        response = self._connection.call("JobService/ListSecrets", request, jobs_pb.ListSecretsResponse)
        return [secret.name for secret in response.secrets]

    def remove_secret(self, name: str) -> None:
        """Removes a secret. Pending tasks that need it fail at their start."""
        self._connection.call("JobService/DeleteSecret", jobs_pb.DeleteSecretRequest(name=name), jobs_pb.Secret)

    def channels(self) -> list[str]:
        """Returns the names of the channels for `notify_channel`."""
        request = channel_pb2.ListChannelsRequest()
        response = self._connection.call("JobService/ListChannels", request, channel_pb2.ListChannelsResponse)
        return [channel.name for channel in response.channels]

    def set_channel(
        self,
        name: str,
        *,
        mail: str | Sequence[str] = (),
        webhook: str = "",
        subscribe: str | Sequence[str] | None = None,
        to: str | Sequence[str] | None = None,
        sender: str | None = None,
        rate_limit: int | None = None,
        page_url: str | None = None,
    ) -> None:
        """Adds or changes a channel, as `reeve channels set` does. An empty value clears a setting."""
        request = channel_pb2.SetChannelRequest(
            name=name, webhook_url=webhook, sender=sender, rate_limit=rate_limit, page_url=page_url
        )
        request.mail_domains.extend(split_words(mail))
        request.recipients.extend(split_words(to))
        request.subscriptions.extend(encode_words(channel_pb2.MessageEvent, split_words(subscribe), "subscribe"))
        given = {"subscriptions": subscribe, "recipients": to, "sender": sender, "page_url": page_url}
        request.reset_fields.extend(field for field, value in given.items() if value is not None and not value)
        self._connection.call("JobService/SetChannel", request, channel_pb2.Channel)

    def remove_channel(self, name: str) -> None:
        """Removes a channel. Its pending messages fail. You must be an operator."""
        request = channel_pb2.DeleteChannelRequest(name=name)
        self._connection.call("JobService/DeleteChannel", request, channel_pb2.DeleteChannelResponse)

    def test_channel(self, name: str, to: str | Sequence[str] = ()) -> Message:
        """Sends a test message, and returns it when it was sent or has failed."""
        request = channel_pb2.TestChannelRequest(name=name, recipients=split_words(to))
        number = self._connection.call("JobService/TestChannel", request, channel_pb2.TestChannelResponse).message_id
        while (message := self._messages(message_id=number)[0]).state == "pending":
            time.sleep(0.1)
        return message

    def messages(self, job: Target | None = None) -> list[Message]:
        """Returns your 200 newest messages, or those about a job."""
        return self._messages(job_id="" if job is None else spec.split(job)[0])

    def _messages(self, **fields: Any) -> list[Message]:
        request = channel_pb2.ListMessagesRequest(**fields)
        response = self._connection.call("JobService/ListMessages", request, channel_pb2.ListMessagesResponse)
        return [decode_message(row) for row in response.messages]

    # Schedules.

    def set_schedule(
        self, schedule: str, cron: Cron | str, work: Command | Sequence[TaskSpec], **settings: Unpack[JobSettings]
    ) -> Schedule:
        """Submits a command, or up to 1,000 tasks and arrays, at recurring times. Replaces a schedule with this name."""
        return self._schedule("Set", encode_schedule(schedule, cron, self._job_request(work, settings)))

    def _job_request(self, work: Command | Sequence[TaskSpec], settings: JobSettings) -> jobs_pb.CreateJobRequest:
        tasks = [task for task in work if isinstance(task, TaskSpec)]
        if len(tasks) < len(work):
            tasks = [submission.single_task(cast(Command, work), ())[1]]
        _, job = submission.create_job(self._connection, tasks, spec.given(settings))
        if not isinstance(job, jobs_pb.CreateJobRequest):
            raise ReeveError("too-large", f"the job has {len(tasks)} tasks", "work", "use arrays, or a job file")
        return job

    def set_schedule_file(
        self,
        name: str,
        cron: Cron | str,
        path: FilePath,
        *,
        role: str | None = None,
        upload: FilePath | None = None,
        params: Mapping[str, object] | None = None,
        env: Mapping[str, object] | None = None,
        secrets: Sequence[str] | None = None,
    ) -> Schedule:
        """Like `set_schedule` for a job file, with the options of `submit_file`. The file is read only now."""
        options = spec.encode_file_options(params or {}, (), {"env": env, "secrets": secrets})
        job = self._file_request(path, "", role, upload, options)
        return self._schedule("Set", encode_schedule(name, cron, job))

    def schedules(self) -> list[Schedule]:
        """Lists your schedules, each with its next time and its last run. Operators get those of all users."""
        pages = self._pages("JobService/ListSchedules", jobs_pb.ListSchedulesRequest(), jobs_pb.ListSchedulesResponse)
        return [decode_schedule(row) for page in pages for row in page.schedules]

    def schedule(self, name: str) -> Schedule:
        """Returns a schedule with its next 5 times and its last 20 runs."""
        return self._schedule("Get", jobs_pb.ScheduleRequest(name=name))

    def pause_schedule(self, name: str) -> Schedule:
        """Skips the runs of a schedule until you resume it. Its jobs continue."""
        return self._schedule("Pause", jobs_pb.ScheduleRequest(name=name))

    def resume_schedule(self, name: str) -> Schedule:
        """Lets a paused schedule continue with its next planned time."""
        return self._schedule("Resume", jobs_pb.ScheduleRequest(name=name))

    def run_schedule(self, name: str) -> Job:
        """Submits the job of a schedule now. If the run would be skipped, you get the code `conflict`."""
        request = jobs_pb.ScheduleRequest(name=name)
        return decode_job(self._connection.call("JobService/RunSchedule", request, job_pb2.Job))

    def remove_schedule(self, name: str) -> None:
        """Removes a schedule. Its jobs continue."""
        request = jobs_pb.ScheduleRequest(name=name)
        self._connection.call("JobService/DeleteSchedule", request, jobs_pb.DeleteScheduleResponse)

    def _schedule(self, verb: str, request: Any) -> Schedule:
        return decode_schedule(self._connection.call(f"JobService/{verb}Schedule", request, jobs_pb.Schedule))

    def _file_request(
        self, path: FilePath, id: str, role: str | None, upload: FilePath | None, options: jobs_pb.JobFileOptions
    ) -> jobs_pb.CreateJobRequest:
        text = Path(path).read_bytes().decode()
        uploads = [] if upload is None else send_directory(self._connection, upload, text.encode())
        request = submission.create_job_from_file(text, id, uploads)
        request.file_options.CopyFrom(options)
        request.file_options.role = role or ""
        return request

    def _change(self, method: str, request: Any, targets: Iterable[Target]) -> int:
        request.selectors.extend(
            tasks_pb.TaskSelector(job_id=job, task_id=task) for job, task in map(spec.split, targets)
        )
        if not request.selectors:
            return 0
        return self._connection.call(f"TaskService/{method}", request, tasks_pb.ChangeTasksResponse).changed_count

    def _pages(self, method: str, request: Any, kind: type[_Page]) -> Iterator[_Page]:
        while True:
            page = self._connection.call(method, request, kind)
            yield page
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    def _one_task(self, target: Target) -> dict[str, Any]:
        job_id, task_id = spec.split(target)
        if not task_id:
            request = tasks_pb.ListTasksRequest(job_id=job_id, page_size=2)
            found = self._connection.call("TaskService/ListTasks", request, tasks_pb.ListTasksResponse).tasks
            if not found:
                raise ReeveError("not-found", f'job "{job_id}" has no tasks')
            task_id = found[0].task_id
            if len(found) > 1:
                raise ReeveError(
                    "invalid", f'job "{job_id}" has several tasks', hint=f'pass one, such as "{job_id}/{task_id}"'
                )
        return {"job_id": job_id, "task_id": task_id}

    def _log_chunks(
        self, task: Target, stream: LogStream | None, tail: int, reader: LogReader, *, follow: bool
    ) -> Iterator[tasks_pb.StreamLogsResponse]:
        ids = self._one_task(task)
        kind = encode_word(tasks_pb.LogStream, stream, "stream") if stream else None

        def request() -> tasks_pb.StreamLogsRequest:
            # With a tail, a repeated call would skip the lines that were written during the outage.
            lines = 0 if follow and reader.has_begun else tail
            return tasks_pb.StreamLogsRequest(**ids, stream=kind, follow=follow, tail_lines=lines)

        return self._connection.stream("TaskService/StreamLogs", request, tasks_pb.StreamLogsResponse, is_long=follow)


def _report_repeats(job: Job) -> Job:
    if count := job.requeues + job.lost_output_repeats + job.changed_input_repeats:
        log.warning("tasks ran again job=%s count=%d", job.id, count)
    return job


def _job_id(target: Target) -> str:
    job_id, task_id = spec.split(target)
    if task_id:
        raise ReeveError("invalid", f'expected a job, but got the task "{target}"', hint=f'pass "{job_id}"')
    return job_id


def _seconds(time: Time | None, field: str) -> float:
    return math.inf if time is None else quantity.micros(time, field) / 1e6


def _period(since: datetime | None, until: datetime | None) -> dict[str, Any]:
    return {"since": since and spec.timestamp(since), "until": until and spec.timestamp(until)}
