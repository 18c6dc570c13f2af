import asyncio
import contextlib
import os
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from functools import wraps
from typing import Any
from unittest.mock import patch

import grpc
import pytest
from fake_master import FakeMaster, MasterStream, cluster_at, connection_error, fake_master, task_update

from reeve_scheduler import (
    Demand,
    FailureReason,
    Framework,
    FrameworkGone,
    Offer,
    ReeveError,
    Resources,
    SessionEnded,
    TaskSpec,
    TaskState,
    Update,
)
from reeve_scheduler._api import framework_service_pb2 as pb
from reeve_scheduler._api import job_pb2


def story(test: Callable[[], Awaitable[None]]) -> Callable[[], None]:
    """Runs a test in a loop of its own."""

    @wraps(test)
    def run() -> None:
        asyncio.run(asyncio.wait_for(test(), 180))

    return run


@asynccontextmanager
async def connected(heartbeat: float = 5) -> AsyncIterator[tuple[FakeMaster, Framework, MasterStream]]:
    async with fake_master() as master:
        with patch("reeve_scheduler.stream._HEARTBEAT_SECONDS", heartbeat):
            framework = Framework("f", cluster=master.cluster)
            entering = asyncio.create_task(framework.__aenter__())
            stream = await master.stream()
            await stream.subscribe()
            await entering
            try:
                yield master, framework, stream
            finally:
                await framework.__aexit__(None, None, None)


@contextlib.asynccontextmanager
async def meanwhile(work: Awaitable[Any]) -> AsyncIterator["asyncio.Future[Any]"]:
    """Runs `work` concurrently with the block, and awaits it at the end of the block."""
    task = asyncio.ensure_future(work)
    try:
        yield task
        await task
    finally:
        task.cancel()


@story
async def test_a_subscription_carries_the_token_and_what_the_framework_is() -> None:
    async with fake_master() as master:
        framework = Framework("f", name="Frames", role="night", failover="1m", cluster=master.cluster)
        async with meanwhile(framework.__aenter__()):
            stream = await master.stream()
            subscribe = await stream.subscribe()
        assert stream.metadata["authorization"] == f"Bearer {master.cluster.token}"
        assert (subscribe.framework_id, subscribe.display_name, subscribe.role) == ("f", "Frames", "night")
        assert subscribe.failover_timeout.seconds == 60
        assert framework.connected and not framework.resumed
        await framework.__aexit__(None, None, None)


@story
async def test_an_accept_has_the_settings_of_its_tasks_and_inherits_nothing() -> None:
    async with connected() as (_, framework, stream):
        offers = await demand_and_offer(framework, stream)
        tasks = [
            TaskSpec("a", ["train"], cpus=0.5, image="python:3", retries=2),
            TaskSpec("b", "sort in >out", inputs=["in"], outputs=["out"]),
            TaskSpec("c", ["ls"], directory="."),
        ]
        async with meanwhile(framework.accept(offers, tasks, request_id="first")) as accepting:
            request = await stream.expect("accept")
            await stream.reply(request, tasks=3)
        assert accepting.result() == 3
        assert (list(request.accept.offer_ids), request.accept.request_id) == ([1], "first")
        assert list(request.accept.tasks) == [
            job_pb2.TaskSpec(task_id="a", command=["train"], cpus=0.5, image="python:3", retry={"limit": 2}),
            job_pb2.TaskSpec(task_id="b", shell_command="sort in >out", inputs=["in"], outputs=["out"]),
            job_pb2.TaskSpec(task_id="c", command=["ls"], directory=os.getcwd()),
        ]


@story
async def test_the_slices_that_the_master_reports_are_subtracted_from_the_demand() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=100)
        async with meanwhile(framework.accept(offers, [TaskSpec("a", ["x"], array=20, cpus=0.5)])):
            await stream.reply(await stream.expect("accept"), tasks=20, used=[10])
        stream = await break_off(master, stream)
        assert counts(await stream.expect("set_demand")) == [90]


@story
async def test_a_new_session_names_the_job_and_repeats_the_progress() -> None:
    async with connected() as (master, framework, stream):
        async with meanwhile(framework.set_progress("frames", total=7)):
            await stream.reply(await stream.expect("set_progress"))
        stream.end()
        stream = await master.stream()
        assert (await stream.subscribe()).job_id == "f"
        assert (await stream.expect("set_progress")).set_progress.total == 7


