#!/usr/bin/env python3
"""A real S3 server for tests: SeaweedFS on free ports of the loopback interface. It checks signatures.

Unlike AWS, it creates a missing bucket when its administrator writes an object.

    with Weed() as s3:
        s3.bucket("data")
        subprocess.run(..., env={**os.environ, **s3.environment})

As a program, it creates the buckets in its arguments, prints the environment as one line of JSON, and runs until its
standard input ends.
"""
import ctypes
import hashlib
import hmac
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.parse
from pathlib import Path
from xml.etree import ElementTree

INSTALLED = Path(__file__).resolve().parents[3] / ".build/tools/seaweedfs/bin/weed"
PROGRAM = str(INSTALLED) if INSTALLED.exists() else shutil.which("weed")
NOT_INSTALLED = "SeaweedFS isn't installed: run Scripts/setup s3"
REGION = "us-east-1"
# The access key and the secret key of a user who may do everything, and of one who may only read.
ADMIN = ("test-admin", "test-admin-secret")
READER = ("test-reader", "test-reader-secret")
# Unlike ADMIN, this user doesn't create a missing bucket by writing to it.
WRITER = ("test-writer", "test-writer-secret")
SERVICES = ("s3", "master", "volume", "filer")
PR_SET_PDEATHSIG = 1


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


class Weed:
    def __init__(self, host="127.0.0.1", register_sockets=lambda *paths: None):
        """`host` is the address of the S3 interface. The other services always use the loopback interface.

        `register_sockets` gets the paths that would remain if this process were killed.
        """
        self.host, self.register_sockets = host, register_sockets

    def __enter__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="reeve-weed-"))
        self.process = None
        try:
            # Another program may take a free port first.
            if not any(self._start() for _ in range(3)):
                raise RuntimeError("weed doesn't start:\n" + (self.directory / "log").read_text()[-3000:])
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def _stop(self):
        if not self.process:
            return
        self.process.kill()
        self.process.wait()
        for path in self.sockets:
            path.unlink(missing_ok=True)
        self.process = None

    @property
    def sockets(self):
        """The files outside the server's directory. No option moves them."""
        return [Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock") for part, port in zip(SERVICES, self.ports[1::2])]

    def _start(self):
        users = [(ADMIN, ["Admin", "Read", "List", "Write"]), (READER, ["Read", "List"]),
                 (WRITER, ["Read", "List", "Write"])]
        identities = [{"name": key, "credentials": [{"accessKey": key, "secretKey": secret}], "actions": actions}
                      for (key, secret), actions in users]
        data = Path(tempfile.mkdtemp(dir=self.directory))
        (data / "s3.json").write_text(json.dumps({"identities": identities}))
        names = [f"{part}.port{kind}" for part in SERVICES for kind in ("", ".grpc")]
        self.ports = free_ports(len(names))
        self.port = self.ports[0]
        self.register_sockets(*self.sockets)
        command = [PROGRAM, "server", "-s3", f"-dir={data}", "-ip=127.0.0.1", f"-s3.ip.bind={self.host}",
                   "-s3.config=s3.json", "-s3.port.iceberg=0", "-master.peers=none", "-master.telemetry=false",
                   "-master.volumeSizeLimitMB=1024", "-volume.max=100", "-volume.minFreeSpace=0",
                   f"-filer.localSocket={data}/filer.sock", f"-s3.localSocket={data}/s3.sock"]
        command += [f"-{name}={port}" for name, port in zip(names, self.ports)]
        libc = ctypes.CDLL(None)
        # weed writes more logs into the directory for temporary files.
        environment = dict(os.environ, TMPDIR=str(data))
        with open(self.directory / "log", "w") as log:
            self.process = subprocess.Popen(command, cwd=data, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=environment,
                                            preexec_fn=lambda: libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL))
        deadline = time.monotonic() + 120
        while self.process.poll() is None and time.monotonic() < deadline:
            try:
                if self._accepts_writes():
                    return True
            except (OSError, http.client.HTTPException):
                pass
            time.sleep(0.1)
        self._stop()
        return False

    def _accepts_writes(self):
        """Whether the warm-up of the server has ended. Until then, concurrent requests make each other fail.

        The warm-up ends 15 seconds after the start. It only applies once a volume exists, so this writes twice.
        """
        return all(self.request("PUT", f"warm-up/{key}", bytes(1 << 16))[0] == 200 for key in ("first", "second"))

    @property
    def url(self):
        return f"http://{self.host}:{self.port}"

    @property
    def environment(self):
        """The variables that lead a client to this server, and hide the AWS settings of the machine."""
        return {"AWS_ENDPOINT_URL_S3": self.url, "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": ADMIN[0],
                "AWS_SECRET_ACCESS_KEY": ADMIN[1], "AWS_SESSION_TOKEN": "", "AWS_PROFILE": "",
                "AWS_CONFIG_FILE": "/nonexistent", "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent"}

    def request(self, method, path, body=b"", query=None):
        """Sends a signed request for `BUCKET/KEY`. Returns the status and the body."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        path = "/" + urllib.parse.quote(path)
        query = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        digest = hashlib.sha256(body).hexdigest()
        headers = {"host": f"{self.host}:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        lines = "".join(f"{name}:{value}\n" for name, value in headers.items())
        canonical = "\n".join([method, path, query, lines, ";".join(headers), digest])
        scope = f"{now[:8]}/{REGION}/s3/aws4_request"
        text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
        key = f"AWS4{ADMIN[1]}".encode()
        for part in scope.split("/") + [text]:
            key = hmac.digest(key, part.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={ADMIN[0]}/{scope}, "
                                    f"SignedHeaders={';'.join(headers)}, Signature={key.hex()}")
        connection = http.client.HTTPConnection(self.host, self.port, timeout=60)
        try:
            connection.request(method, f"{path}?{query}" if query else path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def _checked(self, method, path, body=b"", query=None, tolerated=None):
        """Sends a request and returns the body. The status must be a success or `tolerated`.

        It repeats the request after a server error, like any S3 client. The requests of SeaweedFS share one internal
        connection. If one of them fails, the server closes that connection, and the others get the status 500.
        """
        deadline = time.monotonic() + 120
        status, answer = self.request(method, path, body, query)
        while status >= 500 and time.monotonic() < deadline:
            time.sleep(0.1)
            status, answer = self.request(method, path, body, query)
        assert 200 <= status < 300 or status == tolerated, f"{method} {path}: {status} {answer[:500]}"
        return answer

    def bucket(self, name):
        # An interrupted attempt may have created the bucket.
        self._checked("PUT", name, tolerated=http.HTTPStatus.CONFLICT)
        # The server creates the volumes of the bucket during the first write.
        self.put(name, "first", bytes(1 << 16))
        self._checked("DELETE", f"{name}/first")

    def put(self, bucket, key, body):
        self._checked("PUT", f"{bucket}/{key}", body)

    def get(self, bucket, key):
        return self._checked("GET", f"{bucket}/{key}")

    def keys(self, bucket, prefix=""):
        """The first 1,000 keys with this prefix."""
        page = ElementTree.fromstring(self._checked("GET", bucket, query={"list-type": "2", "prefix": prefix}))
        return [key.text for key in page.findall("{*}Contents/{*}Key")]


if __name__ == "__main__":
    if not PROGRAM:
        sys.exit(NOT_INSTALLED)
    with Weed() as server:
        for bucket in sys.argv[1:]:
            server.bucket(bucket)
        # One write, so that the reader gets the whole line at once.
        os.write(1, json.dumps(server.environment).encode() + b"\n")
        sys.stdin.read()
