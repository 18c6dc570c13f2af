"""Submits an array, waits for it, and prints the output of its failed tasks. It uses a generated HTTP client."""
import os
from base64 import b64decode

from reeve_client import AuthenticatedClient
from reeve_client.api.job import create_job, watch_job
from reeve_client.api.task import stream_logs, stream_tasks
from reeve_client.models import ApiError, ArraySpec, CreateJobRequest, JobSpec, TaskSpec, TaskState

client = AuthenticatedClient(os.environ["API_URL"], token=os.environ["API_TOKEN"], raise_on_unexpected_status=True)

def checked(answer):
    if isinstance(answer, ApiError):
        raise SystemExit(f"{answer.message}\n{answer.hint}")
    return [checked(item.error or item.result) for item in answer] if isinstance(answer, list) else answer

array = TaskSpec(task_id="check", shell_command="echo checking %{index}; test %{index} != 3", array=ArraySpec(count=5))
job = checked(create_job.sync(client=client, body=CreateJobRequest(spec=JobSpec(tasks=[array]))))

job = checked(watch_job.sync(job.job_id, client=client))[-1]
print(f"{job.task_counts.completed or 0} completed, {job.task_counts.failed or 0} failed")

for page in checked(stream_tasks.sync(client=client, job_id=job.job_id, states=[TaskState.TASK_STATE_FAILED])):
    for task in page.tasks or []:
        logs = checked(stream_logs.sync(job.job_id, task.task_id, client=client))
        print(f"{task.task_id}: {b''.join(b64decode(piece.data or '') for piece in logs).decode()}", end="")
