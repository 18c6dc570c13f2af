"""Measures the time that a driver adds to a task, against the bare tool. `run --overhead` starts this program.

Both sides run `true` in the same image, with the same mounts, in alternating order. The driver's time is that of its
verb `run`, and of `clean` if the agent calls it for this driver.
"""

import os
import statistics
import subprocess
import sys
import time

import images
import machine
from machine import AS_USER, BASE, DRIVER, GID, UID

PAIRS = 30
LIMITS_MS = {"bubblewrap": 10, "charliecloud": 10, "docker": 50, "podman": 50}


def bare_command(image, root, work):
    engine = [DRIVER, "run", "--rm", "--network=host", f"--user={UID}:{GID}", f"--volume={work}:/mnt", image]
    return {
        "bubblewrap": ["bwrap", "--ro-bind", root, "/", "--dev", "/dev", "--tmpfs", "/tmp", "--bind", work, "/mnt"],
        "charliecloud": ["ch-run", f"--bind={work}:/mnt", root, "--"],
        "apptainer": ["apptainer", "exec", "--contain", f"--bind={work}:/mnt", root],
        "docker": engine,
        "podman": engine,
    }[DRIVER] + ["true"]


def main():
    if DRIVER == "example":
        sys.exit("the example has no tool to compare it with: choose a built-in driver")
    machine.prepare()
    registry, _ = machine.start_registries()
    image, _ = registry.push("busybox", images.make_busybox(BASE / "busybox"))
    has_daemon = DRIVER in ["docker", "podman"]
    if has_daemon:
        machine.Daemon()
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

    milliseconds(["reeve-driver", DRIVER, "fetch", image])
    root = next(BASE.glob("cache/*/images/*/current/rootfs"), BASE).resolve()
    bare, driven = [], []
    # The first pair only fills caches.
    for pair in range(PAIRS + 1):
        attempt = environment["REEVE_DRIVER_ATTEMPT"] = f"overhead-{pair}"
        verbs = [["reeve-driver", DRIVER, "run", image, "true"], ["reeve-driver", DRIVER, "clean", attempt]]
        if DRIVER in ["bubblewrap", "charliecloud"]:
            verbs.pop()
        sides = [(bare, [bare_command(image, root, work)]), (driven, verbs)]
        for times, commands in sides if pair % 2 else reversed(sides):
            times.append(milliseconds(*commands))
    low, overhead, high = statistics.quantiles([with_driver - alone for alone, with_driver in zip(bare, driven)][1:])
    limit = LIMITS_MS.get(DRIVER)
    print(
        f"{DRIVER}: bare {statistics.median(bare[1:]):.1f} ms, driver {statistics.median(driven[1:]):.1f} ms, "
        f"overhead {overhead:.1f} ms (median of {PAIRS} pairs, quartiles {low:.1f} and {high:.1f}, limit {limit or 'none'})"
    )
    sys.exit(1 if limit and overhead > limit else 0)


main()
