"""Recurring jobs, as in `reeve schedules`."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Literal

from .. import quantity
from .._api import job_service_pb2 as pb
from .spec import Time
from .status import encode_word


@dataclass(frozen=True, slots=True)
class Cron:
    """The times of a schedule, such as `Cron("0 2 * * *", zone="Europe/Berlin")`.

    With `None`, an existing schedule keeps its setting. A new one gets UTC, "skip" and "unlimited".
    """

    line: str
    zone: str | None = None
    overlap: Literal["skip", "queue", "replace"] | None = None
    """The fate of a run while the last one hasn't ended."""
    catch_up: Time | None = None
    """After an outage, the latest missed run starts, unless it is older than this."""


@dataclass(frozen=True, slots=True)
class ScheduleRun:
    """The record of a planned time, or of all up to `last_planned`."""

    planned: datetime
    last_planned: datetime
    outcome: str
    """One of submitted, skipped, missed and rejected."""
    job_id: str | None
    reason: str
    manual: bool


@dataclass(frozen=True, slots=True)
class Schedule:
    """A recurring job. Its newest run comes first."""

    name: str
    user: str
    cron: Cron
    paused: bool
    next_times: tuple[datetime, ...]
    runs: tuple[ScheduleRun, ...]


def encode_schedule(name: str, cron: Cron | str, job: pb.CreateJobRequest) -> pb.SetScheduleRequest:
    """Returns the request that sets a schedule."""
    cron = Cron(cron) if isinstance(cron, str) else cron
    overlap = None if cron.overlap is None else encode_word(pb.ScheduleOverlap, cron.overlap, "overlap")
    request = pb.SetScheduleRequest(name=name, cron=cron.line, time_zone=cron.zone, overlap=overlap, job=job)
    if cron.catch_up == "unlimited":
        request.catch_up.SetInParent()
    elif cron.catch_up is not None:
        # Zero would mean no limit, while the master rejects a microsecond.
        request.catch_up.FromMicroseconds(quantity.micros(cron.catch_up, "catch_up") or 1)
    return request


def decode_schedule(row: pb.Schedule) -> Schedule:
    """Converts a message of the API."""
    time = datetime.fromisoformat
    catch_up: timedelta | None = row.catch_up.ToTimedelta() if row.HasField("catch_up") else None
    overlaps: dict[int, Literal["queue", "replace"]] = {
        pb.SCHEDULE_OVERLAP_QUEUE: "queue",
        pb.SCHEDULE_OVERLAP_REPLACE: "replace",
    }
    runs = []
    for run in row.runs:
        outcome = pb.RunOutcome.Name(run.outcome).removeprefix("RUN_OUTCOME_").lower()
        times = time(run.planned), time(run.last_planned or run.planned)
        runs.append(ScheduleRun(*times, outcome, run.job_id or None, run.reason, run.manual))
    cron = Cron(row.cron, row.time_zone, overlaps.get(row.overlap) or "skip", catch_up)
    return Schedule(row.name, row.user, cron, row.paused, tuple(map(time, row.next_times)), tuple(runs))
