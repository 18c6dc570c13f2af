"""The pages of a job, of a task and of the queue."""

import json

import pytest
from api.reflected import Client, Session
from browser import ENTER
from support import wait_for

UP_OPTIONS = ["--nodes", "2", "--racks", "2"]
ALIGN = "echo 'reading'\n[ %{index} -lt 4 ] || { echo 'ERROR: sample %{index} is <b>cut</b>' >&2; exit 2; }\n"
FLOW = [
    {"id": "fetch", "command": "mkdir out; echo ACGT > out/reads", "outputs": ["out/reads"], "memory": "1GiB"},
    {"id": "align", "array": "0-5", "command": ALIGN, "after": ["fetch"], "inputs": ["out/reads"]},
    {"id": "count", "array": "0-5", "command": "#!/bin/sh\necho 'one'", "after": [{"task": "align", "each": True}]},
    {"id": "report", "command": "true", "after": ["count"], "env": {"API_KEY": "hunter2"}, "secrets": ["TOKEN"]},
]
# Keeps the position and the scale of each text on a canvas.
RECORD_TEXTS = """window.drawn = {};
    window.fillText ??= CanvasRenderingContext2D.prototype.fillText;
    CanvasRenderingContext2D.prototype.fillText = function (text, x, ...rest) {
      const { a: scale, e: left } = this.getTransform();
      drawn[text] = { scale, x: left + x * scale };
      fillText.call(this, text, x, ...rest);
    };"""
# The first pixel of the timeline in the colour with this name, as the fields of a mouse event.
PIXEL = """((name) => {
    const canvas = document.querySelector('.timeline canvas');
    const [r, g, b] = getComputedStyle(canvas).getPropertyValue(`--${name}`).match(/\\w\\w/g);
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    const i = new Uint32Array(data.buffer).indexOf(parseInt(`ff${b}${g}${r}`, 16));
    const { x, y } = canvas.getBoundingClientRect();
    return i >= 0 && { clientX: x + (i % canvas.width) + 1, clientY: y + Math.floor(i / canvas.width) + 3 };
})(arguments[0])"""


def submit(job, *tasks, resume=None, **settings):
    Client().CreateJob(job_id=job, job_file=json.dumps({"tasks": tasks, **settings}), resume=resume)


def wait_for_end(job):
    client = Client()
    wait_for(f"the end of {job}", lambda: "end_time" in client.GetJob(job_id=job))


def see_all(browser, selector, *texts):
    """Waits until the matching elements have exactly these texts."""
    found = "[...document.querySelectorAll(arguments[0])].map((each) => each.textContent).join('|')"
    browser.wait(f"{selector} is {texts}", f"{found} === arguments[1]", selector, "|".join(texts))


def choose(browser, name, text):
    select = f"document.querySelector('select[name={name}]')"
    choice = f"[...{select}.options].find((option) => option.text === arguments[0]).selected = true"
    browser.wait(f"{text} is an option", f"({choice}) && {select}.dispatchEvent(new Event('change'))", text)


@pytest.fixture(scope="module", autouse=True)
def flow(api_cluster):
    Client().SetSecret(name="TOKEN", value="sesame")
    submit("flow", *FLOW, name="Liver cohort", labels={"team": "genomics"}, defaults={"cpus": 0.5})
    wait_for_end("flow")


def test_cause_comes_first(browser):
    browser.open("/jobs/flow")
    see_all(browser, "h1", "Liver cohort")
    browser.see("2 failed, and 3 couldn't run because of that align × 2 exit code 2 on", ".failures")
    see_all(browser, ".failures pre", "ERROR: sample 4 is <b>cut</b>")
    see_all(browser, ".head button", "Retry 2 failed")
    browser.see("% node-local", ".head")
    browser.wait("the timeline shows waits", PIXEL, "waiting")
    browser.check("job")
    browser.click(".failures a", "Output of align.4")
    browser.see("ERROR: sample 4", ".output .stderr")
    see_all(browser, ".settings pre", ALIGN.replace("%{index}", "4"))


def test_timeline_has_rows_and_opens_tasks(browser):
    browser.run(RECORD_TEXTS)
    browser.open("/jobs/flow/timeline")
    browser.wait("the rows are steps", "drawn.fetch && drawn.align")
    # One script finds the bar and clicks it, because the box with the failures moves the canvas when it arrives.
    click = "(pixel) => pixel && document.querySelector('.timeline canvas').dispatchEvent(new MouseEvent('click', pixel))"
    browser.wait("a failed task has a bar", f"({click})({PIXEL})", "failed")
    browser.see("align.", "h1")
    browser.open("/jobs/flow")
    choose(browser, "rows", "nodes")
    browser.wait("the rows are nodes", "(drawn['node-0'] || drawn['node-1']) && location.search === '?rows=node'")


