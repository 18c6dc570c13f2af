"""Steps that the tests check, and that `measure.py` times."""

import os
import time

import support
from network.deployment import on
from network.hosts import numbers, partition

BAD_LINK = {"delay": 0.3, "jitter": 0.1, "loss": 0.02}


def transfer_everything(user, node, reeve):
    """Checks output, input, uploads and downloads. `reeve` runs a command on the host `user`."""
    job, content = f"files-{next(numbers)}", os.urandom(100_000)
    (user.directory / job).mkdir()
    (user.directory / job / "sent").write_bytes(content)
    assert reeve("run", f"--id={job}", f"--upload={job}", *on(node, "cp sent copy; cat"), input="hello\n") == "hello\n"
    assert reeve("logs", job) == "hello\n"
    assert "copy" in reeve("ls", job)
    reeve("get", job, "copy", f"--to={job}")
    assert (user.directory / job / "copy").read_bytes() == content
    reeve("delete", job)


def manage_everything(node, reeve):
    """Takes a job through its states, and lists the parts of the cluster."""
    job = f"states-{next(numbers)}"
    reeve("submit", f"--id={job}", "--hold", *on(node, "echo done"))
    for command in "explain", "show", "ps", "release", "wait":
        reeve(command, job)
    assert reeve("logs", "--follow", job) == "done\n"
    reeve("submit", "--hold", f"--id={job}-b", *on(node, "true"))
    reeve("cancel", f"{job}-b")
    for words in ["nodes"], ["racks"], ["masters"], ["top", "--once"]:
        reeve(*words)


def cut_briefly(cluster, node):
    """Cuts a node off for five seconds. Returns the seconds from the end of the cut until it is up."""
    # A stream counts as healthy only after some time.
    time.sleep(3)
    with partition([node]):
        time.sleep(5)
        support.wait_for("the cut to show", lambda: cluster.states([node]) != {"up"})
    healed = time.monotonic()
    cluster.wait_for_nodes([node], "up")
    return time.monotonic() - healed
