"""Five things go wrong while no page is open. In the morning, the overview names each, and one click shows its cause."""

import signal

import pytest
import support
from api.reflected import Client
from sleeper import Sleeper

pytestmark = pytest.mark.long
UP_OPTIONS = ["--masters", "2", "--nodes", "4", "--racks", "2"]
CAUSES = {
    "Rack rack-1 is lost": "0 of 2 nodes up",
    "New leader in term 2": "term 2 · since",
    "No standby": "Start one with reeve master",
    "Job sweep has 500 failed tasks": "licence server is down",
    "Job huge has tasks that can never run": "64 CPUs",
    "Framework spark stays below its share": "The framework didn't use its last offers",
}


@pytest.fixture(scope="module")
def night(api_cluster):
    cluster = api_cluster
    leader, standby = support.wait_for("the standby", lambda: (masters := Client().ListMasters()["masters"])[1:] and masters)
    api = Client(address=standby["address"])
    failure = ["sh", "-c", "echo licence server is down >&2; exit 1"]
    cluster.try_reeve("submit", "--id", "sweep", "--array", "1-500", "--wait", "--", *failure)
    cluster.reeve("submit", "--id", "huge", "--cpus", "64", "--allow-pending", "--", "true")
    Sleeper("spark", "lab", count=4, declines=1_000_000, address=standby["address"])

    # Otherwise `reeve up` would restart the processes.
    cluster.server.send_signal(signal.SIGSTOP)
    names = {node["name"] for node in api.ListNodes(rack="rack-1")["nodes"]}
    for process in support.processes():
        if process.parent == cluster.server.pid and {"rack-1", *names} & set(process.words):
            support.send_signal(process.pid, signal.SIGKILL)
    support.wait_for("the loss", lambda: len(api.ListNodes(states=["NODE_STATE_LOST"]).get("nodes", [])) == 2)
    support.send_signal(leader["pid"], signal.SIGKILL)
    support.wait_for("the new leader", lambda: cluster.try_reeve("ps").returncode == 0)


def test_the_overview_names_each_event_of_the_night(night, api_cluster, driver):
    driver.log_in(api_cluster.reeve("ui", "--print"))
    for finding in CAUSES:
        driver.see(finding, ".attention")
    driver.see("exit code 500", ".reasons")
    history = driver.run("return (await import('/web/api.js')).call('GetUsageHistory')")
    assert sum(sample["failedCount"] for sample in history["samples"]) == 500
    driver.check("night")
    for finding, cause in CAUSES.items():
        driver.open("/")
        driver.click(".attention a", finding)
        driver.see(cause, "main:not(:has(.attention))")
    driver.open("/cluster")
    driver.see("rack-1 is lost", ".rack")
    driver.check("night-cluster")
    assert driver.errors() == []
