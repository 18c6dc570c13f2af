"""Each client can set each field of `TaskSpec`, unless task_fields.toml gives a reason.

The fields come from `proto`, so a new one fails before any code is generated. Nested fields have paths, such as `retry.limit`.
"""

import functools
import json
import re
import shutil
import sys
import tomllib
from datetime import datetime
from pathlib import Path
from unittest import mock

import pytest
from compatibility import compile_protos
from google.protobuf import descriptor_pool
from pygments import lexers, token
from support import REPOSITORY, output_of

pytestmark = pytest.mark.api

PROTOS, SOURCES = REPOSITORY / "proto", REPOSITORY / "Sources"
TABLE = Path(__file__).with_name("task_fields.toml")
CLIENTS = tomllib.loads(TABLE.read_text())

# MARK: The fields of the API


def has_parts(field):
    """Maps and durations are single values."""
    kind = field.message_type
    return kind and kind.file.package != "google.protobuf" and not kind.GetOptions().map_entry


def declared_fields(descriptor, prefix=""):
    for field in descriptor.fields:
        path = prefix + field.name
        yield from declared_fields(field.message_type, f"{path}.") if has_parts(field) else [path]


def filled_fields(message, prefix=""):
    for field, value in message.ListFields():
        path = prefix + field.name
        yield from filled_fields(value[0] if field.is_repeated else value, f"{path}.") if has_parts(field) else [path]


@functools.cache
def task_fields(protos):
    pool = descriptor_pool.DescriptorPool()
    for file in compile_protos(protos).file:
        pool.Add(file)
    return set(declared_fields(pool.FindMessageTypeByName("reeve.api.v1.TaskSpec")))


# MARK: The settings of each client


def job_file_keys():
    """The keys of a task in the schema, which the reader's own keys generate."""
    definitions = json.loads(output_of("reeve", "schema"))["$defs"]

    def keys(schema, prefix):
        for key, value in schema.get("properties", {}).items():
            yield prefix + key
            yield from keys(value, f"{prefix}{key}.")
        referenced = definitions[schema["$ref"].removeprefix("#/$defs/")] if "$ref" in schema else None
        for part in filter(None, [referenced, schema.get("items"), *schema.get("anyOf", [])]):
            yield from keys(part, prefix)

    return set(keys(definitions["task"], ""))


def options():
    return set(re.findall(r"^  (?:-\w, )?(--[\w-]+|<\w+>)", output_of("reeve", "submit", "--help"), re.MULTILINE))


def python_fields():
    """The fields that the package fills when it gets all settings."""
    with mock.patch.object(sys, "path", [str(SOURCES / "Clients/reeve-python/src"), *sys.path]):
        from reeve_scheduler import After, Checkpoint, Constraint, Retry, Signal, TaskSpec
        from reeve_scheduler.client import submission
    warning = Signal("USR1", before=1)
    settings = dict(
        cpus=1, memory=1, max_memory=1, disk=1, gpus=1, resources={"licence": 1}, nodes=1, per_node=1, same_rack=True,
        time_limit=1, warning=warning, grace_period=1, deadline=1, begin_time=datetime.now(), priority=1,
        retries=Retry(1, exit_codes=[1], reasons=["signal"]), on_node_loss="wait", env={"A": 1}, secrets=["A"],
        directory="/a", stdin="a", stdout="a", stderr="a", append_output=True, inputs=["a"], outputs=["a"],
        checkpoint=Checkpoint("a", warning=warning), labels={"a": "b"}, constraints=[Constraint("a", ["b"], excluded=True)],
        prefer=[Constraint("a", ["b"], excluded=True)],
        placement="pack", exclusive=True, apart="a", apart_by="rack",
        image="a", driver="a", mounts=["/a:/b:ro"], network="none", pull="never",
    )
    after = After("job/task", each=True, alternative=True, follows_slurm=True)
    tasks = [
        TaskSpec("program", ["true"], array=1, values=["a"], max_parallel=1, after=after, **settings),
        TaskSpec("script", "true", array="1-2", grid={"a": [1, 2]}),
    ]
    with mock.patch.object(submission, "send_directory", return_value=["archive"]):
        defaults, messages = submission.prepare_tasks(None, tasks, {"upload": "."})
    return {path for message in [defaults, *messages] for path in filled_fields(message)}


def code_of(path):
    """The text of a source file without its comments."""
    tokens = lexers.get_lexer_for_filename(path).get_tokens((SOURCES / path).read_text())
    return "".join(text for kind, text in tokens if kind not in token.Comment)


