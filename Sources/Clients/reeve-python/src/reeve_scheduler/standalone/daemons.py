"""The commands of heads and workers. They are made on the machine that runs them."""

import importlib.util
import json
import os
import sys
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# Daemons do little work, so they should start quickly and stay small.
_JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xms32m"
# The supervisor needs the lines of `org.apache.spark.deploy`, whatever the user has configured.
_LOG4J_PROPERTIES = {
    "appender.out.type": "Console",
    "appender.out.name": "out",
    "appender.out.layout.type": "PatternLayout",
    "appender.out.layout.pattern": "%d %p %m%n",
    "rootLogger": "warn, out",
    "logger.deploy.name": "org.apache.spark.deploy",
    "logger.deploy.level": "info",
}
# The head passes these to all nodes and drivers.
_RAY_CONFIG = {
    # Python starts slowly from a shared file system.
    "agent_register_timeout_ms": 120_000,
    # `RayCluster` needs this to fail waiting tasks.
    "enable_infeasible_task_early_exit": True,
    # By default, a task on a lost node is repeated only after seven minutes.
    "grpc_client_keepalive_time_ms": 20_000,
    "grpc_client_keepalive_timeout_ms": 60_000,
}


@dataclass(frozen=True)
class Plan:
    """Describes a daemon to its supervisor."""

    package: str
    version: str
    secret: str = field(repr=False)
    cpus: int
    gpus: int
    memory_bytes: int
    resources: dict[str, float]
    head: str = ""
    """The address of the head. Empty: this daemon is the head."""


class SparkDaemon:
    """A master or worker of Spark's standalone mode."""

    ready_pattern = r"(?:Starting Spark master at|Successfully registered with master) (\S+)"
    retire_signal = "SIGPWR"

    def __init__(self, plan: Plan, host: str, directory: Path) -> None:
        spec = importlib.util.find_spec("pyspark")
        assert spec and spec.origin
        home = os.environ.get("SPARK_HOME") or os.path.dirname(spec.origin)
        log4j = write_properties(directory / "log4j2.properties", _LOG4J_PROPERTIES)
        options = f'{_JAVA_OPTIONS} "-Dlog4j2.configurationFile={log4j}" "-Djava.io.tmpdir={directory}"'
        self.env = {
            "SPARK_HOME": home,
            "SPARK_LOCAL_IP": host,
            "SPARK_LOCAL_HOSTNAME": host,
            "SPARK_LOCAL_DIRS": os.environ.get("SPARK_LOCAL_DIRS", str(directory)),
            "SPARK_DAEMON_JAVA_OPTS": f"{options} {os.environ.get('SPARK_DAEMON_JAVA_OPTS', '')}",
            # Executors start in other directories.
            "PYTHONPATH": os.pathsep.join(filter(None, [os.getcwd(), os.environ.get("PYTHONPATH")])),
        }
        properties = spark_properties(plan) | {
            # The secret protects neither the REST server nor the web pages, which can't be switched off.
            "spark.master.rest.enabled": "false",
            "spark.ui.filters": "org.apache.spark.ui.JWSFilter",
            "spark.org.apache.spark.ui.JWSFilter.param.secretKey": os.urandom(32).hex(),
        }
        if plan.head and plan.gpus:
            # Libraries take the addresses as positions in CUDA_VISIBLE_DEVICES.
            id = {"componentName": "spark.worker", "resourceName": "gpu"}
            gpus = directory / "gpus.json"
            gpus.write_text(json.dumps([{"id": id, "addresses": list(map(str, range(plan.gpus)))}]))
            properties |= {"spark.worker.resource.gpu.amount": plan.gpus, "spark.worker.resourcesFile": gpus}
        main = "org.apache.spark.deploy." + ("worker.Worker" if plan.head else "master.Master")
        self.command = [f"{home}/bin/spark-class", main, "--host", host, "--port", "0", "--webui-port", "0"]
        self.command += ["--properties-file", str(write_properties(directory / "daemon.properties", properties))]
        if plan.head:
            self.command += ["--cores", str(plan.cpus), "--memory", f"{plan.memory_bytes >> 20}M"]
            self.command += ["--work-dir", f"{os.environ['REEVE_SANDBOX']}/executors", plan.head]

    @staticmethod
    def has_work(pid: int) -> bool:
        """Whether the worker has an executor. Those of a decommissioned worker exit, but the worker stays."""
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                status = (process / "status").read_bytes()
                # `spark-class` can leave a subshell, which Java never reaps.
                if b"\nPPid:\t%d\n" % pid in status and b"\nState:\tZ" not in status:
                    return True
        return False


class RayDaemon:
    """A node of Ray."""

    ready_pattern = r"joined the cluster at (\S+)"
    retire_signal = "SIGTERM"

    def __init__(self, plan: Plan, host: str, directory: Path) -> None:
        defaults = {
            "RAY_USAGE_STATS_ENABLED": "0",
            # The cluster ends a retirement, after `retire_timeout`.
            "RAY_GRACEFUL_SHUTDOWN_DRAIN_TIMEOUT_S": "86400",
        }
        self.env = defaults | dict(os.environ) | {"RAY_AUTH_MODE": "token", "RAY_AUTH_TOKEN": plan.secret}
        if host == "127.0.0.1":
            # On every system, this keeps Ray from replacing the address with a public one.
            self.env["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "0"
        # Ray opens its directory to all users, so it needs a private parent.
        files = directory / "ray"
        parameters: dict[str, Any] = {"node_ip_address": host, "temp_dir": str(files)}
        # The path of a socket has at most 107 bytes, and Ray's own names would take 60 of them.
        parameters.update(plasma_store_socket_name=str(files / "store"), raylet_socket_name=str(files / "raylet"))
        if plan.head:
            # Ray would divide the memory of the whole machine in this proportion.
            store = plan.memory_bytes * 3 // 10
            parameters.update(memory=plan.memory_bytes - store, object_store_memory=store)
            parameters.update(num_cpus=plan.cpus, num_gpus=plan.gpus, resources=plan.resources)
            parameters.update(gcs_address=plan.head, node_name=os.environ["REEVE_TASK_ID"])
        else:
            parameters.update(num_cpus=0, num_gpus=0, include_dashboard=False, no_monitor=True)
            config = {key: value for key, value in _RAY_CONFIG.items() if f"RAY_{key}" not in os.environ}
            parameters.update(_system_config=config)
        self.command = [sys.executable, "-P", "-m", f"{__package__}.ray_node", json.dumps(parameters)]

    @staticmethod
    def has_work(pid: int) -> bool:
        """Always true, because a drained node exits by itself."""
        return True


def spark_properties(plan: Plan) -> dict[str, object]:
    """Returns the properties that the daemons and the drivers of a cluster share."""
    return {
        "spark.authenticate": "true",
        "spark.authenticate.secret": plan.secret,
        "spark.network.crypto.enabled": "true",
        "spark.network.crypto.saslFallback": "false",
        "spark.network.crypto.authEngineVersion": 2,
        "spark.network.crypto.cipher": "AES/GCM/NoPadding",
        "spark.decommission.enabled": "true",
    }


def write_properties(path: Path, properties: Mapping[str, object]) -> Path:
    """Writes a Java properties file that only this user can read, and returns its path."""
    path.touch(0o600)
    # The escapes of JSON are valid there.
    path.write_text("".join(f"{key}={json.dumps(str(value))[1:-1]}\n" for key, value in properties.items()))
    return path
