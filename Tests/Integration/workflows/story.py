"""Plays one case on a cluster, and compares each of its runs with the reference."""

import base64
import collections
import contextlib
import fcntl
import json
import re
import tempfile
import threading
from pathlib import Path

import cell
import disks
import reference
import support
from chains import Chain
from project import PLANNED_EXIT_CODE, Project

COMPLETED, FAILED = "TASK_STATE_COMPLETED", "TASK_STATE_FAILED"
# More stories at once would only overload the machine. A story gives up its turn while it waits because of a loss.
TURNS = threading.Semaphore(8)


class JustifiedEnd(Exception):
    """The job was rejected or has failed, and the reference sees the cause."""


def names_two(message, producers):
    """Whether a message names two of these tasks, or two of their steps."""
    words = set(re.findall(r"\bs\d(?:\.\d)?(?![-/])", message))
    return len({name for task in producers for name in [task.name if task.name in words else task.step["id"]]} & words) > 1


class Story:
    """After `play`, `fault` is `None` or a text that starts with the kind of the fault and a colon."""

    cell_text = cell.CELL

    def __init__(self, case):
        self.case, self.loss, self.fault, self.symptom = case, case.get("loss"), None, None
        self.events, self.is_ready_for_loss = set(), threading.Event()
        # The tasks as Reeve lists them, and as the reference has run them.
        self.actual, self.expected = {}, []
        self.attempts_at_loss = {}

    def play(self, cluster):
        self.cluster = cluster
        try:
            with TURNS:
                self.project = Project(self.case, cluster.directory / f"flow{next(cluster.numbers)}")
                if "share" in self.case:
                    self.project.share = disks.Share(self.case["share"], self.project.id, cluster.holders)
                for number, (action, step) in enumerate([["submit", None], *self.case.get("actions", [])]):
                    self.is_loss_due = self.loss and self.loss["action"] == number
                    self.perform(action, step)
                    self.events.add(f"action: {action}")
                action, self.is_loss_due = "chain", False
                Chain(self).play(self.case.get("chain", []))
            self.events.add("outcome: equal")
        except JustifiedEnd as end:
            self.events.add(f"outcome: {end}")
        except (AssertionError, OSError) as error:
            self.fault = f"{error}\n(in action {number}, {action}, of {self.project.directory})"
            self.symptom = f"{self.fault.partition(':')[0][:40]} in {action}{' with a loss' if self.is_loss_due else ''}"
            self.events.add(f"outcome: FAULT, {self.symptom}")
        finally:
            self.is_ready_for_loss.set()

    @contextlib.contextmanager
    def without_turn(self):
        TURNS.release()
        try:
            yield
        finally:
            TURNS.acquire()

    # MARK: Actions

    def perform(self, action, step):
        if action == "disk":
            self.project.share.lose_disk()
            self.events.add("event: disk lost")
            return self.perform("command", step)
        if action in ("get", "read"):
            self.await_loss()
            return self.get_files() if action == "get" else self.read_from_other_job(step)
        earlier_runs, self.attempts_at_loss = self.count_runs(), {}
        is_intact = not any(map(self.is_lost, self.actual)) and not self.is_loss_due
        self.can_repeat = action == "repeat" or not is_intact
        with open(self.project.gate, "a") as gate:
            fcntl.flock(gate, fcntl.LOCK_EX if self.is_loss_due else fcntl.LOCK_UN)
            if action == "repeat":
                self.cluster.reeve("retry", "--completed", f"{self.project.id}/{step}")
            else:
                self.edit(step if action == "command" else action)
                self.submit_workflow(action)
            self.await_loss()
        self.wait_and_retry()
        self.run_reference()
        runs = self.count_runs() - earlier_runs
        self.check_single_runs(runs, action, step)
        self.check_results(runs)
        if is_intact and action in ("resume", "memory", "command", "repeat"):
            self.check_choice_of_tasks(set(runs), action, step)
        if set(self.actual) - set(runs):
            self.events.add("event: tasks kept")

    def edit(self, part):
        project = self.project
        project.edit(part)
        if part in ("submit", "source") and any(step["uses"] == "source" for step in project.steps.values()):
            job, path = project.source.split(":")
            task = project.plain_task("source", f"echo {project.version('source')} >{path}") | {"outputs": [path]}
            support.checked_output(self.submit({"id": job, "tasks": [task]}, "--wait", *["--resume", job] * (part == "source")))

    @property
    def variables(self):
        return self.cluster.environment | {"PATH": self.project.variables["PATH"]}

    def submit(self, job, *options):
        (self.project.directory / "job.json").write_text(json.dumps(job))
        return self.cluster.try_reeve("submit", "-f", "job.json", "--json", *options, cwd=self.project.directory, env=self.variables)

    def submit_workflow(self, action):
        project = self.project
        options = [f"--param={name}={project.params[name]}" for name in project.job()["params"]]
        options += ["--env", f"SETTING={project.variables['SETTING']}"] + ["--upload", "upload"] * ("uploads" in self.case)
        options += ["--resume", project.id] * (action != "submit")
        if "cell" in self.case:
            ended = cell.run(self.cell_text, project, self.variables, "uploads" in self.case)
            self.events.add("event: cell run" + " again" * (action != "submit"))
        else:
            ended = self.submit(project.job(), *options)
        if ended.returncode:
            message = ended.stdout + ended.stderr
            if project.share and project.share.explains(message):
                raise JustifiedEnd("rejected for a lost disk")
            self.run_reference()
            assert any(self.explains_ambiguity(message, task) for task in self.expected), f"rejected without cause: {message}"
            raise JustifiedEnd("rejected as ambiguous")

    def await_loss(self):
        """Lets the job run as far as its closed gate allows, and then waits until the doomed node is replaced."""
        if not self.is_loss_due:
            return
        tasks = reference.list_tasks(self.project.job(), self.project.params)

        def is_stuck():
            actual = self.cluster.tasks(self.project.id)
            self.attempts_at_loss = {
                name: task["attemptId"] for name, task in actual.items() if self.printed(task) and "reason" not in task
            }
            unfinished = {task for task in tasks if actual[task.name]["state"] not in (COMPLETED, FAILED)}
            return all(
                (task.name == "gate" or self.choices(task)["gate"] == "inside") and self.printed(actual[task.name])
                for task in unfinished
                if not task.ancestors & unfinished
            )

        support.wait_for("the gate", is_stuck, pause=0.2)
        with self.without_turn():
            self.is_ready_for_loss.set()
            self.cluster.loss_is_over.wait()
        self.events.add("event: node lost" + " after a restart of the master" * self.loss["restart"])

    def wait_and_retry(self):
        retried = set()
        while True:
            with self.without_turn() if self.is_ready_for_loss.is_set() else contextlib.nullcontext():
                self.actual = self.cluster.wait(self.project.id)
            planned = {name for name in self.failures() if self.is_planned_failure(name)} - retried
            if not planned or planned != self.failures():
                return
            retried |= planned
            self.cluster.api(f"jobs/{self.project.id}:retry", {})
            self.events.add("event: failed tasks retried")

    def get_files(self):
        tasks = [task for task in self.expected if task.files and not self.is_lost(task.name)]
        if tasks:
            target = Path(tempfile.mkdtemp(dir=self.project.directory))
            # A job with lost files can't be copied as a whole.
            tasks = tasks[-1:] if any(map(self.is_lost, self.actual)) else tasks
            self.cluster.reeve("get", self.project.id if tasks[1:] else f"{self.project.id}/{tasks[0].name}", "--to", target)
            files = {f"{task.name}/{path}" if tasks[1:] else path: text for task in tasks for path, text in task.files.items()}
            assert reference.read_files(target) == files, f"wrong files: {reference.read_files(target)} instead of {files}"

    def read_from_other_job(self, step):
        path, text = min(reference.select(step, self.expected)[-1].files.items())
        producers = [task for task in self.expected if path in task.files]
        if any(self.is_lost(task.name) for task in producers):
            return
        job = f"reader{next(self.cluster.numbers)}"
        ended = self.submit({"id": job, "tasks": [self.project.plain_task("read") | {"inputs": [f"{self.project.id}:{path}"]}]})
        task = {} if ended.returncode else self.cluster.wait(job)["read"]
        if task.get("state") == COMPLETED:
            assert len(producers) == 1, f"ambiguity ignored: another job has read {path}"
            assert self.printed(task).endswith(f" {path}={text}"), f"wrong result: {self.printed(task)} instead of {text}"
        else:
            message = self.message(task) if task else ended.stdout + ended.stderr
            assert names_two(message, producers), f"failed without cause: another job reads {path}: {message}"
            self.events.add("event: ambiguous for another job")

    # MARK: Observations

    def printed(self, task):
        """The line of the attempt that Reeve takes for the result of a task."""
        path = self.project.ledger / task.get("attemptId", "none")
        return path.read_text().partition(" ")[2] if path.exists() else ""

    def count_runs(self):
        return collections.Counter(path.read_text().partition(" ")[0] for path in self.project.ledger.iterdir())

    def message(self, task):
        details = self.cluster.api(f"jobs/{task['jobId']}/tasks/{task['taskId']}")["details"]
        # A rejected `reeve task publish` gives its cause here.
        errors = base64.b64decode(details.get("stderrTail", "")).decode(errors="replace")
        return f"{task.get('reason')} {details.get('message', '')} {errors}"

    def is_lost(self, name):
        return self.actual[name].get("node") in self.cluster.lost_nodes

    def choices(self, task):
        return self.project.steps.get(task.step["id"], collections.defaultdict(lambda: None))

    def failures(self):
        """The tasks that haven't completed although all their ancestors have."""
        tasks = reference.list_tasks(self.project.job(), self.project.params)
        failed = {task for task in tasks if self.actual[task.name]["state"] != COMPLETED}
        return {task.name for task in failed if not task.ancestors & failed}

    def is_planned_failure(self, name):
        return self.actual[name].get("exitCode") == PLANNED_EXIT_CODE and self.project.steps[name[:2]]["attempts"] == "retry"

    # MARK: Verdicts

    def run_reference(self):
        project = self.project
        self.expected = reference.list_tasks(project.job(), project.params)
        uploads = reference.read_files(project.directory / "upload") if "uploads" in self.case else {}
        attempts = {name: task.get("attemptId", "") for name, task in self.actual.items()}
        with tempfile.TemporaryDirectory() as directory:
            foreign_files = {project.source: {project.source.partition(":")[2]: f"{project.version('source')}\n"}}
            if project.share:
                foreign_files[project.share.input] = project.share.files
            reference.run(self.expected, Path(directory), project.variables, uploads, foreign_files, attempts)

    def explains_ambiguity(self, message, task):
        return any(names_two(message, producers) for producers in task.producers.values())

    def cause_of_failure(self, task, runs):
        message = self.message(self.actual[task.name])
        if self.explains_ambiguity(message, task):
            return "failed as ambiguous"
        if self.project.share and self.project.share.explains(message):
            return "failed for a lost disk"
        if "NODE_LOST" in message and "onNodeLoss" in task.step and self.is_lost(task.name):
            return "failed with its node"
        for path, (producer, *_) in task.producers.items():
            if "DATA_" in message and path in message and "onNodeLoss" in producer.step and self.is_lost(producer.name):
                return "failed for a file that can't be made again"
        all_runs = self.count_runs()
        has_changed = any(self.choices(each)["random"] and runs[each.name] for each in {task, *task.ancestors})
        if self.can_repeat and has_changed and all_runs[task.name] > 1 and "twice" in message:
            for other in self.expected:
                if "onNodeLoss" in other.step and other.name in message and task in other.ancestors and all_runs[other.name]:
                    return "failed for a reader that must not run twice"
        raise AssertionError(f"failed without cause: {task.name}: {message}")

    def was_repeated(self, task):
        """Whether a task that had started before the loss has run again."""
        return task.name in self.attempts_at_loss and self.attempts_at_loss[task.name] != self.actual[task.name].get("attemptId")

    def check_single_runs(self, runs, action, step):
        for task in self.expected:
            if "onNodeLoss" in task.step:
                allowed = action != "repeat" or task.step["id"] == step
                assert runs[task.name] <= allowed and not self.was_repeated(task), f"ran twice: {task.name}"

    def check_choice_of_tasks(self, ran, action, step):
        chosen = set(reference.select(step, self.expected) if action in ("command", "repeat") else [])
        spreads = action == "command" or self.project.steps[step]["random"]
        allowed = {task.name for task in self.expected if task in chosen or spreads and task.ancestors & chosen}
        assert {task.name for task in chosen} <= ran <= allowed, f"wrong tasks ran: {sorted(ran)} instead of {sorted(allowed)}"
        if action == "repeat" and len(ran) > len(chosen):
            self.events.add("event: reader repeated after a retry")

    def check_results(self, runs):
        failures = self.failures()
        unplanned = [task for task in self.expected if task.name in failures and not self.is_planned_failure(task.name)]
        causes = {self.cause_of_failure(task, runs) for task in unplanned}
        assert causes or not failures, f"failed without cause: {failures} after a retry"
        for task in self.expected:
            # A job that has failed during a repeat can keep results from before it.
            if self.actual[task.name]["state"] == COMPLETED and not (causes and self.can_repeat):
                self.check_result(task)
        if causes:
            raise JustifiedEnd(min(causes))
        for task in self.expected:
            if self.was_repeated(task):
                kind = "lost task" if self.choices(task)["node"] == "doomed" else "reader"
                self.events.add(f"event: {'running ' * (self.choices(task)['gate'] == 'inside')}{kind} repeated")

    def check_result(self, task):
        for path, producers in task.producers.items():
            assert len(producers) == 1, f"ambiguity ignored: {task.name} has read {path} of {[each.name for each in producers]}"
            if sum(path in other.files for other in self.expected) > 1:
                self.events.add("event: equal names told apart")
        printed = self.printed(self.actual[task.name])
        assert printed == task.printed, f"wrong result: {task.name} saw\n  {printed}instead of\n  {task.printed.rstrip()}"
        if "stdout" in task.step:
            path = Path(task.expand(task.step["stdout"]))
            assert path.exists() and path.read_text() == printed, f"wrong output file: {path.name} isn't that of {task.name}"
