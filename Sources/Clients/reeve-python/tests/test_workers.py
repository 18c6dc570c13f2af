"""Tests the decisions of a group of workers that a real cluster rarely provokes."""

import os
import subprocess
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, patch

import grpc
import pytest
from fake_master import MasterStream, fake_master, task_update
from test_framework import counts, meanwhile, story

from reeve_scheduler import Constraint, ReeveError, SessionEnded, TaskState
from reeve_scheduler._api import framework_service_pb2 as pb
from reeve_scheduler.client.spec import encode_constraints
from reeve_scheduler.workers import launcher
from reeve_scheduler.workers.group import WorkerGroup
from reeve_scheduler.workers.template import Program


async def confirm(stream: MasterStream, kind: str) -> pb.OpenSessionRequest:
    await stream.reply(request := await stream.expect(kind))
    return request


@asynccontextmanager
async def demanding(count: int, **settings: Any) -> AsyncIterator[tuple[WorkerGroup, MasterStream, list[str]]]:
    """Yields a group whose accept is on its way, and the causes of its workers' ends."""
    ends: list[str] = []
    async with fake_master() as master:
        every: Any = {"cluster": master.cluster, "id": "g", **settings}
        group = WorkerGroup("test", every, on_end=lambda _, cause: ends.append(cause))
        with patch("reeve_scheduler.stream._SILENT_BEATS_MAX", 10_000):
            async with meanwhile(group.start(Program([], secrets={"KEY": "hidden"}))):
                stream = await master.stream()
                await stream.subscribe()
                await confirm(stream, "set_demand")
            group.scale(count)
            await confirm(stream, "set_demand")
            await stream.offer(1, count=count)
            yield group, stream, ends
            async with meanwhile(group.close()):
                stream.end(grpc.StatusCode.ABORTED)


async def start_workers(group: WorkerGroup, stream: MasterStream) -> list[str]:
    accept = await stream.expect("accept")
    assert "hidden" not in str(accept)
    await stream.reply(accept, used=[group.target])
    await stream.update(*((0, id, TaskState.RUNNING) for id in group.workers))
    return list(group.workers)


@story
async def test_a_worker_whose_offer_was_rescinded_is_demanded_again() -> None:
    async with demanding(1) as (group, stream, _):
        await stream.reply(await stream.expect("accept"), problem=("conflict", "offer_ids[0]", "isn't open"))
        await confirm(stream, "decline")
        assert counts(await stream.expect("set_demand")) == [1]
        assert not group.workers and not group.error


@story
async def test_secrets_are_repeated_and_a_requeued_worker_is_killed_and_replaced() -> None:
    with patch("reeve_scheduler.workers.group._RETRY_SECONDS", 0.01):
        async with demanding(1) as (group, stream, ends):
            (id,) = await start_workers(group, stream)
            await confirm(stream, "send_message")
            lines = [f"1.1 {line}".encode() for line in launcher.encode(group.inherited, {"KEY": "hidden"})]
            assert (await stream.expect("send_message")).send_message.line in lines
            requeued = task_update(0, id, TaskState.PENDING, reason="FAILURE_REASON_PREEMPTED")
            await stream.say(updates={"updates": [requeued]})
            assert counts(await stream.expect("set_demand")) == [1]
            assert (await stream.expect("kill")).kill.task_ids == [id]
            assert ends == [f"worker g/{id} on node node-1 was preempted"] and not group.mark_ready(id)


@story
async def test_workers_that_never_connect_fail_the_group() -> None:
    with patch("reeve_scheduler.workers.group.last_output", AsyncMock(return_value="no route")):
        async with demanding(3, start_timeout=0, host="far") as (group, stream, _):
            await stream.reply(await stream.expect("accept"), used=[3])
            updates = [task_update(0, id, TaskState.RUNNING, attempt_id="1.1") for id in group.workers]
            for index, update in enumerate(updates):
                update.node = f"node-{index}"
            await stream.say(updates={"updates": updates})
            with pytest.raises(ReeveError, match=r"didn't connect to the host far .*\nno route"):
                await group.wait_ready()


@story
async def test_a_node_on_which_workers_fail_is_avoided_until_no_other_fits() -> None:
    with patch("reeve_scheduler.workers.group.last_output", AsyncMock(return_value="no mount")):
        async with demanding(3, allow_pending=True) as (group, stream, _):
            await stream.reply(await stream.expect("accept"), used=[3])
            await stream.update(*((0, id, TaskState.FAILED) for id in group.workers))
            while counts(request := await stream.expect("set_demand")) != [3]:
                await stream.reply(request)
            (demand,) = request.set_demand.demands
            assert list(demand.constraints) == encode_constraints([Constraint("node", ["node-1"], excluded=True)])
            assert not demand.allow_pending and not group.error
            await stream.reply(request, problem=("invalid", "constraints", "no node matches"))
            with pytest.raises(ReeveError, match=r"on node node-1 .*\nno mount"):
                await group.wait_ready()


@story
async def test_one_task_id_is_not_split_into_letters() -> None:
    async with demanding(1) as (group, stream, _):
        await stream.expect("accept")
        async with meanwhile(group.framework.kill("12")):
            assert (await confirm(stream, "kill")).kill.task_ids == ["12"]


@story
async def test_the_end_of_the_framework_ends_all_workers() -> None:
    async with demanding(2) as (group, stream, ends):
        await start_workers(group, stream)
        stream.end(grpc.StatusCode.ABORTED, "was cancelled")
        with pytest.raises(SessionEnded, match="was cancelled"):
            await group.wait_ready()
        assert len(ends) == 2 and not group.workers


@story
async def test_a_launch_at_a_passing_limit_is_demanded_again() -> None:
    async with demanding(1) as (group, stream, _):
        await stream.reply(await stream.expect("accept"), problem=("rate-limited", "", "jobs are still moving"))
        await confirm(stream, "decline")
        assert counts(await stream.expect("set_demand")) == [1] and not group.error


@story
async def test_a_container_inherits_no_variables() -> None:
    async with demanding(1, image="python:3") as (group, stream, _):
        await stream.expect("accept")
        assert not group.inherited


@pytest.mark.parametrize(
    ("needs", "output"),
    [
        (f"{launcher.version()},json", "second inherited 1.2"),
        (f"{launcher.version()},json,absent", 'lacks the package "absent"'),
        ("cpython 3.2", "your program runs in cpython 3.2"),
    ],
)
def test_the_launcher_checks_the_node_and_takes_the_secrets_of_its_attempt(
    tmp_path: Path, needs: str, output: str
) -> None:
    inherited = {"OTHER": "inherited", "REEVE_ATTEMPT": "7.7", "LARGE": os.urandom(60_000).hex()}
    first, second = (launcher.encode(inherited, {"KEY": value}) for value in ("first", "second"))
    # Another attempt gets all parts. This one misses some, and then gets the others.
    lines = [f"1.21 {line}\n" for line in first] + [f"1.2 {line}\n" for line in (first[0], second[1], second[0])]
    (messages := tmp_path / "messages").write_text("".join(lines))
    env = {**os.environ, "REEVE_WORKER_NEEDS": needs, "REEVE_ATTEMPT": "1.2", "REEVE_MESSAGES": str(messages)}
    command = [
        sys.executable,
        launcher.__file__,
        "-c",
        "import os; exit(os.path.expandvars('$KEY $OTHER $REEVE_ATTEMPT'))",
    ]
    assert output in subprocess.run(command, env=env, capture_output=True, text=True, timeout=120).stderr