@story
async def test_a_missed_offer_is_answered_only_when_the_program_asks_for_offers() -> None:
    async with connected() as (_, framework, stream):
        await stream.offer(1)
        await stream.say(rescinded={"offer_ids": [1]})
        await catch_up(framework, stream)
        await stream.hears_nothing(0.1)
        async with meanwhile(anext(framework.offers())):
            assert (await stream.expect("decline")).decline.offer_ids == [1]
            await stream.offer(2)


@story
async def test_inverse_offers_have_a_reason_and_may_have_a_deadline() -> None:
    async with connected() as (_, framework, stream):
        before = time.monotonic()
        notice = {"task_ids": ["b"], "reason": "INVERSE_OFFER_REASON_INTERRUPTION", "time_left": {"seconds": 120}}
        await stream.say(inverse_offers={"offers": [{"node": "n", "task_ids": ["a"], "reason": 1}, notice]})
        first, second = [await anext(framework.inverse_offers()) for _ in range(2)]
        assert (first.node, first.tasks, first.reason, first.deadline) == ("n", ("a",), "drain", None)
        assert second.reason == "interruption" and before + 120 <= (second.deadline or 0) <= time.monotonic() + 120


@story
async def test_what_is_refused_is_raised_with_code_field_and_message() -> None:
    async with connected() as (_, framework, stream):
        with pytest.raises(ReeveError) as refused:
            async with meanwhile(framework.demand([Demand(Resources(cpus=64), 1)])):
                request = await stream.expect("set_demand")
                await stream.reply(request, problem=("exceeds-largest-node", "demand[0].cpus", "too many"))
        assert (refused.value.code, refused.value.field) == ("exceeds-largest-node", "demand[0].cpus")
        assert str(refused.value) == "demand[0].cpus: too many"


@story
async def test_rescinded_offers_are_not_seen() -> None:
    async with connected() as (_, framework, stream):
        await stream.offer(1, 2)
        await stream.say(rescinded={"offer_ids": [1], "reason": "RESCIND_REASON_EXPIRED"})
        await stream.offer(3)
        await catch_up(framework, stream)
        assert [offer.id for offer in await anext(framework.offers())] == [2, 3]


@story
async def test_updates_tell_results_missing_tasks_and_newer_states_apart() -> None:
    async with connected() as (_, framework, stream):
        completed = task_update(1, "a", TaskState.COMPLETED, exit_code=0, attempt_id="1.7")
        killed = task_update(2, "b", TaskState.FAILED, signal=9, reason="FAILURE_REASON_TIMED_OUT")
        await stream.say(updates={"updates": [completed, killed, {"task_id": "c"}, {"task_id": "d", "state": 99}]})
        updates = framework.updates()
        assert await anext(updates) == Update("a", TaskState.COMPLETED, None, 0, None, "node-1", "1.7", 1)
        assert await anext(updates) == Update("b", TaskState.FAILED, FailureReason.TIMED_OUT, None, 9, "node-1", "", 2)
        assert (await anext(updates)).state is None
        assert (await anext(updates)).state is TaskState.UNKNOWN


@story
async def test_an_update_is_acknowledged_once_its_step_is_done() -> None:
    async with connected() as (_, framework, stream):
        updates = framework.updates()
        await stream.update((11, "a", TaskState.COMPLETED), (12, "b", TaskState.FAILED))
        assert (await anext(updates)).task == "a"
        await stream.hears_nothing(0.1)
        assert (await anext(updates)).task == "b"
        assert await stream.acknowledged(1) == [11]


@story
async def test_an_update_whose_step_failed_comes_again() -> None:
    async with connected() as (_, framework, stream):
        await stream.update((11, "a", TaskState.COMPLETED))
        with pytest.raises(ZeroDivisionError):
            async for _update in framework.updates():
                raise ZeroDivisionError
        assert (await anext(framework.updates())).task == "a"
        await stream.hears_nothing(0.1)


@story
async def test_a_repeated_update_is_acknowledged_again_and_not_seen() -> None:
    async with connected() as (_, framework, stream):
        updates = framework.updates()
        await stream.update((11, "a", TaskState.COMPLETED))
        await anext(updates)
        following = asyncio.ensure_future(anext(updates))
        assert await stream.acknowledged(1) == [11]
        await stream.update((12, "a", TaskState.COMPLETED))
        assert await stream.acknowledged(1) == [12]
        await stream.update((13, "c", TaskState.COMPLETED))
        assert (await following).task == "c"


