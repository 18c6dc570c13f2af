"""The pages Overview, Cluster, Shares, Nodes, Data and Pools."""

import getpass

import pytest
import support
from api.reflected import Client
from sleeper import Sleeper

UP_OPTIONS = ["--nodes", "2", "--racks", "2"]
USER = getpass.getuser()
WORKFLOW = """
id: broken
tasks:
  - {id: first, command: "exit 3"}
  - {id: second, array: 1-4, command: "true", after: [first]}
"""
# The number of blocks in the colour of each owner.
BLOCKS = """[...document.querySelectorAll('.owners li')].map((owner) => [...document.querySelectorAll('.slots i')]
    .filter((block) => getComputedStyle(block).backgroundColor === getComputedStyle(owner).borderLeftColor).length)
    .join() === arguments[0]"""


@pytest.fixture(scope="module")
def cluster(api_cluster):
    """The queue runs one task, and a framework two. The limit of its role holds back three more."""
    api_cluster.reeve("roles", "set", "lab", "--weight", "3", "--guarantee", "cpus=1", "--limit", "cpus=2")
    api_cluster.reeve("submit", "--id", "nap", "--sandbox", "--", "sleep", "3000")
    api_cluster.reeve("submit", "-f", "-", input=WORKFLOW)
    framework = Sleeper("dask", "lab", count=5, declines=1)
    support.wait_for("the framework's first task", lambda: framework.count < 5)
    return api_cluster


def test_an_empty_cluster_shows_the_first_command(browser):
    browser.see("reeve run -- echo hello", ".start")
    browser.see("No standby", ".attention")
    browser.check("overview-empty")


@pytest.mark.long
def test_a_dismissed_finding_stays_hidden(browser):
    browser.click("[aria-label='Dismiss: No standby']")
    browser.open("/")
    browser.see("Nothing needs attention")
    browser.click(".attention button", "Show 1 dismissed")
    browser.see("No standby", ".attention")


def test_the_picture_colours_tasks_by_framework_or_user(browser, cluster):
    browser.open("/cluster")
    browser.see("term 1", ".leader")
    for rack in Client().ListRacks()["racks"]:
        browser.see(rack["address"], f".scheduler:has([href$='{rack['name']}'])")
    browser.see("dask framework 2 tasks · 2 CPUs share 50%")
    browser.wait("each framework has its colour", BLOCKS, "2,1")
    browser.check("cluster")
    browser.click(".tabs a", "By user")
    browser.see(f"{USER} user 3 tasks")
    browser.wait("all tasks have the user's colour", BLOCKS, "3")


def test_shares_say_why_a_framework_gets_no_more(browser, cluster):
    browser.open("/jobs/dask")
    browser.click("main [href='/shares?framework=dask']")
    browser.see('Role "lab" has reached its limit. 50% 50% lab 2 3 × 1 CPU, 64MiB memory', "tr:has(.chosen)")
    browser.see("lab 50% 50% 3 1 CPU 2 CPUs", ".roles tr")
    browser.see(f"{USER} 75% 75% 1 3", ".users tr")
    assert browser.text().count("has reached its limit") == 1
    (counts,) = (each["offer_counts"] for each in Client().ListFrameworks()["frameworks"] if each["framework_id"] == "dask")
    browser.see(" ".join(["dask 0", *(counts.get(end, "0") for end in ["accepted", "declined", "expired", "rescinded"])]), ".offers")
    browser.check("shares")


def test_the_policy_form_keeps_criteria_and_weights(browser):
    api = Client()
    policy = {"order": "QUEUE_ORDER_PRIORITY", "terms": [{"factor": "PRIORITY_FACTOR_AGE"}], "user_shares": {"ada": 2}, "half_life": "86400s"}
    before = api.UpdatePolicy(policy=policy)
    browser.open("/shares")
    browser.click("[name=preempt]")
    browser.confirm("Apply policy")
    browser.wait("the policy has changed", "document.querySelector('[name=preempt]').defaultChecked")
    assert api.GetPolicy() == before | {"preempt": True}


def test_the_overview_names_failures_without_skipped_tasks(browser, cluster):
    cluster.reeve("submit", "--id", "huge", "--cpus", "64", "--allow-pending", "--", "true")
    browser.open("/")
    browser.see("failed 1 cancelled 0 skipped 4", ".counts")
    assert browser.text(".reasons") == "exit code 1"
    browser.see("CPUs reserved 75%")
    browser.see("Job broken has 1 failed task", ".attention")
    browser.see("Job huge has tasks that can never run", ".attention")
    browser.see("in use", ".figure")
    assert "first command" not in browser.text()
    browser.check("overview")


