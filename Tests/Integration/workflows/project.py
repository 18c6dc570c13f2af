"""The user's directory and job file for a case.

Each task prints all that it has seen, and writes a hash of this line to its files `a` and `b`. On a node, it also leaves the
line in the folder `ledger`, which survives the node.
"""

import collections
import os

import support

PLANNED_EXIT_CODE = 75
READ_SANDBOX = 'for file in * */*; do if [ -f "$file" ]; then read -r line <"$file"; seen="$seen $file=$line"; fi; done'
SUFFIXES = {None: "txt", "wildcard": "part", "directory": "item", "published": "live"}


class Project:
    def __init__(self, case, directory):
        self.directory, self.id, self.versions = directory, directory.name, collections.Counter()
        self.ledger, self.gate = directory / "ledger", directory / "gate"
        self.script, self.table = directory / "bin/tool", directory / "table"
        self.source = f"{self.id}-source:origin"
        self.steps, self.share = {}, None
        for number, step in enumerate(case["steps"]):
            self.add_step(f"s{number}", collections.defaultdict(lambda: None, step))
        for folder in ["ledger", "bin", "upload", "failed"]:
            (directory / folder).mkdir(parents=True)
        for part in ["script", "table", "upload"]:
            self.edit(part)

    def add_step(self, name, step):
        """Replaces the choices that make no sense with plainer ones."""
        links, stems = step["links"] or {}, set()
        # Each task of this step waits for the first task of the awaited steps.
        step.update(links={}, awaited=set())
        for source, link in links.items():
            other, after, reads = self.steps[source], link.get("after"), link.get("reads")
            if after in ("each", "both") and not step["links"]:
                step["array"] = other["array"] or step["array"]
            # Among undeclared equal names, the result would depend on tasks that the reader doesn't wait for.
            has_clear_names = not other["writes"] or other["stem"] == source and (other["tag"] or not other["array"])
            is_possible = {"first": other["array"], "indirect": source in step["awaited"] and has_clear_names}
            if not is_possible.get(after, other["array"] and other["array"] == step["array"]):
                after = None
            if reads == "*" and (after == "indirect" or other["writes"] == "published"):
                reads = "b"
            uses_value = after != "indirect" and (link.get("value") or other["random"] == "value" and other["node"] == "doomed")
            step["links"][source] = after, other["stem"] not in stems and reads, uses_value
            step["awaited"] |= other["awaited"] | (set() if after == "each" else {source})
            other["sets_value"] = other["sets_value"] or uses_value
            if reads:
                stems.add(other["stem"])
        # A task must not overwrite its inputs.
        step["stem"] = name if step["stem"] in {None, *stems} else step["stem"]
        step["tag"] = step["array"] and step["tag"] and ("index" if step["array"] == "indices" else step["tag"])
        self.steps[name] = step

    def version(self, part):
        return f"{part}-v{self.versions[part]}"

    def edit(self, part):
        """Changes a file, a setting or the command of a step. Files keep their size."""
        self.versions[part] += 1
        if part == "script":
            # If this process opened the script, a child of another thread could keep it open, and so prevent its start.
            text = f'#!/bin/sh\nset -e; seen={self.version(part)}; text=$1; shift; eval "$text"'
            support.output_of("sh", "-c", 'printf %s "$1" >"$0"; chmod +x "$0"', self.script, text)
        elif path := {"table": self.table, "upload": self.directory / "upload/sent"}.get(part):
            path.write_text(f"{self.version(part)}\n")

    @property
    def params(self):
        samples = ["x,y", "w,x,y", "y,x", "x,y,w"][self.versions["samples"] % 4]
        return {"samples": samples, "word": self.version("word"), "table": str(self.table)}

    @property
    def variables(self):
        return {"PATH": f"{self.script.parent}:{os.environ['PATH']}", "SETTING": self.version("variable")}

    def job(self):
        tasks = [self.task(name, step) for name, step in self.steps.items()]
        if any(step["gate"] == "before" for step in self.steps.values()):
            tasks.insert(0, self.plain_task("gate", self.wait_at_gate()))
        params = {"samples": ["unset"], "word": "unset", "table": None}
        params = {name: default for name, default in params.items() if f"params.{name}" in str(tasks)}
        # Tasks that wait at a gate or for an input must leave room for the others. The nodes enforce no limits.
        defaults = {"sandbox": True, "cpus": 0.02, "memory": f"{4 + self.versions['memory']}MiB"}
        return {"id": self.id, "params": params, "defaults": defaults, "tasks": tasks}

    def wait_at_gate(self):
        return f'[ -z "$REEVE_NODE" ] || flock --shared {self.gate} true'

    def plain_task(self, name, *lines, seen=""):
        record = f'[ -z "$REEVE_NODE" ] || echo "$REEVE_TASK_ID $seen" >{self.ledger}/$REEVE_ATTEMPT'
        text = "\n".join([f'seen="{name} $seen {seen}"', READ_SANDBOX, record, 'echo "$seen"', *lines])
        lists = {"after": [], "inputs": [], "outputs": [], "constraints": ["node=node-0,node-1"]}
        return {"id": name, "command": ["sh", "-ec", text, "sh"], "env": {}, **lists}

    def path(self, step, letter, tag=None):
        tag = f"{tag or '%{' + step['tag'] + '}'}-" if step["tag"] else ""
        return f"{step['stem']}{'/' if step['writes'] == 'directory' else '-'}{tag}{letter}.{SUFFIXES[step['writes']]}"

    def seen_words(self, name, step):
        yield self.version(name)
        yield {"values": "%{value}", "indices": "%{index}"}.get(step["array"], "")
        yield {"word": "%{params.word}", "variable": "$SETTING"}.get(step["uses"], "")
        if table := {"parameter": "%{params.table}", "variable": "$TABLE", "argument": "$1", "text": self.table}.get(step["table"]):
            yield f"$(cat {table})"
        if step["random"] == "files":
            yield "$REEVE_ATTEMPT"
        for source, (after, _, uses_value) in step["links"].items():
            if uses_value:
                yield f"%{{{source}{'.0' if after == 'first' else ''}.hash}}"

    def writing_lines(self, step):
        if step["gate"] == "inside":
            yield self.wait_at_gate()
        yield 'hash=$(echo "$seen" | cksum); hash=${hash% *}; code=0'
        if step["attempts"] in ("retries", "retry"):
            # The first attempt leaves wrong results, which no task may get.
            marker = f"{self.directory}/failed/$REEVE_TASK_ID"
            yield f'if [ "$REEVE_NODE" ] && [ ! -e {marker} ]; then : >{marker}; hash=0 code={PLANNED_EXIT_CODE}; fi'
        if step["writes"] == "directory":
            yield f"mkdir {step['stem']}"
        for letter in ["a", "b"] + ["$((hash % 5))"] * (step["writes"] in ("wildcard", "directory")):
            yield f"echo {letter}$hash >{self.path(step, letter)}"
        if step["writes"] == "published":
            yield f"reeve task publish {self.path(step, 'a')} {self.path(step, 'b')} >&2"
        if step["sets_value"]:
            yield f"reeve task output hash=$hash{'-$REEVE_ATTEMPT' if step['random'] == 'value' else ''} >&2"
        yield "exit $code"

    def task(self, name, step):
        task = self.plain_task(name, *self.writing_lines(step), seen=" ".join(filter(None, self.seen_words(name, step))))
        task |= {"values": {"values": "%{params.samples}"}, "indices": {"array": "0,1"}}.get(step["array"], {})
        task |= {"retries": {"retries": {"limit": 1, "delay": "1ms"}}, "once": {"onNodeLoss": "fail"}}.get(step["attempts"], {})
        task["outputs"] = [self.path(step, letter) for letter in {None: "ab", "published": ""}.get(step["writes"], "*")]
        if start := {"program": [str(self.script)], "path": ["tool"], "argument": ["sh", str(self.script)]}.get(step["script"]):
            task["command"] = [*start, task["command"][2]]
        if step["table"] == "argument":
            task["command"].append(str(self.table))
        if step["table"] == "variable":
            task["env"]["TABLE"] = str(self.table)
        if step["uses"] == "source":
            task["inputs"].append(self.source)
        if self.share and self.share.step == name:
            task["inputs"].append(self.share.input)
        if step["log"]:
            task["stdout"] = f"{self.directory}/{self.version('log')}/{name}{'-%{index}' if step['array'] else ''}"
        if step["node"]:
            task["constraints"] = ["doomed=yes" if step["node"] == "doomed" else f"node={step['node']}"]
        if step["gate"] == "before":
            task["after"].append({"task": "gate"})
        for source, (after, reads, _) in step["links"].items():
            whole, each, other = {"task": source}, {"task": source, "each": True}, self.steps[source]
            task["after"] += {None: [whole], "each": [each], "both": [each, whole], "first": [{"task": f"{source}.0"}]}.get(
                after, []
            )
            if reads:
                first = "0" if other["tag"] == "index" else self.params["samples"][0]
                task["inputs"].append(self.path(other, reads, "*" if reads == "*" else None if each in task["after"] else first))
        return task