@story
async def test_an_end_that_is_asked_for_is_seen_again() -> None:
    async with connected() as (_, framework, stream):
        updates = framework.updates()
        await stream.update((11, "a", TaskState.COMPLETED))
        await anext(updates)
        following = asyncio.ensure_future(anext(updates))
        await stream.expect("acknowledge")
        async with meanwhile(framework.reconcile(["a"])):
            await stream.reply(await stream.expect("reconcile"))
        await stream.update((12, "a", TaskState.COMPLETED))
        assert (await following).id == 12


@story
async def test_a_task_is_sent_a_line_and_what_is_wrong_with_one_is_raised() -> None:
    async with connected() as (_, framework, stream):
        async with meanwhile(framework.send("a", b"stop")):
            request = await stream.expect("send_message")
            assert (request.send_message.task_id, request.send_message.line) == ("a", b"stop")
            await stream.reply(request, tasks=1)
        sending = asyncio.ensure_future(framework.send("a", b"two\nlines"))
        await stream.reply(await stream.expect("send_message"), problem=("invalid", "data", "byte 3 is a newline"))
        with pytest.raises(ReeveError, match="byte 3"):
            await sending


@story
async def test_acknowledgements_go_on_after_an_outage() -> None:
    async with connected() as (master, framework, stream):
        updates = framework.updates()
        await stream.update((11, "a", TaskState.COMPLETED), (12, "b", TaskState.COMPLETED))
        await anext(updates)
        stream.end()
        stream = await master.stream()
        await anext(updates)
        await asyncio.sleep(0.1)
        await stream.subscribe()
        await stream.update((13, "c", TaskState.COMPLETED))
        assert (await anext(updates)).task == "c"
        following = asyncio.ensure_future(anext(updates))
        assert await stream.acknowledged(1) == [13]
        await stream.update((21, "a", TaskState.COMPLETED), (22, "b", TaskState.COMPLETED))
        assert await stream.acknowledged(2) == [21, 22]
        following.cancel()


@story
async def test_ids_of_an_earlier_stream_are_not_acknowledged() -> None:
    async with connected() as (master, framework, stream):
        updates = framework.updates()
        await stream.update((1, "a", TaskState.COMPLETED), (2, "b", TaskState.COMPLETED))
        await anext(updates)
        stream.end()
        stream = await master.stream()
        await stream.subscribe()
        await stream.update((1, "c", TaskState.COMPLETED), (2, "d", TaskState.COMPLETED), (3, "b", TaskState.COMPLETED))
        await catch_up(framework, stream)
        assert (await anext(updates)).task == "b"
        assert (await anext(updates)).task == "c"
        assert await stream.acknowledged(1) == [3]


@story
async def test_of_changes_that_wait_the_latest_is_seen() -> None:
    async with connected() as (_, framework, stream):
        await stream.update((0, "a", TaskState.PENDING), (0, "b", TaskState.RUNNING))
        await stream.update((0, "a", TaskState.RUNNING))
        await catch_up(framework, stream)
        updates = framework.updates()
        seen = [await anext(updates), await anext(updates)]
        assert [(update.task, update.state) for update in seen] == [
            ("a", TaskState.RUNNING),
            ("b", TaskState.RUNNING),
        ]


@story
async def test_a_broken_stream_is_opened_again_with_what_was_wanted_and_unanswered() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=5)
        async with meanwhile(framework.accept(offers, [TaskSpec("a", ["x"]), TaskSpec("b", ["x"])])):
            await stream.reply(await stream.expect("accept"), tasks=2, used=[2])
        async with meanwhile(framework.accept([], [TaskSpec("c", ["x"])], request_id="second")):
            await stream.expect("accept")
            stream.end()
            stream = await master.stream()
            assert (await stream.subscribe(resumed=True)).framework_id == "f"
            assert not (await stream.expect("reconcile")).reconcile.task_ids
            assert counts(await stream.expect("set_demand")) == [3]
            again = await stream.expect("accept")
            assert again.accept.request_id == "second"
            await stream.reply(again, tasks=1)


