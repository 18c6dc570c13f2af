"""A cluster that runs many stories at once, and loses a node when all of them are ready for it."""

import contextlib
import itertools
import json
import shutil
import signal
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import disks
import support

NODE_OPTIONS = ["--cpus", "16", "--memory", "4GiB", "--limits", "none"]
# A chain of five steps can wait 30 seconds for each of them, and repeats can do so again.
JOB_SECONDS_MAX = 400


class Testbed(support.Cluster):
    """Two racks with one lasting node each, and a doomed node, which is replaced after each loss."""

    __test__ = False

    def __init__(self):
        super().__init__(REEVE_CONNECT_TIMEOUT=f"{support.PATIENCE_SECONDS}s")
        options = ["--nodes", "2", "--racks", "2", "--node-timeout", "1h", "--address", support.free_address(), *NODE_OPTIONS]
        self.environment.update(self.up("--data", self.directory / "data", *options))
        self.url = self.reeve("ui", "--print").partition("/login")[0]
        self.token = Path(self.environment["REEVE_TOKEN_FILE"]).read_text().strip()
        self.numbers, self.lost_nodes = itertools.count(), []
        self.holders = disks.Holders(self)
        self.start_doomed_node()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill_doomed_node()
        self.close()

    def api(self, path, body=None):
        """Calls the HTTP API, which costs far less than a command."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}/v1/{path}", data, {"Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, timeout=support.PATIENCE_SECONDS) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            raise OSError(f"{path}: {error.read().decode()}") from None

    def tasks(self, job):
        return {task["taskId"]: task for task in self.api(f"tasks?jobId={job}")["tasks"]}

    def wait(self, job):
        """Returns the tasks when the job has ended. The pause keeps growing, because a hundred stories can wait at once."""
        start = time.monotonic()
        while "endTime" not in self.api(f"jobs/{job}"):
            waited = time.monotonic() - start
            assert waited < JOB_SECONDS_MAX, f"no end: {self.explain_unfinished(job)}"
            time.sleep(min(0.1 + waited / 4, 2))
        return self.tasks(job)

    def explain_unfinished(self, job):
        return "".join(self.reeve("explain", f"{job}/{name}") for name, task in self.tasks(job).items() if "endTime" not in task)

    def wait_for_nodes(self):
        def are_up():
            with contextlib.suppress(OSError):
                names = {node["name"] for node in self.api("nodes").get("nodes", []) if node["state"] != "NODE_STATE_UNKNOWN"}
                return names >= {"node-0", "node-1", self.doomed}

        support.wait_for("the nodes", are_up)

    def start_doomed_node(self):
        self.doomed, rack = f"doomed-{len(self.lost_nodes)}", f"rack-{len(self.lost_nodes) % 2}"
        options = ["--name", self.doomed, "--rack", rack, "--data", self.directory / self.doomed, "--attribute", "doomed=yes"]
        # Otherwise a second copy would spare most stories their loss.
        options += ["--same-disk", "node-0,node-1,holder-0,holder-1"]
        self.agent = self.start(self.doomed, self.program, "agent", "--allow-root", *options, *NODE_OPTIONS)
        self.wait_for_nodes()

    def kill_doomed_node(self):
        self.agent.kill()
        self.agent.wait()
        for process in support.processes(self.directory / self.doomed):
            support.send_signal(process.pid, signal.SIGKILL)
        shutil.rmtree(self.directory / self.doomed, ignore_errors=True)

    def lose_node(self, restarts_master):
        if restarts_master:
            (master,) = self.masters()
            support.send_signal(master, signal.SIGKILL)
            support.wait_for("a new master", lambda: set(self.masters()) - {master})
            self.wait_for_nodes()
        self.kill_doomed_node()
        self.reeve("nodes", "remove", self.doomed, "--discard-files")
        self.lost_nodes.append(self.doomed)
        self.start_doomed_node()

    def play(self, stories):
        """Plays the stories to their end. Those without a loss run while the others wait for their lost files."""
        losers = [story for story in stories if story.loss]
        self.loss_is_over = threading.Event()
        with ThreadPoolExecutor(len(stories)) as threads:
            plays = [threads.submit(story.play, self) for story in losers]
            try:
                for story in losers:
                    story.is_ready_for_loss.wait()
                if losers:
                    self.lose_node(any(story.loss["restart"] for story in losers))
            finally:
                self.loss_is_over.set()
            plays += [threads.submit(story.play, self) for story in stories if not story.loss]
        for play in plays:
            play.result()
        return stories
