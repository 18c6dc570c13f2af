"""The steps of `Scripts/demo`. Each printed figure comes from an answer of the cluster."""

import fcntl
import json
import os
import shlex
import signal
import subprocess
import sys
import time
from datetime import datetime
from statistics import mean

from workspace import ROOT, Workspace, descendants, remove_control_groups, send_signal

# Each task waits before its work. Otherwise a fast machine would finish before the shares are measured.
PAUSE_SECONDS = "0.6"
NODE = ["--cpus", "2", "--memory", "1GiB"]
VICTIM = "node-3"
# One task for each CPU of the victim.
VICTIM_TASKS = 2


class Failure(Exception):
    pass


def reeve(*arguments):
    """Runs a command, and returns its output."""
    ended = subprocess.run(["reeve", *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    if ended.returncode != 0:
        raise Failure(f"`reeve {' '.join(arguments)}` failed: {ended.stderr.strip()}")
    return ended.stdout


def rows(*arguments, **fields):
    """Lists the rows of a command that have these values."""
    return [row for row in json.loads(reeve(*arguments, "--json")) if fields.items() <= row.items()]


class Demo:
    def __init__(self, directory):
        self.directory = directory
        self.data = directory / "data"
        self.start = time.monotonic()

    def show(self, line):
        print(f"{time.monotonic() - self.start:4.0f} s  {line}", flush=True)

    def spawn(self, name, *command):
        with open(self.directory / f"{name}.log", "w") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def wait_for(self, subject, condition):
        """Returns the first true result of `condition`."""
        deadline = time.monotonic() + 60
        while not (result := condition()):
            if self.up.poll() is not None:
                raise Failure(f"the cluster has stopped: {self.log('up')}")
            if time.monotonic() > deadline:
                raise Failure(f"waited 60 s for {subject}")
            time.sleep(0.05)
        return result

    def start_cluster(self):
        os.environ["REEVE_DATA"] = str(self.data)
        layout = ["--masters", "3", "--racks", "2", "--nodes", "3", "--node-timeout", "5s", "--stop-tasks"]
        self.up = self.spawn("up", "reeve", "up", *layout, *NODE)
        self.wait_for("the cluster", lambda: "export REEVE_TOKEN_FILE" in self.log("up"))
        # This node runs by itself, because `reeve up` would restart it after the kill.
        self.victim = self.spawn(VICTIM, "reeve", "agent", "--name", VICTIM, "--rack", "rack-1", "--allow-root", *NODE)
        self.wait_for("all processes", lambda: len(rows("nodes", state="up")) == 4 and len(rows("masters")) == 3)
        nodes = rows("nodes")
        self.show(
            f"Started {len(rows('masters'))} masters, {len(rows('racks'))} racks, "
            f"and {len(nodes)} nodes with {sum(node['cpus'] for node in nodes)} CPUs in total."
        )

    def read_data(self):
        """Each file has one reader, which can run beside it. The last task needs the files of all nodes."""
        part, parts = "part-%{index}", [f"part-{index}" for index in range(1, 9)]
        tasks = [
            {"id": "write", "array": "1-8", "command": f"head -c 1M /dev/urandom > {part}", "outputs": [part]},
            {"id": "read", "array": "1-8", "command": f"cksum {part}", "after": ["write"], "inputs": [part]},
            {"id": "join", "command": "cat part-* | cksum", "after": ["read"], "inputs": parts},
        ]
        (self.directory / "files.json").write_text(json.dumps({"tasks": tasks}))
        reeve("submit", "--id", "files", "-f", "files.json", "--wait")
        job = json.loads(reeve("show", "files", "--json"))
        self.show(
            f"Ran a job that reads files. Its starts: {job['nodeLocalStarts']} node-local, {job['rackLocalStarts']} rack-local, "
            f"{job['remoteStarts']} remote. {job['remoteBytes'] / 2**20:.0f} MiB moved between racks."
        )

    def forecast_end(self):
        """The master learns the run time from a first task."""

        def seconds(start, end):
            return f"{(datetime.fromisoformat(end) - datetime.fromisoformat(start)).total_seconds():.1f} s"

        task = ["--", "sleep", "1"]
        reeve("submit", "--wait", *task)
        forecast = json.loads(reeve("submit", "--forecast", "--json", "--array", "1-24", *task))
        length = seconds(forecast["start"]["likely"], forecast["end"]["likely"])
        self.show(f"Forecast: a job of 24 tasks will end after {length}.")
        reeve("submit", "--id", "sweep", "--wait", "--array", "1-24", *task)
        job = json.loads(reeve("show", "sweep", "--json"))
        self.show(f"Submitted the job. It ended after {seconds(job['submitted'], job['ended'])}.")

    def submit_picture(self):
        """Its first tasks stay on the victim until the gate opens. At any speed, the job then outlasts that node."""
        (self.directory / "picture").mkdir()
        job = json.loads(subprocess.check_output([ROOT / "Examples/mandelbrot/make-job", self.directory / "picture", PAUSE_SECONDS]))
        self.gate = open(self.directory / "gate", "w")
        fcntl.flock(self.gate, fcntl.LOCK_EX)
        for task in job["tasks"][:VICTIM_TASKS]:
            task.update(command=f"flock --shared {self.gate.name} true; {task['command']}", prefer=[f"node={VICTIM}"])
        (self.directory / "picture.json").write_text(json.dumps(job))
        reeve("submit", "--id", "picture", "-f", "picture.json")
        self.show(f"Submitted a job that computes a picture. The queue starts its {len(rows('ps', 'picture'))} tasks.")

    def start_framework(self):
        texts = sorted((ROOT / "Sources").rglob("*.swift"))
        options = ["--id", "words", "--role", "words", "--state", "words", "--pause", PAUSE_SECONDS]
        self.framework = self.spawn("words", "reeve-words", *options, *texts)
        self.wait_for("the framework", lambda: any(row["running"] for row in rows("frameworks", id="words")))
        self.show("Started a framework that counts words. It has accepted its first offers.")

    def measure_shares(self):
        """Averages the running tasks for three seconds. Each has one CPU. The shares of roles would include backlogs."""
        cpus = sum(node["cpus"] for node in rows("nodes"))
        samples, end = [], time.monotonic() + 3
        while time.monotonic() < end:
            time.sleep(0.2)
            samples += rows("frameworks")
        queue, framework = (mean(row["running"] for row in samples if row["role"] == role) / cpus for role in ("batch", "words"))
        self.shares = f"the queue has {queue:.0%} of the CPUs, and the framework {framework:.0%}".replace("%", " %")
        self.show(f"The master shares the cluster: {self.shares}.")

    def kill_leader(self):
        (old,) = rows("masters", state="leading")
        os.kill(old["pid"], signal.SIGKILL)
        killed = time.monotonic()
        self.show(f"Killed the leader at {old['address']}.")
        (new,) = self.wait_for("a leader", lambda: [row for row in rows("masters", state="leading") if row["pid"] != old["pid"]])
        self.failover_seconds = time.monotonic() - killed
        self.show(f"The master at {new['address']} leads now. The job and the framework continue.")

    def kill_node(self):
        self.wait_for(f"the tasks on {VICTIM}", lambda: len(rows("ps", "picture", node=VICTIM, state="running")) == VICTIM_TASKS)
        directory = self.data / "agent" / VICTIM
        # The parent of the supervisor is its guard, which would start another one.
        with open(f"/proc/{int((directory / 'spawn.pid').read_text())}/stat") as status:
            guard = int(status.read().split()[3])
        for number in signal.SIGSTOP, signal.SIGKILL:
            send_signal([self.victim.pid, guard, *descendants(guard)], number)
        self.show(f"Killed {VICTIM} with all its processes.")
        self.wait_for(f"the loss of {VICTIM}", lambda: rows("nodes", name=VICTIM, state="lost"))
        remove_control_groups(directory)
        self.gate.close()
        self.show(f"Its rack scheduler reports {VICTIM} as lost. The master requeues its tasks.")

    def check_results(self):
        reeve("wait", "picture")
        if self.framework.wait(120) != 0:
            raise Failure(f"the framework failed: {self.log('words')}")
        picture, words = rows("ps", "picture"), rows("ps", "words")
        self.show("The job and the framework have finished.\n")
        *drawing, points = reeve("logs", "picture/check").splitlines()
        print(*(line.rstrip() for line in drawing if line.strip()), sep="\n")
        completed = [f"{sum(task['state'] == 'completed' for task in job)} of {len(job)}" for job in (picture, words)]
        print(f"""
Picture    {completed[0]} tasks completed. {points.partition(":")[0]}, as expected.
Words      {completed[1]} tasks completed. A count without Reeve has the same result.
Shares     While both want more, {self.shares}.
Fail-over  The new leader answered {self.failover_seconds:.2f} s after the kill.
Requeued   {sum(task["attempts"] > 1 for task in picture + words)} of the tasks needed another attempt.
""")

    def run(self):
        self.start_cluster()
        self.read_data()
        self.forecast_end()
        self.submit_picture()
        self.start_framework()
        self.measure_shares()
        self.kill_leader()
        self.kill_node()
        self.check_results()


def main(programs, *options):
    for name in [name for name in os.environ if name.startswith("REEVE_")]:
        del os.environ[name]
    os.environ["PATH"] = f"{programs}:{os.environ['PATH']}"
    export = f"export PATH={shlex.quote(programs)}:$PATH"
    with Workspace() as workspace:
        os.chdir(workspace.path)
        demo = Demo(workspace.path)
        try:
            demo.run()
            if "--keep" in options:
                print(f"The cluster keeps running without {VICTIM}, so you need no `reeve up`.")
                print(f"Web page: {reeve('ui', '--print').strip()} (works once; `reeve ui` makes a new link)")
                print(f"Use it:   {export} REEVE_DATA={demo.data}")
                print(f"Stop it:  kill {demo.up.pid}\nIts files and the picture stay in {workspace.path}.", flush=True)
                workspace.is_kept = True
            else:
                print(f"Next, run the first job of README.md with these programs:\n\n    {export}")
        except (Failure, subprocess.SubprocessError) as failure:
            sys.exit(f"demo: {failure}")


main(*sys.argv[1:])
