"""Eve resizes her running tasks to pass a limit, or to hide her usage."""

import signal
import time

import pytest
from support import send_signal, wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
UP_OPTIONS = ["--nodes=1", "--cpus=8"]


@pytest.fixture
def team(site):
    site.reeve("roles", "set", "team", "--limit", "cpus=2")
    site.reeve("users", "set", site.eve.name, "--roles", "team")


def start(site, job, *words):
    site.eve.submit("--id", job, "--cpus=1", *words)
    wait_for(job, lambda: site.eve.reeve("ps", job, "--state=running", "-o", "name"))


def stop(site, *jobs):
    site.eve.reeve("cancel", *jobs)
    site.eve.try_reeve("wait", "-q", *jobs)


def test_the_limit_of_a_role_counts_the_current_sizes(site, team):
    start(site, "first", "--", "sleep", "3000")
    assert 'role "team" is limited to 2 CPUs, uses 1 CPU' in site.eve.try_reeve("resize", "first", "--cpus=8").stderr
    site.eve.reeve("resize", "first", "--cpus=2")
    assert "2 CPUs" in site.eve.reeve("ps", "first", "-o", "wide")
    site.eve.submit("--id=second", "--cpus=1", "--", "sleep", "3000")
    wait_for("the limit", lambda: "limited to 2 CPUs and uses 2" in site.eve.reeve("explain", "second"))
    site.eve.reeve("resize", "first", "--cpus=1")
    wait_for("the second job", lambda: site.eve.reeve("ps", "second", "--state=running", "-o", "name"))
    stop(site, "first", "second")


def test_a_task_cannot_pass_a_limit_while_the_master_is_away(site, team):
    script = "until [ -e go ]; do sleep 0.05; done; touch asks; reeve task resize --cpus 8 2>said; mv said answer; sleep 3000"
    start(site, "patient", "--", "sh", "-c", script)
    (master,) = site.masters()
    send_signal(master, signal.SIGSTOP)
    (site.eve.directory / "go").touch()
    wait_for("the request", (site.eve.directory / "asks").exists)
    send_signal(master, signal.SIGKILL)
    wait_for("the answer", (site.eve.directory / "answer").exists)
    assert 'role "team" is limited' in (site.eve.directory / "answer").read_text()
    stop(site, "patient")


def test_usage_counts_each_size_for_its_time(site):
    script = "reeve task resize --cpus 6 && sleep 2 && reeve task resize --cpus 0.1 && sleep 2"
    start_time = time.monotonic()
    site.bob.reeve("run", "--cpus=0.1", "--", "sh", "-c", script)
    seconds = time.monotonic() - start_time
    (row,) = [row for row in site.json("usage", "--by", "user") if row["user"] == site.bob.name]
    assert 11.9 <= 3600 * row["cpuHours"] <= 6 * (seconds - 2) + 0.3


def test_memory_that_grows_counts_with_its_maximum(site):
    site.reeve("users", "set", site.eve.name, "--limit", "memory=256MiB")
    growing = ["--memory=32MiB", "--memory-max=200MiB", "--", "sleep", "3000"]
    start(site, "grows", *growing)
    site.eve.submit("--id=waits", *growing)
    wait_for("the limit", lambda: "uses 200MiB" in site.eve.reeve("explain", "waits").replace(" MiB", "MiB"))
    stop(site, "grows", "waits")
    site.reeve("users", "set", site.eve.name, "--limit", "none")
