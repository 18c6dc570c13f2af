"""The judge must find faults. Each story here deceives it in one way, and the same case must pass without that."""

import json

import pytest
from story import Story
from testbed import Testbed

pytestmark = pytest.mark.workflows
WRITER = {"array": "values", "tag": "value", "table": "variable", "random": "files"}
READER = {"array": "values", "log": True, "links": {"s0": {"after": "each", "reads": "a"}}}


def submitting(old, new):
    class ChangedJob(Story):
        def submit(self, job, *options):
            return super().submit(json.loads(json.dumps(job).replace(old, new)), *options)

    return ChangedJob


class WrongProducer(Story):
    def submit(self, job, *options):
        job["tasks"][1].update(after=[{"task": "s0"}], inputs=["s0-y-a.txt"])
        return super().submit(job, *options)


class HiddenEdit(Story):
    """The table changes only after the job has ended."""

    def edit(self, part):
        pass

    def run_reference(self):
        if self.expected:
            self.project.edit("table")
        super().run_reference()


class OldJob(Story):
    """The client seems to return the earlier job for a used ID."""

    cell_text = Story.cell_text.replace('client.submit_file("job.json", resume=settings["id"], **settings)', "pass")

    def __init__(self, case):
        super().__init__(case | {"cell": True})


class NeedlessRun(Story):
    def submit(self, job, *options):
        return super().submit(job, *options, *["--rerun=s1"] * ("--resume" in options))


class MixedResults(Story):
    """The readers seem to keep their results when the random writer is repeated."""

    def wait_and_retry(self):
        readers = {name: task for name, task in self.actual.items() if name.startswith("s1")}
        super().wait_and_retry()
        self.actual |= readers


class DamagedFile(Story):
    def get_files(self):
        for path in self.cluster.directory.glob(f"data/agent/**/{self.actual['s1.0']['attemptId']}/s1-b.txt"):
            path.chmod(0o600)
            path.write_text("damaged")
        super().get_files()


class HiddenInput(Story):
    """The second job of a chain reads past Reeve, which therefore can't know the version."""

    def submit(self, job, *options):
        if job["id"].endswith("-link1"):
            task = job["tasks"][0]
            task.update(inputs=[], command=f"cp {self.project.directory}/seen0.0 r0.0; {task['command']}")
        return super().submit(job, *options)


FAULTS = {
    "wrong producer": (WrongProducer, "resume", "wrong result"),
    "hidden edit": (HiddenEdit, "table", "wrong result"),
    "old job": (OldJob, "table", "wrong result"),
    "mixed results": (MixedResults, "repeat", "wrong result"),
    "needless run": (NeedlessRun, "memory", "wrong tasks ran"),
    "damaged file": (DamagedFile, "get", "wrong files"),
    "old output file": (submitting("log-v1", "log-v0"), "log", "wrong output file"),
    "rejection": (submitting('"task": "s0"', '"task": "s9"'), "resume", "rejected without cause"),
    "failure": (submitting("exit $code", "exit 1"), "resume", "failed without cause"),
}


@pytest.fixture(scope="module")
def cluster():
    with Testbed() as cluster:
        yield cluster


@pytest.mark.parametrize("fault", FAULTS)
def test_judge_finds_the_fault(cluster, fault):
    deceiver, action, kind = FAULTS[fault]
    (story,) = cluster.play([deceiver({"steps": [WRITER, READER], "actions": [[action, "s0"]]})])
    assert (story.fault or "").startswith(f"{kind}:"), story.fault


@pytest.mark.parametrize("client", [{}, {"cell": True}])
def test_case_passes_without_a_planted_fault(cluster, client):
    actions = sorted({(action, "s0") for _, action, _ in FAULTS.values()})
    (story,) = cluster.play([Story({"steps": [WRITER, READER], "actions": actions} | client)])
    assert "outcome: equal" in story.events, story.fault


@pytest.mark.parametrize("repeat", ["retry", "resume"])
def test_judge_finds_two_versions_in_a_chain(cluster, repeat):
    chain = [["add", {}], ["add", {"0": "first"}], [repeat, 0, [0]], ["add", {"0": "same", "1": "same"}]]
    case = {"steps": [WRITER], "chain": chain}
    honest, deceived = cluster.play([Story(case), HiddenInput(case)])
    assert "event: two versions noticed" in honest.events, honest.fault
    assert (deceived.fault or "").startswith("versions mixed:"), deceived.fault
