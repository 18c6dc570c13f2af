"""Tests frameworks with the real cluster that `PythonClientTests.swift` starts."""

import asyncio

import pytest

from reeve_scheduler import Client, Demand, Framework, ReeveError, Resources, TaskSpec, Update


async def launch(framework: Framework, task: TaskSpec) -> Update:
    """Runs a task, and returns its last update."""
    await framework.demand([Demand(Resources(), 1)])
    await framework.accept(await anext(framework.offers()), [task])
    return await anext(update async for update in framework.updates() if update.ended)


def test_a_framework_finds_its_data_and_its_id_can_be_used_again() -> None:
    async def run() -> list[str]:
        async with Framework("reused") as first:
            node = (await launch(first, TaskSpec("a", "echo 7 >out", outputs=["out"]))).node
            await first.tear_down()
        with Client() as client:
            number = str(client.job("reused").number)
        async with Framework("reused") as second:
            (location,) = await second.locate([f"{number}:out"])
            assert location.size == 2 and node in location.nodes
            await second.demand([Demand(Resources(0.5, "100MiB"), 1, inputs=[f"{number}:out"], wait="5m")])
            (offer,) = await anext(second.offers())
            assert offer.node in location.nodes and offer.host
            await second.accept([offer], [TaskSpec("a", ["true"])])
            await second.tear_down("failed")
        return [number, "reused", second.job_id]

    jobs = asyncio.run(asyncio.wait_for(run(), 120))
    with Client() as client:
        assert [client.wait(job, timeout=120).state for job in jobs] == ["completed", "failed", "failed"]
        assert (client.task(jobs[1]).cpus, client.task(jobs[1]).memory) == (0.5, 100 << 20)


def test_tasks_of_a_framework_have_files_and_containers() -> None:
    async def run() -> None:
        async with Framework("writer") as framework:
            assert (await launch(framework, TaskSpec("a", "echo 7 >out", outputs=["out"]))).exit_code == 0
        async with Framework("reader") as framework:
            failed = await launch(framework, TaskSpec("b", "exit $(cat out)", inputs=["writer:out"], retries=1))
            assert (failed.state, failed.reason, failed.exit_code) == ("failed", "exit-code", 7)
            with pytest.raises(ReeveError, match=r"(?s)tasks\[0\].image: .*in the demand"):
                await launch(framework, TaskSpec("c", [], image="python:3"))

    asyncio.run(asyncio.wait_for(run(), 120))
    with Client() as client:
        assert client.task("reader/b").attempts == 2
