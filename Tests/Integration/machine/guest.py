"""A virtual machine with Debian and systemd. It can reboot and lose power, and it has no outside network."""

import contextlib
import functools
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

import support

# `make-image` fills it.
IMAGE = support.TOOLS / "machine"
PACKAGES = support.BUILD / "packages"
QEMU = "qemu-system-x86_64"
MARKS = [pytest.mark.machine, pytest.mark.seconds_max(3600), pytest.mark.needs(QEMU, "ssh", f"{IMAGE}/recipe")]
UNITS = "reeve-server reeve-agent"
# An emulated guest on a busy host is about a hundred times as slow as a machine.
PATIENCE_SECONDS = 1200
KERNEL_OPTIONS = "root=/dev/vda rw console=ttyS0 quiet mitigations=off net.ifnames=0 nokaslr init_on_alloc=0 cryptomgr.notests"
HARDWARE = ["-m", "3072", "-nodefaults", "-display", "none", "-kernel", IMAGE / "kernel"]
KVM = ["-accel", "kvm", "-cpu", "host"]
# With -icount, the clock of a busy guest counts instructions. A loaded host then causes no time-outs in it.
EMULATION = ["-accel", "tcg", "-cpu", "qemu64", "-icount", "shift=0"]
AS_ALICE = "setpriv --reuid alice --regid alice --init-groups env -i HOME=/home/alice PATH=/usr/bin:/bin"


@functools.cache
def processor():
    """The options for KVM if it can boot the kernel. Within another virtual machine, /dev/kvm may exist without that."""
    if not os.access("/dev/kvm", os.R_OK | os.W_OK) or not re.search(r"\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text()):
        return EMULATION
    # Without a disk, the kernel panics after its start.
    with contextlib.suppress(subprocess.TimeoutExpired):
        ended = support.run(QEMU, *KVM, *HARDWARE, "-append", "console=ttyS0 panic=-1", "-no-reboot", "-serial", "stdio", timeout=20)
        if "Kernel panic" in ended.stdout:
            return KVM
    return EMULATION


class Guest:
    """Its disk is in the current directory, and keeps its content between boots. The sandbox ends its processes."""

    def __init__(self):
        self.directory, self.port = Path.cwd(), support.free_address().rpartition(":")[2]
        support.output_of("qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", IMAGE / "disk", self.directory / "disk")

    # MARK: Power

    def boot(self):
        # The disk must not have cache=unsafe, because a power cut keeps what the guest has flushed.
        options = ["-initrd", IMAGE / "initrd", "-append", KERNEL_OPTIONS, "-drive", f"file={self.directory}/disk,if=virtio"]
        options += ["-device", "virtio-rng-pci", "-serial", f"file:{self.directory}/console"]
        options += ["-nic", f"user,model=virtio,restrict=on,hostfwd=tcp:127.0.0.1:{self.port}-:22"]
        self.qemu = support.start_daemon(QEMU, *processor(), *HARDWARE, *options, log=self.directory / "qemu.log")
        self.await_boot(after=None)

    def boot_id(self):
        assert self.qemu.poll() is None, (self.directory / "qemu.log").read_text()
        return self.ssh("root", "cat /proc/sys/kernel/random/boot_id", shares=False).stdout

    def await_boot(self, after):
        self.log_out()
        self.wait_for("the boot", lambda: self.boot_id() not in ["", after])
        self.run("systemctl is-system-running --wait")

    def reboot(self):
        before = self.boot_id()
        self.run("reboot")
        self.await_boot(after=before)

    def cut_power(self):
        """The guest loses its page cache."""
        self.qemu.kill()
        self.qemu.wait()

    # MARK: Commands

    def ssh(self, user, command, shares=True, more=(), **options):
        """With `shares`, all commands of a user have one login, which is much faster."""
        settings = ["BatchMode=yes", "LogLevel=error", "ConnectTimeout=120", "StrictHostKeyChecking=no"]
        settings += ["UserKnownHostsFile=/dev/null", "KexAlgorithms=curve25519-sha256"]
        settings += ["ControlMaster=auto", "ControlPersist=yes", "ControlPath=ssh-%r"] if shares else []
        words = ["ssh", "-F", "none", "-i", IMAGE / "key", "-p", self.port, *(f"-o{setting}" for setting in settings), *more]
        return support.run(*words, f"{user}@127.0.0.1", command, cwd=self.directory, timeout=PATIENCE_SECONDS, **options)

    def log_out(self, user="*"):
        for socket in self.directory.glob(f"ssh-{user}"):
            support.run("ssh", "-F", "none", "-S", socket.name, "-O", "exit", "guest", cwd=self.directory)

    def run(self, script, user="root"):
        """Runs a script in a login of the user, and stops at its first error. `alice` runs a command without a login."""
        start = f'alice() {{ {AS_ALICE} "$@"; }}; cd /home/alice' if user == "root" else ":"
        return self.ssh(user, f"set -e; {start}\n{script}")

    def output(self, script, user="root"):
        return support.checked_output(self.run(script, user)).strip()

    def succeeds(self, script):
        return self.run(script).returncode == 0

    def wait_for(self, event, condition):
        return support.wait_for(event, condition, seconds=PATIENCE_SECONDS)

    def wait_until(self, script):
        """Waits within the guest, so that the time limit follows its clock."""
        self.output(f"until {script}; do [ $SECONDS -lt 120 ]; sleep 0.5; done")

    def put(self, source, target):
        with open(source, "rb") as file:
            support.checked_output(self.ssh("root", f"cat >{target}", stdin=file))

    def forward(self, address):
        """Returns an address of the host that leads to one of the guest, as long as root is logged in."""
        local = support.free_address()
        support.checked_output(self.ssh("root", "true", more=["-L", f"{local}:{address}"]))
        return local

    @contextlib.contextmanager
    def shifted_clock(self, seconds):
        self.output(f"date --set '{seconds:+} seconds'")
        try:
            yield
        finally:
            self.output(f"date --set '{-seconds:+} seconds'")

    # MARK: Jobs

    def submit(self, job, script, options=""):
        """Submits a shell command of alice, which starts in her home directory."""
        self.output(f"alice reeve submit -q --cpus 0.1 --id {job} {options} -- sh -c {shlex.quote(script)}")

    def start(self, job, script, options=""):
        """Like `submit`, but waits until the script has created a file with the name of its job."""
        self.submit(job, script, options)
        self.wait_until(f"test -e {job}")

    def task(self, job):
        return json.loads(self.output(f"reeve show {job}/sh --json"))

    def result(self, job):
        """Waits for the end of a job, and returns its task."""
        return json.loads(self.output(f"reeve wait -q --timeout 120s {job} >&2 || true; reeve show {job}/sh --json"))


def boot_with_reeve():
    """Returns a new guest on which the units of the Debian package run."""
    if not (packages := list(PACKAGES.glob("reeve_*_amd64.deb"))):
        pytest.skip(f"{PACKAGES} has no Debian package for amd64")
    guest = Guest()
    guest.boot()
    guest.put(packages[0], "/srv/reeve.deb")
    guest.output(f"dpkg --install /srv/reeve.deb; systemctl enable --now {UNITS}; sync")
    return guest