@pytest.mark.long
def test_a_full_disk_is_named_and_a_lost_node_does_not_look_full(browser, cluster):
    options = ["--name", "spare", "--rack", "rack-0", "--data", "spare", "--cpus", "1", "--min-free-disk", "1000TiB"]
    agent = cluster.start("spare", "reeve", "agent", *options)
    api = Client()
    support.wait_for("the full disk", lambda: api.ListNodes(states=["NODE_STATE_UNHEALTHY"]))
    browser.open("/")
    browser.see("Node spare is unhealthy disk full", ".attention")
    agent.terminate()
    support.wait_for("the loss", lambda: api.ListNodes(states=["NODE_STATE_LOST"]))
    browser.open("/")
    browser.click(".attention a", "Node spare is lost")
    browser.see("spare", "h1")
    assert "reserved" not in browser.text(".head")
    browser.open("/nodes")
    browser.see("lost rack-0 – – – –", ".row")
    browser.check("nodes")


def test_selected_nodes_are_drained(browser):
    browser.open("/nodes")
    for name in "node-0", "node-1":
        browser.click(f".row:has([href='/nodes/{name}']) input")
    browser.confirm("Drain 2 nodes")
    support.wait_for("the drain", lambda: Client().GetNode(node="node-1").get("drained"))
    browser.open("/nodes/node-0")
    browser.confirm("Resume node")
    browser.see("Drain node")
    browser.click("button", "Plan maintenance of node")
    browser.run("document.querySelector('#start').value = `${new Date().getFullYear() + 2}-01-01T10:00`")
    browser.fill(length="4h", reason="new fan")
    browser.click("dialog button.primary")
    browser.see(f"new fan (by {USER}")
    browser.check("node")
    browser.confirm("Cancel maintenance of node")
    support.wait_for("the cancelled window", lambda: "windows" not in Client().GetNode(node="node-0"))


def test_a_schedule_is_run_paused_and_removed(browser, api_cluster):
    api_cluster.reeve("schedules", "set", "yearly", "--cron", "@yearly", "--", "true")
    browser.open("/schedules")
    browser.click("main a", "yearly")
    for verb, result in ("Run", "by hand"), ("Pause", "Next run: paused"), ("Remove", "reeve schedules set"):
        browser.confirm(f"{verb} schedule")
        browser.see(result)
        browser.check(f"schedule-{verb.lower()}")


def test_a_pool_shows_the_error_of_its_provider(browser, api_cluster):
    api_cluster.reeve("pools", "set", "spot", "--provider", "/bin/false", "--cpus", "1", "--memory", "1GiB", "--price", "1")
    browser.open("/nodes")
    browser.click("#siblings a", "Pools")
    browser.see("0 of 10 machines in use")
    browser.see("`list` exited with code 1")
    browser.check("pools")


def test_a_failed_delivery_shows_with_its_channel_and_its_job(browser, api_cluster):
    api_cluster.reeve("channels", "set", "chat", "--webhook", "http://127.0.0.1:1")
    api_cluster.reeve("submit", "--id", "noted", "--hold", "--notify", "ended", "--", "true")
    api_cluster.reeve("cancel", "noted")
    for path, name in ("/messages", "messages"), (f"/jobs/{Client().GetJob(job_id='noted')['number']}", "undelivered"):
        browser.open(path)
        browser.see("the connection to the webhook failed")
        browser.check(name)


@pytest.mark.long
def test_a_viewer_sees_the_policy_and_the_nodes_without_actions(browser):
    browser.log_out()
    browser.fill(token=Client().login("nobody", "VIEWER").token)
    browser.click(".login button")
    browser.see("nobody", "#me")
    for path, text in ("/", "No standby"), ("/cluster", "node-0"), ("/shares", "Policy of the queue"), ("/nodes", "node-0"):
        browser.open(path)
        browser.see(text)
        assert not browser.run("return document.querySelector('main :is(input, select, .primary):enabled')")


@pytest.mark.long
@pytest.mark.own_process
def test_a_share_leads_to_the_nodes_of_a_path(browser, api_cluster):
    folder = api_cluster.directory / "models"
    folder.mkdir()
    (folder / "weights").write_text("1")
    (folder / "outside").symlink_to("/etc")
    api_cluster.start("store", "reeve", "agent", "--name=store", "--data=store", f"--share=models={folder}")
    browser.open("/data")
    browser.see("models")
    browser.check("data")
    browser.click("td a, th a")
    browser.see("Find nodes")
    browser.fill(path="*")
    browser.click(".filter button")
    browser.see("outside follows a link that leaves the share")
    browser.check("copies")