def test_timeline_of_a_large_job_has_bins(browser):
    submit("large", {"id": "first", "command": "false"}, {"id": "rest", "array": "1-2500", "command": "true", "after": ["first"]})
    browser.open("/jobs/large")
    browser.see("The height is the number of tasks.")
    browser.wait("one failure is visible", PIXEL, "failed")


def test_job_and_task_show_their_forecast(browser):
    first = {"id": "first", "command": "sleep 600", "time": "1h"}
    submit("planned", first, {**first, "id": "second", "after": ["first"]})
    browser.open("/jobs/planned")
    browser.see("Ends at about", ".forecast")
    browser.wait("the timeline shows the forecast", PIXEL, "forecast")
    browser.open("/jobs/planned/tasks/second")
    browser.see("if all tasks use their time limits", ".forecast")
    Client().CancelJob(job_id="planned")
    wait_for_end("planned")


def test_graph_marks_skipped_steps_and_stays_readable(browser):
    browser.open("/jobs/flow")
    browser.run(RECORD_TEXTS)
    browser.click(".tabs a", "Graph")
    browser.wait("only a completed step has a tick", "drawn['✓ fetch'].x > 100 && drawn['× align ×6'] && drawn['» count ×6']")
    browser.check("job-graph")
    browser.resize(390)
    browser.wait("the graph is fitted again", "drawn['✓ fetch'].x < 40 && drawn['✓ fetch'].scale > 0.85")


def test_legend_filters_tasks_that_sort_and_select(browser):
    names = ".list a[href*='/tasks/']"
    browser.open("/jobs/flow")
    browser.click(".counts a", "3 skipped")
    see_all(browser, names, "count.4", "count.5", "report")
    browser.click(".counts a", "2 failed")
    see_all(browser, names, "align.4", "align.5")
    browser.click(".list .sort", "Task")
    browser.click(".list .sort", "Task")
    see_all(browser, names, "align.5", "align.4")
    browser.click(".list .head input")
    see_all(browser, ".selection .buttons button", "Retry 2 tasks")
    browser.see("completed × failed skipped", ".legend")
    browser.check("job-tasks")


def test_results_are_sorted_and_plotted(browser):
    command = "[ %{index} != 0 ] && reeve task output score=$((%{index} * 5 % 13)) 'note=<b>'"
    submit("tune", {"id": "train", "grid": {"lr": [0.1, 0.01, 0.001], "depth": [4, 8]}, "command": command})
    wait_for_end("tune")
    browser.run(RECORD_TEXTS)
    browser.open("/jobs/tune/results")
    see_all(browser, ".results th", "Task", "State", "Time", "lr", "depth", "note", "score")
    browser.see("<b>", ".results td")
    for scores in "2 5 7 10 12 –", "12 10 7 5 2 –":
        browser.click(".results .sort", "score")
        see_all(browser, ".results td:last-child", *scores.split())
    browser.wait("the scale is logarithmic", "Math.abs(drawn[0.1].x + drawn[0.001].x - 2 * drawn[0.01].x) < 1")
    browser.check("job-results")
    choose(browser, "Parameter", "depth")
    browser.wait("the plot shows the depths", "drawn[4].x < drawn[8].x")


def test_efficiency_compares_usage_with_requests(browser):
    browser.open("/jobs/flow/efficiency")
    see_all(browser, ".efficiency tbody th", "fetch", "align", "count")
    browser.see("of 1GiB", ".efficiency td")
    browser.see("fetch used less than a quarter of the requested memory", ".advice")
    browser.check("job-efficiency")


@pytest.mark.parametrize("view", ["spec", "tasks/report"])
def test_values_of_variables_need_a_click(browser, view):
    browser.open(f"/jobs/flow/{view}")
    browser.see("Variables API_KEY Show values")
    browser.see("Secrets TOKEN")
    assert "hunter2" not in browser.text()
    browser.check(f"job-{view.replace('/', '-')}")
    browser.click(".variables summary")
    browser.see("API_KEY=hunter2")


def test_scripts_appear_as_written(browser):
    browser.open("/jobs/flow/tasks/count.0")
    see_all(browser, ".settings pre", FLOW[2]["command"])
    assert "curl -H" not in browser.text("#same")
    browser.click("#same summary")
    browser.see("reeve token print --header | curl -H @- http", "#same")
    browser.open("/jobs/flow/spec")
    see_all(browser, ".spec pre", *(step["command"] for step in FLOW))
    see_all(browser, "a[href='/submit?from=flow']", "Submit again with changes")


