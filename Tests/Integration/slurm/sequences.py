"""Generates sequences of Slurm's commands from a seed. `{J1}` stands for the number of a job, which differs between the sites."""

import random
from dataclasses import dataclass, field
from datetime import date

from login_node import OTHER
from sites import NODES

NAMES = ["align", "Align", "sort", "sort.2"]
PARTITIONS = ["main", "short", "long"]
TWO_PARTITIONS = "short,long"
ACCOUNTS = ["alpha", "beta"]
QOS_NAMES = ["normal", "low", "high"]
ARRAYS = {"0-2": [0, 1, 2], "1-3": [1, 2, 3], "1-5:2": [1, 3, 5], "2,3,7": [2, 3, 7], "1-4%2": [1, 2, 3, 4], "2": [2]}
# Jobs with these start times stay pending.
LATE_TIMES = [f"{date.today().year + 2}-01-02T03:04:05", f"{date.today().year + 3}-07-08"]
UNKNOWN_JOB = "999999"
# Each such sequence takes several seconds, because Slurm looks at dependencies once per second.
RUNNING_SHARE = 0.1

SUBMITTED_VALUES = {
    "--job-name": NAMES,
    "--partition": [*PARTITIONS, TWO_PARTITIONS],
    "--account": [*ACCOUNTS, "Alpha"],
    "--qos": [*QOS_NAMES, "LOW"],
    "--comment": ["note", "a=b,c"],
    "--time": ["5", "1:30:00", "2-3", "0:120"],
    "--nice": ["0", "50"],
    "--gres": ["gpu:1", "gpu:2"],
}
PLACEMENTS = ["--exclude=node-0", "--exclude=node-[0,2]", "--nodelist=node-0", "--nodelist=node-1"]
INVALID_OPTIONS = ["--reservation=course", "--nodelist=node-9", "--exclude=node-9"]
# Each key of `scontrol update`, with the field of `squeue` that shows it, and its values.
UPDATES = {
    "JobName": ("%j", NAMES),
    "Partition": ("%P", PARTITIONS),
    "Account": ("%a", ACCOUNTS),
    "QOS": ("%q", QOS_NAMES),
    "Comment": ("%k", ["changed"]),
    "StartTime": ("%S", LATE_TIMES),
    "TimeLimit": ("%l", ["7", "1-0"]),
    "ExcNodeList": ("%x", ["node-2", ""]),
}
FILTER_VALUES = {
    "name": [*NAMES, "SORT", "wrap"],
    "partition": [*PARTITIONS, "SHORT", "unknown"],
    "account": [*ACCOUNTS, "BETA", "{ACCOUNT}", "unknown"],
    "qos": [*QOS_NAMES, "HIGH"],
    "user": ["root", "0", f"user{OTHER}"],
    "node": NODES,
    "reservation": ["course"],
}
SQUEUE_FILTERS = {"name": "-n", "partition": "-p", "account": "-A", "qos": "--qos", "user": "-u", "node": "-w", "reservation": "-R"}
SACCT_FILTERS = {"name": "--name", "partition": "-r", "account": "-A", "qos": "--qos", "user": "-u", "node": "-N"}
SQUEUE_FIELDS = "%P %a %q %j %k %E %A %F %K %l %S %u %y %x %n %v %b %m %N".split()
SACCT_FIELDS = "JobIDRaw JobName Partition Account QOS User ExitCode".split()


@dataclass
class Call:
    """`kind` is the method of `Comparison` that makes the call. `topic` groups the differences in the report."""

    kind: str
    words: list
    topic: str = ""
    # The placeholder that a submission defines.
    job: str = ""


@dataclass
class Job:
    label: str
    indices: list = field(default_factory=list)
    can_be_released: bool = False

    @property
    def id(self):
        return f"{{{self.label}}}"

    @property
    def elements(self):
        return [f"{self.id}_{index}" for index in self.indices] or [self.id]


def generate(seed):
    """Returns the calls of one sequence. Those of `sacct` are the last."""
    chance = random.Random(seed)
    sequence = RunningSequence(chance) if chance.random() < RUNNING_SHARE else PendingSequence(chance)
    calls = list(sequence.calls())
    return calls + [sequence.sacct() for _ in range(sequence.sacct_count)]