@story
async def test_an_accept_of_a_lost_session_is_subtracted_only_if_it_had_succeeded() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=5)
        tasks = [TaskSpec("a", ["x"]), TaskSpec("b", ["x"])]
        async with meanwhile(refused(framework.accept(offers, tasks[:1]))), meanwhile(framework.accept(offers, tasks)):
            await stream.expect("accept")
            stream = await break_off(master, stream)
            assert counts(await stream.expect("set_demand")) == [5]
            await stream.reply(await stream.expect("accept"), problem=("conflict", "offers", "isn't open"))
            await stream.reply(await stream.expect("accept"), 2)
        assert counts(await stream.expect("set_demand")) == [3]


@story
async def test_an_accept_that_is_given_up_is_demanded_again() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=3)
        stream.end()
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(framework.accept(offers, [TaskSpec("a", ["x"])]), 0.01)
        stream = await master.stream()
        await stream.subscribe()
        assert counts(await stream.expect("set_demand")) == [3]


@story
async def test_nothing_is_taken_off_a_demand_that_is_newer_than_the_accept() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=2)
        async with meanwhile(framework.accept(offers, [TaskSpec("a", ["x"]), TaskSpec("b", ["x"])])):
            accept = await stream.expect("accept")
            async with meanwhile(framework.demand([Demand(Resources(), 3)])):
                demand = await stream.expect("set_demand")
                await stream.reply(accept, tasks=2, used=[2])
                await stream.reply(demand)
        stream = await break_off(master, stream)
        assert counts(await stream.expect("set_demand")) == [3]


@story
async def test_a_refused_demand_leaves_the_one_before_it() -> None:
    async with connected() as (master, framework, stream):
        offers = await demand_and_offer(framework, stream, count=5)
        async with meanwhile(refused(framework.demand([Demand(Resources(), 9)]))):
            demand = await stream.expect("set_demand")
            # The accepted slices are subtracted from both demands, because the master may keep either one.
            async with meanwhile(framework.accept(offers, [TaskSpec("a", ["x"]), TaskSpec("b", ["x"])])):
                accept = await stream.expect("accept")
                await stream.reply(demand, problem=("exceeds-largest-node", "demand", "too many"))
                await stream.reply(accept, tasks=2, used=[2])
        stream = await break_off(master, stream)
        assert counts(await stream.expect("set_demand")) == [3]
        await stream.hears_nothing(0.1)


@story
async def test_a_demand_without_a_reply_is_said_again_after_the_one_before_it() -> None:
    async with connected() as (master, framework, stream):
        await demand_and_offer(framework, stream, count=5)
        async with meanwhile(refused(framework.demand([Demand(Resources(), 9)]))):
            await stream.expect("set_demand")
            stream = await break_off(master, stream)
            assert counts(await stream.expect("set_demand")) == [5]
            again = await stream.expect("set_demand")
            assert counts(again) == [9]
            await stream.reply(again, problem=("exceeds-largest-node", "demand", "too many"))
        stream = await break_off(master, stream)
        assert counts(await stream.expect("set_demand")) == [5]
        await stream.hears_nothing(0.1)


@pytest.mark.parametrize(("refusals", "count"), [({9}, 4), ({4}, 9), ({9, 4}, 5)])
def test_of_several_demands_the_last_that_was_not_refused_stands(refusals: set[int], count: int) -> None:
    @story
    async def run() -> None:
        async with connected() as (master, framework, stream):
            saying = [asyncio.ensure_future(framework.demand([Demand(Resources(), count)])) for count in (5, 9, 4)]
            for each in (5, 9, 4):
                problem = ("exceeds-largest-node", "demand", "too many") if each in refusals else None
                await stream.reply(await stream.expect("set_demand"), problem=problem)
            await asyncio.gather(*saying, return_exceptions=True)
            stream = await break_off(master, stream)
            assert counts(await stream.expect("set_demand")) == [count]
            await stream.hears_nothing(0.1)

    run()


@story
async def test_offers_of_a_broken_stream_lapse() -> None:
    async with connected() as (master, framework, stream):
        await stream.offer(1)
        await catch_up(framework, stream)
        stream.end()
        stream = await master.stream()
        await stream.subscribe()
        await stream.offer(2)
        assert [offer.id for offer in await anext(framework.offers())] == [2]


@story
async def test_a_newer_subscription_ends_the_session() -> None:
    async with connected() as (_, framework, stream):
        stream.end(grpc.StatusCode.ABORTED, "a newer session has this id")
        with pytest.raises(SessionEnded, match="a newer session"):
            await anext(framework.updates())
        with pytest.raises(SessionEnded):
            await framework.kill(["a"])


