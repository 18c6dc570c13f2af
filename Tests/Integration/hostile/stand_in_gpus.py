"""Device files of GPUs for an isolated sandbox. They have no driver, so only the error tells whether a task may open them."""

import os
import stat
from pathlib import Path

import pytest

from support import BASE, output_of


def create(count):
    """Replaces /dev with a copy that has /dev/nvidia0 and so on, and /dev/nvidiactl."""
    if Path("/proc/driver/nvidia").exists():
        pytest.skip("this machine has real GPUs")
    if not any(os.access(f"/sys/fs/cgroup/{name}", os.W_OK) for name in ["devices/tasks", "cgroup.procs"]):
        pytest.skip("needs control groups")
    copy = BASE / "dev"
    output_of("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=755", "tmpfs", copy)
    output_of("cp", "--archive", "--one-file-system", "--attributes-only", "/dev/.", copy)
    for name in "pts", "shm":
        output_of("mount", "--bind", f"/dev/{name}", copy / name)
    for name, minor in [*enumerate(range(count)), ("ctl", 255)]:
        os.mknod(copy / f"nvidia{name}", stat.S_IFCHR, os.makedev(195, minor))
        os.chmod(copy / f"nvidia{name}", 0o666)
    output_of("mount", "--move", copy, "/dev")


def arrange_on_bus(*minors):
    """Gives the GPUs PCI addresses in this order."""
    output_of("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/proc/driver")
    for bus, minor in enumerate(minors):
        directory = Path(f"/proc/driver/nvidia/gpus/0000:{bus:02x}:00.0")
        directory.mkdir(parents=True)
        (directory / "information").write_text(f"Device Minor: \t {minor}\n")


def probe(directory="/dev"):
    """A command that prints the devices that it may open, and the numbers for CUDA."""
    allowed = "cat nvidia* 2>&1 | grep 'No such device' | grep -o 'nvidia[0-9a-z]*'"
    return ["sh", "-c", f"cd {directory}; echo $({allowed}) $CUDA_VISIBLE_DEVICES"]
