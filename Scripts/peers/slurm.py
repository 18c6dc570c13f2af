"""Slurm: its controller and four nodes, all on this machine, without accounting and control groups."""

import os
import secrets
import subprocess
import sys
import time

from peers.measure import measure

HERE = os.getcwd()
# The nodes claim extra cores, because Slurm reassigns free cores only about once a second.
SETTINGS = f"""
ClusterName=peers
SlurmctldHost=localhost(127.0.0.1)
SlurmUser=root
AuthInfo=socket={HERE}/munge.socket
StateSaveLocation={HERE}/state
SlurmdSpoolDir={HERE}/%n
SlurmctldPidFile={HERE}/slurmctld.pid
SlurmdPidFile={HERE}/%n.pid
SlurmctldDebug=error
SlurmdDebug=error
SlurmctldLogFile={HERE}/slurmctld.log
SlurmdLogFile={HERE}/%n.log
ProctrackType=proctrack/pgid
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,default_queue_depth=10000
SlurmdParameters=config_overrides
MaxArraySize=10001
NodeName=n[1-4] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[7001-7004] CPUs=64
PartitionName=all Nodes=ALL Default=YES
"""


def ask(*command, check=True):
    return subprocess.run(command, check=check, stdout=subprocess.PIPE, text=True).stdout


def submit(*options):
    command = ["sbatch", "--parsable", "--output=/dev/null", *options, "--wrap=/bin/true"]
    return ask(*command).strip()


def wait():
    while ask("squeue", "--noheader"):
        time.sleep(0.02)
    failed = ask("squeue", "--noheader", "--states=FAILED")
    if failed:
        raise RuntimeError(f"jobs of Slurm failed: {failed}")


def run(tasks):
    submit(f"--array=1-{tasks}")
    wait()


def one():
    ask("srun", "/bin/true")


def chain(hops):
    last = submit()
    for _ in range(hops - 1):
        last = submit(f"--dependency=afterok:{last}")
    wait()


with open("slurm.conf", "w") as file:
    file.write(SETTINGS)
with open("munge.key", "wb") as file:
    file.write(secrets.token_bytes(1024))
os.chmod("munge.key", 0o400)
# Slurm resolves no address if the machine has only loopback addresses.
subprocess.run(["ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)
os.environ["SLURM_CONF"] = f"{HERE}/slurm.conf"
munge = [f"--{what}-file={HERE}/munge.{what}" for what in ("key", "pid", "log", "seed")]
daemons = [
    ["munged", "--foreground", "--force", f"--socket={HERE}/munge.socket", *munge],
    ["slurmctld", "-D"],
]
daemons += [["slurmd", "-D", "-N", f"n{node}"] for node in range(1, 5)]
started = [subprocess.Popen(daemon) for daemon in daemons]
while ask("sinfo", "--noheader", "--format=%D %t", check=False).strip() != "4 idle":
    if any(process.poll() is not None for process in started):
        sys.exit("A part of Slurm ended. All of them want to be root.")
    time.sleep(0.1)

measure("slurm", ask("sinfo", "--version").split()[-1], run, tasks=300, one=one, chain=chain, hops=5)
