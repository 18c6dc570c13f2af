"""Runs the lanes of `Scripts/test`, and prints the summary."""

import bisect
import collections
import contextlib
import os
import shutil
import subprocess
import sys
import threading
import time

import suites
from results import Result
from workspace import ROOT, Workspace, libc

CLONE_NEWNS = 0x20000
EXPENSIVE_TESTS_SHOWN = 10


def hide_mounts():
    """Gives the run its own mounts and names of network namespaces, which end with it. Only root can do that."""
    if libc.unshare(CLONE_NEWNS) == 0:
        subprocess.run(["mount", "--make-rslave", "/"], check=True)
        os.makedirs("/run/netns", exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "reeve", "/run/netns"], check=True)


def install_programs(directory):
    """Copies the built programs to where all users can run them. The checkout may be closed to them, or belong to one."""
    directory.mkdir()
    for program in (ROOT / ".build/release").glob("reeve*"):
        if program.is_file() and not program.suffix:
            shutil.copyfile(program, directory / program.name)
            (directory / program.name).chmod(0o755)
    return str(directory)


def minutes(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def tally(results):
    counts = collections.Counter(result.outcome for result in results)
    return ", ".join(f"{counts[outcome]} {outcome}" for outcome in ("passed", "failed", "skipped"))


class CPUClock:
    """Samples the CPU time of a process until its end."""

    def __init__(self, pid):
        self.samples = [(time.monotonic(), 0)]
        threading.Thread(target=self.sample, args=[pid], daemon=True).start()

    def sample(self, pid):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb", buffering=0) as file:
            while ticks := os.pread(file.fileno(), 4096, 0).rpartition(b")")[2].split()[11:13]:
                self.samples.append((time.monotonic(), sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")))
                time.sleep(0.5)

    def seconds_until(self, moment):
        return self.samples[max(0, bisect.bisect(self.samples, (moment,)) - 1)][1]


class Process:
    """A running lane."""

    def __init__(self, lane):
        self.lane, self.start, self.log = lane, time.monotonic(), suites.LOGS / f"{lane.name}.log"
        with open(self.log, "w") as log:
            self.child = subprocess.Popen(["env", *lane.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        # The simulator mostly waits for idle CPUs, so only its CPU time has a meaning.
        self.cpu_clock = CPUClock(self.child.pid) if lane.suite == "simulator" else None

    def read_results(self, status):
        """A lane also fails if it ran no test, or if its exit code contradicts its report."""
        lane, report = self.lane, suites.report_path(self.lane.name)
        results = lane.reader(report) if report.exists() else []
        for result in results if self.cpu_clock else []:
            until = self.cpu_clock.seconds_until
            result.seconds = until(result.start + result.seconds) - until(result.start)
        if not lane.reader and status == 0:
            results = [Result(lane.suite, lane.name, "passed", seconds=time.monotonic() - self.start)]
        if (status != 0 or not results) and not any(result.outcome == "failed" for result in results):
            reason = f"exit code {status}" if results or not lane.reader else "no test ran"
            results.append(Result(lane.suite, lane.name, "failed", reason))
        if any(result.outcome == "failed" for result in results):
            lines = [line for line in self.log.read_text(errors="replace").splitlines() if not line.startswith(("◇", "✔", "elapsed: "))]
            print(f"--- {self.log}", *lines[-200:], "---", sep="\n")
        return results


def run_lanes(lanes):
    """Starts each lane as soon as it may. Returns the results by suite."""
    waiting, running, results, start = list(lanes), {}, collections.defaultdict(list), time.monotonic()
    while waiting or running:
        for lane in list(waiting):
            if suites.can_start(lane, [process.lane for process in running.values()]):
                waiting.remove(lane)
                process = Process(lane)
                running[process.child.pid] = process
        # This also reaps orphans. Otherwise tests would take them for living processes.
        pid, status, usage = os.wait3(0)
        if process := running.pop(pid, None):
            process.child.returncode = os.waitstatus_to_exitcode(status)
            ended = process.read_results(process.child.returncode)
            results[process.lane.suite] += ended
            now = time.monotonic()
            times = f"{minutes(now - process.start)}, CPU {minutes(usage.ru_utime + usage.ru_stime)}"
            print(f"{minutes(now - start):>5}  {process.lane.name:<18} {tally(ended)} in {times}")
    return results


def print_expensive_tests(results):
    print("\nThe most expensive tests (elapsed time, or CPU time for the simulator):")
    for result in sorted(results, key=lambda result: -result.seconds)[:EXPENSIVE_TESTS_SHOWN]:
        print(f"{minutes(result.seconds):>5}  {result.group}, {result.name!r}")


def print_summary(results, omitted):
    print()
    for suite in omitted:
        print(f"skipped suite {suite}: needs {suites.OPTIONAL[suite]}. Run it with --suite {suite}")
    skipped = collections.defaultdict(list)
    for result in results:
        if result.outcome == "skipped":
            skipped[result.group, result.reason].append(result.name)
    for (group, reason), names in sorted(skipped.items()):
        print(f"skipped {group}, {repr(names[0]) if len(names) == 1 else f'{len(names)} tests'}: {reason}")
    for result in results:
        if result.outcome == "failed":
            print(f"FAILED {result.group}, {result.name!r}: {' '.join(result.reason.split())[:200]}")
    print(tally(results))


def run_once(mode, pattern, names):
    """Returns whether no test failed."""
    for directory in suites.LOGS, suites.ATTACHMENTS:
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
    lanes = suites.select_lanes(mode, pattern, names)
    print(f"Running {' '.join(dict.fromkeys(lane.suite for lane in lanes))}. The logs are in {suites.LOGS}.")
    results = []
    for suite, ended in run_lanes(lanes).items():
        results += ended
        if mode in ("suite", "all") and all(result.outcome == "skipped" for result in ended):
            results.append(Result("suite", suite, "failed", f"it can't run: {ended[0].reason}"))
    print_expensive_tests(results)
    print_summary(results, suites.OPTIONAL if mode == "default" and not pattern else [])
    return not any(result.outcome == "failed" for result in results)


def main(mode, repeat, pattern, *names):
    sys.stdout.reconfigure(line_buffering=True)
    os.chdir(ROOT)
    hide_mounts()
    with Workspace() as workspace:
        # Tests also run programs as other users.
        workspace.path.chmod(0o1777)
        os.umask(0o022)
        os.environ.update(TMPDIR=str(workspace.path), NO_COLOR="1", REEVE_PROGRAMS=install_programs(workspace.path / "bin"))
        # The tools are installed without bytecode. Without a cache, each process would compile them again.
        os.environ.update(PYTHONDONTWRITEBYTECODE="", PYTHONPYCACHEPREFIX=str(ROOT / ".build/python-cache"))
        for number in range(1, int(repeat) + 1):
            if repeat != "1":
                print(f"Run {number} of {repeat}")
            if not run_once(mode, pattern, names):
                sys.exit(1)


main(*sys.argv[1:])
