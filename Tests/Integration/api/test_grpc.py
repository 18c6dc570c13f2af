"""Sends wrong requests with plain grpcio. It needs a cluster, and the code that grpcio-tools generates."""
import os
import unittest
from pathlib import Path

import grpc
import pytest
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

pytestmark = [pytest.mark.api, pytest.mark.usefixtures("api_cluster")]

Code = grpc.StatusCode


@pytest.fixture(scope="module", autouse=True)
def import_messages(generated_code):
    global job_pb2, jobs, tasks
    from reeve.api.v1 import job_pb2, job_service_pb2 as jobs, task_service_pb2 as tasks


def delimited(number: int, payload: bytes) -> bytes:
    """Encodes a short field with a small number."""
    return bytes([number << 3 | 2, len(payload)]) + payload


class BadRequestTests(unittest.TestCase):
    def setUp(self):
        tls = grpc.ssl_channel_credentials(Path(os.environ["API_CA_FILE"]).read_bytes())
        options = [("grpc.ssl_target_name_override", "reeve")]
        self.channel = self.enterContext(grpc.secure_channel(os.environ["API_ADDRESS"], tls, options))

    def call(self, method, *requests, token=None) -> list[bytes]:
        token = token or os.environ["API_TOKEN"]
        messages = [each if isinstance(each, bytes) else each.SerializeToString() for each in requests]
        call = self.channel.stream_stream(f"/reeve.api.v1.{method}")
        return list(call(iter(messages), metadata=[("authorization", f"Bearer {token}")]))

    def failure(self, method, *requests, **options):
        with self.assertRaises(grpc.RpcError) as caught:
            self.call(method, *requests, **options)
        self.error = caught.exception
        self.trailers = dict(self.error.trailing_metadata())
        return self.error.code(), self.trailers.get("reeve-code"), self.trailers.get("reeve-field")

    def assert_no_job(self, job_id):
        self.assertEqual(self.failure("JobService/GetJob", jobs.GetJobRequest(job_id=job_id))[0], Code.NOT_FOUND)

    def test_an_error_has_trailers_and_details(self):
        request = jobs.GetJobRequest(job_id="missing")
        self.assertEqual(self.failure("JobService/GetJob", request)[:2], (Code.NOT_FOUND, "not-found"))
        self.assertIn('"missing"', self.error.details())
        self.assertIn(b"google.rpc.ErrorInfo", self.trailers["grpc-status-details-bin"])
        self.assertEqual(self.failure("JobService/WatchJob", request)[:2], (Code.NOT_FOUND, "not-found"))

    def test_a_conflict_is_about_an_id_or_a_state(self):
        def request(command):
            return jobs.CreateJobRequest(job_id="taken", spec={"hold": True, "tasks": [{"command": [command]}]})

        self.call("JobService/CreateJob", request("true"))
        self.assertEqual(self.failure("JobService/CreateJob", request("false")), (Code.ALREADY_EXISTS, "conflict", "job_id"))
        found = self.failure("JobService/DeleteJob", jobs.DeleteJobRequest(job_id="taken"))
        self.assertEqual(found[:2], (Code.FAILED_PRECONDITION, "conflict"))

    def test_a_wrong_token_is_unauthenticated(self):
        self.assertEqual(self.failure("JobService/ListJobs", b"", token="x")[:2], (Code.UNAUTHENTICATED, "denied"))

    def test_an_unknown_enum_value_is_named(self):
        request = tasks.ListTasksRequest(states=[1, 77])
        for method in ["ListTasks", "StreamTasks"]:
            self.assertEqual(self.failure(f"TaskService/{method}", request), (Code.INVALID_ARGUMENT, "invalid", "states"))
            self.assertIn("77", self.error.details())
            self.assertIn("TASK_STATE_FAILED", self.trailers["reeve-hint"])
        spec = job_pb2.JobSpec(tasks=[{"command": ["true"]}, {"command": ["true"], "on_node_loss": -1}])
        found = self.failure("JobService/CreateJob", jobs.CreateJobRequest(job_id="enum", spec=spec))
        self.assertEqual(found, (Code.INVALID_ARGUMENT, "invalid", "spec.tasks[1].on_node_loss"))
        self.assert_no_job("enum")

    def test_a_field_of_a_newer_client_is_rejected(self):
        task = job_pb2.TaskSpec(command=["true"])
        newer = job_pb2.TaskSpec.FromString(task.SerializeToString() + b"\xc0\x3e\x01")  # field 1000 = 1
        request = jobs.CreateJobRequest(job_id="newer", spec={"tasks": [task, task, newer]})
        found = self.failure("JobService/CreateJob", request)
        self.assertEqual(found, (Code.INVALID_ARGUMENT, "unknown-key", "spec.tasks[2].1000"))
        self.assertIn("upgrade", self.trailers["reeve-hint"])
        first = jobs.CreateJobFromStreamRequest(job_id="newer", spec={"tasks": [task]})
        last = jobs.CreateJobFromStreamRequest(tasks=[newer], last=True)
        found = self.failure("JobService/CreateJobFromStream", first, last)
        self.assertEqual(found, (Code.INVALID_ARGUMENT, "unknown-key", "tasks[0].1000"))
        self.assert_no_job("newer")

    def test_run_jobs_answers_in_order_and_stops_at_a_rejected_request(self):
        def request(command, **fields):
            return jobs.CreateJobRequest(spec={"tasks": [{"command": [command]}]}, **fields)

        repeated = request("true", request_id="once")
        answers = self.call("JobService/RunJobs", repeated, request("false", job_id="ran"), repeated)
        first, second, third = map(job_pb2.Job.FromString, answers)
        self.assertEqual((first.state, second.state), (job_pb2.JOB_STATE_COMPLETED, job_pb2.JOB_STATE_FAILED))
        self.assertEqual((third.job_id, third.state), (first.job_id, first.state))
        found = self.failure("JobService/RunJobs", request("true", job_id="ran"), request("true", job_id="later"))
        self.assertEqual(found, (Code.ALREADY_EXISTS, "conflict", "job_id"))
        self.assert_no_job("later")

    def test_a_valid_token_does_not_cover_the_next_one_on_its_connection(self):
        self.call("ClusterService/GetCaller", b"")
        token = os.environ["API_TOKEN"]
        changed = token[:-9] + ("A" if token[-9] != "A" else "B") + token[-8:]
        self.assertEqual(self.failure("ClusterService/GetCaller", b"", token=changed)[0], Code.UNAUTHENTICATED)

    def test_a_method_of_a_newer_client_is_unimplemented(self):
        self.assertEqual(self.failure("JobService/CloneJob", b"")[0], Code.UNIMPLEMENTED)

    def test_an_older_client_reads_the_fields_that_it_knows(self):
        file = descriptor_pb2.FileDescriptorProto(name="older.proto", syntax="proto3")
        file.message_type.add(name="Job").field.add(name="job_id", number=1, type="TYPE_STRING", label="LABEL_OPTIONAL")
        pool = descriptor_pool.DescriptorPool()
        pool.Add(file)
        older_job = message_factory.GetMessageClass(pool.FindMessageTypeByName("Job"))
        request = jobs.CreateJobRequest(job_id="older", spec={"tasks": [{"command": ["true"]}]})
        (response,) = self.call("JobService/CreateJob", request)
        self.assertEqual(older_job.FromString(response).job_id, "older")

    def test_damaged_bytes_are_a_syntax_error(self):
        for request in [b"\x0a\x05a", delimited(1, b"\xff"), b"\x08\x01"]:
            with self.subTest(request):
                self.assertEqual(self.failure("JobService/GetJob", request)[:2], (Code.INVALID_ARGUMENT, "syntax"))

    def test_an_impossible_time_is_named(self):
        request = jobs.ListJobsRequest(since={"seconds": 2**62})
        self.assertEqual(self.failure("JobService/ListJobs", request), (Code.INVALID_ARGUMENT, "invalid", "since"))

    def test_trailers_are_percent_encoded(self):
        entry = delimited(1, "größe".encode()) + delimited(3, b"x")
        request = delimited(1, delimited(2, entry))  # an entry of spec.labels with an unknown field
        self.assertEqual(self.failure("JobService/CreateJob", request)[2], 'spec.labels["gr%C3%B6%C3%9Fe"].3')

    def test_an_oversized_request_changes_nothing(self):
        request = jobs.CreateJobRequest(job_id="huge", job_file="#" * (64 << 20))
        self.assertEqual(self.failure("JobService/CreateJob", request)[:2], (Code.RESOURCE_EXHAUSTED, "too-large"))
        self.assert_no_job("huge")
