"""Tests with a real cluster of two nodes and two masters. `PythonClientTests.swift` starts it."""

import asyncio
import json
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from reeve_scheduler import (
    After,
    AsyncClient,
    Checkpoint,
    Client,
    Constraint,
    FailureReason,
    JobState,
    ReeveError,
    Resume,
    Retry,
    Signal,
    TaskSpec,
)
from reeve_scheduler.errors import reword_hint

GATE = "until [ -e gate ]; do sleep 0.05; done"


@pytest.fixture
def client(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Client]:
    monkeypatch.chdir(tmp_path)
    with Client(connect_timeout="2m") as client:
        yield client


def wait_until(condition: Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.05)


def masters() -> Any:
    return json.loads(subprocess.run(["reeve", "masters", "--json"], capture_output=True).stdout or "[]")


def test_a_task_gets_a_secret(client: Client) -> None:
    client.set_secret("KEY", "hunter2")
    job = client.wait(client.submit(["printenv", "KEY"], secrets=client.secrets()))
    assert client.logs(job) == "hunter2\n"
    client.remove_secret("KEY")
    with pytest.raises(ReeveError, match='"KEY" not found'):
        client.submit(["true"], secrets=["KEY"])


def test_the_example_prints_the_output_of_the_failed_task() -> None:
    example = Path(__file__).parents[5] / "Examples/api/with_client.py"
    output = subprocess.check_output([sys.executable, example], text=True)
    assert output.endswith("10 of 10 tasks have ended\necho.3 failed with exit code 1:\npart 3\n")
    assert len(example.read_text().splitlines()) <= 25


