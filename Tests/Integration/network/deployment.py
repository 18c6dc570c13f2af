"""A cluster on separate hosts, and a load whose tasks record their own starts and ends."""

import collections
import concurrent.futures
import contextlib
import fcntl
import json
import shutil
import threading

import support
from network.hosts import HOME, Host, numbers

NEEDS = ["nft", "tc", "etcd", "/dev/net/tun"]


class Deployment:
    """Servers, members of etcd and a user with a login, each on its own host. Without etcd, the journal is in files."""

    def __init__(self, *options, servers=1, etcd_members=0):
        self.options, self.servers, self.nodes = list(options), [], []
        self.etcd = [Host(f"etcd-{index}") for index in range(etcd_members)]
        members = ",".join(f"{host.name}=http://{host.ip}:2380" for host in self.etcd)
        for host in self.etcd:
            urls = [f"--{kind}-client-urls=http://{host.ip}:2379" for kind in ("listen", "advertise")]
            urls += [f"--{kind}-peer-urls=http://{host.ip}:2380" for kind in ("listen", "initial-advertise")]
            host.start("etcd", "etcd", f"--name={host.name}", f"--initial-cluster={members}", "--pre-vote", *urls)
        if self.etcd:
            self.options.append("--store=etcd://" + ",".join(f"{host.ip}:2379" for host in self.etcd) + "/test")
        for _ in range(servers):
            self.add_server()
        self.user = self.add_user("user")
        self.user.environment["REEVE_CONNECT_TIMEOUT"] = "2m"
        support.Cluster.in_use.append(self.user)

    def add_server(self):
        host = Host(f"server-{next(numbers)}")
        host.environment.update(REEVE_DATA=HOME / "data", REEVE_CONNECT_TIMEOUT="2m")
        (host.directory / "data").mkdir(mode=0o700)
        if self.servers:
            shutil.copy(self.servers[0].directory / "data/token", host.directory / "data")
        host.serve("server", f"--address={host.ip}:7070", *self.options)
        support.wait_for(lambda: host.log("server"), lambda: "server is up" in host.log("server"))
        self.servers.append(host)
        return host

    def add_user(self, name):
        host = Host(name)
        (host.directory / "login").touch(mode=0o600)
        (host.directory / "login").write_text(self.servers[0].reeve("token", "create", "--user=root", "--access=operator"))
        host.reeve("login", "login")
        return host

    def add_nodes(self, hosts, racks=1, cpus=4, options=()):
        """Starts agents, and waits until they are up. The constraint `host=NAME` selects one."""
        invitation = self.user.reeve("nodes", "invite", "--count", len(hosts)).split()[-1]
        for index, host in enumerate(hosts):
            host.rack = f"rack-{index % racks}"
            host.options = [f"--rack={host.rack}", f"--cpus={cpus}", f"--attribute=host={host.name}", "--memory=4GiB"]
            host.options += ["--allow-root", "--min-free-disk=0B", "--metrics=0.0.0.0:7090", *options]
            host.serve("agent", f"--join={invitation}", *host.options)
        self.nodes += hosts
        self.wait_for_nodes(hosts, "up")
        return hosts

    def states(self, hosts):
        states = {node["name"]: node["state"] for node in self.user.json("nodes")}
        return {states.get(host.name) for host in hosts}

    def wait_for_nodes(self, hosts, state):
        support.wait_for(f"{[host.name for host in hosts]} to be {state}", lambda: self.states(hosts) == {state})

    def server_at(self, address):
        return next((host for host in self.servers if (address or "").startswith(f"{host.ip}:")), None)

    def leader(self):
        return self.server_at(support.wait_for("the masters", lambda: self.user.json("masters"))[0]["address"])

    def scheduler(self, rack):
        """The server whose rack scheduler has the rack, or `None`."""
        return self.server_at(next(row["address"] for row in self.user.json("racks") if row["name"] == rack))

    @contextlib.contextmanager
    def expect_no_loss(self, node):
        """Runs a task that fails if its node is lost meanwhile."""
        job = f"witness-{next(numbers)}"
        script = f"touch {HOME}/{job}; while [ -e {HOME}/{job} ]; do sleep 1; done"
        self.user.reeve("submit", f"--id={job}", "--on-node-loss=fail", *on(node, script))
        support.wait_for(job, (node.directory / job).exists)
        yield
        (node.directory / job).unlink()
        self.user.reeve("wait", job)


