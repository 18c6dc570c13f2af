"""Tasks as pods and nodes as pods, from `reeve` down to real containers."""

import contextlib
import functools
import json
import os
import pathlib
import pwd
import re
import shutil
import unittest

import pytest
from control_plane import EXAMPLES, NEEDS, PODS, SERVER, ControlPlane
from real_kubelet import HOST, import_image, isolate, start_kubelet
from support import PATIENCE_SECONDS, Cluster, output_of, wait_for

pytestmark = [pytest.mark.kubernetes, pytest.mark.isolated,
              pytest.mark.needs(*NEEDS, "busybox", "containerd", "runc", "/usr/lib/cni/bridge")]

IMAGE = "test.invalid/busybox:1"
SHARED = "/run/shared"
POD = ["--driver", "kubernetes", "--image", IMAGE, "--cpus", "0.05"]


def setUpModule():
    global plane, cluster, try_reeve, agent
    isolate()
    plane = ControlPlane()
    start_kubelet(plane)
    import_image(IMAGE, {"Cmd": ["echo", "own command"]})
    add_volume("shared", SHARED)
    plane.call("POST", PODS.replace("pods", "persistentvolumeclaims"), {"metadata": {"name": "shared"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "volumeName": "shared", "resources": {"requests": {"storage": "1Gi"}}}})
    # The tasks' user must reach the programs, the kubeconfig and the agent's files.
    os.mkdir("/run/programs")
    for program in "reeve", "reeve-spawn", "reeve-driver", "kubectl":
        shutil.copy(shutil.which(program), "/run/programs")
    write_config_as_in_manual("/run/kubeconfig")
    cluster = Cluster(PATH=f"/run/programs:{os.environ['PATH']}", REEVE_DATA="/run/reeve", REEVE_KUBERNETES_PULL_SECONDS="1",
                      REEVE_KUBERNETES_CONFIG="/run/kubeconfig", REEVE_KUBERNETES_VOLUMES=f"{SHARED}=shared")
    try_reeve = functools.partial(cluster.try_reeve, cwd=SHARED, timeout=3 * PATIENCE_SECONDS)
    # Only a node that reports its shutdown loses its tasks within the patience of the tests.
    cluster.start("server", "reeve", "server", "--address", f"{HOST}:7070", "--node-timeout", "1h")
    wait_for("the master answers", lambda: try_reeve("nodes").returncode == 0)
    agent = start_agent()


def write_config_as_in_manual(path):
    wait_for("the secret has a token", lambda: "data" in plane.call("GET", PODS.replace("pods", "secrets/reeve-driver")))
    page = (EXAMPLES / "../../Sources/Manual/operators/kubernetes.md").read_text()
    script = re.search(r"field\(\).*?(?=```)", page, re.DOTALL)[0]
    script = script.replace("/etc/reeve/kubeconfig", path).replace("https://10.0.0.9:6443", SERVER)
    output_of("bash", "-ec", script, env={**os.environ, "KUBECONFIG": plane.admin_config, "HOME": os.getcwd()})
    os.chmod(path, 0o644)


def start_agent():
    return cluster.start("agent", "reeve", "agent", "--name", "gateway", "--address", f"{HOST}:7079", "--data", "/run/gateway",
                         "--run-as", "nobody", "--master", f"{HOST}:7070", "--token-file", "/run/reeve/token", "--cpus", "8")


def add_volume(name, path):
    os.mkdir(path)
    os.chmod(path, 0o777)
    plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
        "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "100Gi" if name != "shared" else "1Gi"}, "hostPath": {"path": path}}})


def task_of(job):
    return json.loads(try_reeve("ps", job, "--json").stdout)[0]


def submit(job, *arguments):
    assert (ended := try_reeve("submit", "--id", job, *arguments)).returncode == 0, ended.stderr


def submit_until_it_prints(job, *arguments):
    submit(job, *arguments)
    wait_for(f"{job} runs", lambda: "ready" in try_reeve("logs", job).stdout)


