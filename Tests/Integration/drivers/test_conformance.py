"""The same tests for every driver. An ordinary user submits their tasks.

Each test has two long variants: its commands run under a wrapper script, or the same user runs the agents.
"""

import functools
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import images
import machine
import pytest
from machine import AS_USER, GID, HOME, TEAM, UID, USER, WITH_DAEMON
from support import BASE, PATIENCE_SECONDS, Cluster, output_of, processes, wait_for
from terminal import Terminal

pytestmark = pytest.mark.isolated

only_with, usually_with = pytest.mark.drivers, pytest.mark.usually_with
WITH_CACHE = ["bubblewrap", "charliecloud", "apptainer"]
needs_cache = only_with(*WITH_CACHE)
# The example takes only directories, and doesn't report reasons.
needs_registry = needs_reasons = only_with(*WITH_CACHE, *WITH_DAEMON)
# Docker and Podman share most of their code, and so do the other built-in drivers.
shared_code = usually_with("bubblewrap", "docker")
# A script that says that it runs, and then waits for the test.
PAUSE = "touch started; until [ -e continue ]; do sleep 0.05; done"
VARIANTS = ["wrapped", "unprivileged"]
# It has another child, and ends as the command ends.
WRAPPER = ["sh", "-c", 'sleep 1000 & "$@"; code=$?; [ $code -le 128 ] || kill -$((code - 128)) $$; exit $code', "wrapper"]
MIB = 1 << 20


def pytest_generate_tests(metafunc):
    def drivers_of(marker):
        mark = metafunc.definition.get_closest_marker(marker)
        return mark.args if mark else machine.NEEDS

    def case(name, variant):
        marks = [getattr(pytest.mark, "bubblewrap" if name == "example" else name), pytest.mark.needs(*machine.NEEDS[name])]
        marks += [pytest.mark.long] if variant or name not in drivers_of("usually_with") else []
        # Two services of Podman would share their control groups.
        marks += [pytest.mark.alone] if variant and name == "podman" else []
        return pytest.param(f"{name}-{variant}" if variant else name, marks=marks)

    variants = [None] if metafunc.definition.get_closest_marker("without_cluster") else [None, *VARIANTS]
    metafunc.parametrize("driver", [case(name, variant) for name in drivers_of("drivers") for variant in variants], indirect=True)


def mount_points():
    return {line.split()[1] for line in Path("/proc/mounts").read_text().splitlines()}


# Containers of the machine's own engine don't count as remains.
earlier_mounts = mount_points()


@pytest.fixture(scope="module")
def driver(request):
    """Starts the engine, and two nodes. Each driver and variant has a process of its own."""
    global DRIVER, HAS_DAEMON, PULLS, IS_WRAPPED, HAS_ROOT, public, private, root, image, digest, daemon, cluster, groups
    DRIVER, _, variant = request.param.partition("-")
    HAS_DAEMON, PULLS = DRIVER in WITH_DAEMON, DRIVER != "example"
    IS_WRAPPED, HAS_ROOT = variant == "wrapped", variant != "unprivileged"
    machine.prepare(DRIVER)
    public, private = machine.start_registries()
    root = images.make_busybox(BASE / "busybox")
    image, digest = public.push("busybox", root, Entrypoint=wrapped("sh", "-c", 'echo its own $0 in $(pwd)'), Cmd=["command"],
                                WorkingDir="/usr/local")
    if not PULLS:
        image = str(root)
        # Then no driver of the nodes can pull images.
        if os.path.exists("/usr/bin/skopeo"):
            output_of("mount", "--bind", "/dev/null", "/usr/bin/skopeo")
    daemon = machine.Daemon(DRIVER, is_open=not HAS_ROOT) if HAS_DAEMON else None
    cluster = Cluster(BASE, REEVE_DATA=BASE / "data")
    if not HAS_ROOT:
        (BASE / "data").mkdir()
        os.chown(BASE / "data", UID, GID)
        cluster.environment["HOME"] = HOME
        cluster.defaults.update(AS_USER)
    example = [] if PULLS else ["--driver", f"example={BASE}/examples/driver/chroot"]
    cluster.up("--nodes", "2", "--cpus", "2", "--memory", "4GiB", "--min-free-disk", "0B", *example)
    groups = [Path(line) for file in BASE.glob("data/agent/*/groups") for line in file.read_text().split()]
    wait_for_driver()


def wrapped(*command):
    return [*WRAPPER, *command] if IS_WRAPPED else list(command)


def code_after_stop(of_handler):
    """A wrapper dies of SIGTERM at once."""
    return 143 if IS_WRAPPED else of_handler


