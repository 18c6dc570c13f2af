"""Takes machines away from real clusters."""

import json
import os
import shutil
import signal
import unittest

import pytest
from metadata import AWS, Azure, Google
from support import PATIENCE_SECONDS, REPOSITORY, Cluster, free_address, processes, send_signal, wait_for

pytestmark = [pytest.mark.pools, pytest.mark.own_process]

# The first attempt writes its state only on a signal, and never ends by itself. The next one notes the state that it finds.
TASK = """#!/bin/sh
cd "$REEVE_CHECKPOINT"
if ! mkdir "$1/began" 2>/dev/null; then echo "$(cat state) on $REEVE_NODE" >"$1/continued"; exit; fi
trap 'echo warned >new && mv new state' USR1
trap '[ "$2" = on-term ] && echo terminated >state; exit 143' TERM
touch "$1/ready"
while :; do sleep 0.1; done
"""


def terminate_all(directory):
    for process in processes(directory):
        send_signal(process.pid, signal.SIGTERM)


class InterruptionTests(unittest.TestCase):
    def setUp(self):
        self.address = free_address()
        self.cluster = Cluster(REEVE_ADDRESS=self.address)
        self.directory, self.reeve, self.log = self.cluster.directory, self.cluster.reeve, self.cluster.log
        self.cluster.environment["REEVE_TOKEN_FILE"] = self.directory / "master/token"
        self.start_server()

    def start_server(self):
        master = self.cluster.start("master", "reeve", "master", "--address", self.address, "--data", self.directory / "master")
        wait_for("the token", (self.directory / "master/token").exists)
        self.server = [master, self.cluster.start("rack", "reeve", "rack")]

    def nodes(self):
        return {node["name"]: node for node in json.loads(self.cluster.try_reeve("nodes", "--json").stdout or "[]")}

    def wait_for_state(self, name, state):
        wait_for(f"{name} to be {state}", lambda: self.nodes().get(name, {}).get("state") == state)

    def machine(self, name):
        return self.directory / f"machine-{name}"

    def start_agent(self, name, *options, service=None, runs_tasks=True, state="up"):
        if service:
            options += ("--interruptions", service.name)
        words = ["--name", name, "--data", self.machine(name), "--cpus", "2", "--memory", "1GiB", "--min-free-disk", "0B"]
        words += ["--allow-root", "--attribute", f"works={'yes' if runs_tasks else 'no'}", *options]
        agent = self.cluster.start(name, "reeve", "agent", *words, **(service.environment() if service else {}))
        if state:
            self.wait_for_state(name, state)
        return agent

    def service(self, cloud):
        service = cloud()
        self.addCleanup(service.close)
        return service

    def switch_off(self, name):
        """Ends a machine with its disk."""
        terminate_all(self.machine(name))
        wait_for(f"the end of {name}", lambda: not processes(self.machine(name)))
        shutil.rmtree(self.machine(name))

    def submit(self, *options, saves="on-warning"):
        (self.directory / "task").write_text(TASK)
        self.reeve(
            *("submit", "--id", "job", "--name", "task", "--constraint", "works=yes", "--checkpoint", "state", *options),
            *(("--checkpoint-warn", "USR1@2s") if saves == "on-warning" else ()),
            *("--", "sh", self.directory / "task", self.directory, saves),
        )
        wait_for("the first attempt", (self.directory / "ready").exists)

    def wait_for_copy(self, name):
        wait_for(f"a checkpoint on {name}", lambda: any(self.machine(name).glob("agent/*/checkpoints/*/*.zst")))

    def outcomes(self, job):
        name = self.reeve("ps", job, "-o", "name").strip()
        return [attempt["outcome"] for attempt in self.cluster.json("show", name)["history"]]

    def expect_continuation(self, state):
        """Starts a new machine, on which the task must continue although it has no retries."""
        self.start_agent("next")
        self.reeve("wait", "job")
        self.assertEqual((self.directory / "continued").read_text(), f"{state} on next\n")
        self.assertEqual(self.outcomes("job"), ["interrupted", "completed"])

    def start_task(self, *options, service=None, **task):
        """Runs the task on the node `spot`. The node `holder` can take copies, but not the task."""
        self.start_agent("holder", runs_tasks=False, state=None)
        agent = self.start_agent("spot", *options, service=service)
        self.wait_for_state("holder", "up")
        self.submit(**task)
        return agent

    def test_a_task_moves_on_during_its_epilog(self):
        epilog = self.directory / "epilog"
        epilog.write_text('#!/bin/sh\nuntil [ -e "$0.go" ]; do sleep 0.1; done\ntouch "$0.done"\n')
        epilog.chmod(0o755)
        agent = self.start_task("--epilog", epilog, "--shutdown-grace", "10m")
        agent.terminate()
        self.expect_continuation("warned")
        (self.directory / "epilog.go").touch()
        agent.wait(PATIENCE_SECONDS)
        self.assertTrue((self.directory / "epilog.done").exists())

    def follow_notice(self, cloud):
        service = self.service(cloud)
        service.fault = (200, "<html>a proxy's page</html>")
        self.start_task(service=service)
        wait_for("a warning", lambda: "interruption notices unavailable" in self.log("spot"))
        service.fault = None
        wait_for("a valid answer", lambda: "interruption notices available again" in self.log("spot"))
        self.assertEqual(self.nodes()["spot"]["state"], "up")

        service.announce(120)
        wait_for("the explanation", lambda: 'its node "spot" was interrupted' in self.reeve("explain", "job"))
        node = self.nodes()["spot"]
        self.assertEqual((node["state"], node["problem"][: len(service.cause)]), ("interrupted", service.cause))
        self.wait_for_copy("holder")
        self.switch_off("spot")
        self.expect_continuation("warned")
        wait_for("the node to leave", lambda: set(self.nodes()) == {"holder", "next"})

    def test_aws(self):
        self.follow_notice(AWS)

    def test_gcp(self):
        self.follow_notice(Google)

    def test_azure(self):
        self.follow_notice(Azure)

    def test_sigterm_to_all_processes(self):
        self.start_task("--shutdown-grace", "60s", saves="on-term")
        self.switch_off("spot")
        self.assertIn("node handed over", self.log("spot"))
        self.expect_continuation("terminated")

    def test_restart_after_sigterm(self):
        agent = self.start_task("--shutdown-grace", "16s")
        # This task keeps the node busy until its SIGKILL, four seconds before the deadline.
        self.reeve("submit", "--id", "stubborn", "--sandbox", "--constraint", "works=yes", "--grace", "1h", "--", "sh", "-c",
                   f"trap '' TERM; mkdir {self.directory}/stubborn || exit 0; while :; do sleep 0.1; done")  # fmt: skip
        wait_for("the second task", (self.directory / "stubborn").exists)
        agent.terminate()
        wait_for("the record of the signal", (self.machine("spot") / "agent/spot/interruption").exists)
        agent.kill()
        agent.wait()
        agent = self.start_agent("spot", "--shutdown-grace", "1h", state=None)
        self.assertEqual(agent.wait(PATIENCE_SECONDS), 0)
        wait_for("the end of the supervisor", lambda: not processes(self.machine("spot")))
        self.switch_off("spot")
        self.expect_continuation("warned")
        self.reeve("wait", "stubborn")
        self.assertEqual(self.outcomes("stubborn"), ["interrupted", "completed"])

    def test_without_master_and_rack_scheduler(self):
        service = self.service(AWS)
        self.start_task(service=service)
        for process in self.server:
            process.kill()
            process.wait()
        service.announce(120)
        self.wait_for_copy("holder")
        self.start_server()
        self.wait_for_state("spot", "interrupted")
        self.switch_off("spot")
        self.expect_continuation("warned")

    def test_holder_of_the_only_copy(self):
        self.start_agent("holder", "--shutdown-grace", "60s", runs_tasks=False)
        self.start_agent("spot", "--shutdown-grace", "60s")
        self.submit(saves="on-term")
        self.switch_off("spot")
        terminate_all(self.machine("holder"))
        self.wait_for_state("holder", "interrupted")
        self.start_agent("later", runs_tasks=False)
        self.switch_off("holder")
        self.expect_continuation("terminated")

    def test_plain_sigterm_and_withdrawn_notice(self):
        service = self.service(Azure)
        agent = self.start_agent("spot", service=service)
        gate = f"touch {self.directory}/ready; until [ -e {self.directory}/go ]; do sleep 0.1; done"
        self.reeve("submit", "--id", "job", "--sandbox", "--", "sh", "-c", gate)
        wait_for("the task", (self.directory / "ready").exists)
        agent.terminate()
        self.assertEqual(agent.wait(PATIENCE_SECONDS), 0)
        service.announce(600)
        self.start_agent("spot", service=service, state="interrupted")
        service.deadline = None
        self.wait_for_state("spot", "up")
        (self.directory / "go").touch()
        self.reeve("wait", "job")
        self.assertEqual(self.outcomes("job"), ["completed"])

    def add_pool(self):
        provider = shutil.copy(REPOSITORY / "Examples/pools/local", self.directory)
        os.chmod(provider, 0o755)
        self.reeve(
            *("pools", "set", "spot", "--provider", provider, "--cpus", "2", "--memory", "1GiB", "--max", "1"),
            *("--attribute", "works=yes", "--agent-argument=--shutdown-grace=80s"),
        )

    def test_outputs_of_a_pool(self):
        self.start_agent("holder", runs_tasks=False)
        self.add_pool()
        # The machine is never idle, so only the interruption makes it copy the output.
        self.submit(saves="on-term")
        self.reeve("run", "--id", "made", "--constraint", "works=yes", "--output", "result", "--", "sh", "-c", "echo 42 >result")
        self.reeve("pools", "set", "spot", "--max", "0")
        (machine,) = self.directory.glob(".local/state/reeve-machines/*/spot/*")
        terminate_all(machine)
        wait_for("the end of the machine", lambda: not processes(machine))
        self.assertEqual(self.reeve("run", "--input", "made:result", "--", "cat", "result"), "42\n")

    def test_only_machine_of_a_pool(self):
        self.add_pool()
        self.submit()
        (first,) = self.nodes()
        for process in processes(self.directory):
            if process.words[1:4] == ["agent", "--name", first]:
                send_signal(process.pid, signal.SIGTERM)
        self.reeve("wait", "job")
        self.assertEqual(self.outcomes("job"), ["interrupted", "completed"])
        wait_for("the first machine to end", lambda: first not in self.reeve("pools", "--machines", "-o", "name"))
        (second,) = self.nodes()
        self.assertEqual((self.directory / "continued").read_text(), f"warned on {second}\n")
        (pool,) = self.cluster.json("pools")
        self.assertEqual((pool["interruptions"], pool["running"], pool["state"]), (1, 1, "ready"))
