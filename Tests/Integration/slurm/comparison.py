"""Makes each call of a sequence on Reeve and on Slurm, and collects the silent differences.

If Reeve rejects a call with a message, Slurm doesn't get it. So both queues stay equal.
"""

import collections
import re
import shlex
import time
from dataclasses import dataclass

from answers import Reader, spell_out
from sequences import TWO_PARTITIONS, generate
from support import wait_for

# Slurm needs about a second for each level of dependencies. Only a failing sequence waits this long.
AGREEMENT_SECONDS = 30
HAS_RUN = ["COMPLETED", "FAILED"]


@dataclass
class Difference:
    seed: int
    topic: str
    commands: list
    slurm: object
    reeve: object

    def __str__(self):
        lines = [f"{self.topic} (REEVE_SLURM_SEED={self.seed} REEVE_SLURM_COUNT=1)", *self.commands]
        return "\n    ".join([*lines, f"Slurm: {self.slurm}", f"Reeve: {self.reeve}"])


class Diverged(Exception):
    """The queues may differ, so the rest of the sequence proves nothing."""


def shell_line(call):
    line = re.sub(r"\{(\w+)\}", r"${\1}", shlex.join(call.words))
    line = re.sub(r"'([^' ]*\$\{[^' ]*)'", r'"\1"', line)
    return f"{call.job}=$({line})" if call.job else line


def runs_in(states):
    return {job: state for job, state in states.items() if state in HAS_RUN}


def unequal_states(expected, found):
    jobs = sorted(job for job in expected | found if expected.get(job) != found.get(job))
    return [{job: states.get(job, "CANCELLED") for job in jobs} for states in [expected, found]]


