"""A shared directory on two nodes, one of which loses its disk.

The key `share` of a case names the step that reads it, its `layout`, and how the `input` is spelled.
"""

import ctypes
import threading

import support

SET = "disks"
RENAME_EXCHANGE = 2
# The files of each node. The second node loses its disk.
LAYOUTS = {"copies": ["12", "12"], "parts": ["1", "2"], "half a copy": ["12", "1"], "overlapping": ["12", "23"]}
INPUTS = {"directory": "", "pattern": "/p*", "first file": "/p1", "second file": "/p2"}


def add_to_case(case, pick):
    """Gives some cases a share, and the action `disk`. It removes the disk, and resumes the job with a changed reader."""
    if "loss" in case or not pick([False, False, True]):
        return case
    step, actions = f"s{pick(range(len(case['steps'])))}", case.get("actions", [])
    share = {"step": step, "layout": pick(list(LAYOUTS)), "input": pick(["directory", *INPUTS])}
    position = pick(range(len(actions) + 1))
    return case | {"share": share, "actions": [*actions[:position], ["disk", step], *actions[position:]]}


class Holders:
    """The two nodes of a cluster with the share. They start with the first story that needs them."""

    def __init__(self, cluster):
        self.cluster, self.lock = cluster, threading.Lock()
        self.roots = [cluster.directory / f"disk-{number}" for number in range(2)]

    def start(self):
        def are_up():
            return sum(SET in str(node) and node["state"] == "NODE_STATE_UP" for node in cluster.api("nodes")["nodes"]) == 2

        cluster = self.cluster
        with self.lock:
            for number, root in enumerate(self.roots):
                if not root.exists():
                    root.mkdir()
                    name = f"holder-{number}"
                    options = ["--name", name, "--rack", f"rack-{number}", "--data", cluster.directory / name]
                    cluster.start(name, cluster.program, "agent", "--allow-root", "--limits=none", f"--share={SET}={root}", *options)
            support.wait_for("the holders", are_up)


class Share:
    """The directory of one story. `files` are the contents that its reader must get, by path."""

    def __init__(self, choices, name, holders):
        holders.start()
        self.step, self.input = choices["step"], f"{SET}:{name}{INPUTS[choices['input']]}"
        self.directories, self.is_lost = [root / name for root in holders.roots], False
        first, second = LAYOUTS[choices["layout"]]
        selected = {"first file": "1", "second file": "2"}.get(choices["input"], first + second)
        self.needs_disk = bool(set(selected) - set(first))
        for directory, numbers in zip(self.directories, [first, second]):
            directory.mkdir()
            for number in numbers:
                (directory / f"p{number}").write_text(f"part{number}\n")
        self.files = {f"{name}/p{number}": f"part{number}\n" for number in selected}
        # A look-up makes the nodes report their new files. The reader may not run before the loss.
        holders.cluster.reeve("data", f"{SET}:{name}")

    def lose_disk(self):
        """Leaves an empty mount point. The swap is atomic, because a scan would take a gap for a deletion."""
        directory = self.directories[1]
        empty = directory.parent.with_name(f"lost-{directory.name}")
        empty.mkdir()
        assert ctypes.CDLL(None).renameat2(0, bytes(directory), 0, bytes(empty), RENAME_EXCHANGE) == 0
        self.is_lost = True

    def explains(self, message):
        """Whether a message blames the lost disk, and rightly so."""
        return self.is_lost and self.needs_disk and "holder-1" in message and "has lost" in message
