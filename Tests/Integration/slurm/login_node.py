"""A login node within the namespaces of `run`: two users, a Slurm with one node, and a cluster of Reeve."""

import itertools
import json
import os
import secrets
import shutil
import signal
import subprocess
import time
from pathlib import Path

BASE = Path("/run/tests")
OWNER, OTHER = 47011, 47012
# Only a failing test waits this long.
PATIENCE_SECONDS = 180
ports = itertools.count(21000, 100)


def wait_for(event, condition):
    """Returns the first true value of `condition`."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    pause = 0.05
    while not (value := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {event}"
        time.sleep(pause)
        pause = min(pause * 1.5, 0.5)
    return value


def call(*command):
    subprocess.run([str(word) for word in command], check=True)


def prepare():
    """Lays Slurm over /usr, adds the users, and starts munge. No other test sees the real `srun`."""
    assert os.getppid() == 1, "start this program with Tests/Integration/slurm/run"
    os.umask(0o022)
    programs = Path(shutil.which("reeve")).resolve().parent
    call("ip", "link", "set", "lo", "up")
    # Slurm resolves no names on a machine that has only the addresses of its loopback.
    call("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
    call("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    (BASE / "bin").mkdir(parents=True)
    call("mount", "--bind", programs, BASE / "bin")
    for name, lower in [("usr", f"{os.environ['SLURM_FILES']}/usr:/usr"), ("etc", "/etc")]:
        upper, work = BASE / name / "upper", BASE / name / "work"
        upper.mkdir(parents=True)
        work.mkdir()
        call("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={upper},workdir={work}", name, f"/{name}")
    # The packages make these links when they are installed.
    for daemon in ["slurmctld", "slurmd", "slurmstepd"]:
        Path(f"/usr/sbin/{daemon}").unlink(missing_ok=True)
        Path(f"/usr/sbin/{daemon}").symlink_to(f"{daemon}-wlm")
    with open("/etc/passwd", "a") as users, open("/etc/group", "a") as groups:
        for user in [OWNER, OTHER]:
            users.write(f"user{user}:x:{user}:{user}::/:/bin/sh\n")
            groups.write(f"user{user}:x:{user}:\n")
    os.environ.clear()
    os.environ.update(PATH="/usr/sbin:/usr/bin:/sbin:/bin", LANG="C.UTF-8")
    os.chdir(BASE)
    (BASE / "munge.key").write_bytes(secrets.token_bytes(1024))
    (BASE / "munge.key").chmod(0o400)
    files = [f"--{kind}-file={BASE}/munge.{kind}" for kind in ["key", "pid", "log", "seed"]]
    call("munged", "--force", f"--socket={BASE}/munge.socket", *files)


class LoginNode:
    """A Slurm of its own, and an ordinary user's `reeve up --nodes 0`."""

    def __init__(self, name):
        self.slurm, self.home, self.port = BASE / name / "slurm", BASE / name / "home", next(ports)
        for directory in [self.home, self.home / "checkpoints"]:
            directory.mkdir(parents=True)
            os.chown(directory, OWNER, OWNER)
        self.slurm.mkdir()
        self.configure()
        self.environment = dict(os.environ, SLURM_CONF=f"{self.slurm}/slurm.conf", HOME=str(self.home))
        self.start_controller()
        self.daemon = subprocess.Popen(["slurmd", "-D", "-N", "n1"], env=self.environment, stderr=subprocess.DEVNULL)
        self.start_reeve()
        wait_for("Slurm's node", lambda: self.run("sinfo", "-h", "-p", "batch", "-o", "%t").stdout == "idle\n")

    def configure(self):
        # Slurm takes any device for a GPU.
        (self.slurm / "gres.conf").write_text(
            "".join(f"Name=gpu File=/dev/{name}\n" for name in ["null", "zero", "full", "random"])
        )
        (self.slurm / "slurm.conf").write_text(f"""
            ClusterName=tests
            SlurmctldHost=localhost(127.0.0.1)
            SlurmctldPort={self.port + 1}
            SlurmUser=root
            AuthInfo=socket={BASE}/munge.socket
            StateSaveLocation={self.slurm}/state
            SlurmdSpoolDir={self.slurm}/spool
            SlurmctldPidFile={self.slurm}/slurmctld.pid
            SlurmdPidFile={self.slurm}/slurmd.pid
            SlurmctldLogFile={self.slurm}/slurmctld.log
            SlurmdLogFile={self.slurm}/slurmd.log
            ProctrackType=proctrack/linuxproc
            TaskPlugin=task/none
            SelectType=select/cons_tres
            SelectTypeParameters=CR_CPU_Memory
            SchedulerParameters=batch_sched_delay=0,sched_interval=1
            SlurmdParameters=config_overrides
            EnforcePartLimits=ALL
            MessageTimeout=5
            GresTypes=gpu
            NodeName=n1 NodeHostname=localhost NodeAddr=127.0.0.1 Port={self.port + 2} CPUs=4 RealMemory=4096 Gres=gpu:4
            PartitionName=batch Nodes=ALL Default=YES MaxTime=2:00:00
            PartitionName=staff Nodes=ALL AllowGroups=root
        """)

    def start_controller(self):
        self.controller = subprocess.Popen(["slurmctld", "-D"], env=self.environment, stderr=subprocess.DEVNULL)

    def start_reeve(self):
        command = [f"{BASE}/bin/reeve", "up", "--nodes=0", f"--address=127.0.0.1:{self.port + 10}", "--node-timeout=5s"]
        # These variables of the user's shell must not reach `squeue` and the pilots.
        environment = dict(self.environment, SQUEUE_PARTITION="staff", SLURM_JOB_ID="999", TMPDIR=str(self.home))
        with open(self.slurm / "up.log", "w") as log:
            self.up = subprocess.Popen(command, env=environment, stdout=log, stderr=log, **self.identity(OWNER))
        wait_for("the cluster", self.is_ready)

    def is_ready(self):
        log = (self.slurm / "up.log").read_text()
        assert self.up.poll() is None, log
        return "ready" in log

    def stop_reeve(self):
        self.up.send_signal(signal.SIGINT)
        self.up.wait()

    def close(self):
        self.stop_reeve()
        for process in [self.daemon, self.controller]:
            process.kill()
            process.wait()

    def identity(self, user):
        return {"user": user, "group": user, "extra_groups": [], "cwd": self.home, "stdin": subprocess.DEVNULL}

    def run(self, *words, user=OWNER):
        words = [str(word) for word in words]
        return subprocess.run(
            words, env=self.environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS, **self.identity(user)
        )

    def output(self, *words, user=OWNER):
        ended = self.run(*words, user=user)
        assert ended.returncode == 0, f"{words}: {ended.stdout}{ended.stderr}"
        return ended.stdout

    def reeve(self, *words):
        return self.output(BASE / "bin/reeve", *words)

    def rows(self, *words):
        return json.loads(self.reeve(*words, "-o", "json"))

    def pool_command(self, *words, **options):
        """The command that sets the pool "p". Later words replace the defaults."""
        options = json.dumps({"data": f"{self.home}/scratch", **options})
        defaults = ["--provider=slurm", "--cpus=1", "--memory=512MiB", "--time=1h", "--idle=2s", f"--options={options}"]
        agent = ["--agent-argument=--min-free-disk=0B", f"--agent-argument=--checkpoints={self.home}/checkpoints"]
        return [BASE / "bin/reeve", "pools", "set", "p", *defaults, *agent, *words]

    def set_pool(self, *words, **options):
        self.output(*self.pool_command(*words, **options))

    def pool(self):
        return self.rows("pools")[0]

    def pilots(self, states="PENDING,RUNNING,COMPLETING"):
        return sorted(self.output("squeue", "-h", "-t", states, "-u", OWNER, "-o", "%i").split(), key=int)

    def lines(self, name):
        """The lines that tasks have appended to a file in the home directory."""
        return (self.home / name).read_text().splitlines() if (self.home / name).exists() else []

    def processes_of(self, pilot):
        """The command lines of the processes that have the name of a pilot's node in their environment, by ID."""
        found = {}
        for directory in Path("/proc").glob("[0-9]*"):
            try:
                variables = (directory / "environ").read_text(errors="replace").split("\0")
                if f"HOME={self.home}" in variables and any(each.endswith(f"=p-{pilot}") for each in variables):
                    found[int(directory.name)] = (directory / "cmdline").read_text().replace("\0", " ")
            except OSError:
                continue
        return found

    def agent_of(self, pilot):
        return next(pid for pid, line in self.processes_of(pilot).items() if line.startswith("reeve agent"))

    def logs(self):
        files = [self.slurm / "up.log", *self.home.glob(".local/state/reeve-pilots/*"), *self.home.glob("*/*/*/log/master*")]
        state = [self.run(BASE / "bin/reeve", word).stdout for word in ["pools", "nodes", "ps"]]
        return "".join(f"--- {file}\n{file.read_text()[-1500:]}" for file in files) + "".join(state)
