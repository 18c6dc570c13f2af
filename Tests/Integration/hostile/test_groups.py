"""Eve tries to get Bob's control groups, his CPU time, and all processes of the node."""

import os
import signal
from pathlib import Path

import pytest

import support

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]

PROCESSES = 64
UP_OPTIONS = ["--nodes=1", "--cpus=4", f"--user-processes={PROCESSES}"]
TINY = ["--cpus=0.001", "--memory=32MiB"]
# It stops by itself, so that a missing limit doesn't harm the machine.
FORK_UNTIL_REJECTED = "for (1..200) { defined($pid = fork) or last; $pid or sleep } open FILE, '>', shift; sleep"
# Each process leaves two orphans.
FORK_BOMB = "unless (fork) { while (1) { exit if fork && fork } } sleep"


@pytest.fixture(autouse=True)
def control_groups(site):
    if not {"cpus", "processes"} <= set(enforced(site)):
        pytest.skip("needs control groups")


def enforced(site):
    return site.json("nodes")[0]["attributes"]["enforces"].split(",")


def figure(site, user, *names):
    """The number in the first of these files that the user's group has."""
    bases = (site.data / "agent/node-0/groups").read_text().split()
    files = [Path(base, f"user-{user.uid}", name) for base in bases for name in names]
    return next((int(file.read_text()) for file in files if file.exists()), 0)


def start(user, job, count, *words):
    user.submit("--id", job, f"--array=1-{count}", *words)
    support.wait_for(job, lambda: [task["state"] for task in user.json("ps", job)] == ["running"] * count)


def stop(user, *jobs):
    user.reeve("cancel", *jobs)
    user.try_reeve("wait", *jobs)


def kill_supervisor(site):
    file = site.data / "agent/node-0/spawn.pid"
    before = file.read_text()
    os.kill(int(before), signal.SIGKILL)
    support.wait_for("a new supervisor", lambda: file.read_text() not in ["", before])
    site.bob.reeve("run", "--", "true")


def test_users_see_and_can_require_the_protections_of_a_node(site):
    assert ",".join(enforced(site)) in site.bob.reeve("nodes")
    site.bob.reeve("run", "--constraint", "enforces=accounts", "--", "true")
    own = site.bob.reeve("run", "--", "readlink", "/proc/self/ns/ipc").strip()
    assert ("ipc" in enforced(site)) == (own != os.readlink("/proc/self/ns/ipc"))


def test_a_control_group_is_reused_only_for_its_user(site):
    def groups(user):
        return {line for line in user.reeve("run", "--", "cat", "/proc/self/cgroup").split() if f"/user-{user.uid}/" in line}

    first, other, second = groups(site.eve), groups(site.bob), groups(site.eve)
    assert first and other and first == second


def test_the_weight_of_a_user_is_the_sum_of_the_requests(site):
    def await_ratio(ratio):
        def has_ratio():
            eve, bob = (figure(site, user, "cpu.shares", "cpu.weight") for user in (site.eve, site.bob))
            return eve / bob == pytest.approx(ratio, rel=0.05)

        support.wait_for(f"weights of {ratio} to 1", has_ratio)

    start(site.bob, "whole", 1, "--cpus=1", "--", "sleep", "999")
    start(site.eve, "tiny", 20, *TINY, "--", "sleep", "999")
    await_ratio(0.02)
    kill_supervisor(site)
    start(site.eve, "half", 1, "--cpus=0.48", "--", "sleep", "999")
    await_ratio(0.5)
    site.eve.reeve("resize", "half", "--cpus=0.18")
    await_ratio(0.2)
    stop(site.eve, "half")
    await_ratio(0.02)
    stop(site.eve, "tiny")
    stop(site.bob, "whole")


def test_all_tasks_and_guests_of_a_user_share_one_limit_of_processes(site):
    with site.attack("processes"):
        start(site.eve, "idle", 1, *TINY, "--", "sleep", "999")
        start(site.eve, "forks", 1, "--cpus=0.5", "--", "perl", "-e", FORK_UNTIL_REJECTED, site.public / "full")
        support.wait_for("the last fork", (site.public / "full").exists)
        assert figure(site, site.eve, "pids.current") == PROCESSES
        sweep = site.eve.submit(*TINY, "--array=1-20", "--", "true")
        support.wait_for("the reason", lambda: "too many processes" in site.eve.reeve("explain", sweep))
        assert "too many processes" in site.eve.try_reeve("exec", "idle", "--", "true").stderr
        site.bob.reeve("run", "--", "sh", "-c", "true | cat")
        stop(site.eve, "idle", "forks")
    site.eve.reeve("wait", "-q", sweep)
    site.eve.reeve("run", "--", "sh", "-c", "true | cat")


@pytest.mark.long
def test_a_fork_bomb_stops_no_other_user(site):
    site.eve.reeve("run", "--", "true")
    assert figure(site, site.eve, "pids.max") == PROCESSES
    with site.attack("fork_bomb"):
        assert site.eve.try_reeve("run", "--time=5s", "--grace=0s", "--", "perl", "-e", FORK_BOMB).returncode != 0
    support.wait_for("the end of all processes", lambda: figure(site, site.eve, "pids.current") == 0)


@pytest.mark.long
def test_many_tiny_requests_get_little_cpu_time(site):
    spin = ["taskset", "-c", str(min(os.sched_getaffinity(0))), "sh", "-c"]
    spin.append(f"echo $$ >>{site.public}/$USER; kill -STOP $$; while :; do :; done")

    def pids(user):
        return [int(pid) for pid in (site.public / user.name).read_text().split()]

    def seconds(user):
        return sum(int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) for pid in pids(user)) / 1e9

    def stopped(user):
        return (site.public / user.name).exists() and sum(") T " in Path(f"/proc/{pid}/stat").read_text() for pid in pids(user))

    with site.attack("tiny_requests"):
        start(site.bob, "honest", 1, "--cpus=1", "--", *spin)
        start(site.eve, "many", 50, *TINY, "--", *spin)
        support.wait_for("all loops", lambda: (stopped(site.bob), stopped(site.eve)) == (1, 50))
        before = seconds(site.eve)
        for pid in pids(site.bob) + pids(site.eve):
            os.kill(pid, signal.SIGCONT)
        support.wait_for("Bob's CPU time", lambda: seconds(site.bob) > 2)
        assert seconds(site.eve) - before < seconds(site.bob) / 4
        stop(site.bob, "honest")
        stop(site.eve, "many")
