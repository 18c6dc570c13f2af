"""The parts that all pages share, the list of jobs, and the forms for new jobs."""

import os
import signal

import pytest
import support
from browser import CONTROL, DOWN, ENTER, ESCAPE, FITS, WIDTHS

UP_OPTIONS = ["--nodes", "1"]
NAMES = "[...document.querySelectorAll('.space .row')].map((row) => row.querySelector('a').text).join(' ') === arguments[0]"
ROW_COUNT = "document.querySelector('[role=table]').ariaRowCount - 1 === arguments[0]"


@pytest.fixture(scope="module")
def cluster(api_cluster):
    for name, tasks in ("list-10", 3), ("list-9", 130), ("list-11", 2):
        options = ["--id", name, "--name", "<b onclick=alert(1)>bold</b>", "--array", f"1-{tasks}", "--hold"]
        api_cluster.reeve("submit", *options, "--sandbox", "--", "true")
    return api_cluster


def call(browser, method, **fields):
    script = "return (await import('/web/api.js')).callRaw(arguments[0], arguments[1])"
    return browser.run(script, method, fields)


def submit(browser, **fields):
    browser.fill(**fields)
    browser.click(".submit:not([hidden]) .primary")


def arrive(browser, path):
    browser.wait(f"{path} opens", "location.pathname === arguments[0] && !document.querySelector('dialog, .submit')", path)


def test_keyed_elements_keep_their_text_focus_and_handlers(browser):
    orders = ["cba", "bca", "xacb", "b", "abc"]
    script = """
        const { draw, h } = await import('/web/dom.js');
        const holder = document.body.appendChild(h('div'));
        let handled;
        const row = (key, order) => h('p', { key }, key, h('input', { oninput: () => (handled = order) }));
        const show = (order) => draw(holder, [...order].map((key) => row(key, order)));
        show('abc');
        Object.assign(holder.children[1].lastChild, { value: 'typed' }).focus();
        const states = arguments[0].map((order) => {
          show(order);
          const input = document.activeElement;
          input.dispatchEvent(new Event('input'));
          return [holder.textContent, handled, input.parentNode.textContent, input.value];
        });
        holder.remove();
        return states;"""
    assert browser.run(script, orders) == [[order, order, "b", "typed"] for order in orders]


def test_a_table_keeps_its_order_after_an_update(browser):
    script = """
        const { draw, h, sortsBy, table } = await import('/web/dom.js');
        const holder = h('div');
        const rows = () => [['a', sortsBy(2048, '2KiB')], ['b', sortsBy(3, '3B')], ['c', sortsBy(10, '10B')]];
        const show = (count) => draw(holder, table(['Name', '#Size'], rows().slice(0, count)));
        const click = () => holder.querySelector('.number button').click();
        return [() => show(2), click, () => show(3), click, click].map((step) => {
          step();
          return [...holder.querySelectorAll('tbody th')].map((cell) => cell.textContent).join('');
        });"""
    assert browser.run(script) == ["ab", "ba", "bca", "acb", "abc"]


def test_a_selection_survives_sorting_and_new_rows(browser, cluster):
    browser.open("/jobs?text=list-")
    browser.wait("the newest job is first", NAMES, "list-11 list-9 list-10")
    browser.see("<b onclick=alert(1)>bold</b>")
    browser.wait("a time has its date and zone", r"/20\d\d.*:\d\d [A-Z]{2}/.test(document.querySelector('time[datetime]').title)")
    for job in "list-10", "list-11":
        browser.click(f"[aria-label='Select {job}']")
    for column, names in ("Submitted", "list-10 list-9 list-11"), ("Job", "list-9 list-10 list-11"):
        browser.click(".sort", column)
        browser.wait(f"the list is sorted by {column}", NAMES, names)
    browser.run("document.querySelector('.space :checked').focus()")
    cluster.reeve("submit", "--id", "list-1", "--hold", "--", "true")
    browser.wait("the new job has its place", NAMES, "list-1 list-9 list-10 list-11")
    assert browser.run("return document.activeElement.checked && document.activeElement.ariaLabel") == "Select list-10"
    browser.check("jobs")
    browser.confirm("Cancel 2 jobs")
    browser.wait("the selection is empty", "!document.querySelector('.list :checked')")
    browser.click("[aria-label='Select all loaded rows']")
    browser.see("4 selected")
    browser.click("[name=state][value=cancelled]")
    browser.wait("only the selected jobs are cancelled", NAMES, "list-10 list-11")
    assert "selected" not in browser.text()
    browser.open("/jobs?text=list-&reason=cancelled&since=2020-01-01")
    browser.wait("jobs are found by reason and time", NAMES, "list-11 list-10")
    browser.open("/jobs?until=2020-01-01")
    browser.see("No matches.")


def test_a_long_list_loads_while_you_scroll(browser, cluster):
    browser.open("/tasks?state=pending&text=list-9/")
    browser.wait("the first page and a placeholder are there", ROW_COUNT, 101)
    browser.run("document.querySelector('.scroll').scrollTop = 1e6")
    browser.wait("the second page is there", ROW_COUNT, 130)
    browser.check("tasks")
    for width in WIDTHS:
        browser.resize(width)
        browser.wait("the page fits", f"{FITS} && document.querySelector('#me button').getBoundingClientRect().right < {width}")


