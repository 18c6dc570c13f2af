"""Runs one node of Ray. The argument is a JSON object with its `RayParams`. SIGTERM drains the node.

`ray start --block` doesn't fit: its head always opens port 10001, and it outlives a raylet that has left the cluster.
"""

import json
import socket
import sys
import time
from pathlib import Path

from ray import _raylet
from ray._private.node import Node
from ray._private.parameter import RayParams

_DASHBOARD_PORTS = (
    _raylet.DASHBOARD_AGENT_LISTEN_PORT_NAME,
    _raylet.METRICS_AGENT_PORT_NAME,
    _raylet.METRICS_EXPORT_PORT_NAME,
)
_ESSENTIAL_PROCESSES = ("gcs_server", "raylet")
# The end of a log has the reason for an exit.
_LOG_CHARACTERS_MAX = 2_000


class _Node(Node):  # type: ignore[misc]
    def start_api_server(self, **_: object) -> None:
        """Starts nothing. Without a dashboard, this process only asks the metadata services of clouds for Ray's statistics."""

    def start_ray_processes(self) -> None:
        # A raylet waits only 15 seconds for the ports of its agents, and then aborts. -1 stands for an unused service.
        for name in _DASHBOARD_PORTS:
            _raylet.persist_port(self.get_session_dir_path(), self.node_id, name, -1)
        with socket.create_server((self.node_ip_address, 0)) as probe:
            self._ray_params.runtime_env_agent_port = probe.getsockname()[1]
        super().start_ray_processes()


def _main() -> None:
    parameters = json.loads(sys.argv[1])
    node = _Node(RayParams(dashboard_agent_listen_port=0, **parameters), head="gcs_address" not in parameters)
    print("joined the cluster at", node.gcs_address, flush=True)
    while True:
        for name, process in node.dead_processes():
            if name in _ESSENTIAL_PROCESSES:
                log = Path(node.get_logs_dir_path(), f"{name}.err").read_text(errors="replace")
                sys.exit(f"{log[-_LOG_CHARACTERS_MAX:]}{name} exited with code {process.returncode}")
        time.sleep(0.5)


if __name__ == "__main__":
    _main()
