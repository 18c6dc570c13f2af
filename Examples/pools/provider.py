"""The part that the providers for Google Cloud, Azure and Kubernetes share. Keep this file next to them."""

import json
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

TAG = os.environ.get("REEVE_POOL_TAG", "")
POOL = os.environ.get("REEVE_POOL", "")


class Failure(Exception):
    """An error for Reeve. The kind is capacity, quota, denied, invalid, busy or failed."""

    def __init__(self, kind, message):
        super().__init__(message)
        self.kind = kind


class Provider:
    """Answers Reeve's three calls. A subclass implements `machines`, `create` and `delete`."""

    # The names of the pool's options.
    required, optional = (), ()
    # Pairs of a kind and a regular expression for the tool's error. The first match counts.
    errors = ()

    def machines(self):
        """Returns the pool's machines, each with `id`, `key` and `state`."""
        raise NotImplementedError

    def create(self, names, labels, user_data):
        """Starts a machine for each name. The name must become its host name. `user_data` is the path of a file."""
        raise NotImplementedError

    def delete(self, names):
        """Deletes machines that existed a moment ago."""
        raise NotImplementedError

    def run(self, *command, input="", patience=None):
        """Returns the output of a command. After `patience` seconds, the service finishes the work by itself."""
        try:
            done = subprocess.run(command, input=input, capture_output=True, text=True, timeout=patience)
        except FileNotFoundError:
            raise Failure("invalid", f"{command[0]} isn't in the PATH of the master") from None
        except subprocess.TimeoutExpired:
            return ""
        if done.returncode == 0:
            return done.stdout
        message = " ".join(done.stderr.split())
        raise Failure(next((kind for kind, text in self.errors if re.search(text, message)), "failed"), message)

    def in_parallel(self, function, names):
        with ThreadPoolExecutor(8) as threads:
            calls = [threads.submit(function, name) for name in names]
        for call in calls:
            call.result()

    def start(self, count, key):
        # The names follow from the key, so a repeated call only starts the missing machines.
        names = [f"reeve-{TAG}-{key}-{number}" for number in range(1, count + 1)]
        known = {machine["id"] for machine in self.machines()}
        missing = [name for name in names if name not in known]
        if missing:
            # The user data contains the invitation. Only the owner can read this file, unlike a command line.
            with tempfile.NamedTemporaryFile("w") as file:
                file.write(sys.stdin.read())
                file.flush()
                self.create(missing, {"reeve-cluster": TAG, "reeve-pool": POOL, "reeve-key": key}, file.name)

    def stop(self, ids):
        # Only machines with the pool's labels are deleted, and those that are gone cause no error.
        names = [machine["id"] for machine in self.machines() if machine["id"] in ids]
        if names:
            self.delete(names)

    def read_options(self):
        self.options = json.loads(os.environ.get("REEVE_POOL_OPTIONS", "{}"))
        for name in self.required:
            if name not in self.options:
                raise Failure("invalid", f"the pool needs the option {name}")
        for name in self.options:
            if name not in self.required + self.optional:
                raise Failure("invalid", f"unknown option {name}, use: {', '.join(self.required + self.optional)}")

    def main(self):
        try:
            self.read_options()
            match sys.argv[1:]:
                case ["list"]:
                    print(json.dumps({"machines": self.machines()}))
                case ["start", _, count, key]:
                    self.start(int(count), key)
                case ["stop", *ids]:
                    self.stop(ids)
                case _:
                    sys.exit(f"usage: {sys.argv[0]} list | start POOL COUNT KEY | stop ID...")
        except Failure as failure:
            print(json.dumps({"error": failure.kind, "message": str(failure)}))
            sys.exit(1)
