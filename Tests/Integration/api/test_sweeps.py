"""Grids, fields of values, and `reeve results`. Python's `csv`, `json` and `itertools` are the references."""
import csv
import io
import itertools
import json
import sys
from unittest import mock

import pytest
from support import REPOSITORY, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2", "--archive-after", "0"]
TEXTS = ["08", " a b ", "it's \"x\"", "$(false) \\n %{job}", "\u0301é😀:}"]
# Reports the field `x-1` as it arrives in an argument and in a variable.
REPORT = ["--", "sh", "-c", 'reeve task output "word=$0" "variable=$REEVE_VALUE_X_1"', "%{value.x-1}"]


def connect():
    with mock.patch.object(sys, "path", [str(REPOSITORY / "Sources/Clients/reeve-python/src"), *sys.path]):
        from reeve_scheduler import Client
    return Client()


def csv_of(texts):
    file = io.StringIO()
    csv.writer(file).writerows([["x-1", "n"], *([text, 1] for text in texts)])
    return "\ufeff" + file.getvalue()


@pytest.mark.parametrize("source", ["--grid", "--from-csv", "--from-json", "--each-line", "-f"])
def test_fields_arrive_as_exact_text(api_cluster, source):
    texts = TEXTS if source == "--grid" else [*TEXTS, "a,\nb", ""]
    objects = [{"n": [{"x-1": "]"}], "x-1": text} for text in texts]
    content = {"--from-csv": csv_of(texts), "--from-json": json.dumps(objects), "--each-line": "\n".join(map(json.dumps, objects)),
               "-f": json.dumps({"tasks": [{"id": "value", "grid": {"x-1": texts}, "command": REPORT[1:]}]})}.get(source)
    words = [source, "-" if content else "x-1=" + ",".join(texts), *REPORT * (source != "-f")]
    job = api_cluster.reeve("submit", "-q", "--wait", *words, input=content or "").strip()
    for rows in api_cluster.json("results", job), csv.DictReader(io.StringIO(api_cluster.reeve("results", job, "-o", "csv"))):
        assert [(row["x-1"], row["word"], row["variable"]) for row in rows] == [(text,) * 3 for text in texts]


@pytest.mark.parametrize("words, content, problem", [
    ("--grid a=", "", '"a=" has no values'),
    ("--grid a=1,,2", "", "empty value at position 2"),
    ("--grid a=(1,2),(3,4)", "", "comma within brackets"),
    ("--each-line -", '{"a": 1}\n\n{"a": 2}', 'line 2 of "-" is empty'),
    ("--grid a=1,x;y -", "#!/usr/bin/env bash\necho %{value.a}", 'could read the value "x;y"'),
    ("--grid a=1,1", "", 'the value "1" twice'),
    ("--grid a=1 --grid a=2", "", 'axis 2, "a", is named twice'),
    ("--grid a=1 --grid A=2", "", "share REEVE_VALUE_A"),
    ("".join(f" --grid a{i}=1,2,3,4,5" for i in range(30)), "", "at most 10000000 tasks"),
    ("--grid b=1", "", 'the grid has no field "a"'),
    ("--grid a=1 --from-csv -", "", "--from-csv"),
    ("--from-csv -", 'a,b\n"1\n",2\n3\n', "line 4: the row has 1 cell"),
    ("--from-csv -", 'a\n"1\n', "line 2: cell 1 starts with a quote"),
    ("--from-json -", '[{"a": 1}, {"b": 1}]', "value 2"),
    ("--each-line -", r'{"a": "x\u0000y"}', "value 1"),
    ("--each-line -", '{"a": "\\', "value 1"),
    ("-f -", "tasks:\n- command: x\n  grid:\n    a: []", "line 4"),
    ("--grid b=1 -", "#!/bin/sh\necho %{other} %{value.a}", 'no field "a"'),
], ids=lambda text: text[:24])
def test_bad_input_is_rejected_with_its_position(api_cluster, words, content, problem):
    command = [] if content.startswith(("tasks", "#!")) else ["--", "echo", "%{value.a}"]
    ended = api_cluster.try_reeve("submit", *words.split(), *command, input=content)
    assert ended.returncode != 0 and problem in ended.stderr and "hint: " in ended.stderr, ended.stderr


@pytest.mark.parametrize("words, content", [
    ("--each-line - -- true", "\ufeff1.10\r\n007\r\n1e3\r\nno\r\n\r\n"),
    ("--from-json - -- true", '\ufeff[1.10, "007", 1e3, "no"]'),
    ("-f -", "tasks: [{command: 'true', values: [1.10, 007, 1e3, no]}]"),
])
def test_lists_keep_the_spelling_of_their_values(api_cluster, words, content):
    job = api_cluster.reeve("submit", "-q", "--hold", *words.split(), input=content).strip()
    assert [row["value"] for row in api_cluster.json("results", job)] == ["1.10", "007", "1e3", "no"]


def test_python_objects_to_values_that_would_change(api_cluster):
    with connect() as client:
        with pytest.warns(UserWarning, match="{lr} isn't replaced"):
            client.submit("echo {lr}", grid={"lr": [1, 2]}, hold=True)
        with pytest.raises(Exception, match="only its keys"):
            client.submit(["true"], values={"lr": [1, 2]})
        job = client.submit(["true"], values=[["a", 1], ("b", 2)], hold=True)
    assert [row["value"] for row in api_cluster.json("results", job.id)] == ['["a", 1]', '["b", 2]']


