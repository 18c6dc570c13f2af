"""Runs the commands of a page in one shell, and keeps their outputs apart."""

import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from released.judge import Outcome

# Each command has three files. It sees the `$?` of the command before it.
STEP = """exec >'{files}.stdout' 2>'{files}.stderr'
__return "${{__codes% *}}"
{command}
__codes="$? ${{PIPESTATUS[0]}}"
echo "$__codes" >'{files}.codes'
"""
PROLOGUE = "__codes=0\n__return() { return $1; }\n"


class Shell:
    """The shell and the daemons of its commands end with the sandbox."""

    def __init__(self, commands: Sequence[str], directory: Path, variables: Mapping[str, str]) -> None:
        """The commands start in the folder `work` of the directory."""
        self.records = directory / "commands"
        self.records.mkdir()
        steps = [STEP.format(files=self.records / str(index), command=text) for index, text in enumerate(commands)]
        script = self.records / "script"
        script.write_text(PROLOGUE + "".join(steps))
        self.process = subprocess.Popen(
            ["bash", script], cwd=directory / "work", env=variables, stdin=subprocess.DEVNULL
        )

    def read(self, index: int, suffix: str) -> str:
        path = self.records / f"{index}.{suffix}"
        return path.read_text(errors="replace") if path.exists() else ""

    def wait_for_outcome(self, index: int, seconds: float) -> Outcome | None:
        """Returns `None` if the command hangs, or if it has ended the shell."""
        deadline = time.monotonic() + seconds
        while self.process.poll() is None and time.monotonic() < deadline and not self.read(index, "codes"):
            time.sleep(0.05)
        codes = self.read(index, "codes").split()
        if not codes:
            return None
        return Outcome(
            exit_code=int(codes[0]),
            pipeline_exit_code=int(codes[1]),
            stdout=tuple(self.read(index, "stdout").splitlines()),
            stderr=tuple(self.read(index, "stderr").splitlines()),
        )
