"""Compares what tasks read from shared directories with the disks, under changes, restarts and bad input."""

import collections
import ctypes
import json
import os
import random
import shutil
import statistics
from pathlib import Path

import pytest

import support
from support import wait_for

pytestmark = [pytest.mark.api, pytest.mark.own_process]

HOLDERS, NODES = ["a", "b", "c"], ["a", "b", "c", "bare"]
DIRECTORIES, NAMES = ["d", "d/e", "f g"], ["1.bin", "2.bin", "3.txt", ".hidden"]
INPUTS = ["d", "d/", "d/e", "f g", "d/1.bin", "d/*.bin", "*/2.bin", "d/?/[13].*", "latest", "latest/3.txt", "*"]
READ = "find -L . -type f -exec grep -H '' {} +"


class Site(support.Cluster):
    """Nodes in two racks. All but `bare` share their own directory as `set`."""

    def __init__(self, nodes=NODES):
        super().__init__()
        self.environment["REEVE_DATA"] = self.directory / "data"
        self.commands, self.daemons, self.nodes = {"server": ["server", "--address", support.free_address()]}, {}, nodes
        self.restart("server")
        wait_for("the master", lambda: self.try_reeve("nodes").returncode == 0)
        for index, node in enumerate(nodes):
            self.disk(node).mkdir()
            shares = [] if node == "bare" else [f"--share=set={self.disk(node)}"]
            self.commands[node] = ["agent", f"--name={node}", f"--rack=r{index % 2}", "--cpus=8", "--allow-root", *shares]
            self.restart(node)
        self.wait_for_nodes()

    def wait_for_nodes(self):
        wait_for("the nodes", lambda: [node["state"] for node in self.json("nodes")] == ["up"] * len(self.nodes))

    def restart(self, name):
        if name in self.daemons:
            self.daemons[name].terminate()
            self.daemons[name].wait()
        self.daemons[name] = self.start(name, self.program, *self.commands[name])

    def disk(self, node):
        return self.directory / f"disk-{node}"

    def read(self, node, path, script=READ, *options):
        return self.try_reeve("run", f"--constraint=node={node}", f"--input=set:{path}", *options, "--", "sh", "-c", script)

    def add_readers(self, job, path, step):
        """Adds a task for each node to an open job, and returns the files of each. `None`: it has failed."""
        tasks = [
            {"id": f"{step}-{node}", "command": READ, "inputs": [f"set:{path}"], "constraints": [f"node={node}"]} for node in NODES
        ]
        self.reeve("submit", "--job", job, "--file", "-", input=json.dumps({"tasks": tasks}))
        wait_for("the tasks", lambda: all(task["state"] in ("completed", "failed") for task in self.json("ps", job)))
        states = {task["name"]: task["state"] for task in self.json("ps", job)}
        return [
            dict(line[2:].split(":") for line in self.reeve("logs", f"{job}/{task['id']}").splitlines())
            if states[task["id"]] == "completed"
            else None
            for task in tasks
        ]


# MARK: The judge


def change(site, chance):
    """Writes, links or removes one path on some nodes. All contents have the same size and time."""
    path, content = f"{chance.choice(DIRECTORIES)}/{chance.choice(NAMES)}", f"{chance.getrandbits(32):08x}"
    kind = chance.choices(["file", "relative", "absolute", "removed", "outside", "circle"], [12, 6, 3, 4, 1, 1])[0]
    for disk in map(site.disk, chance.sample(HOLDERS, chance.choice([1, 2, 3, 3]))):
        file, blob = disk / path, disk / ".blobs" / content
        if file.is_symlink() or kind != "file":
            file.unlink(missing_ok=True)
        targets = {"relative": os.path.relpath(blob, file.parent), "absolute": blob, "outside": "/etc/passwd", "circle": file.name}
        if kind in targets:
            file.symlink_to(targets[kind])
        if kind in ("file", "relative", "absolute"):
            file.write_text(content)
            os.utime(file, (1, 1))