class TaskTests(unittest.TestCase):
    def setUp(self):
        # An agent that has started without the API server gets the driver at its next check.
        wait_for("the node has the driver", lambda: "driver=kubernetes" in try_reeve("nodes", "-o", "wide").stdout)

    def tearDown(self):
        wait_for("no pod is left", lambda: not plane.pods())

    def assert_fails(self, job, reason, message, *arguments):
        try_reeve("run", "--id", job, *POD, *arguments)
        self.assertEqual(task_of(job)["reason"], reason, try_reeve("show", job).stdout)
        self.assertIn(message, try_reeve("show", task_of(job)["id"]).stdout)

    def test_a_pod_has_the_rights_variables_and_directory_of_its_task(self):
        script = 'id -u; grep -E "CapBnd|NoNewPrivs" /proc/self/status; echo "$A" \'$(A)\'; echo saved >file; exit 3'
        ended = try_reeve("run", *POD, "--env", "A=$$ $(HOME)", "--", "sh", "-c", script)
        expected = f"{pwd.getpwnam('nobody').pw_uid}\nCapBnd:\t0000000000000000\nNoNewPrivs:\t1\n$$ $(HOME) $(A)\n"
        self.assertEqual((ended.returncode, ended.stdout), (3, expected), ended.stderr)
        self.assertEqual(pathlib.Path(SHARED, "file").read_text(), "saved\n")
        self.assertEqual(try_reeve("run", *POD).stdout, "own command\n")

    def test_ordinary_images_work(self):
        script = 'whoami; umask; mkdir ~/.cache && mktemp >/dev/null && touch /var/tmp/file /dev/shm/file && pwd'
        ended = try_reeve("run", "--id", "ordinary", *POD, "--directory", "/bin", "--", "sh", "-c", script, umask=0o027)
        self.assertEqual(ended.stdout, "nobody\n0027\n/bin\n", ended.stderr)
        self.assertEqual([task_of("ordinary")[name] for name in ["cpuSeconds", "memoryPeak"]], [None, None])
        import_image("test.invalid/bare:1", {"Cmd": ["pwd"], "WorkingDir": "/bin"}, without="sh")
        bare = [*POD, "--image", "test.invalid/bare:1"]
        self.assertEqual(try_reeve("run", *bare).stdout, "/bin\n")
        self.assertEqual(try_reeve("run", *bare, "--", "pwd").stdout, f"{SHARED}\n")

    def test_a_program_under_a_wrapper_gets_the_grace_period(self):
        program = "trap 'sleep 1; echo saved; exit' TERM; echo ready; sleep 1000 & wait"
        command = ["sh", "-c", 'sh -c "$0"; echo continued', program]
        import_image("test.invalid/wrapped:1", {"Cmd": command})
        for job, arguments in [("given", ["--", *command]), ("own", ["--image", "test.invalid/wrapped:1"])]:
            submit_until_it_prints(job, *POD, "--grace", "100s", *arguments)
            try_reeve("cancel", job)
            try_reeve("wait", job)
            self.assertEqual((try_reeve("logs", job).stdout, task_of(job)["exitCode"]), ("ready\nsaved\n", 143), job)

    def test_a_filter_passes_on_the_last_lines(self):
        # The daemon keeps the filter's input open. The filter's child doesn't read from a pipe.
        script = "exec > >(cat >/tmp/lines; (sleep 1 </dev/null; :); cat /tmp/lines); sleep 1000 & echo last; exit 3"
        ended = try_reeve("run", *POD, "--", "sh", "-c", script)
        self.assertEqual((ended.returncode, ended.stdout), (3, "last\n"), ended.stderr)
        script = "exec > >(cat); trap 'sleep 1; echo saved; exit' TERM; echo ready; sleep 1000 & wait"
        submit_until_it_prints("filtered", *POD, "--grace", "100s", "--", "sh", "-c", script)
        try_reeve("cancel", "filtered")
        try_reeve("wait", "filtered")
        self.assertEqual(try_reeve("logs", "filtered").stdout, "ready\nsaved\n")

    def test_a_command_of_kubectl_does_not_keep_a_pod(self):
        submit_until_it_prints("entered", *POD, "--", "sh", "-c", "echo ready; until [ -e /tmp/in ]; do sleep 0.1; done")
        [pod] = plane.pods()
        with contextlib.suppress(AssertionError):
            plane.kubectl("--namespace=reeve-tasks", "exec", pod["metadata"]["name"], "--", "sh", "-c", "touch /tmp/in; sleep 1000")
        self.assertEqual(try_reeve("wait", "entered").returncode, 0)

    def test_files_count_towards_the_disk_limit(self):
        script = "head -c 30000000 /dev/zero >/tmp/file; sleep 1000"
        self.assert_fails("disk", "out-of-disk", "disk space", "--disk", "20MiB", "--", "sh", "-c", script)

    def test_failures_have_their_reason(self):
        greedy = ["dd", "if=/dev/zero", "of=/dev/null", "bs=200M", "count=1"]
        self.assert_fails("memory", "out-of-memory", "OOMKilled", "--memory", "64MiB", "--", *greedy)
        self.assert_fails("command", "could-not-start", "not found", "--", "missing")
        self.assert_fails("pull", "image-missing", "test.invalid", "--pull", "always", "--", "true")
        self.assert_fails("time", "timed-out", "", "--time", "5s", "--", "sleep", "1000")
        pathlib.Path(SHARED, "input").write_text("text")
        self.assert_fails("upload", "driver-failed", "uploaded files", "--upload", ".", "--", "true")
        submit("stdin", *POD, "--stdin", "input", "--", "cat")
        try_reeve("wait", "stdin")
        self.assertIn("standard input", try_reeve("show", "stdin/cat").stdout)

    def test_a_task_with_only_an_image_does_not_get_a_pod(self):
        self.assertNotEqual(try_reeve("run", "--image", IMAGE, "--", "true").returncode, 0)

    def test_cancel_signals_the_pod_and_then_kills_it(self):
        submit_until_it_prints("stubborn", *POD, "--", "sh", "-c", "exec 2>&-; trap 'echo signalled' TERM; echo ready; while :; do sleep 0.1; done")
        try_reeve("cancel", "stubborn")
        try_reeve("wait", "stubborn")
        self.assertEqual(try_reeve("logs", "stubborn").stdout, "ready\nsignalled\n")

    def test_output_is_complete_after_restarts_of_the_agent_and_the_api_server(self):
        global agent
        script = """await() { until [ -e "$1" ]; do sleep 0.1; done; }
            echo ready; seq 30000; await go; seq 30000; touch done; await stop; printf end; exit 5"""
        submit_until_it_prints("long", *POD, "--", "sh", "-c", script)
        agent.kill()
        agent.wait()
        plane.kill_server()
        pathlib.Path(SHARED, "go").touch()
        wait_for("the pod has gone on", pathlib.Path(SHARED, "done").exists)
        agent = start_agent()
        plane.start_server()
        # containerd can drop output that it hasn't stored when the container ends.
        expected = "ready\n" + 2 * output_of("seq", "30000")
        wait_for("all lines have arrived", lambda: len(try_reeve("logs", "long").stdout) >= len(expected))
        pathlib.Path(SHARED, "stop").touch()
        try_reeve("wait", "long")
        self.assertEqual(task_of("long")["exitCode"], 5)
        self.assertTrue(try_reeve("logs", "long").stdout == expected + "end")

    def test_thirty_pods_run_at_once(self):
        script = 'touch "arrived-$REEVE_ARRAY_INDEX"; until [ "$(ls arrived-* | wc -l)" = 30 ]; do sleep 1; done'
        submit("many", *POD, "--array", "1-30", "--", "sh", "-c", script)
        self.assertEqual(try_reeve("wait", "many").returncode, 0, try_reeve("ps", "many").stdout)


