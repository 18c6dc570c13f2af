"""Chains of jobs whose repeats give other results. No task may combine two versions of one result.

Each job is an array of two tasks. A task writes its name, its edition and all its inputs, so its file is its whole history.
A chain is a list of moves: `["add", {JOB: LINK}]`, or `["retry" | "resume", JOB, CHANGED_TASKS]`.
"""

import collections
from dataclasses import dataclass, field

COMPLETED = "TASK_STATE_COMPLETED"
# The tasks of the source that each task of a reader reads.
LINKS = {"same": [[0], [1]], "first": [[0], [0]], "both": [[0, 1], [0, 1]]}


def draw_moves(pick):
    """The last job reads two others, because only such a job can mix versions."""

    def add(sources):
        return ["add", {str(source): pick(list(LINKS)) for source in sorted(sources)}]

    moves, count = [add([])], 1
    for kind in ["add", *(pick(["add", "add", "retry", "resume"]) for _ in range(pick(range(4)))), pick(["retry", "resume"])]:
        if kind == "add":
            moves.append(add({count - 1, pick([count - 1, *range(count)])}))
            count += 1
        else:
            moves.append([kind, pick([0, *range(count)]), pick([[0, 1], [0, 1], [1], []])])
    return [*moves, add({count - 1, pick(range(count - 1))})]


@dataclass
class Result:
    text: str
    versions: set
    """The pairs of a task and its text that went into the result."""

    @property
    def is_mixed(self):
        return len(self.versions) > len(dict(self.versions))


@dataclass
class Job:
    """One submission. Its readers keep it, even if a later one takes its ID."""

    number: int
    links: dict
    sources: dict
    results: list = field(default_factory=list)


class Chain:
    def __init__(self, story):
        self.story, self.cluster, self.directory = story, story.cluster, story.project.directory
        self.jobs, self.editions = [], collections.Counter()

    def name(self, number):
        return f"{self.story.project.id}-link{number}"

    def play(self, moves):
        """Stops at the first justified failure, because later jobs would only wait for its files."""
        for kind, *details in moves:
            job = self.add(*details) if kind == "add" else self.repeat(kind, *details)
            if not self.check(job):
                return self.story.events.add("event: two versions noticed")
            if len(job.sources) > 1 and self.editions:
                self.story.events.add("event: one version after a repeat")

    def add(self, links):
        number = len(self.jobs)
        for index in range(2):
            (self.directory / f"edition{number}.{index}").write_text("0")
        self.jobs.append(self.submit(number, {int(source): link for source, link in links.items()}))
        return self.jobs[number]

    def repeat(self, kind, number, changed):
        for index in changed:
            self.editions[number, index] += 1
            (self.directory / f"edition{number}.{index}").write_text(str(self.editions[number, index]))
        if kind == "retry":
            self.cluster.reeve("retry", "--completed", self.name(number))
        else:
            self.jobs[number] = self.submit(number, self.jobs[number].links, "--resume", self.name(number), "--rerun=t")
        return self.jobs[number]

    def submit(self, number, links, *options):
        indices = {"same": ["%{index}"], "first": [0], "both": [0, 1]}
        inputs = {f"r{source}.{index}": self.name(source) for source, link in links.items() for index in indices[link]}
        own = f"{number}.%{{index}}"
        command = f'echo "{own}v$(cat {self.directory}/edition{own})($(cat /dev/null {" ".join(inputs)}))" | tr -d "\\n" >r{own}'
        task = {"id": "t", "array": "0,1", "command": f"{command}; cp r{own} {self.directory}/seen{own}", "outputs": [f"r{own}"]}
        task |= {"inputs": [f"{job}:{path}" for path, job in inputs.items()], "constraints": ["node=node-0,node-1"]}
        ended = self.story.submit({"id": self.name(number), "defaults": {"cpus": 0.02, "memory": "4MiB"}, "tasks": [task]}, *options)
        assert ended.returncode == 0, f"rejected without cause: {ended.stdout}{ended.stderr}"
        return Job(number, links, {source: self.jobs[source] for source in links})

    def expect(self, job, index):
        inputs = [job.sources[source].results[i] for source, link in job.links.items() for i in LINKS[link][index]]
        text = f"{job.number}.{index}v{self.editions[job.number, index]}({''.join(each.text for each in inputs)})"
        return Result(text, {(f"{job.number}.{index}", text)}.union(*(each.versions for each in inputs)))

    def check(self, job):
        """Compares the end of a job with the reference, and returns whether it has completed."""
        tasks = self.cluster.wait(self.name(job.number))
        job.results = [self.expect(job, index) for index in range(2)]
        for index, result in enumerate(job.results):
            task = tasks[f"t.{index}"]
            if task["state"] == COMPLETED:
                seen = (self.directory / f"seen{job.number}.{index}").read_text()
                assert not result.is_mixed, f"versions mixed: {seen}"
                assert seen == result.text, f"wrong result: {seen} instead of {result.text}"
            else:
                message = self.story.message(task)
                names_both = "two versions" in message and message.count('"r') == 2
                assert result.is_mixed and names_both, f"failed without cause: {result.text}: {message}"
        return not any(result.is_mixed for result in job.results)
