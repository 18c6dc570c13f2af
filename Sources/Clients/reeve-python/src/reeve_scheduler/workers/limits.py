"""Lets adapters wait at those limits of their user that pass with time."""

import asyncio
import logging
import os
import re
import time
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TypeVar

from .. import quantity
from ..client.client import Client
from ..client.spec import FilePath
from ..client.upload_choice import Choice
from ..cluster import Cluster
from ..errors import ReeveError, SessionEnded

T = TypeVar("T")

log = logging.getLogger("reeve")

_PAUSE_SECONDS_MIN, _PAUSE_SECONDS_MAX = 0.2, 30
_OUTAGE_PAUSE_SECONDS = 2
# Two programs may wait for each other's end. This time outlasts the hour in which uploads count.
_WAIT_SECONDS_MAX = 65 * 60
# Another job may just have ended, or be between two tasks.
_IDLE_CHECKS_MAX = 5


def is_temporary(error: ReeveError) -> bool:
    """Whether the request of a framework has failed because of an outage."""
    return error.code == "unavailable" and not isinstance(error, SessionEnded)


class LimitWait:
    """Decides whether and when to repeat one rejected request.

    Args:
        job_id: The job that the request adds to. Its tasks count towards the stored bytes until it ends.
        upload: The directory that the request sends.
        warn: Gets the reason for the wait, once.
    """

    def __init__(
        self,
        cluster: Cluster,
        job_id: str = "",
        *,
        upload: FilePath | None = None,
        warn: Callable[[str], None] = log.warning,
    ) -> None:
        self._cluster, self._upload, self._warn = cluster, upload, warn
        self._own_jobs = {job_id, os.environ.get("REEVE_JOB_ID")}
        self._began: float | None = None
        self._idle_checks = 0

    def pause_after(self, error: ReeveError) -> float:
        """Returns the seconds until the next try. Raises `error` if waiting can't help."""
        waited = 0 if self._began is None else time.monotonic() - self._began
        if not self._can_pass(error, waited):
            raise error
        if self._began is None:
            self._began = time.monotonic()
            self._warn(f"waiting at a limit: {error.message}")
        return min(max(waited / 10, _PAUSE_SECONDS_MIN), _PAUSE_SECONDS_MAX)

    async def sleep_after(self, error: ReeveError) -> None:
        """Sleeps until the next try. Raises `error` if waiting can't help."""
        try:
            pause = await asyncio.to_thread(self.pause_after, error)
        except RuntimeError:
            # No thread starts while the program exits.
            pause = self.pause_after(error)
        await asyncio.sleep(pause)

    def call(self, request: Callable[[], T]) -> T:
        """Repeats a request until it is accepted. Raises its `ReeveError` if waiting can't help."""
        while True:
            try:
                return request()
            except ReeveError as error:
                time.sleep(self.pause_after(error))

    async def repeat(self, request: Callable[[], Awaitable[T]]) -> T:
        """Like `call`, for a request of a framework. It also outlasts the outage of a rack."""
        while True:
            try:
                return await request()
            except SessionEnded:
                raise
            except ReeveError as error:
                if is_temporary(error):
                    log.warning("request rejected, retrying error=%r", error.message)
                    await asyncio.sleep(_OUTAGE_PAUSE_SECONDS)
                else:
                    await self.sleep_after(error)

    def _can_pass(self, error: ReeveError, waited: float) -> bool:
        if error.code != "denied":
            return error.code == "rate-limited"
        # The master advises to wait only if the request alone is within the limit.
        if error.hint.startswith("wait for tasks"):
            return True
        if waited > _WAIT_SECONDS_MAX:
            return False
        if self._upload and (limit := re.search(r"limited to (\S+B) of uploads", error.message)):
            return sum(Choice(Path(self._upload).resolve()).sizes.values()) < quantity.size(limit[1], "upload")
        needs_end_of_job = error.hint.startswith("wait for jobs") or error.message.endswith(" frameworks")
        if needs_end_of_job and (user := re.match('user "(.+?)" ', error.message)):
            self._idle_checks = 0 if self._has_other_work(user[1]) else self._idle_checks + 1
            return self._idle_checks < _IDLE_CHECKS_MAX
        return False

    def _has_other_work(self, user: str) -> bool:
        try:
            with Client(self._cluster, connect_timeout=0) as client:
                jobs = client.jobs(state=["pending", "running"], user=user)
                return any(job.counts.pending + job.counts.running for job in jobs if job.id not in self._own_jobs)
        except ReeveError as error:
            return error.code == "unavailable"
