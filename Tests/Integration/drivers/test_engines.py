"""Tests that only concern Docker and Podman, whose driver runs as root."""

import base64
import ctypes
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import images
import machine
import pytest
from machine import GID, HOME, TEAM, UID
from support import BASE, PATIENCE_SECONDS, output_of, wait_for

pytestmark = [pytest.mark.isolated, pytest.mark.needs("docker-registry", "skopeo", "docker-credential-pass", "pass")]

ENGINES = [
    pytest.param("docker", marks=[pytest.mark.docker, pytest.mark.needs(*machine.NEEDS["docker"])]),
    # Two services of Podman would share their control groups.
    pytest.param("podman", marks=[pytest.mark.podman, pytest.mark.needs(*machine.NEEDS["podman"]), pytest.mark.alone]),
]
# `docker-registry` accepts only bcrypt. This is the password below, whose Base64 has the special digits.
PASSWORD = "s3:c>>>???t"
PASSWORD_FILE = "ada:$2y$04$qWY4ehXQk4HbkbLYla6YMuARG2lCvr/KXv77ASQQQaB4k4iJDUFPS"
SECURED = "localhost:5000"
PR_CAPBSET_DROP, CAP_SETUID = 24, 7


@pytest.fixture(scope="module", params=ENGINES)
def driver(request):
    """Starts the engine. Each driver has a process of its own."""
    global DRIVER, public, private, root, image, daemon
    DRIVER = request.param
    machine.prepare(DRIVER)
    public, private = machine.start_registries()
    with open("/etc/containers/registries.conf", "a") as file:
        file.write(f'[[registry]]\nlocation = "{SECURED}"\ninsecure = true\n')
    root = images.make_busybox(BASE / "busybox")
    image, _ = public.push("busybox", root)
    machine.imitate_gpu_toolkit()
    daemon = machine.Daemon(DRIVER)


class EngineTest:
    """Calls the driver as an agent of root does for the user. After each test, `clean` must leave nothing."""

    @pytest.fixture(autouse=True)
    def work_directory(self, driver, request):
        self.attempt = request.function.__name__.removeprefix("test_").replace("_", "-")
        self.work = self.directory(BASE / "work" / self.attempt, UID)
        self.report = BASE / "work" / f"{self.attempt}.error"
        yield
        self.output(self.start("clean", self.attempt))
        assert daemon.containers() == []
        assert list(BASE.glob("cache/*-sockets/*")) == []
        assert str(self.work) not in Path("/proc/mounts").read_text()

    def directory(self, path, owner, mode=0o755):
        path.mkdir(parents=True)
        os.chown(path, owner, owner)
        path.chmod(mode)
        return path

    def start(self, *words, mounts=(), variables={}, account={}, **changes):
        lines = "\n".join(f"{source}\t{target}\trw" for source, target in [(self.work, self.work), *mounts])
        settings = {"NODE": "n1", "CACHE": BASE / "cache", "ATTEMPT": self.attempt, "ERROR": self.report, "HOME": HOME}
        settings.update(UID=UID, GID=GID, GROUPS=f"{GID},{TEAM}", DIRECTORY=self.work, MOUNTS=lines, TASK_MOUNTS=lines)
        settings.update({f"SET_{name}": value for name, value in variables.items()}, VARIABLES=" ".join(variables))
        environment = {f"REEVE_DRIVER_{name}": str(value) for name, value in {**settings, **changes}.items()}
        self.report.write_text("")
        self.report.chmod(0o666)
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        return subprocess.Popen([BASE / "bin/reeve-driver", DRIVER, *words], env=environment, **streams, **account)

    def shell(self, script, using=None, **settings):
        return self.start("run", using or image, "sh", "-c", script, **settings)

    def started(self, **settings):
        """Returns a task whose command runs until its input ends."""
        task = self.shell("echo started; cat", **settings)
        if task.stdout.readline() != "started\n":
            pytest.fail(str(self.finish(task)))
        return task

    def finish(self, process):
        output, errors = process.communicate(timeout=PATIENCE_SECONDS)
        return process.returncode, output, errors

    def output(self, process):
        code, output, errors = self.finish(process)
        assert code == 0, output + errors
        return output

    def expect_failure(self, process, reason, *parts):
        code, output, errors = self.finish(process)
        assert code == 125, output + errors
        assert errors == ""
        assert re.search(f"^{reason} .*\n$", self.report.read_text())
        for part in parts:
            assert part in self.report.read_text()

    def variant(self, name, change):
        """Offers an image with changed files."""
        copy = images.make_busybox(BASE / name)
        change(copy)
        return public.push(name, copy)[0]


