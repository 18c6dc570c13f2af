"""The script that makes a new machine a node of its pool."""
import hashlib
import http.server
import threading

import pytest
from support import PROGRAMS, REPOSITORY, Cluster, output_of

pytestmark = [pytest.mark.api, pytest.mark.own_process]


def cluster_with_pool(*options, variables=""):
    """A cluster without nodes. The machines of its pool get `variables`."""
    cluster = Cluster()
    provider = cluster.directory / "provider"
    provider.write_text(f"#!/bin/sh\n{variables} exec '{REPOSITORY}/Examples/pools/local' \"$@\"\n")
    provider.chmod(0o755)
    cluster.environment.update(cluster.up("--data", "data", "--nodes", "0"))
    cluster.reeve("pools", "set", "p", "--provider", provider, "--cpus", "1", "--memory", "1GiB", "--max", "1", *options)
    return cluster


def test_a_machine_offers_only_the_gpus_of_its_pool():
    cluster = cluster_with_pool("--resource", "gpu=2", variables="CUDA_VISIBLE_DEVICES=4,5,6,7")
    assert cluster.reeve("run", "--gpus", "2", "--", "printenv", "CUDA_VISIBLE_DEVICES") == "4,5\n"
    assert cluster.try_reeve("submit", "--gpus", "3", "--", "true").returncode == 3


@pytest.mark.long
def test_a_download_that_stalls_is_repeated(tmp_path):
    program = tmp_path / "reeve/bin/reeve"
    program.parent.mkdir(parents=True)
    program.write_text(f'#!/bin/sh\nexec "{PROGRAMS}/reeve" "$@"\n')
    program.chmod(0o755)
    output_of("tar", "-czf", "reeve.tar.gz", "reeve", cwd=tmp_path)
    package = (tmp_path / "reeve.tar.gz").read_bytes()
    has_stalled = threading.Event()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if not has_stalled.is_set():
                has_stalled.set()
                self.rfile.read()  # Returns when the machine gives up.
                return
            self.send_response(200)
            self.end_headers()
            self.wfile.write(package)

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}/reeve.tar.gz"
    cluster = cluster_with_pool("--package", url, "--package-sha256", hashlib.sha256(package).hexdigest())
    cluster.reeve("run", "--", "true")
    assert has_stalled.is_set()