def on(node, script):
    """The arguments of `reeve run` or `reeve submit` for a script on one node."""
    return ["--sandbox", "--allow-pending", f"--constraint=host={node.name}", "--", "sh", "-ec", script]


Record = collections.namedtuple("Record", "node event job kind index time")


def recorded(job, kind, command):
    """The script of an array's task that writes its start and end to the disk of its node."""
    start, end = (f"echo {event} {job} {kind} %{{index}} $EPOCHREALTIME >>{HOME}/records" for event in ("start", "end"))
    return f"{start}; {command}; {end}"


def read_records(nodes):
    files = [(node, node.directory / "records") for node in nodes]
    return [Record(node, *line.split()) for node, file in files if file.exists() for line in file.read_text().split("\n")[:-1]]


class Load:
    """Submits short jobs all the time, beside one job that runs until the end of the `with` block.

    Each job has one array for each kind of `onNodeLoss`. At the end, the records of the tasks are checked.
    """

    KINDS, ARRAY_SIZE = ("wait", "requeue"), 6

    def __init__(self, cluster):
        self.cluster, self.jobs, self.is_over = cluster, [], threading.Event()

    def __enter__(self):
        name = f"lock-{next(numbers)}"
        self.locks = [open(node.directory / name, "w") for node in self.cluster.nodes]
        for lock in self.locks:
            fcntl.flock(lock, fcntl.LOCK_EX)
        self.long_job = self.submit(f"flock --shared {HOME}/{name} true")
        support.wait_for("the long tasks", lambda: self.tasks(self.long_job) <= set(self.count("start")))
        self.submitter = concurrent.futures.ThreadPoolExecutor().submit(self.submit_short_jobs)
        return self

    def submit_short_jobs(self):
        while not self.is_over.is_set():
            self.submit("sleep 1.%{index}")
            self.is_over.wait(2)

    def submit(self, command):
        job = f"load-{next(numbers)}"
        settings = {"array": f"1-{self.ARRAY_SIZE}", "placement": "spread", "cpus": 0.25}
        tasks = [settings | {"id": kind, "onNodeLoss": kind, "command": recorded(job, kind, command)} for kind in self.KINDS]
        words = ["submit", f"--id={job}", "--allow-pending", "--file=-"]

        def is_confirmed():
            ended = self.cluster.user.try_reeve(*words, input=json.dumps({"tasks": tasks}))
            # Commands wait for a leader, but they may give up if etcd has a fault.
            return not (ended.returncode and "etcd" in ended.stderr) and support.checked_output(ended)

        support.wait_for(job, is_confirmed)
        self.jobs.append(job)
        return job

    def tasks(self, *jobs):
        return {(job, kind, str(index + 1)) for job in jobs for kind in self.KINDS for index in range(self.ARRAY_SIZE)}

    def count(self, event, nodes=None):
        records = read_records(nodes or self.cluster.nodes)
        return collections.Counter((each.job, each.kind, each.index) for each in records if each.event == event)

    def expect_progress(self, nodes=None):
        """Runs a new task on each node, and reads its output."""
        for node in nodes or self.cluster.nodes:
            assert self.cluster.user.reeve("run", "-n", *on(node, "hostname")) == f"{node.name}\n"

    def __exit__(self, error, *_):
        self.is_over.set()
        for lock in self.locks:
            lock.close()
        if error:
            return
        self.submitter.result()
        user, tasks = self.cluster.user, self.tasks(*self.jobs)
        user.reeve("wait", *self.jobs)
        self.cluster.wait_for_nodes(self.cluster.nodes, "up")
        support.wait_for("free CPUs", lambda: all(node["cpusFree"] == node["cpus"] for node in user.json("nodes")))
        lost = tasks - set(self.count("end"))
        assert not lost, f"these tasks never ended: {lost}"
        repeated = [task for task, starts in self.count("start").items() if task in tasks and task[1] == "wait" and starts > 1]
        assert not repeated, f"these tasks ran twice: {repeated}"
