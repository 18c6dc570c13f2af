"""A login node within an isolated sandbox: two users, a Slurm with one node, and a cluster of Reeve."""

import json
import os
import secrets
from pathlib import Path

from support import BASE, SYSTEM_PATH, TOOLS, Cluster, output_of, overlay, processes, start_daemon, wait_for

OWNER, OTHER = 47011, 47012
ONE_NODE = """
    NodeName=n1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=21002 CPUs=4 RealMemory=4096 Gres=gpu:4
    PartitionName=batch Nodes=ALL Default=YES MaxTime=2:00:00
    PartitionName=staff Nodes=ALL AllowGroups=root
"""


def prepare():
    """Lays Slurm over /usr, adds the users, and starts munge. No other test sees the real `srun`."""
    # Slurm resolves no names on a machine that has only the addresses of its loopback.
    output_of("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
    overlay("usr", TOOLS / "slurm/usr")
    overlay("etc")
    # The packages make these links when they are installed.
    for daemon in ["slurmctld", "slurmd", "slurmstepd"]:
        Path(f"/usr/sbin/{daemon}").unlink(missing_ok=True)
        Path(f"/usr/sbin/{daemon}").symlink_to(f"{daemon}-wlm")
    with open("/etc/passwd", "a") as users, open("/etc/group", "a") as groups:
        for user in [OWNER, OTHER]:
            users.write(f"user{user}:x:{user}:{user}::/:/bin/sh\n")
            groups.write(f"user{user}:x:{user}:\n")
    os.chdir(BASE)
    (BASE / "munge.key").write_bytes(secrets.token_bytes(1024))
    (BASE / "munge.key").chmod(0o400)
    files = [f"--{kind}-file={BASE}/munge.{kind}" for kind in ["key", "pid", "log", "seed"]]
    output_of("munged", "--force", f"--socket={BASE}/munge.socket", *files)


def configure(directory, settings):
    """Writes slurm.conf. `settings` has the partitions, and nodes with four GPUs each."""
    # Slurm takes any device for a GPU.
    (directory / "gres.conf").write_text("".join(f"Name=gpu File=/dev/{name}\n" for name in ["null", "zero", "full", "random"]))
    (directory / "slurm.conf").write_text(f"""
        ClusterName=tests
        SlurmctldHost=localhost(127.0.0.1)
        SlurmctldPort=21001
        SlurmUser=root
        # A requeued job waits until its credential has expired.
        AuthInfo=socket={BASE}/munge.socket,cred_expire=20
        StateSaveLocation={directory}/state
        SlurmdSpoolDir={directory}/spool-%n
        SlurmctldPidFile={directory}/slurmctld.pid
        SlurmdPidFile={directory}/slurmd-%n.pid
        SlurmctldLogFile={directory}/slurmctld.log
        SlurmdLogFile={directory}/slurmd-%n.log
        ProctrackType=proctrack/linuxproc
        TaskPlugin=task/none
        SelectType=select/cons_tres
        SelectTypeParameters=CR_CPU_Memory
        SchedulerParameters=batch_sched_delay=0,sched_interval=1
        SlurmdParameters=config_overrides
        EnforcePartLimits=ALL
        MessageTimeout=5
        GresTypes=gpu
        {settings}
    """)


def account(user):
    return {"user": user, "group": user, "extra_groups": []}


class LoginNode(Cluster):
    """A Slurm of its own, and an ordinary user's `reeve up --nodes 0`."""

    # Pilots must find the program without the PATH.
    program = BASE / "bin/reeve"

    def __init__(self):
        self.slurm, self.home = BASE / "login/slurm", BASE / "login/home"
        super().__init__(self.slurm, HOME=self.home, PATH=SYSTEM_PATH, SLURM_CONF=self.slurm / "slurm.conf")
        self.defaults.update(account(OWNER), cwd=self.home)
        for directory in [self.home, self.home / "checkpoints"]:
            directory.mkdir(parents=True)
            os.chown(directory, OWNER, OWNER)
        self.slurm.mkdir()
        configure(self.slurm, ONE_NODE)
        self.start_controller()
        start_daemon("slurmd", "-D", "-N", "n1", env=self.environment)
        self.start_reeve()
        wait_for("Slurm's node", lambda: self.run("sinfo", "-h", "-p", "batch", "-o", "%t").stdout == "idle\n")

    def start_controller(self):
        self.controller = start_daemon("slurmctld", "-D", env=self.environment)

    def start_reeve(self):
        # These variables of the user's shell must not reach `squeue` and the pilots.
        variables = {"SQUEUE_PARTITION": "staff", "SLURM_JOB_ID": "999", "TMPDIR": self.home}
        # The pool must skip Reeve's own commands.
        self.reeve("slurm", "install", self.home / "links")
        variables["PATH"] = f"{self.home}/links:{self.environment['PATH']}"
        self.up("--nodes=0", "--address=127.0.0.1:21010", "--node-timeout=5s", **variables)

    def pool_command(self, *words, **options):
        """The command that sets the pool "p". Later words replace the defaults."""
        options = json.dumps({"data": f"{self.home}/scratch", **options})
        defaults = ["--provider=slurm", "--cpus=1", "--memory=512MiB", "--time=1h", "--idle=2s", f"--options={options}"]
        agent = ["--agent-argument=--min-free-disk=0B", f"--agent-argument=--checkpoints={self.home}/checkpoints"]
        return [self.program, "pools", "set", "p", *defaults, *agent, *words]

    def set_pool(self, *words, **options):
        self.output(*self.pool_command(*words, **options))

    def pool(self):
        return self.json("pools")[0]

    def pilots(self, states="PENDING,RUNNING,COMPLETING"):
        return sorted(self.output("squeue", "-h", "-t", states, "-u", OWNER, "-o", "%i").split(), key=int)

    def lines(self, name):
        """The lines that tasks have appended to a file in the home directory."""
        return (self.home / name).read_text().splitlines() if (self.home / name).exists() else []

    def processes_of(self, pilot):
        """The command lines of the processes that have the name of a pilot's node in their environment, by ID."""
        found = [each for each in processes(f"=p-{pilot}\0") if f"HOME={self.home}" in each.variables]
        return {each.pid: " ".join(each.words) for each in found}

    def agent_of(self, pilot):
        return next(pid for pid, line in self.processes_of(pilot).items() if line.startswith("reeve agent"))
