"""A maintenance window on real processes. No master runs at its start."""
import contextlib
import getpass
import json
import signal
import time
from datetime import UTC, datetime

import pytest
from support import Cluster, free_address, processes, send_signal, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--masters", "2", "--nodes", "2", "--snapshot-every", "1KiB"]
# It ignores SIGTERM, and notes until when it lives.
STUBBORN = "test -e $0.beats && exit; trap 'echo $EPOCHREALTIME >> $0.term' TERM"
STUBBORN += "; while :; do echo $EPOCHREALTIME >> $0.beats; sleep 0.1; done"


def test_nodes_empty_themselves_without_a_leader_and_return(api_cluster):
    reeve, home = api_cluster.reeve, api_cluster.directory

    def nodes():
        return json.loads(reeve("nodes", "--json"))

    def plan(start, length):
        text = datetime.fromtimestamp(start, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        reeve("nodes", "drain", "--all", "--at", text, "--for", length, "--reason", "new kernel")

    plan(time.time() + 3600, "1h")
    reeve("submit", "--id", "long", "--time", "2h", "--", "true")
    reeve("run", "--time", "30m", "--", "true")
    assert "maintenance window (new kernel)" in reeve("explain", "long") and "new kernel" in reeve("nodes")
    names = ["running", "paused"]
    for name in names:
        reeve("submit", "--id", name, "--grace", "4s", "--cpus", "0.5", "--", "bash", "-c", STUBBORN, home / name)
        wait_for("the start", lambda: (home / f"{name}.beats").exists() and " running " in reeve("ps", name))
    reeve("signal", "STOP", "paused", "--to", "all")
    reeve("nodes", "drain", "node-1", "--reason", "bad fan")

    start = int(time.time()) + 9
    plan(start, "3s")
    reeve("run", "--grace", "0s", "--", "true")  # The rack has passed the window on.
    masters = [process.pid for process in processes(str(home)) if "master" in process.words]
    assert len(masters) == 2
    for pid in masters:
        send_signal(pid, signal.SIGSTOP)
    wait_for("the end of the window", lambda: time.time() > start + 3)
    for pid in masters:
        send_signal(pid, signal.SIGCONT)
    for name in names:
        (signalled,) = (home / f"{name}.term").read_text().split()
        assert start - 4 <= float(signalled)
        assert float((home / f"{name}.beats").read_text().split()[-1]) < start + 2
    reeve("wait", *names)

    wait_for("the nodes", lambda: [(node["state"], len(node["windows"])) for node in nodes()] == [("up", 1), ("drained", 1)])
    assert (nodes()[1]["drainReason"], nodes()[1]["drainAuthor"]) == ("bad fan", getpass.getuser())
    reeve("nodes", "resume", "--all", "--cancel-windows")
    reeve("wait", "long")


@pytest.mark.parametrize("limit, is_full", [(["--time=2h"], True), ([], True), (["--time=2h"], False)])
def test_explain_names_a_window_although_nodes_are_busy(limit, is_full):
    with contextlib.closing(Cluster()) as cluster:
        cluster.environment.update(cluster.up(f"--address={free_address()}", "--virtual=2", "--cpus=1", "--run-time=10h"))
        other, planned = (node["name"] for node in cluster.json("nodes"))
        for node in [other, planned] if is_full else [other]:
            job = cluster.reeve("submit", "-q", "--sandbox", f"--constraint=node={node}", "--", "true").strip()
            wait_for("the start", lambda: cluster.json("ps", job)[0]["phase"] == "running")
        start = datetime.fromtimestamp(time.time() + 3600, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        cluster.reeve("nodes", "drain", planned, "--at", start, "--for=1h")
        cluster.reeve("submit", "--sandbox", "--id=late", "--array=1-3", *limit, "--", "true")
        for task in "late.1", "late.3":
            text = cluster.reeve("explain", task)
            assert text.count(f'Node "{planned}" has a maintenance window') == 1 and "are busy" not in text, text
            assert [rack["fitsNow"] for rack in cluster.json("explain", task)["racks"]] == [0]
