"""The scenarios of `Scripts/bench-network`. Each runs in its own sandbox."""

import collections
import os
import re
import statistics
import sys
import time
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])

import support
from network.deployment import NEEDS, Deployment, on, read_records, recorded
from network.hosts import HOME, Host, slow_link
from network.scenarios import BAD_LINK, cut_briefly, manage_everything, transfer_everything


def report(name, value, unit=""):
    print(f"{name} {round(value, 2):g} {unit}".rstrip(), flush=True)


def seconds_of(function, *arguments):
    start = time.monotonic()
    function(*arguments)
    return time.monotonic() - start


def bad_link():
    cluster, times, notices = Deployment(), [], []
    node, user = Host("far-node"), cluster.add_user("far-user")

    def reeve(*words, **options):
        start = time.monotonic()
        ended = user.try_reeve(*words, **options)
        times.append(time.monotonic() - start)
        notices.append("no answer" in ended.stderr)
        return support.checked_output(ended)

    with slow_link([node, user], **BAD_LINK):
        cluster.add_nodes([node])
        with cluster.expect_no_loss(node):
            transfer_everything(user, node, reeve)
            manage_everything(node, reeve)
    report("bad-link.commands-without-failure-or-lost-node", len(times))
    report("bad-link.notices-of-no-answer", sum(notices))
    report("bad-link.command.median", statistics.median(times), "s")
    report("bad-link.command.max", max(times), "s")