@story
async def test_a_newer_subscription_is_noticed_whatever_is_being_sent() -> None:
    for _time in range(10):
        async with connected() as (_, framework, stream):
            sending = [asyncio.ensure_future(framework.reconcile()) for _ in range(50)]
            await stream.expect("reconcile")
            stream.end(grpc.StatusCode.ABORTED, "a newer session has this id")
            ended = await asyncio.gather(*sending, return_exceptions=True)
            assert all(isinstance(error, FrameworkGone) for error in ended)


@story
async def test_a_refused_subscription_is_not_tried_again() -> None:
    async with fake_master() as master:
        framework = Framework("gone", cluster=master.cluster)
        with pytest.raises(SessionEnded, match="torn down"):
            async with meanwhile(framework.__aenter__()):
                stream = await master.stream()
                stream.end(grpc.StatusCode.ABORTED, '"gone" was torn down')
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(master.stream(), 0.5)


@story
async def test_a_silent_master_is_left() -> None:
    async with connected(heartbeat=0.1) as (master, _, _):
        await (await master.stream()).subscribe()


@story
@patch("reeve_scheduler.stream._SILENT_BEATS_MAX", 10_000)
async def test_heartbeats_are_sent_when_there_is_nothing_to_say() -> None:
    async with connected(heartbeat=0.2) as (_, _, stream):
        for _beat in range(3):
            await stream.hears_a_heartbeat()


@pytest.mark.parametrize(
    "nonsense",
    [
        {"offers": {"offers": [{"resources": {"cpus": float("nan")}}]}},
        {"offers": {"offers": [{"resources": {"memory_bytes": -1}}]}},
        {"reply": {"serial": 99, "count": 3}},
        {"rescinded": {"offer_ids": [99]}},
        {"offers": {"offers": [{"offer_id": 1}]}},
        {},
    ],
)
def test_nonsense_from_the_master_ends_at_most_the_stream(nonsense: dict[str, Any]) -> None:
    @story
    async def run() -> None:
        async with connected() as (master, framework, stream):
            await stream.say(**nonsense)
            following = asyncio.ensure_future(anext(framework.updates()))
            if "resources" in str(nonsense):
                stream = await master.stream()
                await stream.subscribe()
            await stream.update((1, "a", TaskState.COMPLETED))
            assert (await following).task == "a"

    run()


@story
async def test_tearing_down_ends_the_iterations() -> None:
    async with connected() as (_, framework, stream):
        following = asyncio.ensure_future(collect(framework.updates()))
        async with meanwhile(framework.tear_down()):
            await stream.reply(await stream.expect("tear_down"))
        assert await following == []
        with pytest.raises(ReeveError, match="is closed"):
            await framework.reconcile()


@story
async def test_a_master_that_ends_the_stream_when_it_is_to_tear_down_has_done_so() -> None:
    async with connected() as (_, framework, stream):
        following = asyncio.ensure_future(collect(framework.updates()))
        async with meanwhile(framework.tear_down()):
            await stream.expect("tear_down")
            stream.end(grpc.StatusCode.ABORTED, '"f" is torn down')
        assert await following == []


@story
async def test_a_master_that_is_not_there_is_told_with_its_address() -> None:
    error = await connection_error(cluster_at(1))
    assert error.code == "unavailable" and "127.0.0.1:1" in error.message


async def catch_up(framework: Framework, stream: MasterStream) -> None:
    """Returns when the framework has received all earlier messages of the master."""
    async with meanwhile(framework.send("any", b"")):
        await stream.reply(await stream.expect("send_message"))


async def collect(updates: AsyncIterator[Update]) -> list[Update]:
    return [update async for update in updates]


async def refused(request: Awaitable[Any]) -> None:
    with pytest.raises(ReeveError):
        await request


async def break_off(master: FakeMaster, stream: MasterStream) -> MasterStream:
    """Ends the stream, and returns the next one after the framework has subscribed on it."""
    stream.end()
    stream = await master.stream()
    await stream.subscribe()
    return stream


def counts(message: pb.OpenSessionRequest) -> list[int]:
    return [shape.count for shape in message.set_demand.demands]


async def demand_and_offer(framework: Framework, stream: MasterStream, count: int = 3) -> list[Offer]:
    async with meanwhile(framework.demand([Demand(Resources(), count)])):
        await stream.reply(await stream.expect("set_demand"))
    await stream.offer(1, count=count)
    return await anext(framework.offers())
