"""A framework's session with a cluster's master."""

import asyncio
import contextlib
import itertools
import logging
import random
import secrets
import time
from collections.abc import AsyncIterator, Iterable, Sequence
from dataclasses import replace
from types import TracebackType
from typing import Literal, NoReturn, Self

from . import wire
from ._api import framework_service_pb2 as pb
from ._api import job_pb2
from .acknowledgements import Acknowledgements
from .client.spec import TaskSpec, duration, encode_framework_task, texts
from .client.status import encode_word
from .cluster import Cluster
from .demands import DemandLog
from .errors import FrameworkGone, ReeveError, SessionEnded, reword_hint
from .mailbox import Mailbox
from .masters import Masters
from .model import Demand, FileLocation, InverseOffer, Offer, Update
from .stream import Stream

log = logging.getLogger("reeve")

FinalState = Literal["completed", "failed", "cancelled"]

# Acknowledgements are collected for this many seconds.
_ACKNOWLEDGE_DELAY = 0.02
# Seconds between connections. A stream that outlasts the longest pause resets the back-off.
_BACKOFF_FIRST, _BACKOFF_LONGEST = 0.1, 5.0
# The time for the last acknowledgements to arrive. Without them the updates are repeated.
_LEAVE_SECONDS_MAX = 1.0


