"""Shows with single outcomes that the judge rejects changed data, and accepts changed wording."""

import pytest

from released.judge import Outcome, find_fault
from released.pages import Example

pytestmark = pytest.mark.released

ERROR = '{"code":"invalid","message":"too big","hint":"…"}'
TASKS = '{"tasks":[{"taskId":"a.1",…"exitCode":1,"seconds":…,…}]}'
TABLE = "TASK STATE NODE\njob/a.1 failed node-…\njob/a.2 cancelled -"
HELP = "reeve nodes drain\n--for\n-q"

# The command, its output on the page, and its output today.
BROKEN = {
    "other output of a task": ("reeve run -- echo 1", "1", "2"),
    "more output": ("reeve logs job.1", "tile 1", "tile 1\ntile 2"),
    "no output": ("reeve wait -q job && reeve logs job", "done", ""),
    "sentence instead of an ID": ("reeve submit -q --id job -- true", "job", "submitted job"),
    "other order of names": ("reeve ps -o name", "a\nb", "b\na"),
    "other output of a program": ("python3 job.py", "…\n42 rows", "41 rows"),
    "renamed field": ("reeve submit --json", ERROR, '{"kind":"invalid","message":"too big","hint":""}'),
    "other value": ("reeve submit --json", ERROR, '{"code":"syntax","message":"too big","hint":""}'),
    "missing hint": ("reeve submit --json", ERROR, '{"code":"invalid","message":"too big"}'),
    "moved field": ("reeve submit --json", ERROR, '{"error":{"code":"invalid","message":"too big","hint":""}}'),
    "text instead of JSON": ("reeve submit --json", ERROR, "invalid: too big"),
    "other type": ("api /v1/tasks", TASKS, '{"tasks":[{"taskId":"a.1","exitCode":"1","seconds":2}]}'),
    "missing field of any value": ("api /v1/tasks", TASKS, '{"tasks":[{"taskId":"a.1","exitCode":1}]}'),
    "empty list": ("api /v1/tasks", TASKS, '{"tasks":[]}'),
    "other single field": ("reeve show job --json | grep attempts", '  "attempts": 1,', '  "attempts": 2,'),
    "other state in a table": ("reeve ps job", TABLE, "job/a.1 failed\njob/a.2 pending"),
    "other order in a table": ("reeve ps job", TABLE, "job/a.2 cancelled\njob/a.1 failed"),
    "renamed option": ("reeve nodes drain --help", HELP, "Usage: reeve nodes drain\n  -q, --force"),
    "help of the parent": ("reeve nodes drain --help", HELP, "Usage: reeve nodes\n  -q, --for"),
}
COMPATIBLE = {
    "other sentence": ("reeve cancel job", "cancelling 1 task", "1 task will stop"),
    "other sentence within a task": ("reeve run -- reeve task resize --cpus 2", "2 CPUs", "resized"),
    "option of the task": ("reeve submit -- grep -q x", "submitted job 1", "job 1 is queued"),
    "other hint": ("reeve run -- echo 1", "1\nreeve: slow\nhint: wait", "1"),
    "other message": ("reeve submit --json", ERROR, '{"hint":"","message":"too large","code":"invalid"}'),
    "more fields": ("api /v1/tasks", TASKS, '{"tasks": [{"seconds": 2, "new": 0, "exitCode": 1, "taskId": "a.1"}]}'),
    "hidden braces": ("api /v1/x", 'data: {"a":{"b":{…"c":1…}}', 'data: {"a":{"b":{"c":1,"d":2}}}'),
    "last single field": ("reeve show job --json | grep attempts", '  "attempts": 1,', '"attempts":1'),
    "other columns": ("reeve ps job", TABLE, "STATUS AGE NAME\nfailed 1s job/a.1\ncancelled 2s job/a.2"),
    "more options": ("reeve nodes drain --help", HELP, "reeve nodes drain\n  --all\n  -q, --for <time>"),
}


def judge(command, shown, printed):
    return find_fault(Example(command, tuple(shown.splitlines())), Outcome(0, 0, tuple(printed.splitlines()), ()))


@pytest.mark.parametrize("name", BROKEN)
def test_changed_data_is_a_fault(name):
    assert judge(*BROKEN[name])


@pytest.mark.parametrize("name", COMPATIBLE)
def test_changed_wording_is_no_fault(name):
    assert judge(*COMPATIBLE[name]) == ""


def test_an_id_must_stay_on_standard_output():
    assert find_fault(Example("reeve submit -q --id job -- true", ("job",)), Outcome(0, 0, (), ("job",)))


def test_a_search_for_wording_may_fail_but_its_command_may_not():
    example = Example("reeve show job | grep ^starts", ("starts 3",))
    assert find_fault(example, Outcome(exit_code=1, pipeline_exit_code=0, stdout=(), stderr=())) == ""
    assert find_fault(example, Outcome(exit_code=1, pipeline_exit_code=2, stdout=(), stderr=()))
