"""Builds the needs of the lanes of `Scripts/test`, runs them, and prints the summary."""

import argparse
import bisect
import collections
import contextlib
import os
import re
import shutil
import subprocess
import sys
import threading
import time

import suites
from build import Build, is_test
from lanes import ATTACHMENTS, LOGS, can_start, report_path
from progress import CPUTimes, PassedLanes, Ticker
from results import Result
from workspace import ROOT, Workspace, libc, minutes

CLONE_NEWNS = 0x20000
EXPENSIVE_TESTS_SHOWN = 10


def hide_mounts():
    """Gives the run its own mounts and names of network namespaces, which end with it. Only root can do that."""
    if libc.unshare(CLONE_NEWNS) == 0:
        subprocess.run(["mount", "--make-rslave", "/"], check=True)
        os.makedirs("/run/netns", exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "reeve", "/run/netns"], check=True)


def install_programs(programs, directory):
    """Copies the built programs to where all users can run them. The checkout may be closed to them, or belong to one."""
    directory.mkdir()
    for program in programs:
        shutil.copyfile(program, directory / program.name)
        (directory / program.name).chmod(0o755)
    return str(directory)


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
        self.lane, self.start, self.log = lane, time.monotonic(), LOGS / f"{lane.name}.log"
        report_path(lane.name).unlink(missing_ok=True)
        with open(self.log, "w") as log:
            self.child = subprocess.Popen(["env", *lane.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        # The simulator mostly waits for idle CPUs, so only its CPU time has a meaning.
        self.cpu_clock = CPUClock(self.child.pid) if lane.suite == "simulator" else None

    def read_results(self, status):
        """A lane also fails if it ran no test, or if its exit code contradicts its report."""
        lane, report = self.lane, report_path(self.lane.name)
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


def run_lanes(lanes, passed, times, tracks_max):
    """Starts each lane as soon as it may. Returns the results by suite, including those of the lanes that passed earlier."""
    waiting, running, results = [], {}, collections.defaultdict(list)
    for lane in lanes:
        results[lane.suite] += passed.results.get(lane.name, [])
        if lane.name not in passed.results:
            waiting.append(lane)

    def describe_progress():
        started, remaining = " ".join(process.lane.name for process in list(running.values())), [lane.name for lane in waiting]
        return f"{times.elapsed():>6}  running: {started}. Waiting: {' '.join(remaining) or 'nothing'}"

    with Ticker(describe_progress):
        while waiting or running:
            for lane in list(waiting):
                if can_start(lane, [process.lane for process in running.values()], tracks_max):
                    waiting.remove(lane)
                    process = Process(lane)
                    running[process.child.pid] = process
            # This also reaps orphans. Otherwise tests would take them for living processes.
            pid, status, usage = os.wait3(0)
            cpu_seconds = usage.ru_utime + usage.ru_stime
            if not (process := running.pop(pid, None)):
                times.add("daemons", "daemons", 0, cpu_seconds)
                continue
            lane, seconds = process.lane, time.monotonic() - process.start
            process.child.returncode = os.waitstatus_to_exitcode(status)
            ended = process.read_results(process.child.returncode)
            results[lane.suite] += ended
            passed.add(lane.name, ended)
            times.add(lane.suite, lane.name, seconds, cpu_seconds)
            times.write()
            outcome = f"{tally(ended)} in {minutes(seconds)}, CPU {minutes(cpu_seconds)}"
            print(f"{times.elapsed():>6}  {lane.name:<18} {outcome}. Lanes left: {len(waiting) + len(running)}")
    return results


def print_expensive_tests(results):
    print("\nThe most expensive tests (elapsed time, or CPU time for the simulator):")
    for result in sorted(results, key=lambda result: -result.seconds)[:EXPENSIVE_TESTS_SHOWN]:
        print(f"{minutes(result.seconds):>5}  {result.group}, {result.name!r}")


def print_summary(results, omitted):
    print()
    for suite in omitted:
        print(f"skipped suite {suite}: needs {suites.OPTIONAL[suite]}. Run it with --suite {suite}")
    skipped, left = collections.defaultdict(list), collections.Counter()
    for result in results:
        if result.outcome == "skipped" and result.reason.startswith("left to "):
            left[result.reason] += 1
        elif result.outcome == "skipped":
            skipped[result.group, result.reason].append(result.name)
    for (group, reason), names in sorted(skipped.items()):
        print(f"skipped {group}, {repr(names[0]) if len(names) == 1 else f'{len(names)} tests'}: {reason}")
    for reason, count in sorted(left.items()):
        print(f"skipped {count} of the tests: {reason}")
    for result in results:
        if result.outcome == "failed":
            print(f"FAILED {result.group}, {result.name!r}: {' '.join(result.reason.split())[:200]}")
    print(tally(results))


def run_once(options, lanes, passed, times):
    """Returns whether no test failed."""
    for directory in LOGS, ATTACHMENTS:
        if not passed.results:
            shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(exist_ok=True)
    print(f"Running {' '.join(dict.fromkeys(lane.suite for lane in lanes))}. The logs and CPU times are in {LOGS}.")
    results = []
    for suite, ended in run_lanes(lanes, passed, times, suites.count_tracks(options.optimised)).items():
        results += ended
        if options.mode in suites.THOROUGH_MODES and all(result.outcome == "skipped" for result in ended):
            results.append(Result("suite", suite, "failed", f"it can't run: {ended[0].reason}"))
    print_expensive_tests(results)
    print_summary(results, suites.OPTIONAL if options.mode in ("default", "ci") else [])
    return not any(result.outcome == "failed" for result in results)


def prepare(options, build, needs, times):
    """Builds, and meanwhile installs the tools that need no password."""
    setup = None if options.no_install else subprocess.Popen(["Scripts/setup", *options.suites], stdin=subprocess.DEVNULL)
    if needs:
        build.make(needs, checks_imports=options.mode in ("ci", "all"))
    if setup and setup.wait() != 0:
        print("test: Scripts/setup has failed. Run it alone to see why.", file=sys.stderr)
        sys.exit(2)
    used = os.times()
    times.add("build", "build", time.monotonic() - times.start, used.children_user + used.children_system)


def parse_options():
    """`Scripts/test` has checked the values."""
    parser = argparse.ArgumentParser()
    parser.add_argument("mode")
    parser.add_argument("suites", nargs="*")
    parser.add_argument("--filter")
    parser.add_argument("--repeat", type=int, default=1)
    parser.add_argument("--optimised", action="store_true")
    parser.add_argument("--continue", action="store_true", dest="continues")
    parser.add_argument("--no-install", action="store_true")
    options = parser.parse_args()
    try:
        re.compile(options.filter)
    except re.error as error:
        print(f'test: invalid pattern "{options.filter}" for --filter: {error}\nhint: put \\ before each bracket', file=sys.stderr)
        sys.exit(2)
    return options


def main():
    sys.stdout.reconfigure(line_buffering=True)
    os.chdir(ROOT)
    options, times = parse_options(), CPUTimes()
    passed = PassedLanes([options.mode, options.suites, options.filter, options.optimised], options.continues)
    lanes = suites.select_lanes(options.mode, options.filter, options.suites, options.optimised)
    if options.mode == "filter" and not lanes[0].needs:
        sys.exit(f'test: no test matches "{options.filter}"\nhint: give a part of its target, suite, function or file')
    needs = sorted({name for lane in lanes for name in lane.needs})
    passed.write()
    hide_mounts()
    # Some lanes read the objects of the build, so it stays locked.
    with Workspace() as workspace, Build(options.optimised) as build:
        prepare(options, build, needs, times)
        # Tests also run programs as other users.
        workspace.path.chmod(0o1777)
        os.umask(0o022)
        programs = install_programs([build.programs / name for name in needs if not is_test(name)], workspace.path / "bin")
        os.environ.update(TMPDIR=str(workspace.path), NO_COLOR="1", REEVE_PROGRAMS=programs)
        os.environ.update(REEVE_REPOSITORY=str(ROOT), REEVE_CLAIMED_BUILD=str(build.directory))
        # The tools are installed without bytecode. Without a cache, each process would compile them again.
        os.environ.update(PYTHONDONTWRITEBYTECODE="", PYTHONPYCACHEPREFIX=str(ROOT / ".build/python-cache"))
        for number in range(1, options.repeat + 1):
            if options.repeat > 1:
                print(f"Run {number} of {options.repeat}")
            if not run_once(options, lanes, passed, times):
                sys.exit(1)
            passed.results.clear()


if __name__ == "__main__":
    main()