class Framework:
    """A scheduler of your own. It demands resources, receives offers and accepts them with tasks.

        async with Framework(name="render", failover="1m") as framework:
            await framework.demand([Demand(Resources(cpus=1, memory="512MiB"), count=10)])
            async for offers in framework.offers():
                await framework.accept(offers, [TaskSpec("frame-1", ["render", "1"])])

    Args:
        id: A process that subscribes with the same ID takes over the tasks (default: random).
            If that framework has ended, a new one starts.
        failover: The time for which tasks continue without a connection: seconds, or a text such as "1m".
        answer_time: How long you keep an offer while others wait (default: one second, and more after late accepts).
        cluster: A `Cluster`, or the name of one (default: the one that the command line uses).
        connect_timeout: The seconds to wait for the first connection.

    If the connection breaks, the framework reconnects and repeats its demand and all unanswered requests.
    All methods raise `ReeveError`. They raise `SessionEnded` if the master has ended the session permanently.
    """

    def __init__(
        self,
        id: str | None = None,
        *,
        name: str = "",
        role: str = "",
        failover: float | str = 0,
        answer_time: float | str = 0,
        cluster: Cluster | str | None = None,
        connect_timeout: float = 30,
    ) -> None:
        self.id = id or f"framework-{secrets.token_hex(5)}"
        self.job_id = ""
        """The job that holds the tasks, once subscribed. It equals `id`, unless an earlier framework had that ID."""
        self.connected = False
        """Whether the framework is subscribed at a master now."""
        self.resumed = False
        """Whether an earlier process has started this framework."""
        self._cluster = cluster if isinstance(cluster, Cluster) else Cluster.find(name=cluster)
        self._connect_timeout = connect_timeout
        self._subscribe = pb.Subscribe(
            framework_id=self.id, display_name=name, role=role, failover_timeout=duration(failover, "failover")
        )
        self._subscribe.answer_time.CopyFrom(duration(answer_time, "answer_time"))
        # Heartbeats need the global lock, but gRPC answers pings without it.
        self._subscribe.pings = True
        self._stream = Stream()
        self._subscribed = asyncio.Event()
        self._leaving = False
        self._tearing_down = False
        self._ended: Exception | None = None
        self._last_error: ReeveError | None = None
        self._serials = itertools.count(1)
        self._demands = DemandLog()
        self._progress: job_pb2.JobProgress | None = None
        self._unanswered: dict[int, tuple[pb.OpenSessionRequest, asyncio.Future[pb.SessionReply]]] = {}
        self._offers: Mailbox[int, Offer] = Mailbox()
        self._inverse_offers: Mailbox[tuple[str, ...], InverseOffer] = Mailbox()
        self._updates: Mailbox[str, tuple[Update, Stream]] = Mailbox()
        self._acknowledgements = Acknowledgements()

    async def __aenter__(self) -> Self:
        self._running = asyncio.create_task(self._run())
        try:
            async with asyncio.timeout(self._connect_timeout):
                await self._subscribed.wait()
        except TimeoutError:
            await self._stop()
            raise self._last_error or ReeveError("unavailable", "the master didn't answer") from None
        except BaseException:
            await self._stop()
            raise
        if self._ended:
            raise self._ended
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        """Disconnects. The tasks continue for the fail-over time."""
        self._leaving = True
        self._flush_acknowledgements()
        self._stream.finish()
        await asyncio.wait([self._running], timeout=_LEAVE_SECONDS_MAX)
        await self._stop()

    async def demand(self, demands: Iterable[Demand]) -> None:
        """Replaces the demand for further slices. If the master rejects it, the old demand stays.

        Accepted slices are subtracted automatically. An empty list stops the offers.
        """
        message = wire.demand(demands)
        serial = next(self._serials)
        self._demands.demands[serial] = message
        await self._request(pb.OpenSessionRequest(set_demand=message), serial)

    async def offers(self) -> AsyncIterator[list[Offer]]:
        """Yields the offers that have arrived since the last step and are still valid.

        An offer becomes invalid if it expires, is rescinded or the connection breaks. `accept` then raises `ReeveError`.
        """
        while await self._offers.wait():
            now, offers = time.monotonic(), self._offers.take()
            if valid := [offer for offer in offers if offer.expires > now]:
                yield valid
            else:
                # The offer has ended, but this answer ends the pause for frameworks that don't answer.
                decline = pb.DeclineOffers(offer_ids=[offers[-1].id])
                self._stream.send(pb.OpenSessionRequest(serial=next(self._serials), decline=decline))

    async def inverse_offers(self) -> AsyncIterator[InverseOffer]:
        """Yields announcements that tasks are going to be stopped. A task can be announced more than once.

        Move their work elsewhere and `kill` them. Otherwise they are stopped at the deadline, and become pending.
        If the reason goes away, you get the announcement again, with `rescinded`.
        """
        while await self._inverse_offers.wait():
            key, offer = self._inverse_offers.first()
            self._inverse_offers.remove(key)
            yield offer

    async def accept(self, offers: Iterable[Offer], tasks: Sequence[TaskSpec], *, request_id: str | None = None) -> int:
        """Starts tasks in the slices of offers of one rack, and returns their number. This uses up the offers.

        Unlike with `Client`, the tasks inherit nothing from this process: by default, they run in their sandboxes. They start
        at once, so they can't have dependencies, a begin time or rules for their placement. Each of `cpus`, `memory`,
        `disk`, `gpus` and `resources` defaults to the value of one slice.

        `request_id` identifies the request (default: random). A repeat with the same ID gets the first answer, also with
        other offers. If you must not lose tasks, store the ID and the tasks before you accept.

        If this raises `ReeveError`, no task was created and valid offers stay open.
        """
        offers = list(offers)
        message = pb.AcceptOffers(
            offer_ids=[offer.id for offer in offers],
            tasks=[encode_framework_task(task) for task in tasks],
            request_id=request_id or secrets.token_hex(8),
        )
        serial = next(self._serials)
        self._demands.accepts[serial] = offers
        reply = await self._request(pb.OpenSessionRequest(accept=message), serial)
        return reply.count

    async def decline(self, offers: Iterable[Offer], duration: float | str = 0) -> None:
        """Returns offers, and ignores ended ones. Each decline delays the next offers more, until you raise the demand.

        For `duration`, a pinned demand gets only other nodes, and any other demand gets no offers.
        """
        await self._request(pb.OpenSessionRequest(decline=wire.decline(offers, duration)))

    async def kill(self, tasks: Iterable[str]) -> int:
        """Kills tasks, and returns how many it affected. For each of the others you get an update."""
        tasks = texts(tasks)
        self._acknowledgements.forget(tasks)
        reply = await self._request(pb.OpenSessionRequest(kill=pb.KillTasks(task_ids=tasks)))
        return reply.count

    async def updates(self) -> AsyncIterator[Update]:
        """Yields the changes of tasks, at least once each. If a task changes quickly, you may get only its latest state.

        An update is acknowledged when your loop asks for the next one. If the loop raises an exception, the update is repeated.
        """
        while await self._updates.wait():
            task, (update, stream) = self._updates.first()
            yield update
            if self._updates.get(task) == (update, stream):
                self._updates.remove(task)
            self._acknowledge(update, stream)

    async def reconcile(self, tasks: Iterable[str] = ()) -> None:
        """Requests updates of these tasks (default: all whose end you haven't acknowledged).

        The framework does this for all tasks after each reconnection.
        """
        tasks = texts(tasks)
        self._acknowledgements.forget(tasks)
        await self._request(pb.OpenSessionRequest(reconcile=pb.ReconcileTasks(task_ids=tasks)))

    async def send(self, task: str, data: bytes) -> None:
        """Sends a message to a task, which reads it as a line of the file `REEVE_MESSAGES`.

        A message has at most 64 KiB and no newline. It is lost if the task has ended or its node is unreachable.
        If the connection breaks, it may arrive twice.
        """
        await self._request(pb.OpenSessionRequest(send_message=pb.SendTaskMessage(task_id=task, line=data)))

    async def locate(self, inputs: Iterable[str]) -> list[FileLocation]:
        """Returns the nodes that have each of 1 to 1,000 files. Name them like the `inputs` of a task."""
        reply = await self._request(pb.OpenSessionRequest(locate=pb.LocateFiles(inputs=texts(inputs))))
        return [wire.location(each) for each in reply.locations]

    async def set_progress(
        self, unit: str, *, total: int, running: int = 0, completed: int = 0, failed: int = 0
    ) -> None:
        """Replaces the progress that `reeve ps` shows. `unit` is a plural in lower case, such as "frames"."""
        progress = job_pb2.JobProgress(unit=unit, total=total, running=running, completed=completed, failed=failed)
        await self._request(pb.OpenSessionRequest(set_progress=progress))
        self._progress = progress

    async def tear_down(self, state: FinalState | None = None) -> None:
        """Ends the framework and kills its tasks. Its job gets `state` (default: completed, unless a task has failed)."""
        message = pb.TearDown(state=encode_word(job_pb2.JobState, state, "state") if state else None)
        self._tearing_down = True
        # The master may end the stream in place of a reply.
        with contextlib.suppress(SessionEnded):
            await self._request(pb.OpenSessionRequest(tear_down=message))
        self._end(None)
        await self._stop()

    # The session.

    async def _run(self) -> None:
        backoff = _BACKOFF_FIRST
        masters = Masters(self._cluster)
        while True:
            began = time.monotonic()
            try:
                await self._connect(masters)
            except ReeveError as error:
                if self._leaving:
                    return
                if isinstance(error, SessionEnded):
                    return self._end(None if self._tearing_down else error)
                address = ",".join(masters.addresses)
                # Warn once per outage, because the next tries fail for the same reason.
                level = logging.WARNING if self.connected else logging.INFO
                log.log(level, "connection failed address=%s error=%r", address, error.message)
                self._last_error = ReeveError(error.code, f"{address}: {error.message}", error.field, error.hint)
            except Exception as error:
                self._end(error)
                raise
            self._lapse()
            if time.monotonic() - began > _BACKOFF_LONGEST:
                backoff = _BACKOFF_FIRST
            await asyncio.sleep(backoff * random.uniform(0.5, 1))
            backoff = min(backoff * 2, _BACKOFF_LONGEST)

    async def _connect(self, masters: Masters) -> NoReturn:
        self._stream = Stream()
        self._stream.send(pb.OpenSessionRequest(subscribe=self._subscribe))
        await self._stream.run(self._cluster, masters, self._receive)

    def _receive(self, message: pb.OpenSessionResponse) -> None:
        match message.WhichOneof("event"):
            case "subscribed":
                self._begin(message.subscribed)
            case "offers":
                for offer in map(wire.offer, message.offers.offers):
                    self._offers.put(offer.id, offer)
            case "rescinded":
                for id in message.rescinded.offer_ids:
                    if unread := self._offers.get(id):
                        self._offers.put(id, replace(unread, expires=0))
            case "inverse_offers":
                for inverse in map(wire.inverse_offer, message.inverse_offers.offers):
                    key = (inverse.node, *inverse.tasks)
                    self._inverse_offers.remove(key)  # The newest announcement must come last.
                    self._inverse_offers.put(key, inverse)
            case "updates":
                for update in map(wire.update, message.updates.updates):
                    self._take_in(update)
            case "reply":
                self._answer(message.reply)

    def _begin(self, subscribed: pb.Subscribed) -> None:
        self.connected = True
        self.job_id = self._subscribe.job_id = subscribed.job_id
        if not self._subscribed.is_set():
            self.resumed = subscribed.resumed
        if subscribed.resumed:
            self._stream.send(pb.OpenSessionRequest(reconcile=pb.ReconcileTasks()))
        self._repeat_demands()
        if self._progress:
            self._stream.send(pb.OpenSessionRequest(set_progress=self._progress))
        for request, _ in self._unanswered.values():
            if not request.HasField("set_demand"):
                self._stream.send(request)
        self._subscribed.set()

    def _lapse(self) -> None:
        """Drops the offers and acknowledgements of a broken stream. The master repeats updates and inverse offers."""
        self.connected = False
        self._offers.take()
        self._inverse_offers.take()
        self._acknowledgements.take()

    def _end(self, error: Exception | None) -> None:
        self._ended = error or FrameworkGone("conflict", f'the session of framework "{self.id}" is closed')
        self._offers.close(error)
        self._inverse_offers.close(error)
        self._updates.close(error)
        for _, answer in self._unanswered.values():
            if not answer.done():
                answer.set_exception(self._ended)
        self._subscribed.set()

    async def _stop(self) -> None:
        self._running.cancel()
        await asyncio.gather(self._running, return_exceptions=True)
        if not self._ended:
            self._end(None)

    # Requests and their replies.

    async def _request(self, request: pb.OpenSessionRequest, serial: int | None = None) -> pb.SessionReply:
        if self._ended:
            raise self._ended
        request.serial = serial or next(self._serials)
        answer: asyncio.Future[pb.SessionReply] = asyncio.get_running_loop().create_future()
        self._unanswered[request.serial] = (request, answer)
        if self.connected:
            self._stream.send(request)
        try:
            reply = await answer
        finally:
            del self._unanswered[request.serial]
        if reply.HasField("error"):
            raise ReeveError(reply.error.code, reply.error.message, reply.error.field, reword_hint(reply.error.hint))
        return reply

    def _answer(self, reply: pb.SessionReply) -> None:
        if self._demands.apply(reply):
            self._repeat_demands()
        if reply.serial in self._unanswered:
            _, answer = self._unanswered[reply.serial]
            if not answer.done():
                answer.set_result(reply)
        elif reply.HasField("error") and not reply.serial:
            log.warning("request rejected field=%s error=%r", reply.error.field, reply.error.message)

    def _repeat_demands(self) -> None:
        for request in self._demands.requests(self._unanswered):
            self._stream.send(request)

    # Updates and their acknowledgement.

    def _take_in(self, update: Update) -> None:
        if self._acknowledgements.has(update):
            return self._acknowledge(update, self._stream)
        # Acknowledging the older update doesn't acknowledge the newer one.
        if superseded := self._updates.put(update.task, (update, self._stream)):
            self._acknowledge(*superseded)

    def _acknowledge(self, update: Update, stream: Stream) -> None:
        # IDs are valid only on their stream, because a new master may count from the start.
        id = update.id if stream is self._stream else 0
        if self._acknowledgements.add(replace(update, id=id)):
            asyncio.get_running_loop().call_later(_ACKNOWLEDGE_DELAY, self._flush_acknowledgements)

    def _flush_acknowledgements(self) -> None:
        ids = self._acknowledgements.take()
        if ids and self.connected:
            self._stream.send(pb.OpenSessionRequest(acknowledge=pb.AcknowledgeUpdates(update_ids=ids)))