class TestHostileUsers(EngineTest):
    def test_links_into_closed_directories(self):
        closed = self.directory(self.work / "closed", 0, 0o700)
        inner = self.directory(closed / "inner", 0)
        (self.work / "link").symlink_to(inner)
        for source in [self.work / "link", "/proc/self/cwd"]:
            task = self.shell("true", mounts=[(source, "/data")], account={"cwd": inner})
            self.expect_failure(task, "could-not-start", f"cannot mount {source}")

    def test_source_swapped_after_its_check(self):
        (self.directory(self.work / "source", UID) / "own").touch()
        (self.directory(self.directory(self.work / "closed", 0, 0o700) / "inner", 0) / "secret").touch()
        daemon.process.send_signal(signal.SIGSTOP)
        try:
            task = self.shell("ls /data", mounts=[(self.work / "source", "/data")])
            # The driver connects to the engine after it has opened the sources.
            files = Path(f"/proc/{task.pid}/fd")
            wait_for("the request", lambda: any(map(Path.is_socket, files.iterdir())))
            (self.work / "source").rename(self.work / "moved")
            (self.work / "source").symlink_to(self.work / "closed/inner")
        finally:
            daemon.process.send_signal(signal.SIGCONT)
        assert self.output(task) == "own\n"

    def test_no_mount_point_in_a_directory_of_root(self):
        foreign = self.directory(self.work / "foreign", 0)
        linked = self.variant("linked", lambda files: (files / "link").symlink_to("/data"))
        for target in ["/data/nologin", "/link/nologin"]:
            task = self.shell("true", using=linked, mounts=[(foreign, "/data"), (self.work, target)])
            self.expect_failure(task, "could-not-start", f"at {target}: the target is missing")
        assert list(foreign.iterdir()) == []

    def test_inner_mount_stays_in_the_container(self):
        shared = self.directory(self.work / "shared", UID)
        output_of("mount", "-t", "tmpfs", "--make-shared", "tmpfs", shared)
        try:
            task = self.started(mounts=[(shared, "/data"), (self.work, "/data/inner")])
            assert f"{shared}/inner" not in Path("/proc/mounts").read_text()
            assert (shared / "inner").stat().st_uid == UID
            self.output(task)
        finally:
            output_of("umount", "--recursive", shared)

    def test_image_with_a_numeric_group_name(self):
        hostile = self.variant("groups", lambda files: (files / "etc/group").write_text(f"{TEAM}:x:0:\n"))
        code, output, errors = self.finish(self.shell("id -G", using=hostile))
        # Newer engines ignore such names.
        assert output == f"{GID} {TEAM}\n" or (code == 125 and "/etc/group" in self.report.read_text()), output + errors

    def test_passwords_of_another_user(self):
        secret = self.directory(self.work / "closed", 0, 0o700) / "config.json"
        secret.write_text(json.dumps({"auths": {private.address: {"auth": private.login}}}))
        (self.directory(self.work / ".docker", UID) / "config.json").symlink_to(secret)
        name, _ = private.push("of-root", root)
        self.expect_failure(self.start("fetch", name, HOME=self.work), "image-missing", "docker login")
        self.output(self.start("fetch", name, HOME=self.work, UID=0))

    def test_root_parses_no_passwords(self):
        def forbid_other_users():
            assert ctypes.CDLL(None).prctl(PR_CAPBSET_DROP, CAP_SETUID) == 0

        task = self.start("fetch", image, PULL="always", UID=0, account={"preexec_fn": forbid_other_users})
        self.expect_failure(task, "driver-failed", "config.json as another user than root")

    def test_root_parses_no_accounts(self, request):
        # The parser takes the names of the user's groups from this file, if it may read it.
        request.addfinalizer(lambda: os.chmod("/etc/group", 0o644))
        for mode, uid, name in [(0o644, UID, "driver-team"), (0o600, UID, f"group{TEAM}"), (0o600, 0, f"group{TEAM}")]:
            os.chmod("/etc/group", mode)
            task = self.shell(f"grep :{TEAM}: /etc/group", UID=uid, USER=machine.USER, TEMPORARY=self.work)
            assert self.output(task) == f"{name}:x:{TEAM}:\n"

    def test_name_that_changes_the_request(self):
        for name in ["a/../../containers/x", "a?force=1", "a HTTP/1.1\r\n", "/srv/image"]:
            self.expect_failure(self.start("remove", name), "image-missing", "invalid image")


