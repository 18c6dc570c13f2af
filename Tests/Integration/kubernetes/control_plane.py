"""A real control plane of Kubernetes, with its files in the current directory."""

import json
import os
import pathlib
import ssl
import urllib.error
import urllib.request

from support import REPOSITORY, TOOLS, output_of, start_daemon, wait_for

EXAMPLES = REPOSITORY / "Examples/kubernetes"
PODS = "/api/v1/namespaces/reeve-tasks/pods"
SERVER = "https://127.0.0.1:6443"
PROGRAMS = TOOLS / "kubernetes/bin"
NEEDS = [PROGRAMS / "kube-apiserver", PROGRAMS / "kubectl", "etcd", "openssl"]


def write_config(name, token, server=SERVER):
    """Writes a kubeconfig, and returns its path."""
    path = pathlib.Path(name).resolve()
    path.write_text(json.dumps({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": server, "certificate-authority": os.path.abspath("tls.crt")}}],
        "users": [{"name": "test", "user": {"token": token}}],
    }))
    return str(path)


class ControlPlane:
    """etcd, the API server and the scheduler, with the objects of tasks.yaml."""

    def __init__(self):
        os.environ["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"
        output_of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout",
                  "tls.key", "-out", "tls.crt", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1")
        self.trust = ssl.create_default_context(cafile="tls.crt")
        pathlib.Path("tokens.csv").write_text("admin,admin,1,system:masters\nstranger,stranger,2\n")
        self.admin_config = write_config("admin.conf", "admin")
        # A slow disk must not delay the tests.
        os.mkdir("etcd")
        output_of("mount", "-t", "tmpfs", "tmpfs", "etcd")
        start_daemon("etcd", "--data-dir", "etcd/data", "--listen-client-urls", "http://127.0.0.1:2379",
                     "--advertise-client-urls", "http://127.0.0.1:2379")
        self.start_server()
        start_daemon("kube-scheduler", "--kubeconfig", self.admin_config, "--leader-elect=false", "--secure-port=0")
        self.kubectl("apply", "--filename", EXAMPLES / "tasks.yaml")
        accounts = "/api/v1/namespaces/reeve-tasks/serviceaccounts"
        # The controller manager would create it.
        self.call("POST", accounts, {"metadata": {"name": "default"}})
        token = self.call("POST", f"{accounts}/reeve-driver/token", {"spec": {}})["status"]["token"]
        self.driver_config = write_config("driver.conf", token)

    def start_server(self):
        self.server = start_daemon(
            "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key", "--token-auth-file=tokens.csv",
            "--authorization-mode=RBAC", "--service-account-issuer=test", "--service-account-key-file=tls.crt",
            "--service-account-signing-key-file=tls.key", "--kubelet-preferred-address-types=InternalIP",
            # Without the controller manager, a new node would keep this taint.
            "--disable-admission-plugins=TaintNodesByCondition")
        wait_for("the API server is ready", self.is_ready)

    def kill_server(self):
        self.server.kill()
        self.server.wait()

    def is_ready(self):
        assert self.server.poll() is None, pathlib.Path("kube-apiserver.log").read_text()[-3000:]
        try:
            return self.request("GET", "/readyz") == b"ok"
        except OSError:
            return False

    def request(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(SERVER + path, None if body is None else json.dumps(body).encode(),
                                         {"Authorization": "Bearer admin", "Content-Type": kind}, method=method)
        with urllib.request.urlopen(request, context=self.trust) as response:
            return response.read()

    def call(self, method, path, body=None):
        """Calls the API as an administrator. Returns None if the object doesn't exist."""
        try:
            return json.loads(self.request(method, path, body))
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return None
            raise AssertionError(f"{method} {path}: {error.read()}") from None

    def kubectl(self, *arguments, **options):
        return output_of("kubectl", "--kubeconfig", self.admin_config, "--cache-dir", "kubectl-cache", *arguments, **options)

    def pods(self):
        return self.call("GET", PODS)["items"]
