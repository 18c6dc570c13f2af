"""Counts the instructions of the master's core for a small mixture of work. REEVE_RECORD=1 records the count again."""

import json
import os
import platform
import re
from pathlib import Path

import pytest

import support

pytestmark = [pytest.mark.scripts, pytest.mark.optimised, pytest.mark.needs("valgrind", "objcopy")]

RECORD = Path(__file__).with_name("core_cost.json")
TOLERANCE = 0.05
# `dispatch` and `decide` of `MasterCore`. The compiler may inline `handle`, which only calls `dispatch`.
ENTRIES = [
    "$s9ReeveCore06MasterB0V8dispatch_2at4intoyAA0C5EventO_0A5Model3NowVSayAA0C6EffectOGztF",
    "$s9ReeveCore06MasterB0V6decide2at4intoy0A5Model3NowV_SayAA0C6EffectOGztF",
]


def count_instructions(path):
    callgrind = [
        "valgrind",
        "--tool=callgrind",
        f"--callgrind-out-file={path}",
        *(f"--toggle-collect={name}" for name in ENTRIES),
    ]
    # Valgrind 3.19 gives up on the debug information of the libraries.
    program = path.with_name("reeve-lab")
    support.output_of("objcopy", "--strip-debug", support.PROGRAMS / "reeve-lab", program)
    bench = [program, "bench", "site-core", "--virtual", 8, "--tasks", 10000]
    support.output_of(*callgrind, *bench, env=os.environ | {"SWIFT_DETERMINISTIC_HASHING": "1"})
    profile = path.read_text()
    missing = [name for name in ENTRIES if f" {name}\n" not in profile]
    assert not missing, "these functions never ran: look up their new names with `nm`"
    return int(re.search(r"(?m)^totals: (\d+)", profile)[1])


def test_the_core_needs_its_recorded_number_of_instructions(tmp_path):
    version = re.search(rb"Swift version (\d+\.\d+)", (support.PROGRAMS / "reeve-lab").read_bytes())[1].decode()
    build, counts = (f"Swift {version} on {platform.machine()}", json.loads(RECORD.read_text()))
    profile = tmp_path / "callgrind.out"
    if os.environ.get("REEVE_RECORD") == "1":
        RECORD.write_text(json.dumps(counts | {build: count_instructions(profile)}, indent=2) + "\n")
    elif build not in counts:
        pytest.skip(f"no count is recorded for {build}")
    else:
        # A gain must be recorded, too. Otherwise it would hide a later loss.
        change = count_instructions(profile) / counts[build] - 1
        assert abs(change) < TOLERANCE, f"{change:+.1%}: run `callgrind_annotate {profile}`, or record it with REEVE_RECORD=1"