def test_retry_raises_memory_and_time(browser, api_cluster):
    api_cluster.reeve("submit", "--id", "sweep", "--time", "100ms", "--", "sh", "-c", "sleep 600")
    browser.open("/jobs/sweep")
    see_all(browser, "h1", "sweep")
    see_all(browser, ".tabs a", "Timeline", "Tasks", "Efficiency", "Spec")
    browser.see("timed out", ".failures")
    browser.click(".head .primary", "Retry 1 failed")
    browser.fill(memory="lots", time="90m")
    browser.press(ENTER)
    browser.wait("the size is rejected", "document.querySelector('dialog[open] #memory:invalid')")
    browser.fill(memory="0.5GiB")
    browser.check("job-retry")
    browser.press(ENTER)
    browser.see("1 running", ".counts")
    see_all(browser, ".failures")
    browser.click(".list a", "sh")
    browser.see("512MiB of memory, time limit 1h30m")
    browser.confirm("Cancel task")
    browser.see("cancelled", ".title")


def test_waiting_job_and_queue_give_the_reason(browser):
    train = {"task_id": "train", "command": ["true"], "array": {"count": 3}, "gpus": 2}
    user = Client().CreateJob(job_id="huge", spec={"tasks": [train], "allow_pending": True})["user"]
    browser.open("/queue")
    browser.see(f"{user} unknown waiting isn't enough Can't run.", ".queue tr")
    see_all(browser, ".queue th a", "huge")
    reason = Client().ExplainTask(job_id="huge", task_id="train.0")["message"].replace("`", "")
    browser.see(reason, ".queue")
    browser.check("queue")
    browser.open("/jobs/huge/tasks")
    browser.see(reason, ".waits")
    browser.see("2 GPUs, 1 CPU, 64MiB –", ".list")
    see_all(browser, ".title button", "Hold job", "Cancel job")
    browser.check("job-waiting")
    browser.confirm("Hold job")
    see_all(browser, ".title button", "Release job", "Cancel job")
    browser.click(".waits a")
    browser.see("held", ".why")
    browser.see("64MiB of memory, 2 GPUs")
    browser.check("task-waiting")


def test_output_has_attempts_colours_and_search(browser, tmp_path):
    script = rf"""mkdir {tmp_path}/tried 2>/dev/null && {{ echo first try; exit 1; }}
        echo 'Needle (early)'; seq -f %0200g 400; echo careful >&2
        printf 'old\r\033[1;32mgreen\033[0m \033[38;5;196mred\033[m <script> \303'
        until [ -e {tmp_path}/seen ]; do sleep 0.1; done; printf '\251'"""
    task = {"task_id": "talk", "shell_command": script, "retry": {"limit": 1, "delay": "0.01s"}}
    Client().CreateJob(job_id="talks", spec={"tasks": [task]})
    browser.open("/jobs/talks/tasks/talk")
    browser.see("green red <script>", ".output pre")
    see_all(browser, ".output :is(.ansi-2.ansi-bold, .ansi-1)", "green", "red")
    assert "old" not in browser.text(".output pre") and "first try" not in browser.text(".output pre")
    (tmp_path / "seen").touch()
    browser.see("<script> é", ".output pre")
    browser.see("1 failed (exit code)", ".settings tr")
    browser.see("2 completed", ".settings tr")
    browser.check("task")
    overflows = "(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)(document.querySelector('.output pre'))"
    assert not browser.run(f"return {overflows}")
    browser.click("input[name=wrap]")
    browser.wait("long lines aren't wrapped", overflows)
    # The line is too early to be shown without a search.
    browser.fill(word="needle (")
    see_all(browser, ".output pre, .output mark", "Needle (early)\n", "Needle (")
    browser.fill(word="")
    choose(browser, "stream", "Standard error")
    see_all(browser, ".output pre", "careful\n")
    choose(browser, "stream", "Both streams")
    choose(browser, "attempt", "Attempt 1")
    see_all(browser, ".output pre", "first try\n")
    whole = "(await fetch(document.querySelector('.output a').href, { headers: { Accept: 'text/plain' } })).text()"
    assert browser.run(f"return {whole}") == "first try\n"


def test_output_says_what_is_missing(browser, api_cluster):
    script = r"printf 'é%.0s' {1..40000}; printf '\n10%%\b\b\b99%%\b\b\b'; exit 1"
    submit("gone", {"id": "bad", "command": script}, {"id": "good", "command": "echo fine"})
    wait_for_end("gone")
    browser.open("/jobs/gone/tasks/bad")
    browser.see("open the whole file — éé", ".output pre")
    browser.see("éé 99%", ".output pre")
    api_cluster.reeve("delete", "gone")
    browser.open("/jobs/gone/tasks/bad")
    browser.see("files", ".output .problem")
    browser.open("/jobs/gone/tasks/good")
    browser.see("deleted", ".output .problem")
    browser.wait("deleted output isn't called empty", "!/empty|whole file/.test(document.querySelector('.output').innerText)")