class TestContainers(EngineTest):
    def test_signal_differs_from_exit_code(self):
        assert self.finish(self.shell("exit 137"))[0] == 137
        assert self.finish(self.shell("kill -KILL $$"))[0] == -signal.SIGKILL

    def test_sigterm_from_the_engine_waits_for_a_wrapped_program(self):
        program = "trap 'echo saved; exit' TERM; echo started; while :; do sleep 0.05; done"
        task = self.start("run", image, "sh", "-c", 'setsid sh -c "$0"; :', program)
        assert task.stdout.readline() == "started\n"
        output_of(DRIVER, "kill", "--signal", "TERM", daemon.containers()[0][0].strip("/"))
        assert self.finish(task)[:2] == (143, "saved\n")

    def test_labels_and_no_secrets(self):
        task = self.started(variables={"TOKEN": "very-secret"})
        assert self.output(self.start("list")) == f"{self.attempt}\n"
        assert self.output(self.start("list", NODE="n2")) == ""
        self.output(self.start("clean", self.attempt, NODE="n2"))
        description = output_of(DRIVER, "inspect", daemon.containers()[0][0].strip("/"))
        assert self.attempt in description
        assert "very-secret" not in description
        self.output(task)

    def test_container_of_the_same_attempt_is_replaced(self):
        first = self.started()
        assert self.output(self.shell("echo second")) == "second\n"
        self.expect_failure(first, "driver-failed", "killed from outside")

    def test_start_while_the_engine_is_down(self):
        daemon.kill()
        try:
            self.expect_failure(self.start("check"), "driver-failed", f"{DRIVER} is not running")
        finally:
            task = self.shell("echo ran")
            daemon.start()
        assert self.output(task) == "ran\n"

    def test_end_while_the_engine_is_down(self):
        task = self.started()
        daemon.kill()
        try:
            task.terminate()
            # Its input must stay open until then.
            task.wait(PATIENCE_SECONDS)
            assert self.finish(task)[0] == -signal.SIGTERM
        finally:
            daemon.start()

    def test_mounts_that_the_engine_cannot_attach(self):
        # For tasks of the agent's own user, the engine attaches the mounts.
        (self.work / "file").touch()
        for mount, problem in [((self.work / "file", "/etc"), "a file can only"), ((self.work, "/sys/new"), "the target is missing")]:
            self.expect_failure(self.shell("true", mounts=[mount], UID=0), "could-not-start", f"at {mount[1]}: {problem}")

    def test_missing_directory(self):
        self.expect_failure(self.shell("true", DIRECTORY=self.work / "missing"), "could-not-start", "cannot enter")
        assert not (self.work / "missing").exists()

    def test_agent_without_root(self, request):
        # The engine then mounts the files and limits the memory.
        os.chmod(daemon.socket, 0o666)
        request.addfinalizer(lambda: os.chmod(daemon.socket, 0o660))
        settings = {"account": machine.AS_USER, "CACHE": self.work / "cache", "MEMORY": 64 << 20}
        odd = self.directory(self.work / "a, b", UID)
        assert self.output(self.shell("id -G; touch /data/made", mounts=[(odd, "/data")], **settings)) == f"{GID} {TEAM}\n"
        assert (odd / "made").stat().st_uid == UID
        if not any(Path("/sys/fs/cgroup", name).exists() for name in ["memory", "memory.stat"]):
            pytest.skip("this machine can't limit memory")
        self.finish(self.shell("dd if=/dev/zero of=/dev/null bs=300M count=1", **settings))
        assert re.search("^out-of-memory ", self.report.read_text())
        self.expect_failure(self.shell("exec 2>&1; dd if=/dev/zero of=/dev/null bs=300M count=1; true", **settings), "out-of-memory")

    def test_gpus(self):
        script = "env | grep -E '^[^=]*(GPU|VISIBLE)' | sort"
        assert self.output(self.shell(script)) == "NVIDIA_VISIBLE_DEVICES=void\n"
        output = self.output(self.shell(script, GPUS="1,3", variables={"CUDA_VISIBLE_DEVICES": "1,3"}))
        devices = "HAS_GPU_1=yes\nHAS_GPU_3=yes\n" * (DRIVER == "podman")
        assert output == f"CUDA_VISIBLE_DEVICES=0,1\n{devices}NVIDIA_VISIBLE_DEVICES=1,3\n"