def on_disks(site, pattern):
    """The content of each selected path on each node, as a shell finds it. `None`: a bad link."""
    files = collections.defaultdict(dict)
    for node in HOLDERS:
        script = "IFS=; for p in $1; do [ -d $p ] && p=$p/; find $p ! -type d; done"
        listing = support.run("bash", "-c", script, "-", pattern.rstrip("/"), cwd=site.disk(node))
        for path in listing.stdout.splitlines():
            real = Path(os.path.realpath(site.disk(node) / path))
            files[path][node] = real.read_text() if real.is_relative_to(site.disk(node).resolve()) and real.is_file() else None
    return files


def usual_content(copies):
    """The content on most nodes. `None`: there is a tie."""
    contents = statistics.multimode(filter(None, copies.values()))
    return contents[0] if len(contents) == 1 else None


def judge_first_readers(site, job, path):
    files, results = on_disks(site, path), site.add_readers(job, path, "first")
    read = results[0]
    assert results == [read] * len(NODES)
    if not files or not all(map(usual_content, files.values())):
        assert read is None
        return None
    assert read == {name: usual_content(copies) for name, copies in files.items()}, site.reeve("show", job)
    warnings = " ".join(line for line in site.json("show", job)["dataWarnings"] if "differ" in line)
    differing = {node for name, copies in files.items() for node in copies if copies[node] != read[name]}
    assert {node for node in NODES if f'"{node}"' in warnings} == differing
    return read


@pytest.mark.parametrize(("seed", "jobs"), [(1, 2), *(pytest.param(seed, 12, marks=pytest.mark.long) for seed in [3, 4])])
def test_all_tasks_of_a_job_read_one_version_of_the_disks(seed, jobs):
    site, chance, outcomes = Site(), random.Random(seed), collections.Counter()
    for disk in map(site.disk, HOLDERS):
        for directory in [*DIRECTORIES, ".blobs"]:
            (disk / directory).mkdir()
        (disk / "latest").symlink_to("d/e")
    for _ in range(30):
        change(site, chance)
    for index in range(jobs):
        job, path = f"job{index}", chance.choice(INPUTS)
        site.reeve("submit", "--id", job, "--open", "--", "true")
        first = judge_first_readers(site, job, path)
        for _ in range(chance.randint(1, 4) if jobs > 2 else 0):
            change(site, chance)
        if index % 3 == 2:
            for name in chance.sample(["server", *NODES], 3):
                site.restart(name)
            site.wait_for_nodes()
        if first:
            files = on_disks(site, path)
            is_kept = all(content in files[name].values() for name, content in first.items())
            for read in site.add_readers(job, path, "later"):
                assert read == first or read is None and not is_kept, site.reeve("show", job)
                outcomes[read is not None] += 1
    print(outcomes)
    assert outcomes[True]


# MARK: Cases


def test_a_change_on_any_node_fails_a_task_on_several_nodes():
    site = Site(["a", "b"])
    for node in site.nodes:
        (site.disk(node) / node).write_text("1")
        result = site.read("a,b", node, f"echo 2 >>{site.disk(node)}/{node}", "--nodes=2")
        assert "changed or removed while the task ran" in result.stderr
    assert site.read("a,b", "*", "true", "--nodes=2").returncode == 0
    (site.disk("b") / "a").write_text("another version")
    assert 'differ on "a"' in site.read("a", "a").stderr


def test_look_ups_share_a_connection_and_outlive_it():
    site, count = Site(["a"]), 20
    for index in range(count):
        (site.disk("a") / str(index)).write_text("x")
    port = int(site.commands["server"][-1].rpartition(":")[2])

    def connections():
        """The kernel also lists those that were closed in the last minute."""
        ends = [line.split()[1:3] for line in Path("/proc/net/tcp").read_text().splitlines()]
        return {frozenset(pair) for pair in ends if any(end.endswith(f":{port:04X}") for end in pair)}

    before = connections()
    site.reeve("submit", "--wait", f"--array=0-{count - 1}", "--cpus=8", "--input=set:%{index}", "--", "cat", "%{index}")
    assert 0 < len(connections() - before) < count / 2
    site.restart("server")
    site.wait_for_nodes()
    assert site.read("a", "0", "cat 0").stdout == "x"


