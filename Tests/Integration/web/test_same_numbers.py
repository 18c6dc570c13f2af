"""The command line, the API and the page agree about a cluster with GPUs, a gang and an executor."""

import getpass
import re
import signal

import pytest
import support
from api.reflected import Client
from frameworks.racks import ADAPTER_TOOLS

pytestmark = pytest.mark.needs(ADAPTER_TOOLS)
UP_OPTIONS = ["--nodes", "2", "--racks", "2", "--cpus", "8", "--resource", "gpu=4", "--resource", "fpga=2"]
EXECUTOR = """
import time, reeve_scheduler
pool = reeve_scheduler.ReeveExecutor(1, id="calls", constraints=[reeve_scheduler.Constraint("node", ["node-0"])])
list(pool.map(abs, range(5)))
pool.submit(int, "x").exception()
pool.submit(time.sleep, 3000).result()
"""
JOBS = {
    "gang": "--nodes 2 --gpus 2",
    "train": "--array 1-3 --gpus 1 --constraint node=node-0",
    "half": "--gpus 0.5 --resource fpga=1 --constraint node=node-1",
}
# The sums of these requests, for the cluster and for each node with its rack. One task of `train` waits.
CLUSTER = {"cpus": (6, 16), "gpu": (6.5, 8), "fpga": (1, 4)}
NODES = [{"cpus": (4, 8), "gpu": (4, 4), "fpga": (0, 2)}, {"cpus": (2, 8), "gpu": (2.5, 4), "fpga": (1, 2)}]
# This line of `reeve top` appears with the first measurement of a node.
MEASURED_USE = r"in use [\d.]+ CPUs, [\d.]+ ?[KMG]iB memory\n"
PART = """Math.abs([...document.querySelectorAll(arguments[0])]
    .reduce((sum, each) => sum + each.offsetWidth / each.parentNode.offsetWidth, 0) - arguments[1]) < 0.02"""


def amounts(message):
    resources = message["occupancy"]["resources"]
    return {each["name"]: (each.get("reserved", 0), each["total"]) for each in resources if each["name"] in CLUSTER}


def says(cluster, command, pattern):
    def output():
        return re.sub(" +", " ", cluster.reeve(*command.split()))

    return support.wait_for(lambda: f"{pattern} in\n{output()}", lambda: re.search(pattern, output()))


@pytest.fixture(scope="module")
def cluster(api_cluster):
    api_cluster.start("executor", ADAPTER_TOOLS / "python3", "-c", EXECUTOR)
    says(api_cluster, "ps", "5/7 calls")
    for job, options in JOBS.items():
        api_cluster.reeve("submit", "--id", job, *options.split(), "--", "sleep", "3000")
        says(api_cluster, "ps", f"{job} .*running")
    says(api_cluster, "top --once", f"6 of 16 CPUs.*\n{MEASURED_USE}tasks 5 running")
    return api_cluster


