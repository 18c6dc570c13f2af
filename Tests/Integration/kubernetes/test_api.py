"""The driver and the manifests against the real API server and scheduler."""

import itertools
import os
import pathlib
import signal
import subprocess
import unittest

import pytest
from control_plane import EXAMPLES, NEEDS, PODS, ControlPlane, write_config
from scripted_kubelet import ScriptedKubelet
from support import PATIENCE_SECONDS, output_of, processes, wait_for

pytestmark = [pytest.mark.kubernetes, pytest.mark.isolated, pytest.mark.needs(*NEEDS)]

attempts = (f"{number}.A-1" for number in itertools.count())


def setUpModule():
    global plane, kubelet
    plane = ControlPlane()
    kubelet = ScriptedKubelet(plane)


def variables(**more):
    """The driver's environment. Names in lower case are short for `REEVE_DRIVER_NAME`."""
    known = {"PATH": os.environ["PATH"], "REEVE_KUBERNETES_CONFIG": plane.driver_config, "node": "cluster/node-1",
             "uid": "1234", "gid": "2345", "groups": "2345,3456", **more}
    return {(f"REEVE_DRIVER_{name.upper()}" if name.islower() else name): value for name, value in known.items()}


def driver(*arguments, **more):
    return subprocess.run(["reeve-driver", "kubernetes", *arguments], env=variables(**more), capture_output=True, text=True,
                          timeout=PATIENCE_SECONDS)


def find_pod(attempt):
    return next((pod for pod in plane.pods() if pod["metadata"]["annotations"]["reeve/attempt"] == attempt), None)


def has_proxies():
    return any(each.words[:2] == ["kubectl", "proxy"] for each in processes())


class Run:
    """A call of `run`."""

    def __init__(self, *command, attempt=None, **more):
        self.attempt = attempt or next(attempts)
        self.output, self.error = pathlib.Path(f"{self.attempt}.out"), pathlib.Path(f"{self.attempt}.error")
        self.error.write_text("")
        with self.output.open("w") as output:
            self.process = subprocess.Popen(
                ["reeve-driver", "kubernetes", "run", "image:1", *command], stdin=subprocess.DEVNULL, stdout=output,
                stderr=subprocess.PIPE, start_new_session=True,
                env=variables(attempt=self.attempt, error=str(self.error), **more))

    def pod(self):
        return find_pod(self.attempt)

    def scheduled(self):
        """Waits until the pod has a node, and returns its name."""
        def name():
            assert self.process.poll() is None, self.process.stderr.read()
            pod = self.pod()
            return pod and "nodeName" in pod["spec"] and pod["metadata"]["name"]
        return wait_for("the pod has a node", name)

    def started(self):
        name = self.scheduled()
        kubelet.start(name)
        kubelet.write(name, b"first\n", 1)
        self.prints(b"first\n")
        return name

    def prints(self, text):
        wait_for(f"the driver prints {text}", lambda: self.output.read_bytes() == text)

    def end(self):
        """Returns the exit code and the content of the error file."""
        self.process.communicate(timeout=PATIENCE_SECONDS)
        return self.process.returncode, self.error.read_text()


class PodTestCase(unittest.TestCase):
    def tearDown(self):
        for pod in plane.pods():
            kubelet.confirm_deletion(pod["metadata"]["name"])

    def assert_fails(self, run, pattern, code=125):
        status, error = run.end()
        self.assertRegex(error, pattern)
        self.assertEqual(status, code)


