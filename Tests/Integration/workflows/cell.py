"""A notebook's cell that submits `job.json`. Its user runs it again after each edit, always with the same ID."""

import json
import subprocess
import sys

import support

# The user adds `resume` only if Reeve objects to the used ID.
CELL = f"""
import json, sys
sys.path.insert(0, "{support.REPOSITORY}/Sources/Clients/reeve-python/src")
from reeve_scheduler import Client, ReeveError
settings = json.loads(sys.argv[1])
with Client() as client:
    try:
        client.submit_file("job.json", **settings)
    except ReeveError as error:
        if error.code != "conflict":
            raise
        client.submit_file("job.json", resume=settings["id"], **settings)
"""


def run(text, project, variables, has_upload):
    """Returns the ended process."""
    job = project.job()
    (project.directory / "job.json").write_text(json.dumps(job))
    settings = {
        "id": project.id,
        "params": {name: project.params[name] for name in job["params"]},
        "env": {"SETTING": project.variables["SETTING"]},
        "upload": "upload" if has_upload else None,
    }
    command = [sys.executable, "-B", "-c", text, json.dumps(settings)]
    return subprocess.run(command, cwd=project.directory, env=variables, capture_output=True, text=True, timeout=support.PATIENCE_SECONDS)