def test_all_views_have_the_same_numbers(browser, cluster):
    api = Client()
    overview, nodes = api.GetOverview(), api.ListNodes(loads=True)["nodes"]
    assert amounts(overview) == CLUSTER and overview["occupancy"]["fullest"]["name"] == "gpu"
    assert [amounts(node) for node in nodes] == [amounts(rack) for rack in api.ListRacks()["racks"]] == NODES
    running = sum(load["task_count"] - load.get("repeated_task_count", 0) for node in nodes for load in node["loads"])
    assert running == overview["task_counts"]["running"] == 5
    assert api.GetJob(job_id="calls")["progress"].items() >= {"total": "7", "completed": "5", "failed": "1"}.items()

    counts = "tasks 5 running, 1 pending in 4 jobs(?s:.*)running 5/7 calls 1 "
    says(cluster, "top --once", f"1 of 4 fpga, 6.5 of 8 GPUs\n{MEASURED_USE}{counts}")
    for command in "nodes", "racks":
        says(cluster, command, " 4 4/8 .* 0/4 2/2 fpga.*\n.* 2 6/8 .* 1.5/4 1/2 fpga")
    for command in "users", "roles":
        says(cluster, command, " 6 .* 81.3% 93.8% .* fpga=1,gpu=6.5")
    says(cluster, "show calls", "5/7 calls, 1 running, 1 failed")

    pages = {
        "/": ["CPUs reserved 38% 6 of 16", "fpga reserved 25% 1 of 4 GPUs reserved 81% 6.5 of 8", "Queue 1", "5 of 7 calls"],
        "/jobs": ["5 of 7 calls 1"],
        "/jobs/calls": ["5 of 7 calls completed, 1 running, 1 failed"],
        "/nodes": ["4 100% GPUs 4 of 8 4 of 4", "2 63% GPUs 2 of 8 2.5 of 4", "1 of 2 fpga"],
        "/nodes/node-1": ["GPUs reserved 63% 2.5 of 4", "1 fpga, 0.5 GPUs, 1 CPU", "2 × 2 GPUs, 1 CPU"],
        "/shares": ["81% 94% 1 6", "1 fpga, 6.5 GPUs"],
        "/cluster?by=user": [f"{getpass.getuser()} user 5 tasks · 6 CPUs · 1 fpga · 6.5 GPUs", "100% GPUs node-0 4 of 4 GPUs"],
    }
    for path, texts in pages.items():
        browser.open(path)
        browser.see("81% GPUs reserved 5 running 1 pending", "#pulse")
        for text in texts:
            browser.see(text)
        browser.check("gpus" + re.sub(r"\W", "-", path.rstrip("/")))
    for node, part in ("node-0", 1), ("node-1", 2.5 / 4):
        browser.wait(f"{node} looks as full as its GPUs", PART, f"[href='/nodes/{node}'] .slots i", part)


def test_a_phone_shows_jobs_with_bars_before_the_filters(browser, cluster):
    browser.resize(390)
    browser.open("/jobs")
    running = ".row:has([href='/jobs/train']) .bar .running"
    browser.wait("two of three tasks run", PART, running, 2 / 3)
    top = "return document.querySelector(arguments[0]).getBoundingClientRect().top"
    assert browser.run(top, ".space .row") < browser.run(top, ".filter")


@pytest.mark.long
def test_an_exclusive_task_fills_its_node_and_the_silence_of_a_lost_node_grows(browser, cluster):
    agent = cluster.start("spare", "reeve", "agent", "--name=spare", "--rack=rack-0", "--data=spare", "--cpus=4", "--allow-root")
    says(cluster, "nodes", "spare rack-0 up")
    cluster.reeve("submit", "--exclusive", "--constraint", "node=spare", "--", "sleep", "3000")
    says(cluster, "nodes", "spare rack-0 up 1 0/4")
    browser.open("/cluster")
    browser.wait("the node looks full", PART, "[href='/nodes/spare'] .slots i", 1)
    agent.send_signal(signal.SIGSTOP)
    says(cluster, "nodes", r"silent for (3[3-9]|[45]\d|\dm).*s, timed out with 1 task")


@pytest.mark.long
def test_efficiency_shows_idle_gpus(browser, cluster):
    program = cluster.directory / "nvidia-smi"
    program.write_text("#!/bin/sh\necho 0, GPU-a, 10, 2048\n")
    program.chmod(0o755)
    options = ["--name=measured", "--data=measured", "--resource=gpu=1", "--resource=licence=1", "--allow-root"]
    cluster.start("measured", "reeve", "agent", *options, PATH=f"{cluster.directory}:{cluster.environment['PATH']}")
    says(cluster, "nodes", "measured .* up")
    cluster.reeve("submit", "--id", "idle", "--gpus", "1", "--resource", "licence=1", "--", "sleep", "3000")
    says(cluster, "show idle/sleep", "10 % mean load")
    cluster.reeve("cancel", "idle")
    says(cluster, "usage idle", "10 %")
    browser.open("/jobs/idle/efficiency")
    for text in "sleep 1 licence", "10% of 1 GPU 2GiB", "sleep kept the GPUs busy for less than a quarter":
        browser.see(text)
    browser.check("gpus-efficiency")
