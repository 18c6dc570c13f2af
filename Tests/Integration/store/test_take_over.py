"""Standbys and agents continue the work of a leader that is gone."""

import os
import struct
from pathlib import Path

import pytest

from servers import Servers, start_etcd
from support import PATIENCE_SECONDS, processes, wait_for

pytestmark = pytest.mark.etcd


@pytest.mark.needs("etcd", "etcdctl")
def test_a_standby_takes_over_while_its_snapshot_hangs():
    cluster = Servers()
    options = [start_etcd(cluster), "--snapshot-every=64KiB"]
    leader = cluster.start_master(*options)
    standby = cluster.start_master(*options, name="b")
    wait_for("the standby", lambda: cluster.reeve("masters").count("healthy") == 2)

    def make_snapshot_due(job):
        cluster.do("submit", "--id", job, "--allow-pending", "--", "echo", os.urandom(40_000).hex())

    def manifests():
        return list(cluster.directory.glob("b/masters/*/snapshots/0*/manifest"))

    make_snapshot_due("first")
    (manifest,) = wait_for("the snapshot", manifests)
    # The next snapshot starts from this one. Opening a pipe without a writer never returns.
    manifest.with_name("part-0").unlink()
    os.mkfifo(manifest.with_name("part-0"))
    make_snapshot_due("second")
    threads = Path(f"/proc/{standby.pid}/task")
    wait_for("the next snapshot", lambda: "wait_for_partner" in cluster.run("sh", "-c", f"cat {threads}/*/wchan").stdout)
    leader.terminate()
    wait_for("the take-over", lambda: "became leader" in cluster.log("b"))
    wait_for("the jobs", lambda: "second" in cluster.ask("b", "ps").stdout)
    assert manifests() == [manifest]
    standby.kill()
    cluster.close()


@pytest.mark.needs("cc")
def test_an_agent_that_starts_without_a_leader_knows_its_window():
    cluster = Servers()
    leader = cluster.start_master()
    cluster.start_node()
    cluster.do("submit", "--id", "long", "--", "sh", "-c", "sleep 3000; : $0", cluster.directory / "task")
    wait_for("the task", lambda: processes(cluster.directory / "task"))
    cluster.reeve("nodes", "drain", "n1", "--at", "now+1h", "--for", "2h")
    cluster.do("run", "--time", "1m", "--", "true")  # The rack has passed the window on.
    for daemon in leader, cluster.agent:
        daemon.kill()
        daemon.wait(PATIENCE_SECONDS)
    assert processes(cluster.directory / "task")

    library, offset = cluster.directory / "clock.so", cluster.directory / "offset"
    cluster.output("cc", "-shared", "-fPIC", "-o", library, Path(__file__).parents[1] / "clock_offset.c")
    offset.write_bytes(struct.pack("l", 7200))
    cluster.start("agent", *cluster.agent.args, LD_PRELOAD=library, CLOCK_OFFSET_FILE=offset)
    wait_for("the stop of the task", lambda: not processes(cluster.directory / "task"))
    cluster.close()


@pytest.mark.needs("etcd", "etcdctl")
def test_a_killed_master_stays_in_the_list_until_it_returns():
    cluster = Servers()
    store = start_etcd(cluster)
    cluster.start_master(store)

    def states():
        return [line.split()[1] for line in cluster.reeve("masters").splitlines()[1:]]

    cluster.start_master(store, name="b").kill()
    wait_for("the loss", lambda: states() == ["leading", "lost"])
    standby = cluster.start_master(store, name="b")
    wait_for("the return", lambda: states() == ["leading", "standby"])
    standby.terminate()
    wait_for("the stop", lambda: states() == ["leading"])