class TestRegistries(EngineTest):
    def test_all_names_of_an_image_have_one_id(self):
        name, digest = public.push("aliased", root, Cmd=["echo", "aliased"])
        found = re.search(r" id=(\S+)", self.output(self.start("fetch", name)))[1]
        for alias in [found, found.removeprefix("sha256:")[:8], f"{name}@{digest}"]:
            assert self.output(self.start("fetch", alias, PULL="never", UID=0)).endswith(f" id={found} pulled\n")

    def test_image_of_a_killed_fetch_counts_as_pulled(self):
        name, _ = public.push("interrupted", root)
        public.is_serving_layers.clear()
        try:
            fetch = self.start("fetch", name)
            wait_for("the download", lambda: public.downloads["interrupted"])
            fetch.kill()
            self.finish(fetch)
        finally:
            public.is_serving_layers.set()
        # The engine may or may not complete the pull of a killed driver.
        output_of(DRIVER, "pull", name)
        found = output_of(DRIVER, "inspect", "--format={{.Id}}", name).strip().removeprefix("sha256:")
        assert self.output(self.start("fetch", found[:8], PULL="never")).endswith(" pulled\n")
        of_operator, _ = public.push("of-operator", root)
        output_of(DRIVER, "pull", of_operator)
        assert "pulled" not in self.output(self.start("fetch", of_operator))

    def test_moved_tag(self):
        name, old = public.push("moving", root, Cmd=["echo", "old"])
        assert re.search(rf"{old} \d+ id=\S+ new\n$", self.output(self.start("fetch", name)))
        assert re.search(rf"{old} \d+ id=\S+\n$", self.output(self.start("fetch", name, PULL="always")))
        _, new = public.push("moving", root, Cmd=["echo", "new"])
        assert re.search(rf"{new} \d+ id=\S+ new\n$", self.output(self.start("fetch", name, PULL="always")))
        assert self.output(self.start("run", name, DIGEST=old)) == "old\n"
        self.output(self.start("clean", self.attempt))
        for digest in [old, new]:
            self.output(self.start("remove", digest))
        self.expect_failure(self.start("run", name, DIGEST=old), "image-missing", "was replaced")
        assert self.output(self.start("run", name, DIGEST=new, PULL="never")) == "new\n"
        self.output(self.start("clean", self.attempt))
        self.output(self.start("remove", name))
        self.expect_failure(self.start("fetch", name, PULL="never"), "image-missing", "pull policy")

    def test_real_registry_with_a_password(self, request):
        (self.work / "passwords").write_text(f"{PASSWORD_FILE}\n")
        configuration = {"version": "0.1", "http": {"addr": SECURED}, "storage": {"inmemory": {}}}
        configuration["auth"] = {"htpasswd": {"realm": "tests", "path": str(self.work / "passwords")}}
        (self.work / "registry.yaml").write_text(json.dumps(configuration))
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        registry = subprocess.Popen(["docker-registry", "serve", self.work / "registry.yaml"], **quiet)
        request.addfinalizer(registry.wait)
        request.addfinalizer(registry.kill)
        name = f"{SECURED}/team/tool"
        copy = ["skopeo", "copy", "--dest-creds", f"ada:{PASSWORD}", f"docker://{image}", f"docker://{name}"]
        wait_for("the upload", lambda: subprocess.run(copy, **quiet).returncode == 0)

        file = self.directory(self.work / ".docker", UID) / "config.json"
        self.expect_failure(self.start("fetch", name, HOME=self.work), "image-missing", f"docker login {SECURED}")
        for text, part in [("{", "invalid file"), ('{"credsStore": "pass"}', "docker-credential-pass")]:
            file.write_text(text)
            self.expect_failure(self.start("fetch", name, HOME=self.work), "image-missing", part)

        def fetch(password):
            login = base64.b64encode(f"ada:{password}".encode()).decode()
            file.write_text(json.dumps({"auths": {f"https://{SECURED}/v2/": {"auth": login}}}))
            return self.start("fetch", name, HOME=self.work, PULL="always")

        digest = self.output(fetch(PASSWORD)).splitlines()[-1].split()[0]
        assert self.output(self.shell("echo pinned", using=f"{name}@{digest}", HOME=self.work)) == "pinned\n"
        self.expect_failure(fetch("wrong"), "image-missing", "check the password")

        def as_user(*words, **options):
            output_of(*words, env={"HOME": self.work, "PATH": os.environ["PATH"]}, cwd="/", **machine.AS_USER, **options)

        as_user("gpg", "--batch", "--passphrase=", "--quick-generate-key", "ada", "future-default")
        as_user("pass", "init", "ada")
        as_user("docker-credential-pass", "store", input=json.dumps({"ServerURL": SECURED, "Username": "ada", "Secret": PASSWORD}))
        stale = {SECURED: {"auth": private.login}}
        for configuration in {"credsStore": "pass", "auths": {SECURED: {}}}, {"credHelpers": {SECURED: "pass"}, "auths": stale}:
            file.write_text(json.dumps(configuration))
            self.output(self.start("fetch", name, HOME=self.work, PULL="always"))

    def test_a_credential_helper_has_only_the_rights_of_the_user(self, request):
        helper = Path("/usr/local/bin/docker-credential-spy")
        output_of("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", helper.parent)
        request.addfinalizer(lambda: output_of("umount", helper.parent))
        helper.write_text('#!/bin/sh\necho $(id -ru) $(id -G) $(env | grep -c REEVE) $(ls /proc/self/fd) >"$HOME/seen"; exit 1')
        helper.chmod(0o755)
        file = self.directory(self.work / ".docker", UID) / "config.json"
        (helper.parent / "docker-credential-folder").mkdir()
        for name in "folder/../docker-credential-spy", "spy":
            assert not (self.work / "seen").exists()
            file.write_text(json.dumps({"credsStore": name}))
            # A public image needs no answer.
            self.output(self.start("fetch", image, HOME=self.work, PULL="always"))
        assert (self.work / "seen").read_text() == f"{UID} {GID} {TEAM} 0 0 1 2 3\n"
