"""Builds the requests that create jobs. Each has a request ID, so that a repeated call creates only one job."""

import os
import re
from collections.abc import Iterable, Sequence
from typing import Any

from google.protobuf.message import Message

from .._api import job_pb2
from .._api import job_service_pb2 as pb
from ..errors import ReeveError
from . import local_files, spec
from .connection import Connection
from .messages import encode_notify
from .spec import Command, Dependencies, TaskSpec
from .upload import send_directory

# Larger jobs are sent as a stream, because one message is limited to 64 MiB.
_TASKS_PER_MESSAGE = 1_000
_JOB_FIELDS = ("name", "labels", "role", "comment", "singleton", "hold", "allow_pending", "max_failures", "open")
# After other options than -m, only a suffix tells a script from the value of the option.
_SCRIPT = re.compile(
    r"(python\S*|sh|bash|Rscript|julia|node|perl|ruby) ((-\S+ )*-m |(-\S+ )+(?=\S+\.(py|sh|R|jl|js|pl|rb)( |$)))?"
    r"([^\s?]*/)?(?P<name>[A-Za-z][\w.-]*)( |$)"
)


def single_task(
    command: Command,
    after: Dependencies,
    **array: Any,
) -> tuple[str, TaskSpec]:
    """Returns the only task or array of a job, and its ID, which is the name of its program or script."""
    words = command.split() if isinstance(command, str) else command
    program = os.path.basename(str(words[0])) if words else ""
    if script := _SCRIPT.match(" ".join([program, *(str(word).replace(" ", "?") for word in words[1:8])])):
        program = script["name"]
    name = program if re.fullmatch(r"[A-Za-z][A-Za-z0-9_.-]{0,63}", program) else "task"
    others = spec.other_jobs(after)
    return name, TaskSpec(name, command, after=others, **array)


def prepare_tasks(
    connection: Connection, tasks: Iterable[TaskSpec], settings: dict[str, Any]
) -> tuple[job_pb2.TaskSpec, list[job_pb2.TaskSpec]]:
    """Returns the messages for the defaults and the tasks, and sends the directory of the setting `upload`."""
    if (upload := settings.pop("upload", None)) is None:
        return spec.encode_tasks(tasks, settings)
    if "directory" in settings or not settings.setdefault("sandbox", True):
        raise ReeveError("invalid", "tasks start in the uploaded copy", "upload", "remove directory and sandbox")
    defaults, messages = spec.encode_tasks(tasks, settings)
    if not messages:
        raise ReeveError("invalid", "no task would get the files", "upload", "pass it together with tasks")
    defaults.uploads.extend(send_directory(connection, upload))
    return defaults, messages


def encode_resume(resume: spec.Target | spec.Resume | None) -> job_pb2.ResumeOptions | None:
    """Converts the setting `resume`."""
    if resume is None:
        return None
    options = resume if isinstance(resume, spec.Resume) else spec.Resume(resume)
    rerun = [options.rerun] if isinstance(options.rerun, str) else options.rerun
    return job_pb2.ResumeOptions(job_id=str(options.job), rerun=rerun, dry_run=options.dry_run)


def create_job(
    connection: Connection, tasks: Iterable[TaskSpec], settings: dict[str, Any], *, records_files: bool = True
) -> tuple[str, Message | Sequence[Message]]:
    """Returns the method to call, and its request or requests."""
    job_id = settings.pop("id", "")
    resume = encode_resume(settings.pop("resume", None))
    own = {key: settings.pop(key) for key in _JOB_FIELDS if key in settings}
    own["notify"] = encode_notify(*(settings.pop(key, None) for key in ("notify", "notify_channel", "notify_to")))
    defaults, messages = prepare_tasks(connection, tasks, settings)
    job = job_pb2.JobSpec(defaults=defaults, tasks=messages[:_TASKS_PER_MESSAGE], **own)
    if records_files and not job.open:
        effort = local_files.THOROUGH if resume else local_files.BRIEF
        job.local_files.CopyFrom(local_files.of_tasks(defaults, messages, effort))
    if len(messages) <= _TASKS_PER_MESSAGE:
        request = pb.CreateJobRequest(spec=job, job_id=job_id, resume=resume)
        return "JobService/CreateJob", request
    requests = [pb.CreateJobFromStreamRequest(spec=job, job_id=job_id, resume=resume)]
    requests += [
        pb.CreateJobFromStreamRequest(tasks=messages[start : start + _TASKS_PER_MESSAGE])
        for start in range(_TASKS_PER_MESSAGE, len(messages), _TASKS_PER_MESSAGE)
    ]
    requests[-1].last = True
    return "JobService/CreateJobFromStream", requests


def create_job_from_file(text: str, job_id: str, uploads: list[str]) -> pb.CreateJobRequest:
    """Returns the request for a job file, with the directory and variables of this process."""
    submitter = pb.Submitter(
        directory=os.getcwd(), env=spec.inherited_environment(), umask=spec.inherited_umask(), uploads=uploads
    )
    return pb.CreateJobRequest(job_file=text, job_id=job_id, submitter=submitter)
