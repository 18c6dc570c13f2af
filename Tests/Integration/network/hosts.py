"""Hosts with their own network, processes and files. The isolated sandbox is the router between them."""

import contextlib
import itertools
import os
import signal
import sys
from pathlib import Path

import support

# Each host sees only its own folder of DISKS, at HOME.
DISKS, HOME = support.BASE / "disks", support.BASE / "home"
BOOT = f"""
    mount --bind . {HOME}; mount -t tmpfs none {DISKS}; mount -t tmpfs -o ro none /sys/fs/cgroup
    hostname $0; touch {HOME}/booted; sleep infinity & wait
"""
numbers = itertools.count(1)


def shell(script):
    return support.output_of("sh", "-ec", script)


def child_of(process):
    return int(Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text())


class Host(support.Cluster):
    """A machine in its own subnet. Its commands start in HOME, which the test sees as `directory`."""

    def __init__(self, name):
        super().__init__(DISKS / name, HOME=HOME, TMPDIR=HOME)
        self.in_use.remove(self)
        self.name, self.prefix = name, f"10.0.{next(numbers)}"
        self.subnet = f"{self.prefix}.0/24"
        self.directory.mkdir(parents=True)
        HOME.mkdir(exist_ok=True)
        machine = super().start("boot", *support.UNSHARE, "--uts", "--ipc", "bash", "-ec", BOOT, name)
        support.wait_for(lambda: f"{name}: {self.log('boot')}", (self.directory / "booted").exists)
        self.init = child_of(machine)
        self.enter = ["nsenter", f"--target={self.init}", "--mount", "--net", "--pid", "--uts", "--ipc", f"--wdns={HOME}"]
        shell(f"""
            sysctl -w net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0
            ip link add name {name} up type veth peer name eth0 netns {self.init}
            ip address add {self.prefix}.1/24 dev {name}
        """)
        self.set_address(2)

    def set_address(self, last_byte):
        """Replaces the IP address. Open connections hang."""
        self.ip = f"{self.prefix}.{last_byte}"
        steps = ["link set lo up", "link set eth0 up", "address flush eth0", f"address add {self.ip}/24 dev eth0"]
        self.output("ip", "-4", "-batch", "-", input="\n".join([*steps, f"route add default via {self.prefix}.1"]))

    def run(self, *command, **options):
        return super().run(*self.enter, *command, **options)

    def start(self, name, *command, **variables):
        return super().start(name, *self.enter, *command, **variables)

    def serve(self, role, *options):
        self.server = self.start(role, self.program, role, *options, REEVE_DATA=HOME / "data")

    def stop(self):
        os.kill(child_of(self.server), signal.SIGTERM)
        self.server.wait(support.PATIENCE_SECONDS)

    def power_off(self):
        """Kills all processes. Their peers get neither a reset nor an ICMP error."""
        add_rules(f"ip saddr {self.subnet} drop; ip daddr {self.subnet} drop")
        os.kill(self.init, signal.SIGKILL)

    def hide_behind_nat(self):
        add_rules(f"ip saddr {self.subnet} masquerade", hook="nat hook postrouting")
        add_rules(f"ip daddr {self.subnet} ct state new drop")

    def received_bytes(self):
        return int(Path(f"/proc/{self.init}/net/dev").read_text().split("eth0:")[1].split()[0])


def add_rules(rules, hook="filter hook forward"):
    """Adds a table of nftables to the router, and returns its name."""
    table = f"table ip rules{next(numbers)}"
    support.output_of("nft", f"{table} {{ chain main {{ type {hook} priority 0; {rules}; }}; }}")
    return table


@contextlib.contextmanager
def partition(hosts, others=None, direction="both", match="", action="drop"):
    """Drops packets between `hosts` and `others` (default: all). `direction` is `in`, `out` or `both`, seen from `hosts`."""
    near, far = (", ".join(host.subnet for host in side) if side else "10.0.0.0/8" for side in (hosts, others))
    paths = {"out": [(near, far)], "in": [(far, near)], "both": [(near, far), (far, near)]}[direction]
    table = add_rules("; ".join(f"ip saddr {{ {source} }} ip daddr {{ {target} }} {match} {action}" for source, target in paths))
    try:
        yield
    finally:
        support.output_of("nft", f"delete {table}")


@contextlib.contextmanager
def slow_link(hosts, delay, jitter=0, loss=0, megabits=None):
    """Passes each packet from or to `hosts` through a delay line once. Times are in seconds, for each way."""
    program = Path(__file__).with_name("delay_line.py")
    line = support.start_daemon(sys.executable, program, "slow", *map(str, [delay, jitter, loss]), log="delay-line.log")
    rules = ["pref 1 iif slow lookup main"] + [f"pref 2 {end} {host.subnet} lookup 1" for host in hosts for end in ("from", "to")]
    support.wait_for("the delay line", lambda: support.run("ip", "link", "set", "slow", "up", "txqueuelen", 10_000).returncode == 0)
    shell("ip route add default dev slow table 1; " + "; ".join(f"ip rule add {rule}" for rule in rules))
    if megabits:
        shell(f"tc qdisc add dev slow root tbf rate {megabits}mbit burst 256k latency 100ms")
    try:
        yield
        assert line.poll() is None, "the delay line has ended"
    finally:
        shell("; ".join(f"ip rule delete {rule}" for rule in rules))
        line.kill()
        line.wait()