def test_bad_input_has_a_clear_result():
    site = Site(["a", "bare"])
    disk = site.disk("a")
    (disk / "loop").mkdir()
    (disk / "loop/up").symlink_to(".")
    (disk / "out").symlink_to("..")
    (disk / "file").write_text("1")
    os.mkfifo(disk / "pipe")
    refused = site.try_reeve("agent", "--name=wrong", "--allow-root", f"--share=set={disk}/none")
    assert refused.returncode != 0 and "isn't a directory" in refused.stderr
    refused = site.try_reeve("agent", "--name=wrong", "--allow-root", f"--share=a/b={disk}")
    assert refused.returncode != 0 and "a/b" in refused.stderr
    for path, words in {"loop": "circle", "o*/a.log": "leaves the share", "pipe": "regular", "no*": "matches no file"}.items():
        assert words in site.read("bare", path).stderr
    assert site.read("a", "file", f"chmod +x {disk}/file").returncode == 0
    script = f"touch -r file time; printf 2 >{disk}/file; touch -r time file"
    assert "changed or removed while the task ran" in site.read("a", "file", script).stderr
    assert 'shared directories: "set"' in site.try_reeve("submit", "--input=sett:file", "--", "true").stderr
    assert site.read("bare", "file").stdout == "./file:2\n"


@pytest.mark.long
def test_large_files_are_hashed_only_for_a_comparison():
    site = Site()
    for node in HOLDERS:
        (site.disk(node) / "large").write_text("old" if node == "a" else "new")
        os.truncate(site.disk(node) / "large", 70 << 20)
    assert site.read("a", "large", "head -c 3 large", "--id=job").stdout == "new"
    wait_for("the conflict", lambda: [site.json("data")[0][key] for key in ["files", "copies", "conflicts"]] == [1, 3, 1])
    assert [copy["conflicts"] for copy in site.json("data", "set:large")] == [1, 0, 0]
    (site.disk("a") / "huge").write_text("one")
    os.truncate(site.disk("a") / "huge", 1 << 40)
    assert site.read("a", "huge", "head -c 3 huge").stdout == "one"


@pytest.mark.long
def test_a_large_index_reaches_the_rack_in_several_reports():
    site = Site(["a"])
    for index in range(20_000):
        (site.disk("a") / str(index)).touch()
    site.restart("a")
    wait_for("the index", lambda: site.json("nodes")[0]["dataFiles"] == 20_000)
    assert site.read("a", "1999?", "ls | wc -l").stdout == "10\n"
    assert "more than 10000 files" in site.read("a", "*").stderr


def fill(site, **disks):
    """Writes files that contain their path, and waits until the master knows them."""
    for node, paths in disks.items():
        for file in (site.disk(node) / path for path in paths.split()):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(str(file.relative_to(site.disk(node))))
    assert site.read("bare", "*").returncode == 0


def names(site, path):
    result = site.read("bare", path, "find -L . -type f | cut -c 3- | sort | xargs")
    return result.stdout.strip() if result.returncode == 0 else result.stderr


def states(site):
    return [copy["state"] for copy in site.json("data", "set")]


def test_a_lost_disk_is_a_fault_until_it_is_accepted():
    site = Site(["a", "b", "bare"])
    fill(site, a="d/1 e/1 both", b="d/2 both")
    site.disk("b").rename(site.directory / "unmounted")
    site.disk("b").mkdir()
    (site.disk("b") / "both").write_text("bo")
    assert states(site)[1] == "damaged"
    for name in "b", "server":
        site.restart(name)
    site.wait_for_nodes()
    assert site.json("data")[0]["state"] == "damaged"
    assert [names(site, path) for path in ["e", "d/1", "both"]] == ["e/1", "d/1", "both"]
    assert 'on node "b": it has lost the share' in names(site, "d")
    assert "not found" in site.try_reeve("data", "set", "--accept", "bare").stderr
    site.reeve("data", "set", "--accept", "b")
    assert names(site, "d") == "d/1" and "damaged" not in states(site)


def test_deletions_are_no_faults():
    site = Site(["a", "b", "bare"])
    fill(site, a="d/1 d/2 e/1 f/1", b="d/3 lost+found/1")
    (site.disk("a") / "d/1").unlink()
    (site.disk("b") / "d/3").unlink()
    for directory in "ef":
        shutil.rmtree(site.disk("a") / directory)
    fill(site, a="f/2")
    assert names(site, "*") == "d/2 f/2" and "damaged" not in states(site)


