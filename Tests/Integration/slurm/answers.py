"""Reads the answers of a site into tables without its own job numbers, so that two sites can be compared."""

import re
from datetime import datetime, timedelta

# Scripts read these keys of `scontrol show`. The values of the first list must be equal, and the others only present.
EQUAL_KEYS = """
    JobName UserId Account QOS JobState Dependency Partition TimeLimit Nice Comment ArrayJobId ArrayTaskThrottle Requeue Restarts
    BatchFlag ExitCode ReqNodeList ExcNodeList NumCPUs NumTasks CPUs/Task MinMemoryNode TresPerNode StdIn
    NodeName CPUAlloc CPUTot RealMemory AllocMem Gres State CfgTRES AllocTRES
""".split()
PRESENT_KEYS = """
    JobId GroupId Priority Reason RunTime SubmitTime EligibleTime StartTime EndTime NodeList BatchHost NumNodes TRES Features
    Command WorkDir StdOut StdErr ArrayTaskId
    NodeAddr NodeHostName CPULoad FreeMem Sockets CoresPerSocket ThreadsPerCore AvailableFeatures ActiveFeatures Partitions
""".split()
FIELDS_WITH_JOBS = ["%E", "%F", "%A", "JobIDRaw", "Dependency", "ArrayJobId"]


def expand(ranges):
    """The indices of a text such as `1,3-7:2%2`."""
    indices = []
    for first, last, step in re.findall(r"(\d+)(?:-(\d+))?(?::(\d+))?", ranges.partition("%")[0]):
        indices += range(int(first), int(last or first) + 1, int(step or 1))
    return indices


def spell_out(ids):
    """Replaces `7_[1-2]` with `7_1,7_2`."""
    return re.sub(r"(\d+)_\[(.*?)\]", lambda found: ",".join(f"{found[1]}_{index}" for index in expand(found[2])), ids)


class Reader:
    """Knows the jobs of one sequence on one site."""

    def __init__(self, site, default_account):
        self.site = site
        self.default_account = default_account
        # The number of each job, by its label.
        self.numbers = {}
        self.arrays = set()

    def run(self, words):
        return self.site.run(*(word.format(ACCOUNT=self.default_account, **self.numbers) for word in words))

    def label_numbers(self, text):
        labels = {number: label for label, number in self.numbers.items()}
        return re.sub(r"(?<![\w])\d+", lambda found: labels.get(found[0], found[0]), text)

    def table(self, output, fields):
        """The values of each job and element. `fields` starts with ID and state. Jobs of other sequences are left out."""
        rows = {}
        for line in output.splitlines():
            ids, *values = line.split("|")
            if ids.partition("_")[0] not in self.numbers.values():
                continue
            label = self.label_numbers(ids.partition("_")[0])
            row = {name: self.value(name, text, label) for name, text in zip(fields[1:], values, strict=True)}
            # Slurm keeps no record of an element that was cancelled before its start.
            if label in self.arrays and row[fields[1]] == "CANCELLED":
                continue
            for element in spell_out(ids).split(","):
                rows[self.label_numbers(element)] = row
        return rows

    def value(self, name, text, label):
        if name in ["%A", "JobIDRaw"] and label in self.arrays:
            return "a number" if text.isdigit() else self.label_numbers(text)
        if name in FIELDS_WITH_JOBS:
            return self.label_numbers(text)
        if name in ["%a", "Account"] and text == self.default_account:
            return "the default"
        if name == "%S" and text[:1].isdigit() and abs(datetime.fromisoformat(text) - datetime.now()) < timedelta(hours=1):
            return "now"
        if name == "%r":
            return "held" if text.startswith("JobHeld") else "not held"
        if name in ["%n", "%x", "ReqNodeList", "ExcNodeList"]:
            return re.sub(r"node-\[(.*?)\]", lambda found: ",".join(f"node-{index}" for index in expand(found[1])), text)
        if name in ["%P", "Partition"]:
            # Slurm sorts the list when it first considers the job.
            return ",".join(sorted(text.split(",")))
        if name in ["%b", "TresPerNode"]:
            # Reeve reports a newer version, which writes a slash here.
            return text.replace("gres/", "gres:")
        if name in ["CfgTRES", "AllocTRES"]:
            return ",".join(part for part in text.split(",") if not part.startswith("billing="))
        return text.removesuffix(" by 0")

    def record(self, output):
        """The keys of `scontrol show`. Each has the values of all elements, because the sites may join elements in other ways."""
        values = {}
        for key, text in re.findall(r"(?<!\S)([\w/:]+)=(\S*)", output):
            if key in EQUAL_KEYS:
                values.setdefault(key, set()).add(self.value(key, text, label=None))
            elif key in PRESENT_KEYS:
                values[key] = {"present"}
        return {key: " or ".join(sorted(texts)) for key, texts in values.items()}
