"""On a full cluster, the page says who uses it, why a job waits, and when it starts."""

import re

import pytest
from api.reflected import Client
from support import wait_for

UP_OPTIONS = ["--virtual", "6", "--racks", "2", "--cpus", "8", "--run-time", "10h"]
TEXTS = "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)"


@pytest.fixture(scope="module", autouse=True)
def cluster(api_cluster):
    """The oldest job is the largest, and more jobs run than the overview lists. A gang and a held job wait."""
    api = Client()
    wait_for("the nodes", lambda: api.GetOverview().get("up_node_count") == 6)

    def submit(user, job, hold=False, **task):
        task = {"task_id": "run", "command": ["true"], "time_limit": "3600s", **task}
        api.login(user, "USER").CreateJob(job_id=job, spec={"tasks": [task], "hold": hold})

    submit("bob", "large", array={"count": 39})
    for index in range(9):
        submit("ada", f"small-{index}")
    wait_for("a full cluster", lambda: api.GetOverview()["task_counts"].get("running") == 48)
    submit("cy", "gang", nodes=2, cpus=8)
    submit("dana", "later", hold=True)
    api_cluster.reeve("nodes", "drain", "--rack", "rack-1", "--at", "now+9h", "--for", "1h", "--reason", "new fan")
    return api_cluster


def test_the_overview_lists_the_largest_jobs_and_users_first(browser):
    browser.open("/")
    browser.see("large · bob", ".jobs li:first-child")
    browser.see("bob 81% CPUs 39 CPUs", ".users li:first-child")
    # Virtual nodes measure nothing.
    assert "in use" not in browser.text()
    browser.check("busy-overview")


def test_running_tasks_do_not_fill_a_bar(browser):
    browser.open("/jobs/small-0")
    fill = browser.wait("the bar", "getComputedStyle(document.querySelector('.head .bar .running')).backgroundColor")
    assert fill == "rgba(0, 0, 0, 0)"


def test_the_picture_shows_users_planned_nodes_and_windows(browser):
    browser.open("/cluster")
    browser.see("bob user 39 tasks", ".owners li:first-child")
    browser.see("2 nodes planned for gang/run", ".reservations")
    browser.see("3 nodes with maintenance from", ".reservations")
    for mark, count in ("planned", 2), ("window", 3):
        browser.wait(f"nodes have the mark {mark}", f"document.querySelectorAll('.node.{mark}').length === {count}")
    assert not re.search(rf"(?<![\d.]){re.escape(Client().GetVersion()['version'])}", browser.text())
    browser.check("busy-cluster")


def test_shares_list_waiting_users_and_no_unused_features(browser):
    browser.open("/shares")
    browser.see("dana", ".users")
    assert browser.run(TEXTS, ".users tbody th") == ["bob", "ada", "cy", "dana"]
    assert browser.run(TEXTS, ".shares h2") == ["Users", "Accounting"]
    browser.check("busy-shares")


def test_the_queue_has_a_start_and_a_reason_for_each_job(browser):
    browser.open("/queue")
    browser.see("gang cy at about", ".queue tr")
    browser.see("later dana – The task is held", ".queue tr")
    browser.check("busy-queue")


@pytest.mark.parametrize(
    ("minutes", "sentence"),
    [
        ({"likelyTime": 0.2}, "Starts within a minute."),
        ({"likelyTime": 3.4}, "Starts at about 08:03 if run times are as observed."),
        ({"likelyTime": 42, "lateTime": 42.1}, "Starts at about 08:40 if all tasks use their time limits."),
        (
            {"likelyTime": 200, "lateTime": 800},
            "Starts at about 11:15 if run times are as observed, or at about 21:00 if all tasks use their time limits.",
        ),
        ({"notBeforeTime": 61}, "Starts probably after 09:00."),
        ({"notBeforeTime": -5}, "Start unknown: the latest forecast doesn't cover it."),
    ],
)
def test_a_forecast_is_rounded_and_promises_nothing(browser, minutes, sentence):
    script = """
        const { forecastText } = await import('/web/forecast.js');
        const morning = new Date().setHours(8, 0, 0, 0);
        const times = Object.entries(arguments[0]).map(([name, minutes]) => [name, new Date(morning + minutes * 60000).toJSON()]);
        const { now } = Date;
        Date.now = () => morning;
        const text = forecastText({ start: Object.fromEntries(times) }, true);
        Date.now = now;
        return text;"""
    assert browser.run(script, minutes) == sentence


def test_the_menu_lists_only_features_in_use(browser, cluster):
    browser.open("/pools")
    browser.see("Pools", "#siblings [aria-current]")
    assert browser.run(TEXTS, "#groups a") == ["Overview", "Jobs", "Queue", "Cluster", "Submit"]
    cluster.reeve("channels", "set", "chat", "--webhook", "http://127.0.0.1:1")
    browser.click("#siblings a", "Nodes")
    browser.see("Map Nodes Shares Messages", "#siblings")
    browser.see("Cluster", "#groups [aria-current]")
