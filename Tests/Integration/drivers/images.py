"""Images that are made of this machine's programs, and a registry that serves them."""

import base64
import collections
import gzip
import hashlib
import http.server
import io
import json
import re
import shutil
import socket
import subprocess
import sysconfig
import tarfile
import threading
from pathlib import Path

from support import output_of

PYTHON = "/usr/bin/python3"
MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"


def copy_into(root, path):
    target = root / path.lstrip("/")
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(path, target)


def copy_libraries(root, program):
    for library in re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", program], capture_output=True, text=True).stdout):
        copy_into(root, library)


def make_busybox(root):
    """Makes a root directory like Debian's, in which /bin is a link. It has the libraries that `reeve` needs."""
    for name in "usr/bin usr/lib usr/lib64 usr/local/bin etc dev proc sys tmp var/tmp home root mnt of-image".split():
        (root / name).mkdir(parents=True)
    for name in ["bin", "lib", "lib64"]:
        (root / name).symlink_to(f"usr/{name}")
    shutil.copy(shutil.which("busybox"), root / "usr/bin")
    for name in set(output_of("busybox", "--list").split()) - {"busybox"}:
        (root / "usr/bin" / name).symlink_to("busybox")
    # Sanitized builds of the programs in C aren't static.
    for program in ["busybox", "reeve", "reeve-driver", "reeve-step"]:
        copy_libraries(root, shutil.which(program))
    # glibc loads this library when a thread exits.
    copy_into(root, f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}/libgcc_s.so.1")
    (root / "of-image/file").touch()
    users = "root:x:0:0::/root:/bin/sh\nof-image:x:77:0::/:/bin/sh\n"
    files = {"passwd": users, "group": "root:x:0:\n", "hosts": "", "resolv.conf": ""}
    for name, text in {**files, "image-name": "busybox\n"}.items():
        (root / "etc" / name).write_text(text)
    return root


def make_python(root):
    """Makes an image with the system's interpreter and its standard library."""
    make_busybox(root)
    library = Path(output_of(PYTHON, "-c", "import sysconfig; print(sysconfig.get_path('stdlib'))").strip())
    unused = shutil.ignore_patterns("test", "config-*", "__pycache__", "sitecustomize.py", "lib2to3", "pydoc_data")
    shutil.copytree(library, root / library.relative_to("/"), ignore=unused)
    shutil.copy(PYTHON, root / "usr/bin/python3")
    copy_libraries(root, PYTHON)
    return root


def digest_of(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


class Registry(http.server.ThreadingHTTPServer):
    """The read-only part of the OCI distribution API. With a `login`, every request needs it."""

    request_queue_size = 128

    def __init__(self, login=None):
        super().__init__(("127.0.0.1", 0), RegistryRequest)
        self.address = f"localhost:{self.server_port}"
        self.login = login and base64.b64encode(login.encode()).decode()
        self.contents = {"/v2/": (b"{}", "application/json")}
        # The number of downloads of each image's layer.
        self.downloads = collections.Counter()
        self.is_serving_layers = threading.Event()
        self.is_serving_layers.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, address):
        """Clients try TLS first, and then drop the connection."""

    def add_blob(self, name, content, kind):
        self.contents[f"/v2/{name}/blobs/{digest_of(content)}"] = (content, "application/octet-stream")
        return {"mediaType": kind, "size": len(content), "digest": digest_of(content)}

    def push(self, name, root, **settings):
        """Offers a directory as the image `name:1` with these settings, such as `Cmd`. Returns its full name and digest."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            # An engine wouldn't download a layer that it knows from another image.
            tar.addfile(tarfile.TarInfo(f"image-{name}"))
            for entry in sorted(root.iterdir()):
                tar.add(entry, entry.name)
        config = {
            "architecture": output_of("dpkg", "--print-architecture").strip(),
            "os": "linux",
            "config": {"Env": ["PATH=/usr/local/bin:/usr/bin:/bin", "FROM_IMAGE=two words"], **settings},
            "rootfs": {"type": "layers", "diff_ids": [digest_of(archive.getvalue())]},
            "history": [{"created_by": "the tests"}],
        }
        layer = gzip.compress(archive.getvalue(), compresslevel=1, mtime=0)
        manifest = {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": self.add_blob(name, json.dumps(config).encode(), "application/vnd.docker.container.image.v1+json"),
            "layers": [self.add_blob(name, layer, "application/vnd.docker.image.rootfs.diff.tar.gzip")],
        }
        content = json.dumps(manifest).encode()
        for reference in ["1", digest_of(content)]:
            self.contents[f"/v2/{name}/manifests/{reference}"] = (content, MANIFEST)
        return f"{self.address}/{name}:1", digest_of(content)


class RegistryRequest(http.server.BaseHTTPRequestHandler):
    def handle(self):
        # This answer to a TLS handshake makes clients use HTTP.
        if self.connection.recv(1, socket.MSG_PEEK) == b"\x16":
            self.connection.recv(65536)
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def do_HEAD(self):
        status, (content, kind) = 200, self.server.contents.get(self.path, (None, "application/json"))
        if self.server.login and self.headers["Authorization"] != f"Basic {self.server.login}":
            status, content = 401, b'{"errors": [{"code": "UNAUTHORIZED", "message": "authentication required"}]}'
        elif content is None:
            status, content = 404, b'{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}'
        self.send_response(status)
        self.send_header("Content-Type", kind if status == 200 else "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest_of(content))
        self.send_header("Docker-Distribution-API-Version", "registry/2.0")
        if status == 401:
            self.send_header("WWW-Authenticate", 'Basic realm="tests"')
        self.end_headers()
        return content

    def do_GET(self):
        content = self.do_HEAD()
        if content.startswith(b"\x1f\x8b"):
            self.server.downloads[self.path.split("/")[2]] += 1
            self.server.is_serving_layers.wait()
        self.wfile.write(content)

    def log_message(self, *arguments):
        pass