def wait_for_driver():
    def has_driver(node):
        return node["state"] == "up" and DRIVER in str(node["attributes"].get("driver"))

    wait_for(lambda: f"the driver on two nodes: {cluster.json('nodes')}", lambda: sum(map(has_driver, cluster.json("nodes"))) == 2)


class TaskTest:
    """Submits as an ordinary user, from a new directory. After each test, nothing may be left of its containers."""

    @pytest.fixture(autouse=True)
    def work_directory(self, driver, request):
        self.job = request.function.__name__.removeprefix("test_").replace("_", "-")[:40].strip("-")
        self.work = BASE / "work" / self.job
        self.work.mkdir(parents=True)
        os.chown(self.work, UID, GID)
        self.try_reeve = functools.partial(cluster.try_reeve, cwd=self.work, env=dict(os.environ, HOME=HOME), **AS_USER)
        yield
        self.try_reeve("cancel", self.job)
        wait_for(lambda: f"the removal of {self.remains()}", lambda: not self.remains())

    def remains(self):
        found = [each.words for each in processes() if each.user == UID and Path(each.words[0]).name not in ["reeve", "reeve-spawn"]]
        mounts = sorted(mount_points() - earlier_mounts)
        found += [path for path in mounts if re.search(r"[0-9a-f]{64}|^/run/tests/(data|work)|^/run/reeve", path)]
        # The supervisor keeps the groups of tasks for later ones. Groups below them belong to containers.
        found += [path for group in groups for path, _, _ in os.walk(group) if Path(path).parents[2] == group]
        found += BASE.glob("data/agent/*/drivers/caches/*/apptainer/attempts/*")
        found += BASE.glob("data/agent/*/slots/*/tmp/*")
        return found + (daemon.containers() if daemon else [])

    def start(self, *command, stdin=subprocess.DEVNULL, **variables):
        environment = {**os.environ, "HOME": str(HOME), **variables}
        streams = {"stdin": stdin, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        return subprocess.Popen(command, cwd=self.work, env=environment, **streams, **AS_USER)

    def finish(self, process, text=None):
        output, errors = process.communicate(text, timeout=PATIENCE_SECONDS)
        return subprocess.CompletedProcess(process.args, process.returncode, output, errors)

    def output(self, process):
        ended = self.finish(process)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    def submit(self, script, *options, using=None, job=None):
        """Submits a shell script, a list of words, or `None` for the image's own command."""
        command = ["--", *wrapped(*(["sh", "-c", script] if isinstance(script, str) else script))] if script else []
        container = ["--driver", DRIVER, "--image", using or image]
        self.output(self.start("reeve", "submit", "--id", job or self.job, *container, *options, *command))

    def result(self, job=None):
        """Waits for the only task of a job, and returns its fields."""
        self.try_reeve("wait", job or self.job)
        return self.show(job)

    def show(self, job=None):
        name = self.try_reeve("ps", job or self.job, "-o", "name").stdout.strip()
        return json.loads(self.output(self.start("reeve", "show", name, "-o", "json")))

    def expect(self, job=None, **fields):
        task = self.result(job)
        assert {name: task[name] for name in fields} == fields, f"{task['message']} {task['stderrTail']}"
        return task

    def expect_output(self, text, job=None):
        self.expect(job, state="completed")
        assert self.try_reeve("logs", "--stdout", job or self.job).stdout == text

    def await_file(self, name="started"):
        def exists():
            return (self.work / name).exists()

        def has_ended():
            return self.try_reeve("ps", self.job, "--state", "failed", "-o", "name").stdout

        wait_for(f"the file {name}", lambda: exists() or has_ended())
        if not exists():
            self.expect(state="running")

    def node_of_task(self):
        def node():
            return json.loads(self.try_reeve("ps", self.job, "-o", "json").stdout)[0]["node"]

        return wait_for("the node of the task", node)

    def kill(self, matches):
        victims = [each.pid for each in processes() if matches(each.words)]
        assert victims, "no process to kill"
        for pid in victims:
            os.kill(pid, signal.SIGKILL)


class TestRanks(TaskTest):
    @shared_code
    def test_ranks_on_two_nodes_run_in_the_image(self):
        self.submit("test ! -e /etc/debian_version && [ $RANK = 0 ] || id -u", "--nodes", "2", "--per-node", "1")
        self.expect_output(f"1: {UID}\n")

    @pytest.mark.long
    def test_srun_runs_in_the_image(self):
        for nodes in "12":
            (self.work / "job.sh").write_text(f"#!/bin/sh\n#SBATCH -N{nodes} -n2\ntest -x /usr/local/bin/squeue && srun -l id -u | sort\n")
            self.submit(None, "job.sh", job=f"srun-{nodes}")
            self.expect_output(f"0: {UID}\n1: {UID}\n", f"srun-{nodes}")


@pytest.mark.without_cluster
class TestContract(TaskTest):
    def test_reeve_driver_test_passes(self):
        program = f"{BASE}/examples/driver/chroot" if DRIVER == "example" else DRIVER
        command = ["reeve", "driver", "test", program, "--image", image]
        output = output_of(*command) if HAS_DAEMON else self.output(self.start(*command))
        assert re.search(r"\n\d\d passed, 0 failed\n$", output)

    # One driver is enough.
    @only_with("example")
    @pytest.mark.long
    def test_reeve_driver_test_finds_defects(self):
        source = (BASE / "examples/driver/chroot").read_text()
        for right, wrong, claim in [
            ("exec unshare --map-root-user", "unshare --map-root-user", "signals reach the command"),
            ('-o "$mode"', "-o rw", "a mount has its target"),
            ("setpriv --no-new-privs", "", "the command has the user"),
            ("exit 64", "exit 0", "an unknown verb"),
        ]:
            assert right in source
            (self.work / "broken").write_text(source.replace(right, wrong))
            (self.work / "broken").chmod(0o755)
            ended = self.try_reeve("driver", "test", "./broken", "--image", image)
            assert ended.returncode == 1, ended.stdout
            assert f"FAILED  {claim}" in ended.stdout


class TestCommands(TaskTest):
    def test_streams_and_exit_code(self):
        script = "cat - /etc/image-name; echo problem >&2; exit 7"
        command = ["reeve", "run", "--driver", DRIVER, "--image", image, "--", *wrapped("sh", "-c", script)]
        ended = self.finish(self.start(*command, stdin=subprocess.PIPE), "input\n")
        assert (ended.returncode, ended.stdout) == (7, "input\nbusybox\n"), ended.stderr
        assert "problem\n" in ended.stderr

    @needs_reasons
    @shared_code
    def test_exit_code_125_is_the_commands_own(self):
        self.submit("exit 125")
        self.expect(reason="exit-code", exitCode=125)

    @shared_code
    def test_a_filter_passes_on_the_last_output(self):
        self.submit("mkfifo pipe; (sleep 0.3; sort) <pipe & exec >pipe; sleep 1000 & echo last")
        self.expect_output("last\n")

    @shared_code
    def test_a_killed_filter_with_unread_input_fails_the_task(self):
        self.submit("mkfifo pipe; (sleep 1000; cat) <pipe & seq 3 >pipe")
        self.expect(reason="signal", signal=signal.SIGKILL)

    def test_signal(self):
        self.submit("kill -SEGV $$; sleep 100")
        self.expect(reason="signal", signal=signal.SIGSEGV)

    @shared_code
    def test_missing_command(self):
        self.submit(["no-such-command"])
        task = self.expect(state="failed")
        assert self.try_reeve("wait", self.job).returncode == 127
        assert "no-such-command" in f"{task['message']} {task['stderrTail']}"
        # The example and the wrapper leave this to a shell.
        if DRIVER != "example" and not IS_WRAPPED:
            assert task["reason"] == "could-not-start"
            ended = self.try_reeve("run", "--driver", DRIVER, "--image", image, "--", "no-such-command")
            assert ended.stderr.count("not found") == 1, ended.stderr

    def test_user_and_rights(self):
        (self.work / "of-team").write_text("readable\n")
        (self.work / "of-root").write_text("secret\n")
        os.chown(self.work / "of-team", 0, TEAM)
        for name in ["of-team", "of-root"]:
            (self.work / name).chmod(0o640)
        self.submit(
            "id -u; id -g; grep -E '^(CapPrm|CapEff|NoNewPrivs)' /proc/self/status | cut -f 2; cat of-team of-root;"
            f"ls {HOME}/.docker; echo changed >/etc/image-name; cat /etc/image-name; touch made;"
            'mkdir "$HOME/.cache" && mktemp >/dev/null && echo "$TMPDIR"'
        )
        self.expect_output(f"{UID}\n{GID}\n{0:016}\n{0:016}\n1\nreadable\nbusybox\n/tmp\n")
        made = (self.work / "made").stat()
        assert (made.st_uid, made.st_gid) == (UID, GID)

    @shared_code
    def test_mounts(self):
        for name in ["a, b", "results"]:
            (self.work / name).mkdir()
            os.chown(self.work / name, UID, GID)
        (self.work / "a, b/file").write_text("content\n")
        mounts = ["--mount", f"{self.work}/a, b:/data/in:ro", "--mount", f"{self.work}/results:/mnt/out"]
        self.submit("cp /data/in/file /mnt/out; touch /data/in/new || echo protected", *mounts)
        self.expect_output("protected\n")
        assert (self.work / "results/file").read_text() == "content\n"

    @shared_code
    def test_mounts_that_are_missing_or_closed(self):
        closed = self.work / "closed"
        (closed / "open").mkdir(parents=True)
        closed.chmod(0o700)
        for job, source in [("missing-mount", f"{self.work}/missing"), ("closed-mount", f"{closed}/open")]:
            self.submit("touch started", "--mount", f"{source}:/data", job=job)
            task = self.expect(job, state="failed")
            assert source in f"{task['message']} {task['stderrTail']}"
        assert not ((self.work / "started").exists() or (self.work / "missing").exists())

    @needs_reasons
    def test_mounts_that_do_not_fit_the_image(self):
        (self.work / "file").touch()
        mounts = {"file-on-directory": (self.work / "file", "/etc"), "directory-on-file": (self.work, "/etc/image-name")}
        for job, (source, target) in mounts.items():
            self.submit("true", "--mount", f"{source}:{target}", job=job)
        for job, (source, target) in mounts.items():
            message = self.expect(job, reason="could-not-start")["message"]
            assert f"cannot mount {source} at {target}: a file can only replace a file" in message

    @shared_code
    def test_network(self):
        script = f"wget -q -O - http://127.0.0.1:{public.server_port}/v2/ || echo unreachable"
        self.submit(script)
        self.submit(script, "--network", "none", job="no-network")
        self.expect_output("{}")
        self.expect_output("unreachable\n", "no-network")


class TestEntering(TaskTest):
    @needs_reasons
    def test_exec_equals_the_task(self):
        facts = (
            "grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp|Umask|Cpus_allowed)' /proc/self/status; ls /proc/self/fd; pwd;"
            "cat /etc/image-name /proc/self/cgroup; for each in /proc/self/ns/*; do readlink $each; done; env | grep -v ^SHLVL | sort"
        )
        self.submit(f"({facts}) >facts; {PAUSE}", "--memory", "64MiB", "--network", "none")
        self.await_file()
        self.node_of_task()
        assert cluster.reeve("exec", self.job, "--", "sh", "-c", facts) == (self.work / "facts").read_text()
        guest = self.start("reeve", "exec", self.job, "--", "sh", "-c", "echo ready; sleep 1000")
        assert guest.stdout.readline() == "ready\n"
        (self.work / "continue").touch()
        assert self.finish(guest).returncode == 125
        self.expect_output("")

    @needs_reasons
    def test_terminal(self):
        command = ["reeve", "run", "--pty", "--id", self.job, "--driver", DRIVER, "--image", image, "--", "sh"]
        terminal = Terminal(*command, cwd=self.work, env=dict(os.environ, HOME=HOME), **AS_USER)
        assert terminal.ask("test -t 0 && cat /etc/image-name </dev/tty") == "busybox"
        terminal.type("exit 3\n")
        assert terminal.finish() == 3

    @only_with("example")
    def test_a_driver_without_exec_is_not_bypassed(self):
        self.submit(PAUSE)
        self.await_file()
        self.node_of_task()
        ended = self.try_reeve("exec", self.job, "--", "echo", "on the node")
        assert (ended.returncode, ended.stdout) == (3, "") and "lacks the command exec" in ended.stderr, ended


@pytest.mark.long
class TestOrdinaryImages(TaskTest):
    @needs_registry
    def test_directory_of_the_own_command(self):
        def image_in(name, directory):
            files = images.make_busybox(BASE / name)
            (files / directory.lstrip("/")).mkdir(parents=True, exist_ok=True)
            (files / directory.lstrip("/") / "main.sh").write_text('mktemp >/dev/null && echo "$PWD"')
            return public.push(name, files, Cmd=wrapped("sh", "main.sh"), WorkingDir=directory)[0]

        cases = {
            "sandbox": (["--sandbox"], image, "its own command in /usr/local"),
            "named": (["--directory", "."], image, f"its own command in {self.work}"),
            "in-tmp": ([], image_in("in-tmp", "/tmp/app"), "/tmp/app"),
            "same-path": ([], image_in("same-path", str(self.work)), self.work),
            "none": ([], public.push("none", root, Cmd=wrapped("pwd"))[0], self.work),
        }
        for job, (options, name, _) in cases.items():
            self.submit(None, *options, using=name, job=job)
        for job, (_, _, output) in cases.items():
            self.expect_output(f"{output}\n", job)
        self.submit(None, "--stdout", "log")
        self.expect(state="completed")
        assert (self.work / "log").read_text() == "its own command in /usr/local\n"

    def test_directory_only_in_the_image(self):
        self.submit("pwd; ls", "--directory", "/of-image")
        self.submit("true", "--directory", "/nowhere", job="nowhere")
        self.expect_output("/of-image\nfile\n")
        task = self.expect("nowhere", state="failed")
        assert "/nowhere" in f"{task['message']} {task['stderrTail']}"

    @needs_reasons
    def test_name_and_home_of_the_user(self):
        bare = images.make_busybox(BASE / "bare")
        for name in ["passwd", "group"]:
            (bare / "etc" / name).unlink()
        script = 'whoami; id -gn; id -u root; mkdir ~/.cache && grep -c ":$HOME:" /etc/passwd'
        self.submit(f"{script}; id -u of-image")
        self.submit(script, using=public.push("bare", bare, Env=["PATH=/bin", "HOME=/root"])[0], job="bare")
        self.submit('echo "$HOME"', "--directory", HOME, job="at-home")
        self.expect_output(f"{USER}\n{USER}\n0\n1\n77\n")
        self.expect_output(f"{USER}\n{USER}\n0\n1\n", "bare")
        self.expect_output(f"{HOME}\n", "at-home")

    @only_with("bubblewrap")
    def test_account_files_that_never_end(self):
        pipe, huge = images.make_busybox(BASE / "pipe"), images.make_busybox(BASE / "huge")
        (pipe / "etc/passwd").unlink()
        os.mkfifo(pipe / "etc/passwd")
        os.truncate(huge / "etc/group", 100 * MIB)
        self.submit("whoami", using=str(pipe))
        self.submit("true", using=str(huge), job="huge")
        assert "/etc/group has more than 16 MiB" in self.expect("huge", state="failed")["message"]
        self.expect_output(f"{USER}\n")

    def test_usage(self):
        # The sandbox's /run is in memory.
        disk = Path(os.environ["TMPDIR"], "disk")
        disk.mkdir()
        os.chown(disk, UID, GID)
        os.mkfifo(self.work / "barrier")
        os.chown(self.work / "barrier", UID, GID)
        load = (
            "dd if=/dev/zero of=/disk/file bs=1M count=40 oflag=direct; dd if=/disk/file of=/dev/null bs=1M count=20 iflag=direct;"
            "sh -c 'ulimit -t 3; while :; do :; done';"
            'for each in 1 2; do dd if=/dev/zero bs=100M count=1 | sleep 1000 & readers="$readers $!"; done;'
            # Readers that are left with unread input would fail the task.
            "touch started; read -r line <barrier; kill $readers; wait"
        )
        self.submit(load, "--mount", f"{disk}:/disk", "--memory", "1GiB")
        self.await_file()
        # `ulimit` counts ticks, which exceed the exact CPU time on a busy machine.
        totals = {"cpuSeconds": (2.5, 5), "memoryPeak": (200 * MIB, 270 * MIB)}
        totals.update(writeBytes=(40 * MIB, 42 * MIB), readBytes=(20 * MIB, 22 * MIB))
        count = 7 if IS_WRAPPED else 5
        current = {"memoryUsed": totals["memoryPeak"], "processes": (count, count), "cpusUsed": (0, 0.1)}

        def wrong(task, bounds):
            return {name: task[name] for name, (low, high) in bounds.items() if task[name] is None or not low <= task[name] <= high}

        wait_for(lambda: f"other values than {wrong(self.show(), totals | current)}", lambda: not wrong(self.show(), totals | current))
        (self.work / "barrier").write_text("\n")
        assert not wrong(self.expect(state="completed"), totals)


@pytest.mark.long
class TestScratchSpace(TaskTest):
    def fill(self, places, **options):
        for job, place in places.items():
            self.submit(f"head -c 30000000 /dev/zero >{place}/file && sleep 1000", "--disk", "20MiB", job=job, **options)
        for job in places:
            self.expect(job, reason="out-of-disk")

    def test_temporary_files_count(self):
        self.fill({"tmp": "/tmp", "var-tmp": "/var/tmp", "home": "$HOME"})

    @only_with(*WITH_DAEMON)
    def test_layer_and_volumes_count(self):
        files = images.make_busybox(BASE / "writable")
        for name in ["layer", "volume"]:
            (files / name).mkdir()
            (files / name / "of-image").touch()
            (files / name).chmod(0o777)
        name, _ = public.push("writable", files, Volumes={"/volume": {}})
        self.fill({"layer": "/layer", "volume": "/volume"}, using=name)
        self.submit("head -c 30000000 /dev/zero >/layer/file", "--disk", "20MiB", using=name)
        self.expect(reason="out-of-disk")

    def test_shared_memory_is_private(self, request):
        of_node, of_task = (Path(f"/dev/shm/{Path(os.environ['TMPDIR']).name}-{name}") for name in ["node", "task"])
        of_node.touch()
        request.addfinalizer(of_node.unlink)
        script = f"ls /dev/shm; head -c 100000000 /dev/zero >{of_task}"
        for job in [self.job, "second"]:
            self.submit(script, job=job)
            self.expect_output("", job)
        assert not of_task.exists()


class TestLimits(TaskTest):
    def test_out_of_memory(self):
        if HAS_ROOT and not any(list(group.glob("memory.*")) for group in groups):
            pytest.skip("this machine can't limit memory")
        # Without control groups, the agent needs time to notice it.
        self.submit(f"dd if=/dev/zero of=/dev/null bs=600M count={1 if HAS_ROOT else 1000}", "--memory", "128MiB")
        self.expect(reason="out-of-memory")

    def test_time_limit(self):
        self.submit("sleep 1000", "--time", "1s", "--grace", "1s")
        self.expect(reason="timed-out")

    @shared_code
    def test_cancel_waits_for_the_handler(self):
        self.submit("trap 'sleep 0.3; touch saved; exit 3' TERM; " + PAUSE, "--grace", "100s")
        self.await_file()
        self.try_reeve("cancel", self.job)
        self.expect(state="cancelled", exitCode=code_after_stop(3))
        assert (self.work / "saved").exists()

    @shared_code
    def test_cancel_waits_for_a_wrapped_program(self):
        program = f"trap 'sleep 0.3; echo saved; exit' TERM; {PAUSE}"
        self.submit(["sh", "-c", 'setsid sh -c "$0"; :', program], "--grace", "100s")
        self.await_file()
        self.try_reeve("cancel", self.job)
        self.expect(state="cancelled", exitCode=143, stdoutTail="saved\n")

    @shared_code
    def test_warning_spares_wrapper_and_child(self):
        program = f"({PAUSE}; echo survived) & trap 'touch continue' USR1; {PAUSE}; wait"
        warnings = ["--checkpoint", "state", "--checkpoint-every", "1s", "--checkpoint-warn", "USR1@500ms"]
        self.submit(["sh", "-c", 'sh -c "$0"; :', program], *warnings)
        self.expect_output("survived\n")

    @shared_code
    def test_a_signal_reaches_the_command_and_a_cancel_ends_a_pause(self):
        self.submit(f"trap 'echo got' WINCH; trap 'exit 3' TERM; ({PAUSE}) & wait; wait; wait", "--grace", "100s")
        self.await_file()
        wait_for("the report of the start", lambda: self.show()["phase"] == "running")

        def signal_and_expect(output):
            self.try_reeve("signal", "WINCH", self.job, "--to", "all" if IS_WRAPPED else "command")
            wait_for("the signal", lambda: self.try_reeve("logs", self.job).stdout == output)

        signal_and_expect("got\n")
        shells = lambda: [each.pid for each in processes() if each.user == UID and each.words[:1] == ["sh"]]
        states = lambda: {state[0] for state in cluster.run("ps", "-ostat=", *map(str, shells())).stdout.split()}

        def pause():
            cluster.reeve("signal", "STOP", self.job, "--to", "all")
            # A shell stays in the state D if its child is stopped during vfork.
            wait_for("the pause", lambda: states() - {"D"} == {"T"})

        pause()
        cluster.reeve("signal", "CONT", self.job, "--to", "all")
        wait_for("the end of the pause", lambda: "T" not in states())
        signal_and_expect("got\ngot\n")
        pause()
        self.try_reeve("cancel", self.job)
        self.expect(state="cancelled", exitCode=code_after_stop(3))

    # With the other drivers, the command already leads its process group.
    @only_with("bubblewrap", "charliecloud", "apptainer")
    @shared_code
    def test_signals_reach_a_command_in_its_own_process_group(self):
        self.submit(["setsid", "sh", "-c", "trap 'exit 3' TERM; " + PAUSE], "--grace", "100s")
        self.await_file()
        self.try_reeve("cancel", self.job)
        self.expect(state="cancelled", exitCode=code_after_stop(3))

    def test_cancel_with_sigterm_ignored(self):
        self.submit("trap '' TERM; setsid sleep 1000 & " + PAUSE, "--grace", "300ms")
        self.await_file()
        self.try_reeve("cancel", self.job)
        self.expect(state="cancelled", signal=signal.SIGKILL)

    def test_thirty_at_once(self):
        self.run_at_once(30)

    @pytest.mark.long
    def test_hundred_at_once(self):
        self.run_at_once(100)

    def run_at_once(self, count):
        barrier = self.work / "barrier"
        os.mkfifo(barrier)
        os.chown(barrier, UID, GID)
        with open(barrier, "r+b", buffering=0) as pipe:
            script = "touch started-$REEVE_ARRAY_INDEX; dd if=barrier bs=1 count=1"
            self.submit(script, "--array", f"1-{count}", "--cpus", "0.02")
            for index in range(1, count + 1):
                self.await_file(f"started-{index}")
            pipe.write(b"." * count)
            self.output(self.start("reeve", "wait", self.job))


class TestFaults(TaskTest):
    def test_agent_killed(self, request):
        self.submit(f"echo before; {PAUSE}; echo after; exit 5")
        self.await_file()
        node = self.node_of_task()
        self.kill(lambda words: words[1:2] == ["agent"] and node in words)
        # The restarted agent cleans up unknown attempts. It has done so when it runs the next task.
        cluster.reeve("nodes", "drain", other := {"node-0": "node-1", "node-1": "node-0"}[node])
        request.addfinalizer(lambda: cluster.reeve("nodes", "resume", other))
        self.submit("true", "--allow-pending", job="after-restart")
        self.expect("after-restart", state="completed")
        (self.work / "continue").touch()
        self.expect(exitCode=5, attempts=1, stdoutTail="before\nafter\n")

    @shared_code
    def test_driver_killed(self):
        self.submit(PAUSE)
        self.await_file()
        self.kill(lambda words: words[1:3] == [DRIVER, "run"] if PULLS else words == wrapped("sh", "-c", PAUSE))
        self.expect(reason="signal", signal=signal.SIGKILL)

    @only_with(*WITH_DAEMON)
    def test_engine_killed_and_restarted(self):
        # The output is larger than a pipe, so the task would block if it passed through the engine.
        self.submit(f"{PAUSE}; seq 100000; touch written; until [ -e end ]; do sleep 0.05; done; exit 5")
        self.await_file()
        daemon.kill()
        try:
            (self.work / "continue").touch()
            self.await_file("written")
        finally:
            daemon.start()
            wait_for_driver()
        (self.work / "end").touch()
        self.expect(exitCode=5, attempts=1)
        assert len(self.try_reeve("logs", "--stdout", self.job).stdout.split()) == 100000

    # The other engines have no process next to the command.
    @only_with("bubblewrap", "apptainer")
    def test_engine_process_killed(self):
        self.submit(PAUSE)
        self.await_file()
        self.kill(lambda words: words[0].endswith("/bwrap") or words[0].startswith("Apptainer runtime parent"))
        if DRIVER == "bubblewrap":
            (self.work / "continue").touch()
            self.expect(state="completed")
        else:
            self.expect(reason="driver-failed")

    @needs_registry
    @shared_code
    def test_secret_reaches_no_file_and_no_command_line(self):
        value = os.urandom(16).hex()
        self.try_reeve("secret", "set", "KEY", input=value)
        self.submit(f'{PAUSE}; echo "$KEY"', "--secret", "KEY")
        self.await_file()
        assert cluster.run("grep", "-rlF", "--devices=skip", value, "data").stdout == ""
        assert not [each for each in processes() if value in str(each.words)]
        (self.work / "continue").touch()
        self.expect_output(f"{value}\n")

    def test_checkpoint_and_resume_on_another_node(self, request):
        script = (
            'if cat "$REEVE_CHECKPOINT/step"; then exit; fi; echo "from $REEVE_NODE" >"$REEVE_CHECKPOINT/step";'
            f"reeve task checkpoint || exit; {PAUSE}"
        )
        self.submit(script, "--checkpoint", "state", "--directory", ".", "--grace", "1s")
        self.await_file()
        first = self.node_of_task()
        cluster.reeve("nodes", "drain", first)
        request.addfinalizer(lambda: cluster.reeve("nodes", "resume", first))
        self.expect_output(f"from {first}\n")
        assert self.result()["node"] != first


class TestImages(TaskTest):
    @shared_code
    def test_missing_image(self):
        for job, name in [(self.job, image.replace("busybox", "missing")), ("no-registry", "localhost:1/busybox:1")]:
            self.submit("true", using=name, job=job)
            task = self.expect(job, reason="image-missing")
            assert name.removesuffix(":1") in task["message"]

    @usually_with("bubblewrap", "example")
    def test_image_without_a_driver(self):
        assert self.try_reeve("run", "--image", image, "--", *wrapped("cat", "/etc/image-name")).stdout == "busybox\n"
        if not PULLS:
            ended = self.try_reeve("submit", "--image", "python:3.13", "--", "true")
            assert ended.returncode == 3, "no driver can pull, so the job must be rejected"

    @needs_registry
    def test_command_and_variables_of_the_image(self):
        self.submit(None)
        self.submit('echo "$FROM_IMAGE $LANG"', job="image-variable")
        self.submit('echo "$FROM_IMAGE"', "--env", "FROM_IMAGE=mine", job="own-variable")
        self.expect_output("its own command in /usr/local\n")
        self.expect_output("two words C.UTF-8\n", "image-variable")
        self.expect_output("mine\n", "own-variable")
        assert digest in json.dumps(self.result())

    @needs_registry
    @shared_code
    def test_variables_of_the_image_precede_inherited_ones(self):
        command = ["reeve", "run", "--env-all", "--driver", DRIVER, "--image", image, "--"]
        command += wrapped("sh", "-c", "echo $FROM_IMAGE $OTHER")
        assert self.output(self.start(*command, FROM_IMAGE="inherited", OTHER="kept")) == "two words kept\n"

    @needs_registry
    @shared_code
    def test_no_command_in_the_image(self):
        self.submit(None, using=public.push("silent", root)[0])
        assert "command" in self.expect(state="failed")["message"]

    @needs_registry
    @usually_with("bubblewrap")
    def test_pull_policies(self):
        name, _ = public.push("moving", root, Cmd=["echo", "old"])
        self.submit(None, "--pull", "never", using=name, job="never")
        self.expect("never", reason="image-missing")
        self.submit(None, using=name, job="first")
        self.expect_output("old\n", "first")
        public.push("moving", root, Cmd=["echo", "new"])
        self.submit(None, "--pull", "always", using=name)
        self.expect_output("new\n")

    @needs_registry
    @usually_with("bubblewrap")
    def test_password_of_the_user(self):
        name, _ = private.push("private", root)
        ended = subprocess.run(["reeve", "run", "-n", "--driver", DRIVER, "--image", name, "--", "true"], capture_output=True)
        assert ended.returncode == (125 if HAS_ROOT else 0), "root has no password, unless the user's agent runs its task"
        self.submit("echo allowed", using=name)
        self.expect_output("allowed\n")
        # Both nodes have the same engine.
        for node in ["node-0", "node-1"] if HAS_DAEMON and HAS_ROOT else []:
            ended = cluster.try_reeve("run", "--constraint", f"node={node}", "--driver", DRIVER, "--image", name, "--", "true")
            assert ended.returncode == 125 and "must confirm your access" in ended.stderr, ended.stderr

    @needs_cache
    @usually_with("bubblewrap")
    @pytest.mark.without_cluster
    def test_parallel_fetches_share_one_download(self):
        name, expected = public.push("parallel", root)
        cache = {"REEVE_DRIVER_CACHE": str(self.work), "REEVE_DRIVER_ATTEMPT": "direct"}
        fetches = [self.start("reeve-driver", DRIVER, "fetch", name, **cache) for _ in range(8)]
        lines = [self.output(fetch).split() for fetch in fetches]
        assert {line[0] for line in lines} == {expected}
        assert (sum("new" in line for line in lines), public.downloads["parallel"]) == (1, 1)

        task = self.start("reeve-driver", DRIVER, "run", name, "sh", "-c", "echo; cat", stdin=subprocess.PIPE, **cache)
        task.stdout.readline()
        assert "a task uses" in self.finish(self.start("reeve-driver", DRIVER, "remove", name, **cache)).stderr
        self.output(task)
        self.output(self.start("reeve-driver", DRIVER, "remove", name, **cache))
        assert list(self.work.glob("*/images/*")) == []

    @needs_cache
    @usually_with("bubblewrap")
    def test_directory_as_image(self):
        self.submit("cat /etc/image-name /bin/new/image-name", "--mount", f"{root}/etc:/bin/new:ro", using=str(root))
        self.expect_output("busybox\nbusybox\n")

    # Only Apptainer takes these files.
    @only_with("apptainer")
    @pytest.mark.long
    def test_sif_file_as_image(self):
        output_of("apptainer", "--silent", "build", self.work / "image.sif", f"docker://{image}")
        self.submit(None, using=f"{self.work}/image.sif")
        self.expect_output("its own command in /usr/local\n")

    # The other drivers need an image.
    @only_with("bubblewrap")
    @pytest.mark.needs(images.PYTHON)
    def test_no_image(self):
        script = "ls /run/tests/work; python3 -c 'print(6 * 7)'; touch /var/new || echo protected"
        ended = self.try_reeve("run", "--driver", DRIVER, "--", *wrapped("sh", "-c", f"{script}; mkdir ~/.cache && whoami"))
        assert ended.stdout == f"{self.job}\n42\nprotected\n{USER}\n", ended.stderr

    @needs_registry
    @usually_with("bubblewrap")
    @pytest.mark.needs(images.PYTHON)
    def test_python_example(self):
        name, _ = public.push("python", images.make_python(BASE / "python"))
        output = self.output(self.start(f"{BASE}/examples/containers/run", name, DRIVER))
        assert "78498 primes below 1000000" in output
