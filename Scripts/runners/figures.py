"""Runs `reeve bench` of a build."""

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path


def find_program(directory):
    """Returns the `reeve` in a directory or in a built checkout."""
    for folder in Path(directory), Path(directory, ".build/release"):
        if all(os.access(folder / name, os.X_OK) for name in ("reeve", "reeve-lab")):
            return folder.resolve() / "reeve"
    raise argparse.ArgumentTypeError(f'"{directory}" lacks reeve or reeve-lab. Copy the programs of a build there')


def measure(program, *words):
    """Returns the values by name and unit. Exits with the messages of the benchmark if that fails."""
    with subprocess.Popen([program, "bench", "--json", *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as run:
        try:
            output, messages = run.communicate()
        except KeyboardInterrupt:
            # The benchmark has got the same signal, and needs time to remove its cluster.
            run.communicate()
            sys.exit(130)
    if run.returncode or not output.startswith("{"):
        sys.exit(f"{output}{messages}{program} has {'failed' if run.returncode else 'measured nothing'}")
    return {(each["name"], each["unit"]): each["value"] for each in map(json.loads, output.splitlines())}
