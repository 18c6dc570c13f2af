"""Submits an array, follows it, and prints the output of its failed tasks. It needs `pip install reeve-scheduler`."""

from reeve_scheduler import Client

with Client() as client:
    job = client.submit("echo part %{index}; test %{index} -ne 3", array=10, time_limit="1m")
    for progress in client.watch(job):
        print(f"{progress.counts.ended} of {progress.counts.total} tasks have ended")
    for task in client.tasks(job, state="failed"):
        print(f"{task.id} failed with exit code {task.exit_code}:")
        print(client.logs(task), end="")