@pytest.mark.long
@pytest.mark.isolated
def test_a_nested_disk_is_missed_until_its_files_are_back():
    site = Site(["a", "bare"])
    point = site.disk("a") / "d/disk"
    point.mkdir(parents=True)
    (point / "not-mounted").touch()
    support.output_of("mount", "-t", "tmpfs", "none", point)
    fill(site, a="d/1 d/disk/2 d/disk/3")
    support.output_of("umount", "--lazy", point)
    assert "it has lost set:d/disk" in names(site, "d")
    (point / "2").write_text("d/disk/2")
    assert names(site, "d/1") == "d/1" and states(site) == ["damaged"]
    fill(site, a="d/disk/3")
    assert "damaged" not in states(site)


@pytest.mark.long
def test_a_lost_node_stops_only_the_readers_of_its_own_files():
    site = Site(["a", "b", "bare"])
    fill(site, a="copy/1 copy/2 parts/1", b="copy/1 parts/2")
    site.daemons["b"].kill()
    site.restart("server")
    wait_for("the loss", lambda: site.json("nodes")[1]["state"] == "lost")
    (site.disk("a") / "copy/3").touch()
    assert names(site, "copy") == "copy/1 copy/2 copy/3"
    assert "reeve nodes forget b" in names(site, "parts")
    site.reeve("nodes", "forget", "b")
    assert names(site, "parts") == "parts/1"


@pytest.mark.long
def test_resuming_compares_the_content_of_directories():
    site = Site(["a"])
    for index in "123":
        (site.disk("a") / index).mkdir()
        (site.disk("a") / index / "file").write_text("old")
    words = ["--array=1-3", "--input=set:%{index}", "--wait", "--", "sh", "-c", f"echo %{{index}} >>{site.directory}/runs"]
    site.reeve("submit", "--id=job", *words)
    for path, content in {"1/file": "old", "2/file": "new", "3/more": "new"}.items():
        (site.disk("a") / path).write_text(content)
    site.reeve("submit", "--resume=job", *words)
    assert sorted((site.directory / "runs").read_text().split()) == list("12233")


@pytest.mark.long
def test_a_pending_task_waits_for_its_share():
    site = Site(["bare"])
    site.reeve("submit", "--id=early", "--allow-pending", "--input=set:file", "--", "cat", "file")
    wait_for("the search", lambda: "searching for the task's inputs" in site.reeve("explain", "early"))
    wait_for("the end of an attempt", lambda: 'a node with the shared directory "set"' in site.reeve("explain", "early"))
    (site.disk("bare") / "file").touch()
    site.commands["bare"].append(f"--share=set={site.disk('bare')}")
    site.restart("bare")
    site.reeve("wait", "early")


@pytest.mark.long
@pytest.mark.isolated
@pytest.mark.needs("/dev/fuse")
def test_a_node_keeps_working_while_its_share_hangs():
    site = Site(["a", "b"])
    for name in "both", "only":
        (site.disk("a") / name).write_text(name)
    shutil.copy(site.disk("a") / "both", site.disk("b"))
    assert site.read("b", "*").returncode == 0
    # No program answers the requests of this mount.
    with open("/dev/fuse", "r+b", buffering=0) as device:
        options = f"fd={device.fileno()},rootmode=40000,user_id=0,group_id=0".encode()
        assert ctypes.CDLL(None).mount(b"hung", bytes(site.disk("a")), b"fuse", 0, options) == 0
        assert site.read("a", "both").stdout == "./both:both\n"
        assert site.read("a", "b*").stdout == "./both:both\n"
        site.restart("a")
        site.reeve("run", "--constraint=node=a", "--", "true")
        assert "doesn't answer" in site.read("b", "only").stderr
        assert [copy["state"] == "unavailable" for copy in site.json("data", "set")] == [True, False]
    support.output_of("umount", "--lazy", site.disk("a"))
    assert site.read("b", "only").stdout == "./only:only\n"
