"""Hooks for Schemathesis. Its random names find nothing, so most requests get those of existing jobs and nodes.

Each method that succeeds is appended to the file `succeeded`.
"""

import collections
import itertools

import schemathesis

# None: the request keeps its random names.
jobs = collections.defaultdict(lambda: itertools.cycle(["completed", "running", "failed", "pending", None]))


@schemathesis.hook
def before_call(context, case, kwargs):
    definition = case.operation.definition.raw
    # The stream of another job might never end.
    is_stream = "text/event-stream" in definition["responses"]["200"]["content"]
    job = "completed" if is_stream else next(jobs[case.operation.label])
    # Input for a pending task would wait for its start.
    if job is None or (job == "pending" and definition["operationId"] == "WriteStdin"):
        return
    names = {"job_id": job, "task_id": "task"}
    if case.operation.method == "get":
        names["node"] = "node-0"
    elif job == "running" and definition["operationId"] == "CancelJob":
        return
    for name in names.keys() & set(case.path_parameters or {}):
        case.path_parameters[name] = names[name]


@schemathesis.hook
def after_call(context, case, response):
    if response.status_code == 200:
        with open("succeeded", "a") as file:
            print(case.operation.definition.raw["operationId"], file=file)