def test_the_keyboard_finds_jobs_tasks_and_nodes(browser, cluster):
    browser.open("/jobs")
    browser.press("/")
    browser.press("list-9")
    browser.see("All matching tasks", "dialog")
    browser.check("search")
    browser.press(DOWN, ENTER)
    arrive(browser, "/jobs/list-9/tasks/true.1")
    for text, path in ("NODE-0", "/nodes/node-0"), ("list-9", "/jobs/list-9"):
        browser.open("/jobs")
        browser.press(CONTROL, "k")
        browser.press(text, ENTER)
        arrive(browser, path)
    browser.click("#find")
    browser.press("no/such")
    browser.see("No matches", "dialog")
    assert browser.run("return document.activeElement.value") == "no/such"
    browser.press(ESCAPE)
    arrive(browser, "/jobs/list-9")


def test_the_form_shows_errors_at_their_fields_and_submits_all_values(browser, cluster):
    browser.open("/submit")
    browser.fill(command='echo "$A in $PWD"', image="python:3.13")
    for name, value in {"job": "a b", "memory": "lots", "gpus": "x", "retries": "-1", "env": "A", "mounts": "data"}.items():
        submit(browser, **{name: value})
        browser.wait(f"{name} is rejected", f"document.getElementById('{name}-problem').innerText")
        browser.fill(**{name: ""})
    browser.check("submit")
    browser.fill(image="", job="form", priority="-3", disk="1MiB", retries="2", env="A=b = c", directory="/usr")
    browser.click("#sameRack")
    command = browser.text("#same code")
    submit(browser)
    arrive(browser, "/jobs/form")
    cluster.output("sh", "-c", command.replace("--id form", "--id shell"))
    for job in "form", "shell":
        assert cluster.reeve("logs", "-f", job) == "b = c in /usr\n"
        [task] = call(browser, "GetJobSpec", jobId=job)["spec"]["tasks"]
        assert (task["priority"], task["diskBytes"], task["retry"]["limit"], task["sameRack"]) == (-3, "1048576", 2, True)


def test_submitting_again_changes_only_the_edited_fields(browser):
    browser.open("/submit?file")
    submit(browser, file="tasks: [{command: x, cpus: many}]")
    browser.see("line 1", "#file-problem")
    steps = """
      - {id: a, command: "echo 'one'", memory: 100MB, time: 3601s, env: {KEY: hunter2}, retries: {limit: 1, delay: 7s}}
      - {id: b, command: [echo, "x y"], array: 1-3, after: [a], stdin: text}"""
    submit(browser, file=f"id: first\nhold: true\ntasks:{steps}")
    arrive(browser, "/jobs/first")
    browser.open("/submit?from=first")
    browser.wait("the command is filled in", "document.getElementById('command-0').value === arguments[0]", "echo 'one'")
    assert "hunter2" not in browser.driver.page_source
    browser.check("submit-again")
    browser.click("summary", "Step b")
    for value, problem in ("lots", "like 2GiB"), ("1KiB", "MiB"):
        submit(browser, **{"memory-1": value})
        browser.see(problem, "#memory-1-problem")
    browser.click("#sameRack-1")
    submit(browser, job="second", **{"memory-1": "1.5G", "time-1": "1h30m", "retries-0": "4", "env-0": "MODE=fast"})
    arrive(browser, "/jobs/second")
    first, second = (call(browser, "GetJobSpec", jobId=job)["spec"] for job in ("first", "second"))
    first["tasks"][0] |= {"retry": {"limit": 4, "delay": "7s"}, "env": {"KEY": "hunter2", "MODE": "fast"}}
    first["tasks"][1] |= {"memoryBytes": str(3 << 29), "timeLimit": "5400s", "sameRack": True}
    assert second == first


def test_each_access_level_gets_only_its_actions(browser, cluster):
    def token(level):
        return call(browser, "CreateToken", user="daemon", accessLevel=f"ACCESS_LEVEL_{level}")["secret"]

    tokens = {level: token(level) for level in ("USER", "VIEWER")}
    try:
        for level, secret in tokens.items():
            browser.log_out()
            browser.see("reeve ui")
            browser.check("login")
            browser.fill(token=secret)
            browser.click(".login .primary")
            browser.see("daemon", "#me")
            assert ("Submit" in browser.text("header")) == (level == "USER")
            if level == "USER":
                call(browser, "CreateJob", jobFile="id: mine\nhold: true\nallowPending: true\ntasks: [{id: t, command: x}]")
            for path, name in ("/jobs", "mine"), ("/tasks?user=daemon", "mine/t"):
                browser.open(path)
                browser.see(name, ".list")
                boxes = browser.run("return [...document.querySelectorAll('.space input')].map((box) => box.ariaLabel)")
                assert boxes == ([f"Select {name}"] if level == "USER" else [])
            for path, action in ("/jobs/list-9", "Cancel"), ("/nodes/node-0", "Drain"):
                browser.open(path)
                browser.see(path.split("/")[-1])
                assert action not in browser.text()
    finally:
        browser.log_in(cluster.reeve("ui", "--print"))


def test_pages_that_are_opened_while_the_master_is_away_load_once_it_is_back(browser, cluster):
    # Otherwise `reeve up` would start the master again at once.
    cluster.server.send_signal(signal.SIGSTOP)
    try:
        os.kill(*cluster.masters(), signal.SIGKILL)
        support.wait_for("the end of the master", lambda: not cluster.masters())
        # This page needs no data, and all modules were loaded at the start.
        browser.open("/submit")
        browser.see("Submit a job")
        browser.see("No connection to the cluster", "#away")
        browser.open("/nodes/node-0")
        browser.see("Waiting for the cluster")
        browser.check("away")
    finally:
        cluster.server.send_signal(signal.SIGCONT)
    browser.see("Running tasks")
    browser.wait("the notice is gone", "document.getElementById('away').hidden")
