"""Runs Ray on offers. It needs the extra `ray`."""

import os

import ray
from ray import _raylet
from ray.autoscaler.v2.sdk import get_cluster_resource_state
from ray.core.generated.autoscaler_pb2 import AutoscalingState

from .errors import ReeveError
from .standalone.cluster import StandaloneCluster


class RayCluster(StandaloneCluster):
    """A Ray head on this machine, with nodes on the cluster. `StandaloneCluster` describes the arguments.

        with RayCluster(workers=4, cpus=2, memory="4GiB") as cluster:
            ray.init(cluster.address)

    All nodes require your Ray token. If you have none, Ray creates it in ~/.ray/auth_token.
    """

    _kind = "ray"
    _package = "ray"

    def _secret(self) -> str:
        if _raylet.get_authentication_mode() != _raylet.AuthenticationMode.TOKEN:
            problem = f'"{os.environ.get("RAY_AUTH_MODE")}" would let other users run programs as you'
            raise ReeveError("invalid", problem, "RAY_AUTH_MODE", 'set it to "token" before you import ray')
        tokens = _raylet.AuthenticationTokenLoader.instance()
        tokens.create_token_if_missing()
        return str(tokens.get_raw_token())

    def _prepare_driver(self) -> None:
        # `ray.init` would replace the usual form with a public address, on which the head doesn't listen.
        self.address = self._plan.head.replace("127.0.0.1:", "[::ffff:127.0.0.1]:")
        self._cleanup.callback(self._shut_down_driver)

    def _fail_computations(self) -> None:
        # Without its head, Ray ends the program by itself.
        if self._head.poll() is not None:
            return
        # An autoscaler reports in this way that it will never have a node for a request.
        client = _raylet.GcsClient(address=self.address)
        state = get_cluster_resource_state(client)
        report = AutoscalingState(
            autoscaler_state_version=state.last_seen_autoscaler_state_version + 1,
            last_seen_cluster_resource_state_version=state.cluster_resource_state_version,
            infeasible_resource_requests=[each.request for each in state.pending_resource_requests],
        )
        client.report_autoscaling_state(report.SerializeToString())

    def _shut_down_driver(self) -> None:
        if ray.is_initialized() and ray.get_runtime_context().gcs_address in (self.address, self._plan.head):
            ray.shutdown()
