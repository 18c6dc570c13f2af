"""Runs Spark's standalone mode on offers. It needs the extra `spark`, and Java."""

import os
import secrets
import shlex
import subprocess
from pathlib import Path
from typing import Any

from pyspark import SparkContext, java_gateway
from pyspark.sql import SparkSession

from .errors import ReeveError
from .standalone.cluster import StandaloneCluster
from .standalone.daemons import spark_properties, write_properties


class SparkCluster(StandaloneCluster):
    """A Spark master on this machine, with workers on the cluster. `StandaloneCluster` describes the arguments.

        with SparkCluster(workers=4, cpus=2, memory="4GiB") as cluster:
            spark = SparkSession.builder.master(cluster.address).getOrCreate()

    Until `close`, new sessions of this program get the properties of this cluster, including its secret.
    """

    properties_file: Path
    """These properties, for `spark-submit --properties-file`. Only you can read the file."""
    _kind = "spark"
    _package = "pyspark"

    def _secret(self) -> str:
        # `getOrCreate` would return this session, and ignore the address.
        if context := SparkContext._active_spark_context:
            problem = f'this program already has a Spark session, with the master "{context.master}"'
            raise ReeveError("conflict", problem, hint="call its stop(), or close its cluster")
        return secrets.token_hex(32)

    def _prepare_driver(self) -> None:
        self.address = self._plan.head
        properties = spark_properties(self._plan) | {
            "spark.master": self.address,
            "spark.driver.host": self._group.host,
            "spark.executor.cores": self._plan.cpus,
            # The rest is for the worker, for Python, and for Java outside its heap.
            "spark.executor.memory": f"{self._plan.memory_bytes // 2 >> 20}m",
            "spark.storage.decommission.enabled": "true",
            # Otherwise an executor that is still starting misses its decommissioning.
            "spark.scheduler.maxRetainedUnknownDecommissionExecutors": 1_000,
            # It has no authentication.
            "spark.ui.enabled": "false",
        }
        if self._plan.gpus:
            properties |= {"spark.executor.resource.gpu.amount": self._plan.gpus, "spark.task.resource.gpu.amount": 1}
        # PySpark would put the values of a `SparkConf` on Java's command line, which all users can read.
        self.properties_file = write_properties(self._directory / "driver.properties", properties)
        option = shlex.join(["--extra-properties-file", str(self.properties_file)])
        self._set_variable("PYSPARK_SUBMIT_ARGS", f"{option} {os.environ.get('PYSPARK_SUBMIT_ARGS', 'pyspark-shell')}")
        self._set_variable("PYSPARK_PYTHON", os.environ.get("PYSPARK_PYTHON", self._group.python))
        self._cleanup.callback(setattr, java_gateway, "Popen", java_gateway.Popen)
        java_gateway.Popen = _start_java
        # Java outlives a session, and reads the file only at its start.
        for key, value in properties.items():
            self._cleanup.callback(_swap_java_property, key, _swap_java_property(key, str(value)))
        self._cleanup.callback(self._stop_session)

    def _fail_computations(self) -> None:
        if context := self._context():
            context.cancelAllJobs()

    def _context(self) -> SparkContext | None:
        context = SparkContext._active_spark_context
        return context if context and context.master == self.address else None

    def _stop_session(self) -> None:
        if context := self._context():
            (SparkSession._instantiatedSession or context).stop()

    def _set_variable(self, name: str, value: str) -> None:
        if name in os.environ:
            self._cleanup.callback(os.environ.update, {name: os.environ[name]})
        else:
            self._cleanup.callback(os.environ.pop, name, None)
        os.environ[name] = value


def _start_java(command: list[str], preexec_fn: object = None, **options: Any) -> "subprocess.Popen[bytes]":
    """Protects Java from Ctrl-C with a session. PySpark's `preexec_fn` needs a fork, after which gRPC can abort the child."""
    return subprocess.Popen(command, start_new_session=True, **options)


def _swap_java_property(key: str, value: str | None) -> str | None:
    """Sets a system property if Java runs, and returns its previous value. `None`: not set."""
    if not (java := SparkContext._jvm):
        return None
    previous: str | None = java.System.clearProperty(key) if value is None else java.System.setProperty(key, value)
    return previous
