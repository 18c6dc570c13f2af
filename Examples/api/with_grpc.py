"""Submits an array, follows it, and prints the output of its failed tasks. It needs only grpcio."""
import os
from pathlib import Path

import grpc
from reeve.api.v1 import job_pb2, job_service_pb2, job_service_pb2_grpc
from reeve.api.v1 import task_pb2, task_service_pb2, task_service_pb2_grpc

credentials = grpc.composite_channel_credentials(
    grpc.ssl_channel_credentials(Path(os.environ["API_CA_FILE"]).read_bytes()),
    grpc.access_token_call_credentials(os.environ["API_TOKEN"]))
channel = grpc.secure_channel(os.environ["API_ADDRESS"], credentials, [("grpc.ssl_target_name_override", "reeve")])
jobs, tasks = job_service_pb2_grpc.JobServiceStub(channel), task_service_pb2_grpc.TaskServiceStub(channel)

array = job_pb2.TaskSpec(
    task_id="check", shell_command="echo checking %{index}; test %{index} != 3", array=job_pb2.ArraySpec(count=5))
job = jobs.CreateJob(job_service_pb2.CreateJobRequest(spec=job_pb2.JobSpec(tasks=[array])))

for job in jobs.WatchJob(job_service_pb2.WatchJobRequest(job_id=job.job_id)):
    print(f"{job.task_counts.completed} completed, {job.task_counts.failed} failed")

failed = task_service_pb2.ListTasksRequest(job_id=job.job_id, states=[task_pb2.TASK_STATE_FAILED])
for page in tasks.StreamTasks(failed):
    for task in page.tasks:
        logs = tasks.StreamLogs(task_service_pb2.StreamLogsRequest(job_id=job.job_id, task_id=task.task_id))
        print(f"{task.task_id}: {b''.join(piece.data for piece in logs).decode()}", end="")
