"""Two clusters of the same size that both answer to Slurm's commands: Debian's Slurm, and Reeve."""

import getpass
import shutil
import socket
from pathlib import Path

from login_node import configure, prepare
from support import BASE, SYSTEM_PATH, Cluster, free_address, wait_for

NODES = ["node-0", "node-1", "node-2"]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Reeve(Cluster):
    """The commands find it without variables, through the default data directory."""

    name = "reeve"

    def __init__(self, partitions=("main",)):
        super().__init__(USER=getpass.getuser())
        sizes = [f"--nodes={len(NODES)}", "--racks=2", "--cpus=4", "--memory=4GiB", "--resource=gpu=4"]
        self.up(f"--address={free_address()}", *sizes, *(f"--attribute=partition={name}" for name in partitions))
        self.environment["CONTROLLER_PID"] = str(self.server.pid)
        self.reeve("slurm", "install", self.directory / "bin")
        self.environment["PATH"] = f"{self.directory}/bin:{self.environment['PATH']}"


class Slurm(Cluster):
    """It has accounting, and needs an isolated sandbox."""

    name = "slurm"

    def __init__(self, more_settings="", accounts=(), qos_names=()):
        prepare()
        super().__init__(USER="root", PATH=SYSTEM_PATH)
        # Clients remove SLURM_CONF.
        shutil.rmtree("/etc/slurm", ignore_errors=True)
        self.output("ln", "-sT", self.directory, "/etc/slurm")
        settings = f"""
            AccountingStorageType=accounting_storage/slurmdbd
            AccountingStoragePort=21002
            AccountingStoragePass={BASE}/munge.socket
            AccountingStoreFlags=job_comment
            DefMemPerCPU=64
            DependencyParameters=kill_invalid_depend
            FirstJobId=7001
            NodeName=node-[0-2] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[21011-21013] CPUs=4 RealMemory=4096 Gres=gpu:4
            PartitionName=main Nodes=ALL Default=YES
            {more_settings}
        """
        configure(self.directory, settings)
        self.start_accounting()
        if accounts:
            self.add_accounts(accounts, qos_names)
        self.server = self.start("controller", "slurmctld", "-D")
        self.environment["CONTROLLER_PID"] = str(self.server.pid)
        for node in NODES:
            self.start(node, "slurmd", "-D", "-N", node)
        wait_for("Slurm's nodes", lambda: self.run("sinfo", "-h", "-p", "main", "-o", "%D %t").stdout == "3 idle\n")

    def start_accounting(self):
        (BASE / "database").mkdir()
        files = [f"--datadir={BASE}/database", f"--socket={BASE}/database/socket"]
        # Slurm stores procedures for its accounts in the database's own tables.
        tables = "CREATE DATABASE mysql;\nUSE mysql;\n" + Path("/usr/share/mysql/mysql_system_tables.sql").read_text()
        self.output("mariadbd", "--no-defaults", "--user=root", "--bootstrap", *files, input=tables)
        self.start("database", "mariadbd", "--no-defaults", "--user=root", "--skip-grant-tables", "--port=21003", *files)
        wait_for("the database", lambda: is_listening(21003))
        (self.directory / "slurmdbd.conf").touch(0o600)
        (self.directory / "slurmdbd.conf").write_text(f"""
            AuthInfo=socket={BASE}/munge.socket
            DbdHost=localhost
            DbdPort=21002
            PidFile={self.directory}/slurmdbd.pid
            StorageType=accounting_storage/mysql
            StorageHost=127.0.0.1
            StoragePort=21003
            StorageUser=root
        """)
        self.start("accounting", "slurmdbd", "-D")
        wait_for("the accounting", lambda: is_listening(21002))

    def add_accounts(self, accounts, qos_names):
        """The controller reads them when it starts. The first account is the default."""
        self.output("sacctmgr", "-i", "add", "cluster", "tests")
        for name in qos_names:
            self.output("sacctmgr", "-i", "add", "qos", name)
            self.output("sacctmgr", "-i", "modify", "cluster", "tests", "set", f"qos+={name}")
        for name in accounts:
            self.output("sacctmgr", "-i", "add", "account", name)
            self.output("sacctmgr", "-i", "add", "user", "root", f"account={name}")
        self.output("sacctmgr", "-i", "modify", "user", "root", "set", f"defaultaccount={accounts[0]}")

    def describe(self):
        return self.log("controller")[-3000:]
