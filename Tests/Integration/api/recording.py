"""Records a data directory with every kind of journal entry, and the answers that its cluster gave."""

import ctypes
import json
import re
import signal
import struct
import tarfile

import compatibility
import support
from google.protobuf import empty_pb2, unknown_fields
from reflected import Client, Session
from support import PATIENCE_SECONDS, REPOSITORY, free_address, wait_for

QUESTIONS = [["GetPolicy", {}], ["ListTokens", {}], ["ListChannels", {}], ["GetPoolLimit", {}]]

# A repeat of the first task changes its output, so that the second one runs again.
CHAIN = {
    "id": "chain",
    "tasks": [
        {"id": "write", "command": "date +%N >part", "outputs": ["part"]},
        {"id": "read", "command": "cat part", "after": ["write"], "inputs": ["part"]},
    ],
}


def declared_kinds():
    """The names of all kinds of entries, by their field numbers."""
    fact = re.search(r"oneof fact {(.*?)\n  }", (REPOSITORY / "proto/reeve/internal/v1/journal.proto").read_text(), re.S)[1]
    return {int(number): name for name, number in re.findall(r"(\w+) = (\d+);", fact)}


def stored_messages():
    """Describes each internal message that outlives a process."""
    facts = compatibility.describe(REPOSITORY / "proto")
    return {name: fact for name, fact in facts.items() if " internal." in name}


def kinds_in(data):
    """Reads the kinds of entries in a journal, without the code of Reeve."""

    def fields(encoded):
        message = empty_pb2.Empty.FromString(encoded)
        return [(field.field_number, field.data) for field in unknown_fields.UnknownFieldSet(message)]

    names, kinds = declared_kinds(), set()
    for path in data.glob("master/journal/0*"):
        with open(path, "rb") as segment:
            segment.seek(4096)
            while (header := struct.unpack("<4xIII8x", segment.read(24)))[1]:
                is_packed, stored, length = header
                payload = segment.read(stored + -stored % 8)[:stored]
                if is_packed:
                    buffer, size = ctypes.create_string_buffer(length), ctypes.c_size_t
                    ctypes.CDLL("libzstd.so.1").ZSTD_decompress(buffer, size(length), payload, size(stored))
                    payload = buffer.raw
                kinds |= {names[fields(fact)[0][0]] for number, fact in fields(payload) if number == 2}
    return kinds


class Roles(support.Cluster):
    """The processes of a cluster in the directory `data`. It keeps jobs for ten years."""

    def __init__(self):
        super().__init__(REEVE_ADDRESS=free_address(), REEVE_CONNECT_TIMEOUT="2m")
        self.data = self.environment["REEVE_DATA"] = self.directory / "data"

    def start_master(self, *options):
        address = self.environment["REEVE_ADDRESS"]
        options = [f"--address={address}", f"--http={free_address()}", "--keep-history=3650d", "--keep-finished=3650d", *options]
        self.server = self.start("master", "reeve", "master", *options)
        wait_for("the master", lambda: self.server.poll() or address in self.try_reeve("masters", "--connect-timeout=0s").stdout)
        assert self.server.poll() is None, self.log("master")
        self.export({"REEVE_ADDRESS": address, "REEVE_TOKEN_FILE": str(self.data / "token")})

    def start_rack(self):
        return self.start("rack", "reeve", "rack", "--address=127.0.0.1:0")

    def start_agent(self, name, *options):
        options = [f"--name={name}", "--address=127.0.0.1:0", "--cpus=4", "--memory=8GiB", "--limits=none", "--allow-root", *options]
        return self.start(name, "reeve", "agent", "--rack=main", *options)

    def hide_checkout(self):
        """Jobs keep their PATH, which shouldn't name the checkout."""
        (self.directory / "bin").symlink_to(support.PROGRAMS)
        self.environment["PATH"] = f"{self.directory}/bin:{support.SYSTEM_PATH}"

    def pack(self, path, *names):
        """Makes a recording. It never replaces one."""
        # These files name programs, processes and control groups of this machine.
        skipped = re.compile(r"/(lock|groups|standbys|slurm)$|\.(log|pid)$")
        with tarfile.open(path, "x:xz") as archive:
            for name in names:
                archive.add(self.directory / name, name, filter=lambda member: None if skipped.search(member.name) else member)