def fields_assigned_by(function, file):
    """The fields that a function of libreeve assigns. A nested message must be in a variable named like its field."""
    body = re.search(rf"^\w.*\b{function}\((?s:.*?)^}}", code_of(f"Clients/libreeve/{file}"), re.MULTILINE)[0]
    task = re.search(r"__TaskSpec \*?(\w+)[;,]", body)[1]
    patterns = [r"(\w+)(?:\.|->)(\w+) = ", r"SET_OPTIONAL\(&?(\w+), (\w+),", r"\(&(\w+)\.(\w+)\)"]
    assigned = [match for pattern in patterns for match in re.findall(pattern, body)]
    fields = {name for owner, name in assigned if owner == task}
    fields |= {f"{owner}.{name}" for owner, name in assigned if owner in fields}
    return fields | fields_assigned_by("set_resources", "messages.c") if "  set_resources(" in body else fields


def form_fields():
    """The fields that the page shows. Each also needs its texts."""
    page = code_of("WebPage/Files/submit.js")
    groups = re.findall(r"\b(?:fields\(|folded\('[^']+', )(\w+)\)", page)
    lists = [words for name, words in re.findall(r"^const (\w+) = (.*);", page, re.MULTILINE) if name in groups]
    labelled = re.findall(r"^  (\w+): \['", code_of("WebPage/Files/form.js"), re.MULTILINE)
    return set(re.findall(r"\w+", " ".join(lists))) & set(labelled)


SETTINGS = {
    "job-files": job_file_keys,
    "options": options,
    "python": python_fields,
    "c-jobs": lambda: fields_assigned_by("reeve_submit", "job_calls.c"),
    "c-frameworks": lambda: fields_assigned_by("make_spec", "tasks.c"),
    "web-form": form_fields,
}

# MARK: The comparison


def spelled_as_field(setting):
    """Both `--same-rack` and `sameRack` become `same_rack`."""
    return re.sub("-|(?=[A-Z])", "_", setting.removeprefix("--")).lower()


def problems(fields, settings, client):
    """Compares the fields of the API with the settings of a client. `client` is its part of the table."""
    names = {name: set(paths.split()) for name, paths in client.get("names", {}).items()}
    reached = {path for setting in settings for path in names.get(setting, [spelled_as_field(setting)])}
    missing, found = fields - reached, []
    for name, paths in names.items():
        if name not in settings or not paths <= fields:
            found.append(f"the name {name} in {TABLE.name} is stale: the setting or one of its fields doesn't exist")
    for exception in client["exceptions"]:
        assert exception["reason"]
        for path in exception["fields"].split():
            parts = {field for field in fields if f"{field}.".startswith(f"{path}.")}
            if not parts or not parts <= missing:
                found.append(f"the exception for {path} in {TABLE.name} is stale: remove it")
            missing -= parts
    advice = f"add it to {' and '.join(client['files'])}, or enter its other name or an exception in {TABLE.name}"
    return found + [f"{path} is missing: {advice}" for path in sorted(missing)]


@pytest.mark.parametrize("client", SETTINGS)
def test_the_client_can_set_each_task_field(client):
    assert [file for file in CLIENTS[client]["files"] if not (REPOSITORY / file).exists()] == []
    if found := problems(task_fields(PROTOS), SETTINGS[client](), CLIENTS[client]):
        pytest.fail("\n".join(found), pytrace=False)


def test_new_fields_are_missing_in_each_client(tmp_path):
    job = shutil.copytree(PROTOS, tmp_path / "proto") / "reeve/api/v1/job.proto"
    job.write_text(re.sub("message (TaskSpec|RetryPolicy) {", r"\g<0> bool planted = 999;", job.read_text()))
    for name, client in CLIENTS.items():
        found = problems(task_fields(tmp_path / "proto"), SETTINGS[name](), client)
        for path in "planted", "retry.planted":
            assert any(text.startswith(f"{path} is missing: add it to {client['files'][0]}") for text in found), name


@pytest.mark.parametrize(
    "entry",
    [
        {"exceptions": [{"fields": "cpus", "reason": "The client has it."}]},
        {"exceptions": [{"fields": "retry", "reason": "The client has a part of it."}]},
        {"exceptions": [{"fields": "colour", "reason": "The API lacks it."}]},
        {"names": {"cores": "cpus"}},
        {"names": {"cpus": "cpus colour"}},
    ],
)
def test_a_stale_entry_is_reported(entry):
    fields = {"cpus", "retry.limit"}
    [found] = problems(fields, fields, {"files": [], "exceptions": []} | entry)
    assert "is stale" in found
