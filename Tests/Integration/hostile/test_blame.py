"""Eve's tasks fail, or make her prologs and epilogs fail. Bob must keep the nodes."""

import signal

import pytest
from hostile.strangers import Site
from support import send_signal, wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
NODES = 5
SMALL = ["--cpus=0.5", "--memory=64MiB"]


def hook(kind):
    return f'case $REEVE_JOB_ID in bad-{kind}*) echo "no scratch space"; exit 1 ;; esac'


@pytest.fixture(scope="module")
def site():
    return Site().open(f"--nodes={NODES}", "--racks=1", "--cpus=1", "--prolog", hook("prolog"), "--epilog", hook("epilog"))


@pytest.fixture(autouse=True)
def repair(site):
    yield
    for job in site.eve.reeve("ps", "-o", "name").split():
        site.eve.try_reeve("cancel", job)
    site.reeve("nodes", "resume", *[node["name"] for node in site.json("nodes")])


def check_bob_runs_on_the_rest(site, drained_count):
    def nodes_in_service():
        names = [node["name"] for node in site.json("nodes") if node["state"] == "up"]
        return len(names) == NODES - drained_count and names

    for name in wait_for("the other nodes", nodes_in_service):
        site.bob.reeve("run", *SMALL, "--constraint", f"node={name}", "--", "true")


def await_hold(site, job):
    wait_for(f"the hold of {job}", lambda: "its prolog has failed on the nodes" in site.eve.reeve("explain", job))


@pytest.mark.parametrize("options", [[], ["--array=1-40"], ["--nodes=3"]], ids=["task", "array", "gang"])
def test_a_job_with_a_failing_prolog_is_held_after_two_nodes(site, options):
    job = site.eve.submit("--id", f"bad-prolog{len(''.join(options))}", *SMALL, *options, "--", "true")
    await_hold(site, job)
    check_bob_runs_on_the_rest(site, drained_count=2)
    reasons = [node["drainReason"] for node in site.json("nodes") if node["drained"]]
    assert reasons == 2 * [f"job {job}: prolog failed: no scratch space"]


def test_a_loop_of_jobs_drains_only_two_nodes_even_across_a_fail_over(site):
    await_hold(site, site.eve.submit("--id", "bad-prolog-first", *SMALL, "--", "true"))
    send_signal(site.masters()[0], signal.SIGKILL)
    await_hold(site, "bad-prolog-first")
    await_hold(site, site.eve.submit("--id", "bad-prolog-second", *SMALL, "--", "true"))
    check_bob_runs_on_the_rest(site, drained_count=2)


def test_failing_epilogs_drain_only_two_nodes(site):
    job = site.eve.submit("--id", "bad-epilog", "--cpus=1", f"--array=1-{NODES}", "--", "sleep", "1")
    site.eve.reeve("wait", "-q", job)
    check_bob_runs_on_the_rest(site, drained_count=2)


def test_exit_codes_take_a_node_only_from_their_user(site):
    def problem():
        return next(node["problem"] or "" for node in site.json("nodes") if node["name"] == "node-0")

    site.bob.reeve("run", *SMALL, "--", "true")
    site.eve.submit("--cpus=1", "--array=1-2000", "--", "sh", "-c", "[ $REEVE_NODE != node-0 ] && sleep 1")
    wait_for("the bar", lambda: problem().startswith(f"refuses {site.eve.name}: 5 tasks in a row failed"))
    check_bob_runs_on_the_rest(site, drained_count=0)


def test_tasks_go_to_the_nodes_that_accept_their_user(site):
    options = ["--name=strict", "--rack=rack-0", "--cpus=64", "--limits=none", "--data", site.directory / "strict"]
    site.start("strict", "reeve", "agent", *options)
    wait_for("the node", lambda: len(site.json("nodes")) > NODES)
    site.reeve("submit", "--id=picky", "--sandbox", "--constraint=node=strict", "--on-node-loss=fail", "--", "true")
    wait_for("the reason", lambda: "start the agent with --allow-root" in site.reeve("explain", "picky"))
    site.reeve("submit", "--id=huge", "--sandbox", "--allow-pending", "--cpus=500", "--", "true")
    assert "No node is large enough" in site.reeve("explain", "huge")
    site.reeve("cancel", "huge")
    site.reeve("submit", "--id=many", "--sandbox", "--array=1-100", "--", "true")
    site.reeve("wait", "-q", "many")
    assert {task["attempts"] for task in site.json("ps", "many")} == {1}
    site.bob.reeve("run", "--sandbox", "--constraint=node=strict", "--", "true")
    site.reeve("resize", "picky", "--drop-constraint=node")
    site.reeve("wait", "-q", "picky")
