"""Runs a job file on one machine: in order, and with one directory per task. It follows the manual, and uses no code of Reeve."""

import re
import subprocess
from dataclasses import dataclass, field
from fnmatch import fnmatchcase


@dataclass(eq=False)
class Task:
    name: str
    step: dict
    placeholders: dict
    after: list = field(default_factory=list)
    partners: list = field(default_factory=list)
    """The dependencies with `each`."""
    ancestors: set = field(default_factory=set)
    producers: dict = field(default_factory=dict)
    """The candidates for each input. More than one: the input is ambiguous."""
    files: dict = field(default_factory=dict)
    values: dict = field(default_factory=dict)
    printed: str = ""

    def expand(self, text):
        def replace(match):
            if match[1] in self.placeholders:
                return self.placeholders[match[1]]
            name, key = match[1].rsplit(".", 1)
            return " ".join(task.values[key] for task in select(name, self.partners) or select(name, self.after))

        return re.sub(r"%\{(.*?)\}", replace, text)

    def declares(self, path):
        return any(matches(path, self.expand(output)) for output in self.step["outputs"])


def matches(path, pattern):
    return fnmatchcase(path, pattern) and path.count("/") == pattern.count("/")


def select(name, tasks):
    return [task for task in tasks if name in (task.name, task.step["id"])]


def read_files(directory):
    return {str(path.relative_to(directory)): path.read_text() for path in directory.rglob("*") if path.is_file()}


def list_tasks(job, params):
    """Expands the arrays and their dependencies. A step must follow those that it depends on."""
    tasks, common = [], {f"params.{name}": value for name, value in params.items()}
    for step in job["tasks"]:
        values = params["samples"].split(",") if "values" in step else step.get("array", "").split(",")
        for index, value in enumerate(values):
            task = Task(f"{step['id']}.{index}" if value else step["id"], step, common | {"index": str(index), "value": value})
            for dependency in step["after"]:
                found = select(dependency["task"], tasks)
                if dependency.get("each"):
                    found = [found[index]]
                    task.partners += found
                task.after += [other for other in found if other not in task.after]
            task.ancestors = set(task.after).union(*(other.ancestors for other in task.after))
            tasks.append(task)
    return tasks


def find_producers(path, reader, tasks):
    writers = [task for task in tasks if path in task.files or path in map(task.expand, task.step["outputs"])]
    partners = [task for task in writers if task in reader.partners]
    others = [task for task in writers if task in reader.after and not select(task.step["id"], partners)]
    return partners + others or writers


def gather_inputs(task, tasks, foreign_files):
    inputs = {}
    for name in map(task.expand, task.step["inputs"]):
        if name in foreign_files:
            inputs |= foreign_files[name]
            continue
        declared = [path for other in task.after for path in other.files if other.declares(path)]
        for path in [path for path in declared if matches(path, name)] if "*" in name else [name]:
            task.producers[path] = find_producers(path, task, tasks)
            inputs[path] = task.producers[path][0].files[path]
    return inputs


def run(tasks, directory, variables, uploads, foreign_files, attempts):
    """Fills in the results of `tasks`. The ID in `attempts` is the only source of chance for a random task."""
    # This stands for `reeve task output KEY=VALUE` and `reeve task publish PATH`.
    (directory / "reeve").symlink_to("/bin/echo")
    for task in tasks:
        sandbox, given = directory / task.name, uploads | gather_inputs(task, tasks, foreign_files)
        sandbox.mkdir()
        for path, text in given.items():
            (sandbox / path).parent.mkdir(exist_ok=True)
            (sandbox / path).write_text(text)
        environment = variables | {name: task.expand(text) for name, text in task.step["env"].items()}
        environment.update(PATH=f"{directory}:{variables['PATH']}", REEVE_ATTEMPT=attempts.get(task.name, ""))
        command = [task.expand(word) for word in task.step["command"]]
        ended = subprocess.run(command, cwd=sandbox, env=environment, capture_output=True, text=True, check=True)
        task.printed, task.values = ended.stdout, dict(re.findall(r"task output (\w+)=(.*)", ended.stderr))
        task.files = {path: text for path, text in read_files(sandbox).items() if path not in given}
