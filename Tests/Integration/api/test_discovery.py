"""Tests health checks and reflection with the standard clients of grpcio. It needs a cluster."""
import unittest
from pathlib import Path

import grpc
import pytest
from google.protobuf import descriptor_pb2
from grpc_health.v1 import health_pb2, health_pb2_grpc
from grpc_reflection.v1alpha import reflection_pb2
from reflected import connect
from support import PATIENCE_SECONDS

pytestmark = [pytest.mark.api, pytest.mark.usefixtures("api_cluster")]

Status = health_pb2.HealthCheckResponse
SERVICES = [f"reeve.api.v1.{name}Service" for name in ["Cluster", "File", "Framework", "Job", "Node", "Task"]]


def health(*channel):
    return health_pb2_grpc.HealthStub(connect(*channel))


def reflect(channel, version: str, *questions: dict) -> list:
    call = channel.stream_stream(
        f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo",
        reflection_pb2.ServerReflectionRequest.SerializeToString,
        reflection_pb2.ServerReflectionResponse.FromString,
    )
    return list(call((reflection_pb2.ServerReflectionRequest(**each) for each in questions), timeout=PATIENCE_SECONDS))


def files(response) -> list:
    return [descriptor_pb2.FileDescriptorProto.FromString(each)
            for each in response.file_descriptor_response.file_descriptor_proto]


class DiscoveryTests(unittest.TestCase):
    def code(self, call, *arguments) -> str:
        with self.assertRaises(grpc.RpcError) as caught:
            call(*arguments)
        return caught.exception.code().name

    def test_a_health_check_needs_no_token(self):
        for stub in [health(None), health()]:
            for name in ["", *SERVICES]:
                self.assertEqual(stub.Check(health_pb2.HealthCheckRequest(service=name)).status, Status.SERVING)
            internal = health_pb2.HealthCheckRequest(service="reeve.internal.v1.Scheduler")
            self.assertEqual(self.code(stub.Check, internal), "NOT_FOUND")
            watch = stub.Watch(internal)
            self.assertEqual(next(watch).status, Status.SERVICE_UNKNOWN)
            watch.cancel()

    def test_a_cancelled_watch_frees_its_place(self):
        stub = health(None)
        # A machine may have 64 calls without a token.
        for _ in range(150):
            watch = stub.Watch(health_pb2.HealthCheckRequest())
            self.assertEqual(next(watch).status, Status.SERVING)
            watch.cancel()

    def test_a_stranger_cant_send_a_large_health_check(self):
        request = health_pb2.HealthCheckRequest(service="x" * (3 << 20))
        self.assertNotEqual(self.code(health(None).Check, request), "NOT_FOUND")

    def test_reflection_describes_only_the_public_api(self):
        channel = connect()
        for version in ["v1", "v1alpha"]:
            self.assertEqual(self.code(reflect, connect(None), version, {"list_services": ""}), "UNAUTHENTICATED")
            services, numbers, extension, *errors = reflect(
                channel,
                version,
                {"list_services": ""},
                {"all_extension_numbers_of_type": "google.protobuf.MethodOptions"},
                {"file_containing_extension": {"containing_type": "google.protobuf.MethodOptions", "extension_number": 50629}},
                {"file_containing_symbol": "reeve.internal.v1.Scheduler"},
                {"file_by_filename": "reeve/internal/v1/scheduler.proto"},
                {},
            )
            names = [each.name for each in services.list_services_response.service]
            self.assertEqual(names, ["grpc.health.v1.Health", *SERVICES])
            self.assertEqual(numbers.all_extension_numbers_response.extension_number, [50629])
            self.assertEqual(files(extension)[0].name, "reeve/api/v1/http.proto")
            self.assertEqual([each.error_response.error_code for each in errors], [5, 5, 3])

    def test_a_file_comes_with_its_comments_and_all_imports(self):
        symbols = ["NodeService", "NodeService.GetNode", "Node.rack", "NodeState", "NODE_STATE_UP"]
        for response in reflect(connect(), "v1", *({"file_containing_symbol": f"reeve.api.v1.{s}"} for s in symbols)):
            found = files(response)
            self.assertEqual(Path(found[0].name).name, "node_service.proto")
            self.assertTrue(any(each.leading_comments for each in found[0].source_code_info.location))
            imports = {name for file in found for name in file.dependency}
            self.assertEqual(sorted(imports), sorted(file.name for file in found[1:]))