class Sequence:
    """Chooses the parts of calls. A subclass puts them in order."""

    def __init__(self, chance):
        self.chance = chance
        self.jobs = []

    def maybe(self, probability):
        return self.chance.random() < probability

    def some(self, values, most):
        return self.chance.sample(values, self.chance.randint(1, min(most, len(values))))

    def options(self, names):
        return [f"{name}={self.chance.choice(SUBMITTED_VALUES[name])}" for name in names if self.maybe(0.5)]

    def submission(self, options, script, array_share, kind="submit"):
        job = Job(f"J{len(self.jobs) + 1}")
        if self.maybe(array_share):
            array = self.chance.choice(list(ARRAYS))
            job.indices = ARRAYS[array]
            options = [*options, f"--array={array}"]
        job.can_be_released = any(option.startswith("--begin") for option in options)
        self.jobs.append(job)
        return Call(kind, ["sbatch", "--parsable", *options, f"--wrap={script}"], job=job.label)

    def id_of(self, job, allows_range=False):
        """The whole job, an element or a range."""
        if not job.indices or self.maybe(0.5):
            return job.id
        if allows_range and len(job.indices) > 1 and self.maybe(0.4):
            return f"{job.id}_[{job.indices[0]}-{job.indices[1]}]"
        return self.chance.choice(job.elements)

    def ids(self):
        return [self.id_of(job, allows_range=True) for job in self.some(self.jobs, 3)]

    def filters(self, options, states, most_values):
        """Returns one or two options, each with a comma-separated list."""
        chosen = {}
        for name in self.some(list(options), 2 if self.maybe(0.3) else 1):
            values = states if name == "state" else FILTER_VALUES[name]
            chosen[options[name]] = ",".join(self.some(values, most_values))
        return chosen

    def squeue(self, fields):
        filters = {}
        if self.maybe(0.8):
            filters = self.filters(SQUEUE_FILTERS | {"state": "-t"}, ["PD", "running", "CA", "cd", "FAILED"], 2)
        if self.maybe(0.3):
            filters["-j"] = ",".join(self.ids())
        if self.maybe(0.25):
            # Without -r, Slurm joins pending elements even if they have different values.
            return squeue_call(["%F"], *words_of(filters), topic=topic_of(filters))
        return squeue_call(self.some(fields, 4), "-r", *words_of(filters), topic=topic_of(filters))

    def sacct(self):
        filters = self.filters(SACCT_FILTERS | {"state": "-s"}, ["CA", "completed", "F"], 2) if self.maybe(0.8) else {}
        topic = topic_of(filters)
        if self.maybe(self.sacct_share_by_time):
            filters |= {"-S": "now-1days", "-E": "now+1days"}
        else:
            filters["-j"] = ",".join(self.ids())
        fields = ",".join(["JobID", "State", *self.some(SACCT_FIELDS, 3)])
        return Call("account", ["sacct", "-nXP", "-o", fields, *words_of(filters)], topic)


