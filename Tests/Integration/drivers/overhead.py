#!/usr/bin/env python3
"""Measures the time that a driver adds to a task, against the bare tool. It needs root and an idle machine.

Both sides run `true` in the same image, with the same mounts, in alternating order. The driver's time is that of its
verb `run`, and of `clean` if the agent calls it for this driver.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))
import images
import machine
from machine import AS_USER, GID, UID
from support import BASE, Sandbox, skip_reason

PAIRS = 30
LIMITS_MS = {"bubblewrap": 10, "charliecloud": 10, "docker": 50, "podman": 50}


def bare_command(driver, image, root, work):
    engine = [driver, "run", "--rm", "--network=host", f"--user={UID}:{GID}", f"--volume={work}:/mnt", image]
    return {
        "bubblewrap": ["bwrap", "--ro-bind", root, "/", "--dev", "/dev", "--tmpfs", "/tmp", "--bind", work, "/mnt"],
        "charliecloud": ["ch-run", f"--bind={work}:/mnt", root, "--"],
        "apptainer": ["apptainer", "exec", "--contain", f"--bind={work}:/mnt", root],
        "docker": engine,
        "podman": engine,
    }[driver] + ["true"]


def measure(driver):
    machine.prepare(driver)
    registry, _ = machine.start_registries()
    image, _ = registry.push("busybox", images.make_busybox(BASE / "busybox"))
    has_daemon = driver in machine.WITH_DAEMON
    if has_daemon:
        machine.Daemon(driver)
    directories = [BASE / name for name in ["work", "sandbox", "sockets"]]
    work = directories[0]
    for directory in directories + [BASE / "cache"]:
        directory.mkdir()
        os.chown(directory, UID, GID)
    # An agent adds these mounts to every task.
    mounts = [f"{path}\t{path}\trw" for path in directories] + [f"{BASE}/bin/reeve\t/usr/local/bin/reeve\tro"]
    settings = {"NODE": "overhead", "CACHE": BASE / "cache", "UID": UID, "GID": GID, "DIRECTORY": work}
    settings["MOUNTS"] = "\n".join(mounts)
    environment = {f"REEVE_DRIVER_{name}": str(value) for name, value in settings.items()}
    environment.update(os.environ, USER=machine.USER, HOME=str(BASE if has_daemon else machine.HOME))

    def milliseconds(*commands):
        options = {"env": environment, "stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        start = time.perf_counter()
        for command in commands:
            ended = subprocess.run(command, text=True, **options, **({} if has_daemon else AS_USER))
            assert ended.returncode == 0, ended
        return (time.perf_counter() - start) * 1000

    milliseconds(["reeve-driver", driver, "fetch", image])
    root = next(BASE.glob("cache/*/images/*/current/rootfs"), BASE).resolve()
    bare, driven = [], []
    # The first pair only fills caches.
    for pair in range(PAIRS + 1):
        attempt = environment["REEVE_DRIVER_ATTEMPT"] = f"overhead-{pair}"
        verbs = [["reeve-driver", driver, "run", image, "true"], ["reeve-driver", driver, "clean", attempt]]
        if driver in ["bubblewrap", "charliecloud"]:
            verbs.pop()
        sides = [(bare, [bare_command(driver, image, root, work)]), (driven, verbs)]
        for times, commands in sides if pair % 2 else reversed(sides):
            times.append(milliseconds(*commands))
    low, overhead, high = statistics.quantiles([with_driver - alone for alone, with_driver in zip(bare, driven)][1:])
    limit = LIMITS_MS.get(driver)
    print(
        f"{driver}: bare {statistics.median(bare[1:]):.1f} ms, driver {statistics.median(driven[1:]):.1f} ms, "
        f"overhead {overhead:.1f} ms (median of {PAIRS} pairs, quartiles {low:.1f} and {high:.1f}, limit {limit or 'none'})"
    )
    return 1 if limit and overhead > limit else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("driver", choices=[name for name in machine.NEEDS if name != "example"])
    parser.add_argument("--in-sandbox", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.in_sandbox:
        return measure(options.driver)
    if reason := skip_reason(machine.NEEDS[options.driver], is_isolated=True):
        return reason
    command = [sys.executable, Path(__file__).resolve(), "--in-sandbox", options.driver]
    with contextlib.closing(Sandbox("overhead", command, is_isolated=True)) as sandbox:
        return sandbox.process.wait()


if __name__ == "__main__":
    sys.exit(main())
