"""Starts Slurm's controller and nodes, all on this machine, without accounting and control groups."""

import os
import secrets
import subprocess
import sys
import time

HERE = os.getcwd()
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
SlurmdParameters=config_overrides
"""


def ask(*command, check=True):
    return subprocess.run(command, check=check, stdout=subprocess.PIPE, text=True).stdout


def version():
    return ask("sinfo", "--version").split()[-1]


def start(nodes, node_settings, settings):
    """Returns the process ID of the controller when all nodes are ready."""
    addresses = f"NodeHostname=localhost NodeAddr=127.0.0.1 Port=[7001-{7000 + nodes}]"
    with open("slurm.conf", "w") as file:
        print(SETTINGS, settings, sep="", file=file)
        print(f"NodeName=n[1-{nodes}]", addresses, node_settings, file=file)
        print("PartitionName=all Nodes=ALL Default=YES", file=file)
    with open("munge.key", "wb") as file:
        file.write(secrets.token_bytes(1024))
    os.chmod("munge.key", 0o400)
    # Slurm resolves no address if the machine has only loopback addresses.
    subprocess.run(["ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)
    os.environ["SLURM_CONF"] = f"{HERE}/slurm.conf"
    files = [f"--{what}-file={HERE}/munge.{what}" for what in ("key", "pid", "log", "seed")]
    munge = subprocess.Popen(["munged", "--foreground", "--force", f"--socket={HERE}/munge.socket", *files])
    controller = subprocess.Popen(["slurmctld", "-D"])
    agents = [subprocess.Popen(["slurmd", "-D", "-N", f"n{node}"]) for node in range(1, nodes + 1)]
    while ask("sinfo", "--noheader", "--format=%D %t", check=False).strip() != f"{nodes} idle":
        if any(process.poll() is not None for process in [munge, controller, *agents]):
            sys.exit("A part of Slurm ended. All of them want to be root.")
        time.sleep(0.1)
    return controller.pid