class PendingSequence(Sequence):
    """Its jobs wait, or run until they are cancelled. So the queue changes only by a call."""

    sacct_count = 2
    # Slurm finds jobs that were never eligible only by their IDs.
    sacct_share_by_time = 0

    def calls(self):
        # Slurm ignores the dependencies of held jobs, so a cancelled target would have no effect yet.
        has_dependencies = self.maybe(0.35)
        for _ in range(self.chance.randint(3, 5)):
            yield self.pending_job(has_dependencies)
        pending = list(self.jobs)
        if self.maybe(0.25):
            yield from self.running_job()
        for _ in range(3):
            yield self.squeue(SQUEUE_FIELDS)
            yield from self.change(self.chance.choice(pending), has_dependencies)
        yield Call("show", ["scontrol", "show", "job", self.chance.choice(self.jobs).id])
        for _ in range(0 if has_dependencies else 2):
            yield self.scancel()
            yield self.squeue(["%P", "%a", "%q", "%j"])

    def pending_job(self, has_dependencies):
        begin = f"--begin={self.chance.choice(LATE_TIMES)}"
        options = self.chance.choice([["--hold"], [begin], ["--hold", begin]])
        # Slurm resets this value when root releases the job.
        options += [] if begin in options else self.options(["--nice"])
        options += [f"--mem={self.chance.choice(['100', '1G'])}"]
        options += self.options(name for name in SUBMITTED_VALUES if name != "--nice")
        # A setting of Slurm decides whether the nodes must suit all partitions or one.
        if self.maybe(0.3) and f"--partition={TWO_PARTITIONS}" not in options:
            options.append(self.chance.choice(INVALID_OPTIONS if self.maybe(0.15) else PLACEMENTS))
        if has_dependencies and self.jobs and self.maybe(0.7):
            options.append(f"--dependency={self.dependency(self.jobs)}")
        return self.submission(options, "true", array_share=0.35)

    def running_job(self):
        node = self.chance.choice(NODES)
        options = [f"--nodelist={node}", "--mem=100", *self.options(["--job-name", "--account", "--qos", "--gres", "--time"])]
        yield self.submission(options, "exec sleep 600", array_share=0, kind="start")
        yield Call("show", ["scontrol", "show", "node", node])

    def dependency(self, targets):
        kinds = ["afterok", "afterany", "afternotok", "after"]
        conditions = [f"{self.chance.choice(kinds)}:{self.id_of(job)}" for job in self.some(targets, 2)]
        return self.chance.choice(",,?").join(conditions)

    def change(self, job, has_dependencies):
        if self.maybe(0.3):
            verb = "release" if job.can_be_released and self.maybe(0.6) else "hold"
            yield Call("change", ["scontrol", verb, self.id_of(job)], verb)
            return
        key = self.chance.choice(list(UPDATES))
        shown, values = UPDATES[key]
        if has_dependencies and self.maybe(0.5):
            earlier = self.jobs[: self.jobs.index(job)]
            key = "Dependency"
            shown = "%E"
            values = ["", self.dependency(earlier)] if earlier else [""]
        yield Call("update", ["scontrol", "update", f"JobId={self.id_of(job)}", f"{key}={self.chance.choice(values)}"], key)
        yield squeue_call([shown], "-r", "-j", job.id, topic="-j")

    def scancel(self):
        if self.maybe(0.25):
            return Call("change", ["scancel", *self.ids()], "ID")
        # Slurm reads a list as one value, so lists are rare here.
        filters = self.filters(SQUEUE_FILTERS | {"state": "-t"}, ["PENDING", "r"], 1 if self.maybe(0.9) else 2)
        # Next to a filter, Slurm takes an element for its whole array.
        ids = [job.id for job in self.some(self.jobs, 3)] if self.maybe(0.2) else []
        return Call("change", ["scancel", *words_of(filters), *ids], topic_of(filters) + " ID" * bool(ids))


class RunningSequence(Sequence):
    """Held jobs are released in two stages, and others depend on them. Each job can run on only one node."""

    sacct_count = 6
    sacct_share_by_time = 0.5

    def calls(self):
        for name in self.chance.sample(NAMES, 2):
            yield self.job(["--hold", f"--job-name={name}"])
        held = list(self.jobs)
        for _ in range(self.chance.randint(3, 4)):
            yield self.job(self.waiting_options(held))
        elements = [element for job in held for element in job.elements]
        first = self.some(elements, len(elements) - 1)
        yield Call("release", ["scontrol", "release", ",".join(first)])
        yield Call("release", ["scontrol", "release", ",".join(element for element in elements if element not in first)])
        yield squeue_call(["%N"], "-r", "-t", "CD,F", topic="-t")

    def job(self, options):
        node = self.chance.choice(NODES)
        others = ",".join(name for name in NODES if name != node)
        placement = self.chance.choice([f"--nodelist={node}", f"--exclude={others}"])
        # A job without an array has index 0 here.
        script = self.chance.choice(["true", "true", "test $((SLURM_ARRAY_TASK_ID)) != 2", "test $((SLURM_ARRAY_TASK_ID)) -gt 1"])
        return self.submission([*options, placement, *self.options(["--account", "--qos"])], script, array_share=0.65)

    def waiting_options(self, held):
        if self.maybe(0.2):
            return ["--dependency=singleton", f"--job-name={self.chance.choice(NAMES)}"]
        if self.maybe(0.45):
            return [f"--dependency=aftercorr:{self.chance.choice(self.jobs).id}"]
        # Reeve cancels a hopeless job sooner than Slurm. So only held jobs are targets of conditions that a cancelled job meets.
        targets = [self.id_of(job) for job in self.some(held, 2)]
        if self.maybe(0.2):
            targets[-1] = self.chance.choice([UNKNOWN_JOB, f"{held[0].id}_9"])
        conditions = [f"{self.chance.choice(['afterok', 'afterany', 'afternotok'])}:{target}" for target in targets]
        return [f"--dependency={self.chance.choice(',,?').join(conditions)}"]


def squeue_call(fields, *options, topic):
    return Call("query", ["squeue", "-h", "-o", "|".join(["%i", "%T", *fields]), *options], topic)


def words_of(filters):
    return [word for option_and_value in filters.items() for word in option_and_value]


def topic_of(filters):
    return " ".join(sorted(filters))
