"""Tests checkpoints and inputs in S3 with real clusters and a real server."""
import contextlib
import http.server
import json
import os
import ssl
import subprocess
import tempfile
import threading
import unittest

import pytest
from storage.weed import READER
from support import Cluster, wait_for

pytestmark = pytest.mark.s3


@pytest.fixture(scope="module", autouse=True)
def bucket(request):
    global s3
    s3 = request.getfixturevalue("s3")
    s3.bucket("data")


class BucketCluster(Cluster):
    """A cluster with one node. Only its own processes get the AWS variables."""

    def __init__(self, *options, **variables):
        super().__init__()
        self.options, self.variables = options, variables
        self.environment["REEVE_DATA"] = self.directory / "data"
        self.start_node()

    def start_node(self):
        self.up("--cpus", "2", "--stop-tasks", *self.options, **s3.environment | self.variables)

    def submit(self, job, script, *options):
        self.reeve("submit", "--id", job, *options, "--", "sh", "-c", script)

    def task(self, job):
        return self.json("show", f"{job}/sh")

    def ended(self, job, script, *options):
        self.submit(job, script, *options)
        self.try_reeve("wait", job)
        return self.task(job)

    def task_output(self, script, *inputs):
        return self.reeve("run", *(f"--input={one}" for one in inputs), "--", "sh", "-c", script)


class NodesWithBucket(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        allowed = ["--allow-input", "s3://data/open", "--allow-input", "s3://missing"]
        cls.cluster = cls.enterClassContext(contextlib.closing(BucketCluster("--checkpoints", "s3://data/open/private", *allowed)))

    def checkpoints(self, job):
        return [key for key in s3.keys("data", "open/private/") if f"/jobs/{job}/checkpoints/" in key]

    def test_a_task_continues_from_the_newest_intact_checkpoint_and_removes_all_at_its_end(self):
        script = ("cat state/step && exit; "
                  "for step in 1 2 3; do echo $step > state/step; reeve task checkpoint; done; exit 1")
        for job, is_damaged in [("intact", False), ("damaged", True)]:
            self.assertEqual(self.cluster.ended(job, script, "--checkpoint", "state")["reason"], "exit-code")
            kept = self.checkpoints(job)
            self.assertEqual([key.rsplit("-", 1)[1] for key in kept], ["2.tar.zst", "3.tar.zst"])
            if is_damaged:
                s3.put("data", kept[1], s3.get("data", kept[1])[:-5])
            self.cluster.try_reeve("retry", job)
            self.assertEqual(self.cluster.try_reeve("wait", job).returncode, 0)
            self.assertEqual(self.cluster.try_reeve("logs", job).stdout, "2\n" if is_damaged else "3\n")
            wait_for("the removal of the checkpoints", lambda: not self.checkpoints(job))

    def test_objects_and_prefixes_are_at_their_keys_in_the_sandbox(self):
        for key, body in [("set/a b", b"1"), ("set/deep/b", b"2"), ("set/empty", b""), ("set-other", b"3")]:
            s3.put("data", f"open/{key}", body)
        script = "find . -type f | sort; cat open/set/a* open/set/deep/b"
        self.assertEqual(self.cluster.task_output(script, "s3://data/open/set/", "s3://data/open/set/deep/b"),
                         "./open/set/a b\n./open/set/deep/b\n./open/set/empty\n12")

    def test_a_job_file_can_have_placeholders_in_keys(self):
        for index in (1, 2):
            s3.put("data", f"open/part-{index}", b"%d\n" % (index * 10))
        (self.cluster.directory / "job.yaml").write_text(
            'tasks: [{id: t, array: 1-2, command: "cat open/*", inputs: ["s3://data/open/part-%{index}"]}]')
        self.assertEqual(self.cluster.try_reeve("submit", "--id", "file", "--wait", "-f", "job.yaml").returncode, 0)
        self.assertEqual([self.cluster.try_reeve("logs", f"file/t.{i}").stdout for i in (1, 2)], ["10\n", "20\n"])

    def test_an_object_is_cached_across_a_restart_until_it_changes(self):
        def read():
            return self.cluster.task_output("cat open/cached; stat -c ' %i %y' open/cached", "s3://data/open/cached")

        s3.put("data", "open/cached", b"old")
        first = read()
        self.cluster.stop()
        self.cluster.start_node()
        self.assertEqual((first[:3], read()), ("old", first))
        s3.put("data", "open/cached", b"new")
        self.assertEqual(read()[:3], "new")

    def test_an_input_that_is_missing_or_not_allowed_fails_its_task_with_the_reason(self):
        s3.put("data", "open-secret", b"secret")
        cases = [("s3://data/open/none", "data-missing", "s3://data/open/none doesn't exist"),
                 ("s3://data/open/none/", "data-missing", "has no objects"),
                 ("s3://missing/key", "data-unavailable", 'bucket "missing" not found'),
                 ("s3://data/open-secret", "data-unavailable", "--allow-input s3://data"),
                 ("s3://data/open/private/x", "data-unavailable", "keeps the files of all users"),
                 ("s3://data/open/", "data-unavailable", "keeps the files of all users")]
        for number, (url, reason, text) in enumerate(cases):
            with self.subTest(url):
                task = self.cluster.ended(f"bad-{number}", "true", "--input", url)
                self.assertEqual(task["reason"], reason)
                self.assertIn(text, task["message"])

    def test_tasks_dont_get_the_credentials_of_the_agent(self):
        self.assertNotIn("AWS_", self.cluster.task_output("env"))


class NodesWithFailingBucket(unittest.TestCase):
    def test_a_read_only_bucket_shows_why_a_checkpoint_isnt_saved(self):
        keys = {"AWS_ACCESS_KEY_ID": READER[0], "AWS_SECRET_ACCESS_KEY": READER[1]}
        with contextlib.closing(BucketCluster("--checkpoints", "s3://data/read-only", **keys)) as cluster:
            end = cluster.directory / "end"
            script = f"echo > state/x; reeve task checkpoint; until [ -e {end} ]; do sleep 0.05; done; exit 1"
            cluster.submit("job", script, "--checkpoint", "state")
            self.assertIn("allow s3:PutObject", wait_for("the problem", lambda: cluster.task("job").get("checkpointProblem")))
            end.touch()
            cluster.try_reeve("wait", "job")
            self.assertIn("allow s3:PutObject", cluster.task("job")["message"])

    def test_wrong_credentials_fail_only_the_tasks_with_checkpoints(self):
        with contextlib.closing(BucketCluster("--checkpoints", "s3://data/wrong", AWS_SECRET_ACCESS_KEY="wrong")) as cluster:
            task = cluster.ended("job", "true", "--checkpoint", "state")
            self.assertIn("the credentials were rejected", task["message"])
            self.assertEqual(cluster.task_output("echo fine"), "fine\n")


@pytest.mark.needs("openssl")
class ServerWithTLS(unittest.TestCase):
    def test_only_a_trusted_certificate_with_the_right_name_is_accepted(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-keyout", "key", "-out", "ca", "-subj", "/CN=localhost"], cwd=directory, check=True,
                       capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{directory}/ca", f"{directory}/key")
        # This server answers each request with the status 501.
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), http.server.BaseHTTPRequestHandler))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        cases = [("localhost", f"{directory}/ca", "HTTP status 501"), ("localhost", "", "TLS handshake"),
                 ("127.0.0.1", f"{directory}/ca", "TLS handshake")]
        for host, bundle, text in cases:
            variables = {"AWS_ENDPOINT_URL_S3": f"https://{host}:{server.server_port}", "AWS_CA_BUNDLE": bundle}
            result = subprocess.run(["reeve", "bench", "s3", "--bucket", "s3://data"], text=True, timeout=120,
                                    env=os.environ | s3.environment | variables, capture_output=True)
            self.assertIn(text, result.stderr)


