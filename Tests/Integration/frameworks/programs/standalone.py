"""The program of test_standalone.py: `standalone.py spark|ray`. It kills itself after its last check."""

import contextlib
import ipaddress
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil
import pytest

from reeve_scheduler import ReeveError


class Spark:
    retirement = "Decommission worker"

    def start(self, **settings):
        from pyspark import SparkContext

        from reeve_scheduler.spark import SparkCluster

        os.register_at_fork(after_in_child=os.abort)  # gRPC does this to one child in twenty
        self.cluster = SparkCluster(**settings)
        self.context = SparkContext(self.cluster.address, "standalone")
        self.secret = re.search("secret=(.+)", self.cluster.properties_file.read_text())[1]
        return self.cluster

    def run_on_gpu(self, function):
        from pyspark import TaskContext

        return self.context.parallelize([0], 1).map(lambda _: function(TaskContext.get().resources()["gpu"].addresses)).collect()[0]

    def check_authentication(self, ports):
        spark = self.context._jvm.org.apache.spark

        def connect(conf):
            client = spark.rpc.RpcEnv.create("client", "127.0.0.1", 0, conf, spark.SecurityManager(conf, no_key, file_key), True)
            client.setupEndpointRef(spark.rpc.RpcAddress.fromSparkURL(self.cluster.address), "Master")

        no_key, file_key = (getattr(spark.SecurityManager, f"$lessinit$greater$default${position}")() for position in (2, 3))
        connect(spark.SparkConf(True))
        for conf in (spark.SparkConf(False), spark.SparkConf(True).set("spark.authenticate.secret", "guess")):
            with pytest.raises(Exception, match="setupEndpointRef"):
                connect(conf)
        # Only the master and the worker have a web server.
        assert [status for port in ports["java"] if (status := http_status(port))] == [403, 403]


class Ray:
    retirement = "Draining"

    def start(self, **settings):
        import ray

        from reeve_scheduler.ray import RayCluster

        self.cluster = RayCluster(**settings)
        ray.init(self.cluster.address)
        self.secret = (Path.home() / ".ray/auth_token").read_text().strip()
        return self.cluster

    def run_on_gpu(self, function):
        import ray

        return ray.get(ray.remote(num_gpus=1)(lambda: function(ray.get_gpu_ids())).remote())

    def check_authentication(self, _):
        import grpc
        import ray

        methods = {self.cluster.address: "InternalKVGcsService/InternalKVKeys"}
        methods |= {f"127.0.0.1:{node['NodeManagerPort']}": "NodeManagerService/GetSystemConfig" for node in ray.nodes()}
        for address, method in methods.items():
            call = grpc.insecure_channel(address).unary_unary(f"/ray.rpc.{method}")
            call(b"", metadata=[("authorization", f"Bearer {self.secret}")])
            for metadata in ([], [("authorization", "Bearer guess")]):
                with pytest.raises(grpc.RpcError, match="UNAUTHENTICATED"):
                    call(b"", metadata=metadata)


def http_status(port):
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{port}/json/", timeout=30).status
    except Exception as error:
        return getattr(error, "status", None)


def reeve(*words):
    return subprocess.check_output(["reeve", *words], stderr=subprocess.STDOUT, text=True)


def wait_for(condition):
    while not condition():
        time.sleep(0.5)


def check_privacy(system):
    ports = {}
    for process in psutil.process_iter():
        with contextlib.suppress(psutil.Error):
            assert system.secret not in " ".join(process.cmdline())
            if process.environ().get("MARK") == os.environ["MARK"]:
                # This part of Ray contacts the metadata services of clouds, even if its statistics are turned off.
                assert "UsageStatsHead" not in " ".join(process.cmdline())
                for address in (each.laddr for each in process.net_connections() if each.status == "LISTEN"):
                    assert ipaddress.ip_address(address.ip.removeprefix("::ffff:")).is_loopback, process.cmdline()
                    ports.setdefault(process.name(), []).append(address.port)
    assert ports
    assert system.secret not in reeve("logs", system.cluster.job_id)
    system.check_authentication(ports)


def block(gpus):
    import own_module

    inherited = subprocess.check_output(["reeve", "run", "--env-all", "--sandbox", "--", "env"], text=True)
    assert "MARK=" in inherited
    assert not re.findall("^(RAY_AUTH_TOKEN|RAY_USAGE_STATS_ENABLED|SPARK_LOCAL_IP|SPARK_DAEMON_JAVA_OPTS)=", inherited, re.MULTILINE)
    (directory / "started").touch()
    wait_for((directory / "continue").exists)
    return len(gpus), own_module.VALUE, os.environ["MARK"]


directory = Path.cwd()
Path("own_module.py").write_text("VALUE = 7")
system = {"spark": Spark, "ray": Ray}[sys.argv[1]]()
with pytest.raises(ReeveError, match="memory: '100MiB' is too little"):
    system.start(memory="100MiB")

# A computation fails instead of waiting, and the program can then start another cluster.
with pytest.raises(ReeveError, match="removed|cancelled"), system.start(workers=0, gpus=1) as cluster:
    reeve("cancel", cluster.job_id)
    system.run_on_gpu(len)

cluster = system.start(workers=0, gpus=1, retire_timeout="1h")
cluster.scale(1)
cluster.wait_for_workers()
result = ThreadPoolExecutor().submit(system.run_on_gpu, block)
wait_for(lambda: (directory / "started").exists() or (result.done() and result.result()))
try:
    check_privacy(system)
    # No other worker could repeat the call.
    cluster.scale(0)
    wait_for(lambda: system.retirement in reeve("logs", cluster.job_id))
finally:
    (directory / "continue").touch()
assert result.result() == (1, 7, os.environ["MARK"])
wait_for(lambda: reeve("ps", cluster.job_id, "--state", "completed", "-o", "name").strip())
os.kill(os.getpid(), signal.SIGKILL)
