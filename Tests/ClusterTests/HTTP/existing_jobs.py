"""Hooks for Schemathesis. Its random names find nothing, so most requests get those of existing jobs and nodes.

Each method that succeeds is appended to the file `succeeded`.
"""

import collections
import itertools

import schemathesis

# None: the request keeps its random names.
jobs = collections.defaultdict(lambda: itertools.cycle(["completed", "running", "failed", "pending", None]))


@schemathesis.hook
def before_load_schema(context, schema):
    """The description allows further fields, because later versions add some. This version must send none."""
    for model in schema["components"]["schemas"].values():
        if "properties" in model:
            model.setdefault("additionalProperties", False)


@schemathesis.hook
def before_call(context, case, kwargs):
    definition = case.operation.definition.raw
    # Schemathesis also reuses names from responses.
    if definition["operationId"] == "RemoveNode" and case.path_parameters.get("node") in ("node-0", "node-1"):
        case.path_parameters["node"] = "missing"
    # The nodes stay drained, and their task keeps running.
    if definition["operationId"] in ("DrainNodes", "ResumeNodes") and isinstance(case.body, dict):
        if case.body.get("all") is True:
            case.body["all"] = False
        if isinstance(case.body.get("nodes"), list):
            case.body["nodes"] = ["missing" if node in ("node-0", "node-1") else node for node in case.body["nodes"]]
        if isinstance(case.body.get("racks"), list):
            case.body["racks"] = [rack for rack in case.body["racks"] if not str(rack).startswith("rack-")]
    # A valid channel could send mail to a random domain, and a schedule could run a random command after the drain.
    if definition["operationId"] in ("SetChannel", "SetSchedule"):
        case.path_parameters["name"] = "-invalid!"
    # The stream of another job might never end.
    is_stream = "text/event-stream" in definition["responses"]["200"]["content"]
    # The other jobs keep their states for later requests.
    changes_state = definition["operationId"].startswith(("Cancel", "Retry"))
    job = "completed" if is_stream or changes_state else next(jobs[case.operation.label])
    # These methods would restart or stop the task of each other job.
    if definition["operationId"] in ("RequeueTasks", "SignalTasks"):
        job = "pending"
    # Input for a pending task would wait for its start.
    if job is None or (job == "pending" and definition["operationId"] == "WriteStdin"):
        return
    if job == "completed" and "Delete" in definition["operationId"]:
        return  # Streams read its files.
    names = {"job_id": job, "jobId": job, "jobIds": [job], "task_id": "task", "taskId": "task", "selectors": [{"jobId": job}]}
    if case.operation.method == "get":
        names["node"] = "node-0"
    for part in [case.path_parameters, case.query, case.body]:
        if isinstance(part, dict):
            part.update({name: value for name, value in names.items() if name in part})


@schemathesis.hook
def after_call(context, case, response):
    if response.status_code == 200:
        with open("succeeded", "a") as file:
            print(case.operation.definition.raw["operationId"], file=file)