class Comparison:
    """One sequence. `slurm` and `reeve` are readers."""

    def __init__(self, seed, slurm: Reader, reeve: Reader):
        self.seed = seed
        self.slurm = slurm
        self.reeve = reeve
        self.calls = generate(seed)
        # The calls that may have changed the queue.
        self.history = []
        self.differences = []
        self.has_diverged = False
        self.answered_count = 0
        self.rejections = collections.Counter()

    def compare_queue(self):
        try:
            self.make(call for call in self.calls if call.kind != "account")
        except Diverged:
            self.has_diverged = True
        for reader in [self.slurm, self.reeve]:
            reader.site.output("scancel", "--user=root")
        for reader in [self.slurm, self.reeve]:
            wait_for("an empty queue", lambda: not reader.site.output("squeue", "-h"))

    def compare_accounting(self):
        if self.has_diverged or not self.slurm.numbers:
            return
        wait_for(f"the accounting of seed {self.seed}", self.is_accounted)
        self.make(call for call in self.calls if call.kind == "account")

    def is_accounted(self):
        """Slurm writes the details of a job every five seconds. Until then, its record has no partition."""
        jobs = ",".join(self.slurm.numbers.values())
        output = self.slurm.site.output("sacct", "-nXP", "-o", "JobID,Partition,End", "-j", jobs)
        listed = set(re.findall(r"(?m)^\d+", output))
        return listed == set(self.slurm.numbers.values()) and not re.search(r"\|\||Unknown", output)

    def make(self, calls):
        for call in calls:
            labels = re.findall(r"\{(J\d+)\}", " ".join(call.words))
            if not all(label in self.slurm.numbers for label in labels):
                # Without its release, a sequence ends at no certain point.
                if call.kind == "release":
                    raise Diverged
                continue
            answer = self.reeve.run(call.words)
            if answer.returncode == 0:
                self.answered_count += 1
                getattr(self, call.kind)(call, answer)
            elif answer.returncode > 0 and answer.stderr.strip():
                self.count_rejection(call, answer)
            else:
                self.report(call, "fails without a message", "", f"exit code {answer.returncode}")
                raise Diverged

    def count_rejection(self, call, answer):
        self.rejections[re.sub(r"\d+", "N", answer.stderr.splitlines()[0])] += 1
        # A call with several jobs may fail for only some of them.
        if call.kind == "release" or call.kind == "change" and self.stable_states(self.slurm) != self.stable_states(self.reeve):
            raise Diverged

    def report(self, call, aspect, slurm, reeve):
        commands = [shell_line(each) for each in self.history if each is not call] + [shell_line(call)]
        program = " ".join(call.words[: 3 if call.kind == "show" else 1])
        self.differences.append(Difference(self.seed, f"{program}: {aspect}", commands, slurm, reeve))

    # MARK: The kinds of calls. Each gets the answer of Reeve.

    def submit(self, call, answer):
        expected = self.slurm.run(call.words)
        if expected.returncode != 0:
            self.reeve.site.output("scancel", answer.stdout.strip())
            # With a warning, the difference isn't silent.
            if not answer.stderr:
                self.report(call, f"accepts despite {expected.stderr.split(': ')[-1].strip()!r}", "rejected", "accepted")
            return
        self.history.append(call)
        self.slurm.numbers[call.job] = expected.stdout.strip()
        self.reeve.numbers[call.job] = answer.stdout.strip()
        if any(word.startswith("--array") for word in call.words):
            self.slurm.arrays.add(call.job)
            self.reeve.arrays.add(call.job)

    def start(self, call, answer):
        self.submit(call, answer)
        for reader in [self.slurm, self.reeve]:
            wait_for(f"the start of a job of seed {self.seed}", lambda: self.states(reader)[call.job].startswith("RUNNING"))

    def update(self, call, _):
        self.history.append(call)
        expected = self.slurm.run(call.words)
        if expected.returncode != 0:
            self.report(call, f"accepts {call.topic}", expected.stderr.strip(), "accepted")
            raise Diverged

    def change(self, call, _):
        """Only the effect counts. Slurm also fails if it has changed some of the jobs."""
        self.history.append(call)
        self.slurm.run(call.words)
        expected = self.stable_states(self.slurm)
        found = self.stable_states(self.reeve)
        if expected != found:
            self.report(call, f"effect of {call.topic}", *unequal_states(expected, found))
            raise Diverged

    def release(self, call, _):
        """Waits until the same jobs have run on both sites."""
        self.history.append(call)
        self.slurm.run(call.words)
        self.await_same_runs(call)
        if "PENDING(held)" in self.states(self.slurm).values():
            # The sites may have agreed only because Slurm hadn't looked at the dependencies yet.
            cycles = self.slurm_cycles()
            wait_for("Slurm's scheduler", lambda: self.slurm_cycles() > cycles, pause=0.3)
            self.await_same_runs(call)

    def query(self, call, answer):
        self.compare_tables(call, answer, call.words[3].split("|"))

    def account(self, call, answer):
        self.compare_tables(call, answer, call.words[3].split(","))

    def show(self, call, answer):
        expected = self.slurm.record(self.slurm.run(call.words).stdout)
        found = self.reeve.record(answer.stdout)
        for key, value in expected.items():
            if found.get(key) != value:
                self.report(call, key, value, found.get(key, "missing"))

    # MARK: Tables and states

    def compare_tables(self, call, answer, fields):
        # Only Reeve understands a range in a list of jobs.
        words = [re.sub(r"\{J\d+\}_\[.*?\]", self.elements_on_slurm, word) for word in call.words]
        reference = self.slurm.run(words)
        if reference.returncode != 0:
            self.report(call, f"accepts {call.topic}", reference.stderr.strip(), "accepted")
            return
        expected = self.slurm.table(reference.stdout, fields)
        found = self.reeve.table(answer.stdout, fields)
        if call.kind == "account":
            expected = self.accounted_rows(call, expected)
            found = self.accounted_rows(call, found)
        if call.kind == "query":
            expected = self.certain_rows(call, expected)
            found = self.certain_rows(call, found)
        if expected.keys() != found.keys():
            self.report(call, f"selection by {call.topic or 'default'}", sorted(expected), sorted(found))
        for name in fields[1:]:
            jobs = [job for job in expected if job in found and expected[job][name] != found[job][name]]
            if jobs:
                self.report(call, f"field {name}", *({job: rows[job][name] for job in jobs} for rows in [expected, found]))

    def accounted_rows(self, call, rows):
        """Leaves out the jobs for which Slurm's accounting has no certain answer."""
        if "-S" in call.words:
            # It finds jobs that were never eligible only by their IDs.
            rows = {job: row for job, row in rows.items() if row["State"] in HAS_RUN}
        # Slurm records either both of two partitions or any one.
        return {job: row for job, row in rows.items() if job not in self.jobs_with_two_partitions()}

    def certain_rows(self, call, rows):
        """Of two partitions, Slurm keeps for a cancelled job the one that its scheduler happened to try last."""
        if "-p" not in call.words and "%P" not in call.words[3]:
            return rows
        uncertain = self.jobs_with_two_partitions()
        return {job: row for job, row in rows.items() if row["%T"] != "CANCELLED" or job.partition("_")[0] not in uncertain}

    def jobs_with_two_partitions(self):
        return [each.job for each in self.history if f"--partition={TWO_PARTITIONS}" in each.words]

    def elements_on_slurm(self, found):
        return spell_out(found[0].format(**self.slurm.numbers))

    def states(self, reader):
        jobs = ",".join(reader.numbers.values())
        output = reader.site.output("squeue", "-h", "-r", "-t", "all", "-o", "%i|%T|%r", "-j", jobs) if jobs else ""
        rows = reader.table(output, ["%i", "%T", "%r"])
        return {job: row["%T"] + ("(held)" if row == {"%T": "PENDING", "%r": "held"} else "") for job, row in rows.items()}

    def stable_states(self, reader):
        states = self.states(reader)
        if "COMPLETING" not in states.values():
            return states
        wait_for("the end of cancelled jobs", lambda: "COMPLETING" not in self.states(reader).values())
        return self.states(reader)

    def slurm_cycles(self):
        return int(re.search(r"Total cycles: *(\d+)", self.slurm.site.output("sdiag"))[1])

    def await_same_runs(self, call):
        deadline = time.monotonic() + AGREEMENT_SECONDS

        def is_decided():
            expected = self.states(self.slurm)
            found = self.states(self.reeve)
            is_equal = runs_in(expected) == runs_in(found)
            states = {*expected.values(), *found.values()}
            has_ended = states <= {*HAS_RUN, "CANCELLED"}
            is_paused = "PENDING(held)" in states and not states & {"RUNNING", "COMPLETING"}
            if is_equal and (has_ended or is_paused and runs_in(expected)):
                return True
            if has_ended or time.monotonic() > deadline:
                self.report_runs(call, expected, found)
                raise Diverged
            return False

        wait_for("the released jobs", is_decided, pause=0.3)

    def report_runs(self, call, expected, found):
        jobs = sorted(job for job, _ in runs_in(expected).items() ^ runs_in(found).items())
        submissions = [each for each in self.history if jobs and each.job == jobs[0].partition("_")[0]]
        kinds = re.findall(r"after\w*|singleton|\?", " ".join(word for each in submissions for word in each.words))
        self.report(call, f"jobs that ran with {' '.join(kinds) or 'no dependency'}", *unequal_states(expected, found))