class Recording(Roles):
    def do(self, *lines):
        for line in lines:
            self.output("sh", "-c", f"reeve {line}")

    def submit(self, name, script, *options, on="node=n1"):
        options = [f"--name={name}", "--sandbox", "--allow-pending", f"--constraint={on}", *options]
        return self.reeve("submit", "-q", *options, "--", "sh", "-c", script).strip()

    def await_entries(self, *kinds):
        wait_for(f"the entries {kinds}", lambda: set(kinds) <= kinds_in(self.data))

    def await_start(self, *jobs):
        wait_for("the start", lambda: all(self.json("show", job)["state"] == "running" for job in jobs))

    def change_settings(self):
        self.reeve("secret", "set", "KEY", input="value")
        self.do("roles set lab --weight 2", "roles set gone --weight 3", "roles forget gone", "users set ada --max-priority 10")
        self.do("schedules set yearly --cron @yearly --zone Europe/Berlin -- true", "schedules pause yearly")
        self.do("channels set chat --webhook http://127.0.0.1:1", "pools limit --machines 5")

    def run_jobs(self):
        """Returns jobs that have ended."""
        producer = self.submit("producer", "echo hello; date +%N >part; reeve task publish part", "--output=part")
        reader = self.submit("reader", "cat part", f"--after={producer}", f"--input={producer}:part", "--input=models:weights")
        self.do(f"wait {reader}", f"retry --completed {producer}", f"wait {producer} {reader}")
        (self.directory / "chain.json").write_text(json.dumps(CHAIN))
        self.do("submit -f chain.json --wait", "retry --completed chain/write", "wait chain")
        failed = self.submit("failed", "exit %{index}", "--array=0-1", "--retries=1", "--retry-delay=0s")
        self.do(f"wait {failed}; true", f"delete {failed}")
        job = self.submit("open", "true", "--open", "--cpus=99")
        self.do(f"hold {job}", f"priority {job} 3", f"resize {job} --cpus 98", f"release {job}", f"close {job}", f"cancel {job}")
        self.reeve("slurm", "install", "slurm")
        script = self.output("slurm/sbatch", "--parsable", "--hold", "--wrap=true").strip()
        self.output("slurm/scontrol", "update", f"JobId={script}", "JobName=renamed", f"Dependency=afterok:{producer}")
        self.do(f"cancel {script}")
        gang = self.submit("gang", "sleep 600", "--nodes=2", on="kind=spare")
        self.await_start(gang)
        self.do(f"cancel {gang}", f"wait {gang}; true")
        return [producer, reader, failed, job, gang]

    def run_framework(self):
        session = Session(Client(), framework_id="frame")
        session.ask(set_demand={"demands": [{"resources": {"cpus": 1}, "count": 1}]})
        offer = session.next("offers")["offers"][0]["offer_id"]
        session.ask(accept={"offer_ids": [offer], "request_id": "a", "tasks": [{"task_id": "a", "shell_command": "true"}]})
        session.ask(acknowledge={"update_ids": [session.update("a", "COMPLETED")["update_id"]]})
        self.do("frameworks remove frame")
        session.close()

    def lose_processes(self, rack, agent):
        jobs = [self.submit(choice, "sleep 600", f"--on-node-loss={choice}", on="node=n2") for choice in ["requeue", "wait"]]
        self.await_start(*jobs)
        agent.send_signal(signal.SIGSTOP)
        self.await_entries("lost", "node_awaited")
        agent.send_signal(signal.SIGCONT)
        self.await_entries("resumed", "node_returned")
        rack.send_signal(signal.SIGSTOP)
        self.submit("returned", "true")
        rack.kill()
        self.start_rack()
        self.await_entries("returned")

    def archive_jobs(self):
        job = self.submit("forgotten", "true", "--cpus=99")
        self.do(f"cancel {job}")
        self.stop()
        self.start_master("--archive-after=0")
        self.await_entries("jobs_archived")
        self.do(f"retry --cancelled {job}", f"cancel {job}", f"delete --forget {job}")

    def record(self, path):
        self.hide_checkout()
        (self.directory / "models").mkdir()
        (self.directory / "models/weights").write_text("1")
        self.start_master("--node-timeout=8s")
        rack, first = self.start_rack(), self.start_agent("n1", f"--share=models={self.directory}/models")
        spares = [self.start_agent(name, "--attribute=kind=spare") for name in ["n2", "n3"]]
        wait_for("the nodes", lambda: self.reeve("nodes").count(" up ") == 3)
        self.change_settings()
        jobs = self.run_jobs()
        self.run_framework()
        self.lose_processes(rack, spares[0])
        self.await_entries("writes_settled")
        self.archive_jobs()
        self.stop()
        self.start_master()
        jobs += [self.submit("recent", "exit 7"), self.submit("held", "true", "--hold")]
        self.do(f"wait {jobs[-2]}; true")
        self.await_start(self.submit("running", "sleep 600", "--nodes=2", on="kind=spare"))
        last = self.start_agent("n4")
        wait_for("the node", lambda: self.reeve("nodes").count(" up ") == 4)
        self.do("nodes drain n4", "nodes resume n4", "nodes drain n4 --at now+9h --for 1h", "nodes move n4 --rack east")
        last.kill()
        self.do("nodes remove n4 --discard-files", "nodes forget n4")
        first.terminate()
        first.wait(PATIENCE_SECONDS)
        self.stop()
        self.start_master("--snapshot-every=4KiB")
        wait_for("the snapshot", lambda: list(self.data.glob("master/snapshots/*/manifest")))
        questions = QUESTIONS + [[method, {"job_id": job}] for job in jobs for method in ["GetJob", "ListTasks"]]
        answers = [[method, request, Client().call(method, **request)] for method, request in questions]
        (self.directory / "answers.json").write_text(json.dumps(answers, indent=1))
        (self.directory / "formats.json").write_text(json.dumps(stored_messages(), indent=1))
        self.close()
        self.do("store save backup")
        self.pack(path, "answers.json", "formats.json", "backup", "data/token", "data/master", "data/agent/n1")
