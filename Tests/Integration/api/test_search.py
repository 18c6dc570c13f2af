"""Searches and forgets jobs, of which some are archived and some are in the master's memory."""

import contextlib
import os
import signal
import sqlite3

import pytest
from reflected import Client
from support import Cluster, free_address, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--archive-after", "2"]


def test_a_retry_notices_the_first_forgotten_job(api_cluster):
    # Until the first job is removed, data sets have plain names, like shared directories.
    api_cluster.reeve("run", "--id", "source", "--output", "v", "--", "touch", "v")
    api_cluster.reeve("run", "--id", "reader", "--input", "source:v", "--", "true")
    api_cluster.reeve("delete", "--forget", "source")
    for pid in api_cluster.masters():
        os.kill(pid, signal.SIGKILL)
    wait_for("the next master", lambda: api_cluster.try_reeve("ps").returncode == 0)
    assert "was forgotten" in api_cluster.try_reeve("retry", "--completed", "reader").stderr
    api_cluster.reeve("delete", "--forget", "reader")


def test_lists_have_each_match_once_and_in_order(api_cluster):
    def ps(*words):
        return api_cluster.reeve("ps", "-o", "name", *words).split()

    api_cluster.reeve("submit", "--id", "s-held", "--hold", "--", "true")
    api_cluster.try_reeve("submit", "--wait", "--id", "s-old", "--label", "team=a", "--array", "0-1", "--", "test", "%{index}", "=", "0")
    for job, command in ("s-Fine", "true"), ("s-absent", "/absent"), ("s-new", "false"):
        api_cluster.try_reeve("run", "--id", job, "--", command)
    [archive] = api_cluster.directory.rglob("master/archive*/*.db")
    wait_for("the move", lambda: sqlite3.connect(archive, timeout=60).execute("SELECT 1 FROM jobs WHERE id = 's-Fine'").fetchall())

    everything = ["s-new", "s-absent", "s-Fine", "s-old", "s-held"]
    assert ps("--name", "s-") == ps("--name", "S-", "--since", "1d", "--until", "now") == everything
    assert ps("--all", "--name", "fine") == ["s-Fine"]
    assert ps("--name", "s_") == ps("--until", "1d") == ps("--user", "other") == []
    assert ps("--reason", "exit-code") == ["s-new", "s-old"]
    assert ps("--reason", "timed-out,could-not-start", "--state", "failed") == ["s-absent"]
    assert ps("s-old", "--reason", "exit-code") == ["s-old/test.1"]

    client = Client()

    def paged(**filters):
        jobs, page = [], {"next_page_token": ""}
        while "next_page_token" in page:
            page = client.ListJobs(text="s-", page_size=1, page_token=page["next_page_token"], **filters)
            jobs += [job["job_id"] for job in page.get("jobs", [])]
        return jobs

    middle = client.GetJob(job_id="s-Fine")["create_time"]
    assert paged() == paged(order_by="create_time")[::-1] == everything
    assert (paged(since=middle), paged(until=middle)) == (everything[:3], everything[3:])
    assert paged(label="team=a") == ["s-old"]
    assert paged(states=["JOB_STATE_COMPLETED", "JOB_STATE_PENDING"]) == ["s-Fine", "s-held"]

    assert api_cluster.try_reeve("delete", "--forget", "s-old", "s-held").returncode != 0
    assert "records of 3 tasks" in api_cluster.reeve("delete", "--forget", "s-old", "s-new")
    assert client.DeleteJob(job_id="s-Fine", forget=True)["state"] == "JOB_STATE_COMPLETED"
    assert ps("--all", "--name", "s-") == ["s-absent", "s-held"]


def test_a_node_filter_finds_ended_tasks():
    with contextlib.closing(Cluster()) as cluster:
        cluster.environment.update(cluster.up(f"--address={free_address()}", "--nodes=2", "--stop-tasks"))

        def ps(*words):
            return cluster.reeve("ps", "--node=node-1", "-o", "name", *words).split()

        for job, node, command in ("here", 1, "true"), ("bad", 1, "false"), ("away", 0, "true"):
            cluster.try_reeve("run", f"--id={job}", f"--constraint=node=node-{node}", "--", command)
        cluster.reeve("submit", "--id=both", "--nodes=2", "--", "sleep", "600")
        wait_for("the start", lambda: cluster.json("ps", "both")[0]["phase"] == "running")
        assert ps() == ps("both") == ps("--state=running") == ["both/sleep"]
        assert ps("--all") == ["here/true", "bad/false", "both/sleep"]
        assert ps("here", "away") == ps("--state=completed") == ["here/true"]
        assert ps("--reason=exit-code") == ["bad/false"]
        assert "not found" in cluster.try_reeve("ps", "--node=node-9", "--all").stderr


def test_a_job_with_a_forgotten_id_gets_no_old_files(api_cluster):
    api_cluster.reeve("run", "--id", "again", "--output", "old", "--", "sh", "-c", "echo first | tee old")
    api_cluster.reeve("delete", "--forget", "again")
    assert "not found" in api_cluster.try_reeve("show", "again").stderr
    api_cluster.reeve("run", "--id", "again", "--", "echo", "second")
    assert api_cluster.reeve("logs", "again") == "second\n"
    assert api_cluster.try_reeve("get", "again", "old").returncode != 0