class NodeTests(unittest.TestCase):
    def test_pods_of_the_manifest_join_and_hand_over_their_tasks(self):
        libraries = re.findall(r"/\S+", output_of("ldd", "/run/programs/reeve"))
        # The C library loads it when a thread ends.
        libraries.append(f"{os.path.dirname(libraries[0])}/libgcc_s.so.1")
        files = [(f"/run/programs/{name}", f"bin/{name}") for name in ("reeve", "reeve-spawn", "reeve-driver")]
        import_image("registry.example.com/reeve:0.2.0", {"Entrypoint": ["reeve"]}, files + [(path, path) for path in libraries])
        for number in range(3):
            add_volume(f"node-{number}", f"/run/node-{number}")
        # Three nodes must fit on this machine.
        manifest = (EXAMPLES / "nodes.yaml").read_text().replace("{cpu: 4, memory: 8Gi}", "{cpu: 100m, memory: 100Mi}")
        plane.kubectl("apply", "--filename", "-", input=manifest.replace("--memory=7GiB", "--memory=1GiB"))
        invitation = re.search(r"^reeve agent --join (.*)", try_reeve("nodes", "invite", "--count", "3").stdout, re.MULTILINE)[1]
        plane.kubectl("--namespace", "reeve-nodes", "create", "secret", "generic", "invitation", "--from-file=text=/dev/stdin", input=invitation)

        def are_up():
            return len(re.findall(r"^reeve-\d .* up ", try_reeve("nodes").stdout, re.MULTILINE)) == 3
        wait_for("three pods have joined", are_up)
        script = "trap 'touch /var/lib/reeve/signalled; exit 143' TERM; echo ready $(hostname); sleep 1000 & wait"
        submit_until_it_prints("moved", "--sandbox", "--constraint", "platform=kubernetes", "--", "sh", "-c", script)
        node = try_reeve("logs", "moved").stdout.split()[1]
        plane.kubectl("--namespace", "reeve-nodes", "delete", "pod", node)
        wait_for("the task runs again", lambda: task_of("moved")["attempts"] == 2)
        self.assertEqual(len(list(pathlib.Path("/run").glob("node-*/signalled"))), 1)
        # The invitation is used up, so the new pod needs the certificate in its volume.
        ended = try_reeve("run", "--sandbox", "--constraint", f"node={node}", "--allow-pending", "--", "hostname")
        self.assertEqual(ended.stdout, f"{node}\n", ended.stderr)