def test_a_task_inherits_directory_and_variables(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", "%{kept}")
    monkeypatch.setenv("SECRET", "private")
    Path("sub").mkdir()
    show = 'echo "$(pwd -P) $PYTHONPATH $SECRET$OWN"'
    Path("job.json").write_text(json.dumps({"tasks": [{"id": "a", "command": ["sh", "-c", show]}]}))
    from_file = client.submit_file("job.json")
    tasks = [
        TaskSpec("here", show),
        TaskSpec("sub", show, directory="sub", env={"OWN": 1}),
        TaskSpec("sandbox", show, sandbox=True),
        TaskSpec("files", f"touch out; {show}", outputs=["out"]),
    ]
    job = client.wait(client.submit_graph(tasks))
    assert job.state is JobState.COMPLETED
    assert client.logs(f"{job}/here") == client.logs(client.wait(from_file)) == f"{Path.cwd()} %{{kept}} \n"
    assert client.logs(f"{job}/sub") == f"{Path.cwd()}/sub %{{kept}} 1\n"
    for name in ("sandbox", "files"):
        assert not client.logs(f"{job}/{name}").startswith(f"{Path.cwd()} ")


def test_a_setting_without_an_effect_causes_a_warning(client: Client) -> None:
    with pytest.warns(UserWarning, match="the deadline has no effect"):
        client.wait(client.submit("true", deadline="1h"))


@pytest.mark.filterwarnings("ignore:the deadline has no effect")
def test_the_master_accepts_every_setting(client: Client) -> None:
    node = next(client.nodes(state="up"))
    assert (node.cpus, node.memory) == (4, 4 << 30)
    with pytest.warns(UserWarning, match="isn't restarted with more memory"):
        job = client.submit(
            r"cat; printf '\377' >&2",
            cpus="500m",
            memory="100MiB",
            max_memory="200MiB",
            disk="10MB",
            time_limit=timedelta(minutes=5),
            warning=Signal("USR1", before=10),
            grace_period="1s",
            deadline="1h",
            begin_time=datetime.now() - timedelta(minutes=1),
            priority=3,
            retries=Retry(2, exit_codes=[75], reasons=[FailureReason.NODE_LOST]),
            on_node_loss="fail",
            stdin="one\ntwo\n",
            checkpoint=Checkpoint("state"),
            constraints=[Constraint("node", [node.name])],
            placement="spread",
            apart="alone",
            apart_by="rack",
            name="everything",
            labels={"test": "settings"},
        )
    assert client.wait(job).name == "everything"
    task = client.task(job)
    assert (task.state, task.exit_code, task.reason, task.node) == ("completed", 0, None, node.name)
    assert (task.cpus, task.memory, task.priority) == (0.5, 100 << 20, 3)
    assert task.end_time and job.create_time <= task.end_time <= datetime.now(UTC)
    assert client.raw_logs(job) == b"one\ntwo\n\xff"
    assert client.logs(job, stream="stdout", tail=1) == "two\n"
    assert [each.id for each in client.jobs(label="test=settings", since=job.create_time - timedelta(seconds=1))] == [
        job.id
    ]
    assert not list(client.jobs(label="test=settings", state="failed"))


def test_the_master_gets_the_container(client: Client) -> None:
    with pytest.raises(ReeveError, match='no node has the driver "absent"'):
        client.submit("true", driver="absent")
    with pytest.raises(ReeveError, match="two mounts have the target"):
        client.submit("true", driver="absent", mounts=["/a:/in:ro", "b:/in"])
    with pytest.raises(ReeveError, match="invalid mount"):
        client.submit("true", driver="absent", mounts=["/a:/b:/c"])
    job = client.submit(
        [], image="link/../tools.sif", driver="absent", network="none", pull="never", allow_pending=True
    )
    details = client.task(job).details
    assert details and (details.command, details.redacted) == ([], False)
    assert details.image == str(Path("link/../tools.sif").absolute())
    client.cancel(job)


def test_a_graph_passes_results_on(client: Client) -> None:
    job = client.submit_graph(
        [
            TaskSpec("square", "reeve task output n=$((%{value} * %{value}))", values=[3, 4]),
            TaskSpec("one", "reeve task output n=1"),
            TaskSpec("sum", ["echo", "%{one.n}", 2], after=["square", "one"]),
            TaskSpec("alarm", ["true"], after=After("one", "failed")),
        ]
    )
    later = client.submit(["echo", "%{index}"], array=range(10, 15, 2), max_parallel=1, after=After(job.id, "ended"))
    assert [task.index for task in client.events(later, state="completed")] == [10, 12, 14]
    assert client.results(f"{job}/square") == {"square.0": {"n": "9"}, "square.1": {"n": "16"}}
    assert client.logs(f"{job}/sum") == "1 2\n"
    assert [task.id for task in client.tasks(job, reason="not-needed")] == ["alarm"]


def test_a_large_job_is_streamed_and_listed_in_pages(client: Client) -> None:
    job = client.submit_graph((TaskSpec(f"t{n}", ["echo", n]) for n in range(2_500)), hold=True)
    assert [task.id for task in client.tasks(job)] == [f"t{n}" for n in range(2_500)]
    assert client.cancel(job) == 2_500
    assert client.wait(job).state == "cancelled"


def test_commands_control_a_job(client: Client) -> None:
    job = client.submit_graph([], open=True)
    client.add_tasks(job, [TaskSpec("first", GATE), TaskSpec("check", "echo checked; test -e fixed", after="first")])
    assert not client.close_job(job).open
    check = f"{job}/check"
    assert client.hold(check) == client.set_priority(check, priority=7) == 1
    assert client.resize(check, cpus=0.5, memory="1GiB", time_limit="1h") == 1
    assert (client.task(check).held, client.task(check).priority) == (True, 7)
    assert client.explain(check)
    with pytest.raises(TimeoutError):
        client.wait(job, timeout=0.1)
    assert client.release(check) == 1
    Path("gate").touch()
    assert client.wait(job).counts.failed == 1
    Path("fixed").touch()
    assert client.retry(*client.tasks(job, state="failed")) == 1
    assert client.wait(job).state == client.job(job.id).state == "completed"
    assert job.id in [each.id for each in client.jobs(name=job.id, reason="exit-code")]
    client.delete(job)
    client.delete(job, forget=True)
    assert job.id not in [each.id for each in client.jobs()]
    assert client.cancel() == 0


def test_errors_have_code_field_and_hint(client: Client) -> None:
    with pytest.raises(ReeveError) as missing:
        client.wait("nightly")
    assert missing.value.code == "not-found" and "nightly" in missing.value.message
    assert missing.value.hint and missing.value.hint not in missing.value.message
    with pytest.raises(ReeveError) as invalid:
        client.submit(["true"], priority=10**7)
    assert invalid.value.code == "invalid" and invalid.value.field.endswith("priority")
    job = client.submit(["true"], array=2, id="twice")
    with pytest.raises(ReeveError, match="already exists") as used:
        client.submit(["true"], array=2, id="twice")
    assert used.value.code == "conflict"
    with pytest.raises(ReeveError, match="has several tasks"):
        client.logs(job)


def test_hints_name_settings_instead_of_options(client: Client) -> None:
    with pytest.raises(ReeveError, match=r"to wait for such a node, use `allow_pending=True`$"):
        client.submit(["true"], cpus=999)
    with pytest.raises(ReeveError, match=r"hint: submit a job with `open=True` to add"):
        client.add_tasks(client.submit(["true"]), [TaskSpec("late", ["true"])])
    with pytest.raises(ReeveError, match=r'hint: add one with "values"$'):
        client.submit(["echo", "%{value}"])
    hint = "run `reeve submit --open`, or raise --max-stored"
    assert reword_hint(hint) == hint


def test_run_and_wait_report_a_repeat(client: Client, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    mark = tmp_path / "ran"
    with ThreadPoolExecutor(1) as threads:
        result = threads.submit(client.run, f"[ -e {mark} ] || {{ touch {mark}; sleep 600; }}", id="repeated")
        while not mark.exists() and not result.done():
            time.sleep(0.01)
        client.requeue("repeated")
        assert result.result().requeues == client.wait("repeated").requeues == 1
    assert caplog.messages.count("tasks ran again job=repeated count=1") == 2


def test_run_never_returns_the_job_of_another_call(client: Client) -> None:
    names = [f"run-{number}" for number in range(12)]
    with ThreadPoolExecutor(3) as threads:
        assert [job.name for job in threads.map(lambda name: client.run(["true"], name=name), names)] == names
    with pytest.raises(ReeveError, match="priority"):
        client.run(["true"], priority=10**7)
    assert client.run(["false"]).state == "failed"

    async def interrupt() -> None:
        async with AsyncClient() as other:
            await other.run(["true"])
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(other.run(GATE), 0.2)
            assert (await other.run(["touch", "gate"])).name == "touch"

    asyncio.run(interrupt())


def test_the_async_client_follows_and_can_be_cancelled(client: Client) -> None:
    async def main() -> None:
        async with AsyncClient() as other:
            job = await other.submit(f"echo begun; {GATE}; printf done")
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(other.wait(job), 0.2)
            # The cancelled call doesn't keep its thread until the job ends.
            wait_until(lambda: all(thread.name != "reeve-client" for thread in threading.enumerate()))
            lines = []
            async for line in other.follow(job):
                lines.append(line)
                Path("gate").touch()
            assert lines == ["begun", "done"]
            with pytest.raises(ReeveError, match="nightly"):
                await other.job("nightly")

    asyncio.run(main())


def test_a_directory_is_uploaded_and_results_are_downloaded(client: Client) -> None:
    script = "git init -q p; cd p; git init -q sub; seq 900000 > sub/in; ln -s sub/in in; touch key gone; git add gone"
    subprocess.run(f"{script}; rm gone; echo key > .gitignore; echo ls > run; chmod +x run", shell=True, check=True)
    job = client.submit("./run; mkdir out; cp in run out; ln -s out/in near; ln -s .. far", upload="p")
    Path("job.yaml").write_text("open: true\ntasks: [{command: ./run}]")
    other = client.add_tasks(client.submit_file("job.yaml", upload="p"), [TaskSpec("b", "./run")], upload="p")
    assert client.wait(client.close_job(other)).counts.completed == 2
    assert client.logs(client.wait(job)).split() == ["in", "run", "sub"]
    assert [(file.path, file.size) for file in client.files(job, "*/r*")] == [("out/run", 3)]
    for _ in range(2):
        assert client.download(job, to="a/b") == [Path("a/b", name) for name in ["near", "out/in", "out/run"]]
    assert Path("a/b/near").read_bytes() == Path("p/in").read_bytes() and os.access("a/b/out/run", os.X_OK)
    Path("a/b/out/run").write_text("mine")
    with pytest.raises(ReeveError, match="would be replaced"):
        client.download(job, to="a/b")
    assert client.download(job, "out/run", to="a/b", overwrite=True)[0].read_text() == "ls\n"


@pytest.mark.parametrize("uses_command", [False, True])
def test_a_file_never_passes_for_that_of_another_attempt(client: Client, uses_command: bool) -> None:
    script = "tee out </proc/sys/kernel/random/uuid; seq 3000 >same; touch -d @5 out same"
    job = client.wait(client.submit_graph([TaskSpec(name, script, outputs=["out"]) for name in "ab"]))

    def get(task: str, overwrite: bool = False) -> str:
        """Returns the error, if there is one."""
        if uses_command:
            command = ["reeve", "get", f"{job}/{task}", *["--overwrite"] * overwrite]
            return subprocess.run(command, capture_output=True, text=True).stderr
        try:
            client.download(f"{job}/{task}", overwrite=overwrite)
        except ReeveError as error:
            return str(error)
        return ""

    assert get("a") == ""
    assert '"out" would be replaced' in get("b") and Path("out").read_text() == client.logs(f"{job}/a")
    Path("out").unlink()
    assert get("b") == "" and Path("out").read_text() == client.logs(f"{job}/b")
    subprocess.run(["reeve", "retry", "--completed", f"{job}/b"], check=True)
    client.wait(job)
    assert get("b", overwrite=True) == "" and Path("out").read_text() == client.logs(f"{job}/b")
    assert not list(Path().glob(".reeve-part-*"))


@pytest.mark.parametrize("start", ["mkdir p", "git init -q p", "git init -q; echo p >.gitignore; mkdir p"])
def test_the_command_and_the_client_upload_the_same_files(client: Client, start: str) -> None:
    script = r"""
        cd p; mkdir -p .venv empty data/deep; touch .venv/a data/a.bin data/b.bin data/deep/c data/top top '#a'
        printf '.venv/\n*.bin\n/top\n\\#a\n' >.gitignore; printf '!b.bin\ndata/**/c\n' >.reeveignore
        mkfifo pipe; ln -s ../x far; ln -s .venv/a lost; ln -s data/top near
        echo 'tasks: [{command: "test ! -e .venv; find *"}]' >job.yaml
    """
    subprocess.run(start + script, shell=True, check=True)
    with pytest.warns(UserWarning, match="upload") as warnings:
        job = client.wait(client.submit_file("p/job.yaml", upload="p"))
    assert set(client.logs(job).split()) == {"data", "data/b.bin", "data/top", "empty", "far", "lost", "near"}
    os.utime("p/data/top", (5, 5))
    command = ["reeve", "submit", "-f", "p/job.yaml", "--upload", "p", "--resume", job.id, "--dry-run"]
    ended = subprocess.run(command, capture_output=True, text=True)
    assert "1 reused" in ended.stdout, ended
    for text in ['"pipe" isn\'t sent', '"far" is a link to a file that isn\'t sent (and 1 more)']:
        assert text in ended.stderr and any(text in str(each.message) for each in warnings)


def test_forecasts_have_times_obstacles_and_advice(client: Client) -> None:
    begin = datetime.now(UTC) + timedelta(hours=1)
    start = client.forecast_new(["true"], begin_time=begin, time_limit="1m").start
    assert start and start.likely and abs(start.likely - begin) < timedelta(minutes=1)
    job = client.submit(["true"], constraints=[Constraint("node", ("none",))], allow_pending=True)
    forecast = client.forecast(job, advice=True)
    assert forecast.start and forecast.start.obstacle == "needs-change"
    assert list(forecast.advice) == [f"reeve resize {job} --drop-constraint=node"]
    client.cancel(job)


def test_a_job_file_takes_parameters_and_gathers_new_files(client: Client) -> None:
    Path("job.yaml").write_text("""
        params: {names: [a]}
        defaults: {env: {WORD: file}}
        tasks:
          - {id: part, values: "%{params.names}", command: "echo $WORD > %{value}.txt", outputs: ["*.txt"]}
          - {id: all, after: [part], inputs: ["*.txt", x.txt], command: "cat *.txt; mv y.txt z; mv d e"}
    """)
    # Results of an earlier run must become neither inputs nor outputs.
    subprocess.run("echo old | tee x.txt >y.txt; mkdir d; touch d/f", shell=True, check=True)
    first = client.submit(["true"], hold=True)
    job = client.submit_file("job.yaml", upload=".", params={"names": ["x", "y"]}, env={"WORD": "new"}, after=first)
    assert first.id in subprocess.check_output(["reeve", "explain", f"{job}/part.0"], text=True)
    client.release(first)
    assert client.logs(f"{client.wait(job)}/all") == "new\nnew\n"
    assert client.download(f"{job}/all", to="got") == [Path("got/e/f"), Path("got/z")]
    with pytest.raises(ReeveError, match="unknown parameter"):
        client.submit_file("job.yaml", params={"name": 1})
    with pytest.raises(ReeveError, match="unknown placeholder"):
        client.submit("echo %{indx}")


def test_a_directory_that_needs_a_shell_or_is_empty_is_rejected(client: Client) -> None:
    for directory, problem in [
        ("~/work", "isn't an absolute path"),
        ("$HOME/work", "isn't an absolute path"),
        ("", "is empty"),
    ]:
        with pytest.raises(ReeveError, match=problem):
            client.submit(["true"], directory=directory)


def test_the_parent_in_a_directory_follows_a_link(client: Client) -> None:
    subprocess.run("mkdir -p real/deep; touch real/marker; ln -s real/deep link", shell=True, check=True)
    assert client.wait(client.submit(["test", "-e", "marker"], directory="link/..")).state == "completed"


def test_a_wrong_upload_is_rejected(client: Client) -> None:
    subprocess.run("mkdir empty large; truncate -s 101M large/data", shell=True, check=True)
    for upload, problem in [("/", "home"), ("empty", "no files"), ("large", '"data"'), ("large/data", "a directory")]:
        with pytest.raises(ReeveError, match=problem):
            client.submit(["true"], upload=upload)
    with pytest.raises(ReeveError, match="remove directory"):
        client.submit(["true"], upload=".", directory="/tmp")


def test_calls_survive_the_death_of_the_leader(client: Client) -> None:
    wait_until(lambda: len(masters()) == 2)
    job = client.submit_graph([TaskSpec("early", ["true"]), TaskSpec("long", f"seq 3; {GATE}; seq 4 6")])
    wait_until(lambda: client.job(job).counts.completed == 1)
    lines, events, progress = client.follow(f"{job}/long"), client.events(job, state="completed"), client.watch(job)
    assert [next(lines) for _ in range(3)] == ["1", "2", "3"]
    assert next(events).id == "early" and not next(progress).ended
    submitted: list[str] = []

    def submit_until_the_gate_opens() -> None:
        while not Path("gate").exists():
            submitted.append(client.submit(["true"], hold=True, labels={"test": "fail-over"}).id)

    with ThreadPoolExecutor() as threads:
        submitting = threads.submit(submit_until_the_gate_opens)
        once = ["sh", "-c", f"echo >>starts; echo before; {GATE}; echo after"]
        running = threads.submit(client.run, once)
        printing = threads.submit(subprocess.check_output, ["reeve", "run", "-n", "--", *once])
        waiting = threads.submit(subprocess.check_call, ["reeve", "submit", "--wait", "--", *once])
        try:
            wait_until(lambda: Path("starts").exists() and Path("starts").read_text() == "\n" * 3)
            wait_until(lambda: submitted or submitting.done())
            os.kill(masters()[0]["pid"], signal.SIGKILL)
            before = len(submitted)
            wait_until(lambda: len(submitted) > before + 2 or submitting.done())
        finally:
            Path("gate").touch()
        submitting.result()
    assert (running.result().state, printing.result(), waiting.result()) == ("completed", b"before\nafter\n", 0)
    assert Path("starts").read_text() == "\n" * 3
    assert list(lines) == ["4", "5", "6"]
    assert [task.id for task in events] == ["long"]
    assert list(progress)[-1].state == "completed"
    assert [each.id for each in client.jobs(label="test=fail-over", order_by="create_time")] == submitted


def test_a_resumed_job_runs_only_the_changed_task(client: Client) -> None:
    Path("job.yaml").write_text("tasks: [{id: a, command: [mkdir, once]}, {id: b, command: 'false', after: [a]}]")
    failed = client.wait(client.submit_file("job.yaml"))
    plan = client.submit_file("job.yaml", resume=Resume(failed, rerun="a", dry_run=True)).resume_report
    assert plan and plan.reasons == {"a": "named by --rerun", "b": "didn't complete"}
    with pytest.warns(UserWarning, match="reused steps may read files in your directory"):
        job = client.submit_graph([TaskSpec("a", ["mkdir", "once"]), TaskSpec("b", "true", after="a")], resume=failed)
    assert job.resume_report and (job.resume_report.reused, job.resume_report.to_run) == (1, 1)
    assert client.wait(job).state == JobState.COMPLETED