def test_task_that_leaves_the_list_leaves_the_selection(browser, api_cluster):
    submit("held", {"id": "nap", "array": "1-3", "command": "true"}, hold=True)
    browser.open("/jobs/held/tasks?state=pending")
    browser.click(".list .head input")
    browser.see("3 selected")
    api_cluster.reeve("cancel", "held.1")
    browser.see("2 selected")
    browser.see("tasks cancelled by", ".head")


def test_resumed_job_needs_no_attention(browser):
    first = {"id": "first", "command": "true"}
    for job in "ignored", "typo":
        submit(job, first, {"id": "second", "command": "false"})
        wait_for_end(job)
    submit("fixed", first, {"id": "second", "command": "true"}, resume={"job_id": "typo"})
    browser.open("/")
    see_all(browser, ".attention :is([href='/jobs/typo'], [href='/jobs/ignored'])", "Job ignored has 1 failed task")


def test_reused_task_has_its_origin_and_files(browser):
    submit("again", FLOW[0], defaults={"cpus": 0.5}, resume={"job_id": "flow"})
    browser.open("/jobs/again")
    browser.see("fetch reused", ".list")
    browser.click(".list a", "fetch")
    browser.see("It has the result of flow/fetch.")
    browser.see("out/reads 5B", ".files")
    browser.check("task-reused")
    browser.run("const create = URL.createObjectURL; URL.createObjectURL = (blob) => create((window.saved = blob))")
    browser.click(".files button", "out/reads")
    assert browser.wait("the file is saved", "saved.text()") == "ACGT\n"


def test_job_of_a_framework_has_its_progress(browser):
    session = Session(Client(), framework_id="render", failover_timeout="3600s")
    job = session.next("subscribed")["job_id"]
    session.ask(set_progress={"unit": "frames", "total": 90, "completed": 30, "running": 4})
    browser.open(f"/jobs/{job}")
    browser.see("30 of 90 frames completed, 4 running")
    browser.see("framework", "a[href='/shares?framework=render']")
    see_all(browser, ".tabs a, .title button", "Cancel job", "Timeline", "Tasks", "Efficiency")
    browser.check("job-framework")


def test_task_on_several_nodes_lists_them(browser, api_cluster):
    api_cluster.reeve("run", "-n", "--id", "ranks", "--nodes", "2", "--per-node", "1", "--cpus", "0.1", "--", "true")
    browser.open("/jobs/ranks/tasks/true")
    for text in ["and 1 other node", "2 nodes, each with", "1 per node", "rack-0", "rack-1"]:
        browser.see(text)
    browser.check("task-nodes")


def test_power_cut_is_a_warning(browser):
    """A test can't cut the power, so the mark is added to the answers of the cluster."""
    browser.run("""
        const mark = (text) => text.replace('"details":{', '"powerCut":true,"details":{"powerCutMessage":"files lost",');
        const [parse, json] = [window.JSON.parse, Response.prototype.json];
        window.JSON.parse = (text) => parse(mark(text));
        Response.prototype.json = function () { return this.text().then(window.JSON.parse); };
        window.restore = () => ([window.JSON.parse, Response.prototype.json] = [parse, json]);
    """)
    browser.open("/jobs/flow/tasks/fetch")
    browser.see("Warning: files lost.")
    browser.see("Retry task")
    browser.run("restore()")


@pytest.mark.long
def test_task_says_why_it_ran_twice(browser, api_cluster):
    api_cluster.reeve("nodes", "drain", "node-1")
    use = {"id": "use", "command": "true", "inputs": ["out/reads"], "after": ["fetch"], "constraints": ["node=node-1"]}
    submit("twice", FLOW[0], use)
    browser.open("/jobs/twice/tasks/fetch")
    browser.see("completed", ".title")
    api_cluster.reeve("nodes", "remove", "node-0", "--discard-files")
    api_cluster.reeve("nodes", "resume", "node-1")
    browser.see('The task ran again because its output "out/reads" was lost.')


def test_another_user_sees_causes_without_output_or_actions(browser):
    """This test comes last, because it changes the login."""
    browser.run("await (await import('/web/api.js')).logIn(arguments[0])", Client().login("ada", "USER").token)
    browser.load("/jobs/flow")
    browser.see("align × 2 exit code 2", ".failures")
    see_all(browser, ".tabs a, .title button, .failures pre", "Timeline", "Graph", "Tasks", "Efficiency")
    browser.click(".failures a", "Details of align.4")
    browser.see("Only the owner of the job and operators")
    see_all(browser, ".title button, .output:not([hidden]), .files:not([hidden])")
    browser.open("/jobs/flow/spec")
    browser.see("Only the owner of the job and operators can see its spec.")