def busy():
    cluster, cpus, rounds = Deployment(), 8, 30
    nodes = cluster.add_nodes([Host("node-0"), Host("node-1")], racks=2, cpus=cpus // 2)
    with slow_link(nodes, delay=0.03):
        script = recorded("busy", "sleep", "sleep 1")
        cluster.user.reeve("submit", "--wait", "--sandbox", f"--array=1-{cpus * rounds}", "--", "bash", "-c", script)
    times = [float(record.time) for record in read_records(nodes)]
    report("busy.cpus", 100 * rounds / (max(times) - min(times)), "%")


def get():
    cluster = Deployment()
    for megabits, megabytes in (100, 100), (1000, 400):
        # The node's tunnel must open on the slow link. Otherwise TCP (BBR) assumes the earlier round trip for 10 seconds.
        [node], user = cluster.add_nodes([Host(f"node-{megabits}")]), cluster.user
        node.start("http", "busybox", "httpd", "-f")
        job = f"file-{megabits}"
        user.reeve("submit", "--wait", f"--id={job}", *on(node, f"head -c {megabytes}MB /dev/urandom | tee {HOME}/file >file"))
        commands = {"curl": ["-sSfO", f"http://{node.ip}/file"], "reeve": ["get", job, "file"]}
        for role, distant in ("node", node), ("user", user):
            name, rates = f"get.{megabits}-mbit.distant-{role}", {}
            with slow_link([distant], delay=0.03, megabits=megabits):
                for program, words in commands.items():
                    rates[program] = megabytes / seconds_of(user.output, program, *words)
                    support.output_of("cmp", user.directory / "file", node.directory / "file")
                    (user.directory / "file").unlink()
                    report(f"{name}.{program}", rates[program], "MB/s")
            report(f"{name}.share", 100 * rates["reeve"] / rates["curl"], "%")


def upload():
    cluster, megabytes = Deployment(), 100
    [node], user = cluster.add_nodes([Host("node")]), cluster.user
    user.output("sh", "-ec", f"mkdir project; head -c {megabytes}MB /dev/urandom >project/file")
    with slow_link([user], delay=0.03, megabits=1000):
        report("upload.rate", megabytes / seconds_of(user.reeve, "submit", "--upload=project", *on(node, "true")), "MB/s")


def serve_with_tls(host):
    host.output(*"openssl req -x509 -newkey ed25519 -nodes -subj /CN=host -keyout key -out certificate".split())
    server = "listen 443 ssl; ssl_protocols TLSv1.3; ssl_certificate certificate; ssl_certificate_key key; root .;"
    settings = f"daemon off; user root; pid nginx.pid; events {{}} http {{ access_log off; server {{ {server} }} }}"
    (host.directory / "nginx.conf").write_text(settings)
    host.start("nginx", "nginx", "-p", HOME, "-c", "nginx.conf", "-e", "stderr")
    support.wait_for(lambda: host.log("nginx"), (host.directory / "nginx.pid").exists)


def peak_mebibytes(role):
    files = [Path(f"/proc/{each.pid}/status") for each in support.processes() if each.words[1:2] == [role]]
    return max(int(re.search(r"VmHWM:\s+(\d+)", file.read_text())[1]) for file in files) / 1024


def transfer_rate(megabytes, host, *command):
    # A virtual machine returns free memory to its host. Otherwise only some of the transfers would pay for getting it back.
    host.output("sh", "-ec", f"head -c {megabytes}MB /dev/zero >file; rm file")
    return megabytes / seconds_of(host.output, "time", "--format=%M", "--output=peak", *command)


def streams():
    cluster, rounds = Deployment(), 3
    [node, *readers], user = cluster.add_nodes([Host(f"node-{index}") for index in range(1 + rounds)]), cluster.user
    serve_with_tls(node)
    for megabytes in 100, 1000:
        job, rates, peaks = f"{megabytes}-mb", collections.defaultdict(list), []
        script = f"base64 /dev/urandom | head -c {megabytes}MB | tee file {HOME}/file"
        user.reeve("submit", "--wait", f"--id={job}", "--output=file", *on(node, script))
        commands = {"curl": f"curl -sSfkO https://{node.ip}/file", "logs": f"reeve logs {job} >file", "get": f"reeve get {job} file"}
        # A node keeps its copy of an input, so each round needs another one.
        for reader in readers:
            for name, line in commands.items():
                rates[name].append(transfer_rate(megabytes, user, "sh", "-c", line))
                peaks.append(int((user.directory / "peak").read_text()) / 1024)
                support.output_of("cmp", user.directory / "file", node.directory / "file")
                (user.directory / "file").unlink()
            rates["input"].append(transfer_rate(megabytes, user, "reeve", "run", "-n", f"--input={job}:file", *on(reader, "true")))
        # A node verifies each input, so this is another limit for them.
        rates["sha256"].append(megabytes / seconds_of(node.output, "openssl", "sha256", "file"))
        for name, values in rates.items():
            report(f"streams.{job}.{name}", statistics.median(values), "MB/s")
            if name != "curl":
                report(f"streams.{job}.{name}.share", 100 * statistics.median(values) / statistics.median(rates["curl"]), "%")
        for role, peak in {"command": max(peaks), "master": peak_mebibytes("master"), "agent": peak_mebibytes("agent")}.items():
            report(f"streams.{job}.memory.{role}", peak, "MiB")


def dead_master():
    cluster = Deployment(servers=3, etcd_members=1)
    user = cluster.add_user("absent-user")
    usual = statistics.median(seconds_of(user.reeve, "ps") for _ in range(5))
    cluster.leader().power_off()
    report("dead-master.take-over", seconds_of(cluster.leader), "s")
    delays = [seconds_of(user.reeve, "ps") - usual for _ in range(10)]
    report("dead-master.delay.first", delays[0], "s")
    report("dead-master.delay.later-max", max(delays[1:]), "s")


def cuts():
    cluster = Deployment()
    [node] = cluster.add_nodes([Host("node")])
    with cluster.expect_no_loss(node):
        times = [cut_briefly(cluster, node) for _ in range(50)]
    figures = {"first": times[0], "50th": times[-1], "max": max(times)}
    figures |= {"mean-of-first-10": statistics.mean(times[:10]), "mean-of-last-10": statistics.mean(times[-10:])}
    for name, seconds in figures.items():
        report(f"cuts.return.{name}", seconds, "s")


SCENARIOS = {each.__name__.replace("_", "-"): each for each in (bad_link, busy, get, upload, streams, dead_master, cuts)}


def main(names):
    if names[:1] == ["--in-sandbox"]:
        return SCENARIOS[names[1]]()
    for name in set(names) - set(SCENARIOS):
        return f'bench-network: unknown scenario "{name}". Use one of: {" ".join(SCENARIOS)}'
    if reason := support.skip_reason(NEEDS, is_isolated=True):
        return f"bench-network: {reason}"
    for name in names or SCENARIOS:
        command = [sys.executable, os.path.abspath(__file__), "--in-sandbox", name]
        sandbox = support.Sandbox(f"bench-{name}", command, is_isolated=True)
        try:
            if sandbox.process.wait():
                return f"bench-network: {name} failed. Its logs are in .build/test-attachments/bench-{name}"
        finally:
            sandbox.close()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