def test_a_resume_finds_each_combination_and_notices_its_files(api_cluster, tmp_path):
    command = ["sh", "-c", "reeve task output both=$REEVE_VALUE_A$REEVE_VALUE_B"]
    file = tmp_path / "data"
    file.write_text("old")
    with connect() as client:
        client.wait(client.submit(command, grid={"a": [1, 2], "b": ["x", file]}, id="first", directory=api_cluster.directory))
    words = ["submit", "--json", "--resume", "first", "--id", "second", "--grid", f"b={file},y,x", "--grid", "a=2,1"]
    assert json.loads(api_cluster.reeve(*words, "--dry-run", "--", *command))["reused"] == 4
    assert json.loads(api_cluster.reeve(*words, "--dry-run", "--grid", "c=1", "--", *command))["reused"] == 0
    file.write_text("newer")
    assert json.loads(api_cluster.reeve(*words, "--", *command))["reused"] == 2
    api_cluster.reeve("wait", "second")
    rows = [(row["b"], row["a"], row["both"]) for row in api_cluster.json("results", "second")]
    assert rows == [(b, a, a + b) for b, a in itertools.product([str(file), "y", "x"], "21")]


def test_results_sort_as_numbers_and_python_gets_the_same_rows(api_cluster):
    command = "[ %{value.n} != 0 ] && reeve task output n=%{value.n} state=ok"
    with connect() as client:
        job = client.wait(client.submit(command, grid={"n": [0, 10, "nan", 9, -2, "1e-3"], "id": ["08"]}))
        rows, texts = client.result_rows(job), client.result_rows(job, numbers=False)
        with pytest.raises(Exception, match='"n" has no values'):
            client.submit(command, grid={"n": []})
    for key, order in ("result.n", "-2 1e-3 9 10 nan 0"), ("id,-result.n", "10 9 1e-3 -2 nan 0"):
        assert [row["n"] for row in api_cluster.json("results", job.id, "--sort", key)] == order.split()
    assert api_cluster.json("results", job.id) == [pytest.approx(row, abs=0.002) for row in texts]
    assert list(rows[1].items())[3:] == [("n", 10), ("id", "08"), ("result.n", 10), ("result.state", "ok")]
    assert '"loss"' in api_cluster.try_reeve("results", job.id, "--sort", "loss").stderr


def test_a_failed_task_shows_its_results(api_cluster):
    job = api_cluster.reeve("submit", "-q", "--", "sh", "-c", "reeve task output loss=0.5; exit 3").strip()
    api_cluster.try_reeve("wait", job)
    assert [(row["state"], row["loss"]) for row in api_cluster.json("results", job)] == [("failed", "0.5")]


def test_a_cancelled_task_shows_its_results(api_cluster):
    job = api_cluster.reeve("submit", "-q", "--", "sh", "-c", "reeve task output loss=0.5; echo reported; sleep 600").strip()
    wait_for("the report", lambda: "reported" in api_cluster.try_reeve("logs", job).stdout)
    api_cluster.reeve("cancel", job)
    api_cluster.try_reeve("wait", job)
    assert [(row["state"], row["loss"]) for row in api_cluster.json("results", job)] == [("cancelled", "0.5")]


def test_a_million_combinations_are_stored_as_their_axes(api_cluster):
    with connect() as client:
        job = client.submit(["true"], grid=dict.fromkeys("abc", range(100)), hold=True)
    (row,) = api_cluster.json("results", f"{job}.123456")
    assert [row[name] for name in "abc"] == ["12", "34", "56"]
    assert len(api_cluster.json("results", job.id, "--limit", "501")) == 501


def test_python_has_no_buffer_unless_the_user_wants_one(api_cluster):
    command = ["--", sys.executable, "-Sc", "import os; print('line'); os._exit(0)"]
    assert api_cluster.reeve("run", *command) == "line\n"
    assert api_cluster.reeve("run", "--env", "PYTHONUNBUFFERED=", *command) == ""


@pytest.mark.parametrize("code, is_safe", [
    ('cat <<E\nit\'s\nE\necho "@"', True),
    ("cat <<-'E' <<F >\"@\" # note\n\t\"\n\tE\nF\necho '@'", True),
    ('x="$(cat <<E\n)\nE\n)"; echo "@"', True),
    ("cat <<E\nE\necho @", False),
    ("cat <<E\n E\nEE\n'@'\nE", False),
    ("cat <<E <<F\nE\n'@'\nF", False),
    ("echo $((1 << 2))\ncat <<E\n'@'\nE", False),
])
def test_quotes_count_only_outside_of_here_documents(api_cluster, code, is_safe):
    script = "#!/bin/bash\n" + code.replace("@", "%{value.a}")
    ended = api_cluster.try_reeve("submit", "--dry-run", "--grid=a=x,y z", "-", input=script)
    assert (ended.returncode == 0, "as code" in ended.stderr) == (is_safe, not is_safe), ended.stderr


@pytest.mark.parametrize(("axis", "is_warned"), [("a=0.1,0.2,b=1,2", True), ("a=x=1,y=2", False)])
def test_two_axes_in_one_option_get_a_warning(api_cluster, axis, is_warned):
    ended = api_cluster.try_reeve("submit", "--dry-run", f"--grid={axis}", "--", "echo", "%{value.a}")
    assert ended.returncode == 0 and ("repeat --grid" in ended.stderr) == is_warned, ended.stderr


@pytest.mark.parametrize("value", ["10:30", "64-128"])
def test_an_axis_that_looks_like_a_range_gets_a_warning(api_cluster, value):
    for option in "--dry-run", "--hold":
        ended = api_cluster.try_reeve("submit", option, f"--grid=a={value}", "--grid=b=1,2", "--", "echo", "%{value.a}")
        assert ended.returncode == 0 and f'"{value}" goes to one task as text' in ended.stderr, ended.stderr