class DriverTests(PodTestCase):
    def test_check_needs_a_chosen_config_with_the_rights(self):
        ready = driver("check")
        self.assertRegex(ready.stdout, r"^Kubernetes v1\.\d+.*\ndefault: no\n$", ready.stderr)
        for config, message in [
            ("", "set REEVE_KUBERNETES_CONFIG"),
            ("/missing", "/missing"),
            (write_config("stranger.conf", "stranger"), "forbidden"),
            (write_config("wrong.conf", "wrong"), "Unauthorized"),
            (write_config("closed.conf", "admin", "https://127.0.0.1:1"), "connection refused"),
        ]:
            ended = driver("check", REEVE_KUBERNETES_CONFIG=config, KUBECONFIG=plane.admin_config)
            self.assertNotEqual(ended.returncode, 0, config)
            self.assertIn(message, ended.stderr)

    def test_the_pod_has_the_rights_limits_and_files_of_the_task(self):
        os.makedirs("shared/in")
        shared = os.path.abspath("shared")
        claim = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
        plane.call("POST", PODS.replace("pods", "persistentvolumeclaims"), {"metadata": {"name": "data"}, "spec": claim})
        run = Run("sh", "-c", 'echo "$(A)"', variables="A", set_a="ä\n$(B)", cpu_millis="1500", memory=str(2**30), gpus="2,3", disk="4096",
                  pull="always", task_mounts=f"{shared}/in\t/in\tro", grace_millis="5000",
                  directory=shared, REEVE_KUBERNETES_VOLUMES=f"{shared}=data")
        spec = wait_for("the pod exists", run.pod)["spec"]
        run.process.kill()
        run.end()
        container = spec["containers"][0]
        self.assertEqual((spec["restartPolicy"], spec["automountServiceAccountToken"]), ("Never", False))
        self.assertEqual(spec["terminationGracePeriodSeconds"], 6)
        self.assertEqual(spec["securityContext"], {
            "runAsUser": 1234, "runAsGroup": 2345, "supplementalGroups": [2345, 3456],
            "runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}})
        self.assertEqual(container["securityContext"], {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}})
        self.assertEqual(container["command"][3:], ["022", "sh", "-c", 'echo "$$(A)"'])
        self.assertEqual(container["env"], [{"name": "A", "value": "ä\n$$(B)"}])
        self.assertEqual((container["imagePullPolicy"], container["workingDir"]), ("Always", shared))
        limits = {"memory": "1073741824", "ephemeral-storage": "4096", "nvidia.com/gpu": "2"}
        self.assertEqual(container["resources"], {"limits": limits, "requests": {"cpu": "1500m", **limits}})
        self.assertEqual(spec["volumes"], [{"name": "volume-0", "persistentVolumeClaim": {"claimName": "data"}}])
        self.assertEqual(container["volumeMounts"], [
            {"name": "volume-0", "mountPath": "/in", "subPath": "in", "readOnly": True}, {"name": "volume-0", "mountPath": shared}])

    def test_a_task_that_a_pod_cannot_serve_is_rejected(self):
        self.assert_fails(Run(task_mounts="/etc\t/data\tro"), "^driver-failed .*/etc.*REEVE_KUBERNETES_VOLUMES")
        self.assert_fails(Run(task_mounts="/etc\t/data\tro", REEVE_KUBERNETES_VOLUMES="/usr=data"), "/etc")
        self.assert_fails(Run(variables="REEVE_CHECKPOINT", set_reeve_checkpoint="/tmp"), "checkpoint")
        self.assert_fails(Run(variables="REEVE_SANDBOX", set_reeve_sandbox="/etc"), "inputs")
        self.assert_fails(Run(network="none"), "--network none")
        self.assert_fails(Run(b"\xff"), "UTF-8")
        self.assert_fails(Run(uid="0"), "violates PodSecurity")
        self.assertEqual(plane.pods(), [])

    def test_the_end_of_the_container_is_the_end_of_the_task(self):
        evicted = {"reason": "Evicted", "message": "The node was low on resource: memory."}
        full = {"reason": "Evicted", "message": "Pod ephemeral local storage usage exceeds the total limit of containers 20Mi."}
        for end, code, error in [
            ((0, "Completed"), 0, "^$"),
            ((3,), 3, "^$"),
            ((125,), 125, "^exit-code "),
            ((137, "OOMKilled"), 137, "^out-of-memory "),
            ((128, "StartError", 'exec: "x": executable file not found in $PATH'), 127, "^could-not-start .*not found"),
            ((0, "Completed", "", full), 125, "^out-of-disk "),
            ((137, "Error", "", evicted), 125, "^exit-unknown .*low on resource"),
        ]:
            run = Run("true")
            name = run.scheduled()
            kubelet.write(name, b"x" * 100_000 + b"\n", 1)
            kubelet.write(name, b"\0\xff no newline", 2)
            kubelet.end(name, *end)
            self.assert_fails(run, error, code)
            if end[0] != 128:
                self.assertEqual(run.output.read_bytes(), b"x" * 100_000 + b"\n\0\xff no newline")

    def test_an_added_container_does_not_keep_the_task_running(self):
        run = Run("true")
        name = run.scheduled()
        kubelet.ended.add(name)
        kubelet.report(name, "Running", {"terminated": {"exitCode": 3}}, sidecar={"running": {}})
        self.assert_fails(run, "^$", 3)

    def test_a_pod_that_cannot_start_ends_the_task_and_is_deleted(self):
        run = Run("true", cpu_millis="100000", REEVE_KUBERNETES_START_SECONDS="2")
        # On a busy machine, the limit may come before the scheduler's answer.
        self.assert_fails(run, "^driver-failed .*within 2s.*(Unschedulable.*Insufficient cpu|no machine yet)")
        self.assertIsNone(run.pod())
        for reason, error in [("ImagePullBackOff", "image-missing"), ("InvalidImageName", "image-missing"),
                              ("CreateContainerError", "could-not-start")]:
            run = Run("true", REEVE_KUBERNETES_PULL_SECONDS="1")
            kubelet.keep_waiting(run.scheduled(), reason, "no command specified")
            self.assert_fails(run, f"^{error} .*{reason}: no command specified")
            self.assertIn("deletionTimestamp", run.pod()["metadata"])

    def test_sigterm_deletes_the_pod_and_awaits_its_end(self):
        run = Run("true")
        name = run.started()
        os.killpg(run.process.pid, signal.SIGUSR1)
        os.killpg(run.process.pid, signal.SIGTERM)
        wait_for("the pod is being deleted", lambda: "deletionTimestamp" in run.pod()["metadata"])
        kubelet.write(name, b"last\n", 2)
        run.prints(b"first\nlast\n")
        kubelet.end(name, 7)
        self.assertEqual(run.end(), (7, ""))

    def test_sigterm_ends_a_task_whose_pod_waits(self):
        run = Run("true", cpu_millis="100000")
        wait_for("the pod exists", run.pod)
        run.process.terminate()
        self.assertEqual(run.end(), (-signal.SIGTERM, ""))
        self.assertIsNone(run.pod())

    def test_a_pod_that_others_delete_is_lost(self):
        run = Run("true")
        kubelet.confirm_deletion(run.started())
        self.assert_fails(run, "^exit-unknown .*deleted")

    def test_a_second_run_of_an_attempt_continues_with_its_pod(self):
        first = Run("true")
        name = first.started()
        first.process.kill()
        first.end()
        second = Run("true", attempt=first.attempt)
        second.prints(b"first\n")
        kubelet.end(name, 4)
        self.assertEqual(second.end(), (4, ""))

    def test_list_and_clean_find_the_pods_of_killed_drivers_of_this_node(self):
        own = Run("true")
        name = own.started()
        other = Run("true", attempt=own.attempt, node="cluster/node-2")
        wait_for("both pods exist", lambda: len(plane.pods()) == 2)
        self.assertTrue(has_proxies())
        for run in own, other:
            run.process.kill()
            run.end()
        wait_for("no proxy is left", lambda: not has_proxies())
        self.assertEqual(driver("list").stdout, f"{own.attempt}\n")
        clean = subprocess.Popen(["reeve-driver", "kubernetes", "clean", own.attempt], env=variables())
        wait_for("the pod is being deleted", lambda: "deletionTimestamp" in plane.call("GET", f"{PODS}/{name}")["metadata"])
        kubelet.confirm_deletion(name)
        self.assertEqual(clean.wait(PATIENCE_SECONDS), 0)
        self.assertEqual(driver("clean", own.attempt).returncode, 0)
        self.assertEqual(driver("list").stdout, "")
        self.assertEqual(driver("list", node="cluster/node-2").stdout, f"{own.attempt}\n")


class ManifestTests(unittest.TestCase):
    def test_the_server_accepts_the_nodes_and_their_pods(self):
        plane.kubectl("apply", "--validate=strict", "--warnings-as-errors", "--filename", EXAMPLES / "nodes.yaml")
        spec = plane.call("GET", "/apis/apps/v1/namespaces/reeve-nodes/statefulsets/reeve")["spec"]["template"]["spec"]
        spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-reeve-0"}}]
        plane.call("POST", "/api/v1/namespaces/reeve-nodes/serviceaccounts", {"metadata": {"name": "default"}})
        pod = {"metadata": {"name": "reeve-0"}, "spec": spec}
        self.assertIsNotNone(plane.call("POST", "/api/v1/namespaces/reeve-nodes/pods?dryRun=All", pod))
        for option in spec["containers"][0]["args"][1:]:
            self.assertIn(f"  {option.split('=')[0]} <", output_of("reeve", "agent", "--help"))


class RestartTests(PodTestCase):
    """This class comes last, because the scheduler needs seconds to notice a new server."""

    def test_tasks_outlast_a_restart_of_the_api_server(self):
        run, impatient = Run("true"), Run("true", REEVE_KUBERNETES_OUTAGE_SECONDS="1")
        name = run.started()
        impatient.started()
        kubelet.write(name, b"same time\n", 1)
        run.prints(b"first\nsame time\n")
        plane.kill_server()
        try:
            late = Run("true")
            kubelet.write(name, b"meanwhile\n", 1)
            self.assert_fails(impatient, "^driver-failed .*1s")
            self.assertNotEqual(driver("clean", impatient.attempt).returncode, 0)
        finally:
            plane.start_server()
        run.prints(b"first\nsame time\nmeanwhile\n")
        kubelet.end(name, 5)
        self.assertEqual(run.end(), (5, ""))
        self.assertEqual(run.output.read_bytes(), b"first\nsame time\nmeanwhile\n")
        wait_for("the late pod exists", late.pod)
        late.process.kill()
        late.end()
