"""Work that continues during an upgrade. Its judge reads a file that the tasks write, and doesn't ask Reeve."""

import collections
import fcntl
import itertools
import os
import threading
import time
from concurrent.futures import Future

import grpc
from api.reflected import Client, Session
from mixed import NEW, OLD
from support import PATIENCE_SECONDS, wait_for


class Ledger:
    """Each process appends a line when it starts, and one when it ends."""

    def __init__(self, directory):
        self.path, self.expected = directory / "ledger.log", []
        self.path.touch()
        self.gate = open(directory / "gate", "w")
        fcntl.flock(self.gate, fcntl.LOCK_EX)

    def command(self, name, count=1, index="0", is_long=False):
        """Expects `count` processes, which the shell expression `index` numbers. Long ones run until `release`."""
        self.expected += [f"{event} {name}/{i}" for i in range(count) for event in ["start", "end"]]
        work = f"flock --shared {self.gate.name} true" if is_long else "sleep 1"
        return ["sh", "-c", f"echo start {name}/{index} >>{self.path} && {work} && echo end {name}/{index} >>{self.path}"]

    def await_start(self, name, count=1):
        wait_for(f"the start of {name}", lambda: self.path.read_text().count(f"start {name}/") >= count)

    def release(self):
        self.gate.close()

    def faults(self):
        seen, expected = collections.Counter(self.path.read_text().splitlines()), collections.Counter(self.expected)
        return [f"missing: {line}" for line in expected - seen] + [f"surplus: {line}" for line in seen - expected]


class Repeater:
    """Calls `step` with 0, 1, 2… in a thread. Its waits raise the failure of a step."""

    def __init__(self, step):
        self.step, self.count, self.is_stopping, self.end = step, 0, False, Future()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        try:
            while not self.is_stopping:
                self.step(self.count)
                self.count += 1
            self.end.set_result(None)
        except Exception as error:
            self.end.set_exception(error)

    def await_count(self, count):
        wait_for(f"{self.step.__name__} {count}", lambda: self.end.result() if self.end.done() else self.count >= count)

    def stop(self):
        self.is_stopping = True
        self.end.result(PATIENCE_SECONDS)


class Framework:
    """A framework on the public API of the old version. It looks for the leader whenever its session ends."""

    def __init__(self, cluster):
        token = cluster.token.read_text().strip()
        os.environ.update(API_ADDRESS=cluster.addresses["m1"], API_TOKEN=token, API_CA_FILE=str(cluster.token.with_name("ca.pem")))
        self.addresses, self.session, self.states = itertools.cycle(cluster.addresses.values()), None, {}
        self.subscription = {"framework_id": "framework", "failover_timeout": "3600s"}

    def call(self, action):
        """Repeats an action until a session outlasts it."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                if not self.session:
                    self.session = Session(Client(address=next(self.addresses)), **self.subscription)
                    self.subscription["job_id"] = self.session.next("subscribed")["job_id"]
                return action(self.session)
            except (grpc.RpcError, StopIteration) as error:
                assert time.monotonic() < deadline, error
                self.session.close()
                self.session = None
                time.sleep(0.2)

    def launch(self, task, command):
        def get_offer(session):
            session.ask(set_demand={"demands": [{"key": 1, "resources": {"cpus": 1}, "count": 1}]})
            return session.next("offers")["offers"][0]["offer_id"]

        while True:
            accept = {"offer_ids": [self.call(get_offer)], "tasks": [{"task_id": task, "command": command}], "request_id": task}
            if not (error := self.call(lambda session: session.ask(accept=accept)).get("error")):
                return
            assert "offer" in error["message"], error

    def await_completion(self, task):
        def read_updates(session):
            for update in session.next("updates")["updates"]:
                assert update["state"] not in ["TASK_STATE_FAILED", "TASK_STATE_CANCELLED"], update
                self.states[update["task_id"]] = update["state"]
                session.send(acknowledge={"update_ids": [update.get("update_id", 0)]})

        while self.states.get(task) != "TASK_STATE_COMPLETED":
            self.call(read_updates)


class Workload:
    """A gang on all nodes and a task of a framework run throughout. Arrays, gangs and tasks of the framework come and go."""

    def __init__(self, cluster):
        self.cluster, self.ledger, self.framework = cluster, Ledger(cluster.directory), Framework(cluster)
        self.completed_jobs = []
        cluster.reeve("submit", *self.gang("long-gang", is_long=True))
        self.ledger.await_start("long-gang", len(cluster.nodes))
        self.framework.launch("long-task", self.ledger.command("long-task", is_long=True))
        self.repeaters = [Repeater(self.run_job), Repeater(self.run_framework_task)]
        self.ledger.await_start("long-task")

    def gang(self, job, is_long=False):
        count = len(self.cluster.nodes)
        return ["--id", job, "--nodes", count, "--per-node=1", "--", *self.ledger.command(job, count, "$RANK", is_long)]

    def array(self, job):
        return ["--id", job, "--array=0-11", "--cpus=2", "--", *self.ledger.command(job, 12, "%{index}")]

    def run_job(self, number):
        job, build, kind = f"job-{number}", [OLD, NEW][number % 2], [self.array, self.array, self.gang][number % 3]
        self.cluster.output(build.program, "submit", "--wait", *kind(job))
        self.completed_jobs.append(job)

    def run_framework_task(self, number):
        task = f"task-{number}"
        self.framework.launch(task, self.ledger.command(task))
        self.framework.await_completion(task)

    def await_progress(self):
        """Waits until another job and another task of the framework have completed."""
        for repeater, count in [(each, each.count + 1) for each in self.repeaters]:
            repeater.await_count(count)

    def finish(self):
        for repeater in self.repeaters:
            repeater.stop()
        self.ledger.release()
        self.framework.await_completion("long-task")
        self.framework.session.close()
        self.cluster.reeve("wait", "long-gang")
        self.completed_jobs.append("long-gang")