def test_a_resumed_job_reuses_outputs_that_only_the_bucket_has():
    s3.put("data", "reads/a", b"one")
    with contextlib.closing(BucketCluster("--storage", "s3://data/resumed", "--allow-input", "s3://data/reads")) as cluster:
        def submit(*options):
            files = ["--input", "s3://data/reads/a", "--output", "out"]
            words = ["submit", "--json", "--id", "copy", *files, *options, "--", "cp", "reads/a", "out"]
            return json.loads(cluster.reeve(*words))

        def keys():
            return [key for key in s3.keys("data", "resumed/") if "/jobs/copy" in key and "/data/" in key]

        submit()
        cluster.reeve("wait", "copy")
        wait_for("the copy in the bucket", keys)
        for path in cluster.directory.glob("data/**/store/objects/*"):
            path.unlink()
        for _ in range(2):
            answer = submit("--resume", "copy")
            assert answer["reused"] == 1
            cluster.reeve("delete", answer["renamedJob"])
        assert cluster.task_output("cat out", "copy:out") == "one"
        s3.put("data", "reads/a", b"two")
        assert submit("--resume", "copy", "--dry-run")["reasons"][0]["reason"] == "input s3://data/reads/a changed"
        cluster.reeve("delete", "copy")
        assert not keys()


def test_the_only_node_is_removed_after_the_bucket_has_its_logs_and_files():
    with contextlib.closing(BucketCluster("--storage", "s3://data/removed")) as cluster:
        cluster.submit("made", "echo logged; echo declared >out; echo other >scratch", "--output", "out", "--wait")
        assert cluster.reeve("nodes", "remove", "node-0") == "removed node node-0\n"
        assert cluster.reeve("logs", "made") == "logged\n"
        cluster.reeve("get", "made/sh", "--to", "copy")
        assert sorted(path.read_text() for path in (cluster.directory / "copy").iterdir()) == ["declared\n", "other\n"]
