"""Eve tries to fill the memory and the archive of the master."""

import os
import sqlite3

import pytest
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]


@pytest.fixture
def eve(site):
    site.reeve("users", "set", "nobody", "--max-stored", "1MiB", "--max-archived", "1MiB")
    return site.eve


def large_job(user):
    """A held job of 600 KB, which the archive can only halve."""
    tasks = [{"command": ["true", os.urandom(50_000).hex()]} for _ in range(6)]
    return user.write("large.json", {"hold": True, "tasks": [*tasks, {"id": "pair", "array": "1-2", "outputs": ["%{index}"], "command": ["true"]}]})


def submit_held(user, *tasks):
    return user.submit("-f", user.write("waiter.json", {"hold": True, "tasks": tasks}))


def stored_bytes(user, name):
    return user.json("users", "show", name)["stored"]


def test_a_finished_job_counts_against_the_user_that_keeps_it_in_memory(site, eve):
    with site.attack("finished-jobs"):
        job = eve.submit("-f", large_job(eve))
        reader = submit_held(eve, {"after": [{"job": job, "when": "ended"}], "inputs": [f"{job}:1"], "command": ["true"]})
        eve.reeve("cancel", job)
        wait_for("the charge", lambda: stored_bytes(eve, "nobody") > 400_000)
        assert "--max-stored" in eve.try_reeve("submit", "-f", large_job(eve)).stderr
        site.bob.reeve("cancel", site.bob.submit("-f", large_job(site.bob)))
        eve.reeve("cancel", reader)
        wait_for("the move", lambda: stored_bytes(eve, "nobody") == 0)


def test_a_dependency_keeps_no_job_of_another_user_in_memory(site, eve):
    site.reeve("users", "set", "daemon", "--max-stored", "1MiB")
    with site.attack("foreign-jobs"):
        job = site.bob.submit("-f", large_job(site.bob))
        after = [{"job": job, "task": "pair", "each": True}]
        waiter = submit_held(eve, {"array": "1-2", "after": after, "command": ["true"]}, {"id": "stays", "command": ["true"]})
        site.bob.reeve("cancel", job)
        site.bob.reeve("cancel", site.bob.submit("-f", large_job(site.bob)))
        assert stored_bytes(eve, "nobody") < 400_000
        eve.reeve("cancel", waiter)


@pytest.mark.long
def test_history_neither_locks_its_user_out_nor_fills_the_archive(site, eve):
    jobs = []
    for _ in range(6):
        jobs.append(eve.submit("-f", large_job(eve)))
        eve.reeve("cancel", jobs[-1])
    eve.reeve("show", jobs[-2])
    assert "not found" in eve.try_reeve("show", jobs[0]).stderr
    query = "SELECT sum(length(frame)) FROM records JOIN jobs ON job = number WHERE user = 'nobody'"
    assert sqlite3.connect(site.data / "master/archive/jobs.db", timeout=60).execute(query).fetchone()[0] < 1 << 20


@pytest.mark.long
def test_many_sizes_leave_no_memory_behind(site, eve):
    def sizes(first):
        tasks = [{"command": ["true"], "cpus": 100, "memory": (first + number) << 20} for number in range(1, 20_000)]
        return "--allow-pending", "-f", eve.write("sizes.json", {"tasks": tasks})

    assert "--max-stored" in eve.try_reeve("submit", *sizes(0)).stderr
    site.reeve("users", "set", "nobody", "--reset")
    before = site.master_mebibytes("RssAnon")
    with site.attack("many-sizes"):
        for first in range(0, 100_000, 20_000):
            job = eve.submit(*sizes(first))
            eve.reeve("cancel", job)
            eve.reeve("delete", "--forget", job)
    wait_for("the return of the memory", lambda: site.master_mebibytes("RssAnon") < before + 30)


@pytest.mark.long
def test_values_and_finished_parts_of_an_open_job_count(site, eve):
    site.reeve("users", "set", "nobody", "--max-stored", "40KiB")
    with site.attack("values"):
        tasks = [{"id": "set", "array": "1-16", "command": "reeve task output key=" + "x" * 4000}]
        job = eve.submit("--open", "-f", eve.write("values.json", {"tasks": tasks}))
        wait_for("the rejected value", lambda: "--max-stored" in eve.reeve("show", f"{job}/set.16"))
        assert "--max-stored" in eve.try_reeve("submit", "--", "true").stderr
        eve.reeve("cancel", job)


@pytest.mark.long
def test_commands_wait_while_finished_jobs_move_to_the_archive(site):
    site.reeve("users", "set", "daemon", "--max-stored", "20KiB")
    for _ in range(10):
        site.bob.reeve("run", "--", "true")
    site.reeve("users", "set", "daemon", "--reset")
