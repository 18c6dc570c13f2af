"""Builds programs and tests, and copies them into .build/release or .build/unoptimised.

usage: build.py [--unoptimised] NAME...   A name is a product or a test target.

SwiftPM compiles a file again if its path or its time changes. It therefore builds a copy of the sources, in which only
files with a new content are replaced. The copy is in REEVE_BUILD_DIRECTORY, where it outlives the clone, or in .build/swift.
"""

import argparse
import contextlib
import fcntl
import filecmp
import hashlib
import json
import os
import platform
import re
import select
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from system_inputs import TRACE_OPTIONS, find_changed_input, move_linker_trace, record_inputs, toolchain_program
from workspace import ROOT, descendants, exit_on_signals, minutes

SOURCES = ["Sources", "Tests", "Examples"]
TEST_PROGRAM = "reevePackageTests.xctest"
MIMALLOC = Path(f"/usr/lib/{platform.machine()}-linux-gnu/libmimalloc.so.2")
# After this wait for another clone, a build of its own is probably faster.
LOCK_SECONDS_MAX = 600
# Each of the 500 C++ files of BoringSSL parses these. Precompiling them saves three CPU minutes, and gives the same objects.
STANDARD_HEADERS = "algorithm array atomic iterator limits memory optional string_view type_traits utility".split()
ERRORS_SHOWN = 20
SYSTEM_STAMP = "system-sources.built"


def is_test(name):
    return name.endswith("Tests")


def programs_directory(is_optimised):
    return ROOT / ".build" / ("release" if is_optimised else "unoptimised")


def list_files(directory, ignored=()):
    """Returns the files and links below a directory, relative to it."""
    found = []
    for parent, folders, files in os.walk(directory):
        folders[:] = [name for name in folders if name not in ignored]
        prefix = os.path.relpath(parent, directory)
        found += [os.path.normpath(f"{prefix}/{name}") for name in files]
    return found


def copy_if_different(source, target):
    """A changed file gets the current time, even if the source is older. A running program keeps its old file."""
    if target.is_file() and filecmp.cmp(source, target, shallow=False) and source.stat().st_mode == target.stat().st_mode:
        return
    target.parent.mkdir(parents=True, exist_ok=True)
    target.unlink(missing_ok=True)
    shutil.copy(source, target)


def mirror(source, target):
    """Gives `target` the files of `source`, and no others."""
    wanted = list_files(source, ignored=["__pycache__", ".build"])
    for name in set(list_files(target)) - set(wanted):
        (target / name).unlink()
    for parent, _, _ in os.walk(target, topdown=False):
        if not os.listdir(parent):
            os.rmdir(parent)
    for name in wanted:
        # An editor may leave a link that leads nowhere.
        if (source / name).exists():
            copy_if_different(source / name, target / name)


def describe_files(directory):
    """Returns a description that changes with each write to a file, even if the file gets its old time back."""
    files = {name: os.lstat(f"{directory}/{name}") for name in list_files(directory)}
    return {name: f"{file.st_size} {file.st_mtime_ns} {file.st_ctime_ns}" for name, file in files.items()}


def checksum(directory, names):
    """Returns a checksum of the names and contents of files."""
    result = hashlib.sha256()
    for name in sorted(names):
        if (directory / name).is_file():
            content = (directory / name).read_bytes()
            result.update(os.fsencode(f"{name} {len(content)} ") + content)
    return result.hexdigest()


def describe_compiler():
    return subprocess.run(["swiftc", "--version"], capture_output=True, text=True).stdout


def lock(path, seconds):
    """Returns the locked file, or `None` if the lock stays taken for this time."""
    path.parent.mkdir(parents=True, exist_ok=True)
    file, deadline, has_waited = open(path, "w"), time.monotonic() + seconds, False
    while True:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return file
        if time.monotonic() >= deadline:
            return None
        if not has_waited:
            print(f"Waiting for another build in {path.parent}.", flush=True)
        has_waited = True
        time.sleep(0.2)


def claim_directory(name):
    """Returns the directory of a build, and its locked file."""
    # A run of the tests keeps its claim, and some of its tests build, too.
    if (claimed := Path(os.environ.get("REEVE_CLAIMED_BUILD", ""))).name == name:
        return claimed, lock(ROOT / f".build/{name}.lock", float("inf"))
    if kept := os.environ.get("REEVE_BUILD_DIRECTORY"):
        directory = (ROOT / kept).resolve() / name
        try:
            # `intact` would delete it.
            if os.path.lexists(directory) and not any(map(Path.exists, [directory.with_suffix(".json"), directory / SYSTEM_STAMP])):
                reason = f"no build has made {directory}"
            elif file := lock(directory.with_suffix(".lock"), LOCK_SECONDS_MAX):
                return directory, file
            else:
                reason = "another build doesn't end"
        except OSError as error:
            reason = error.strerror
        print(f"Building in this clone, because REEVE_BUILD_DIRECTORY={kept} can't be used: {reason}.", flush=True)
    directory = ROOT / ".build/swift" / name
    return directory, lock(directory.with_suffix(".lock"), float("inf"))


@contextlib.contextmanager
def intact(directory):
    """Empties the directory unless it and its inputs are as the last build left them. Compilers would trust their times."""
    record, compiler, before = directory.with_suffix(".json"), describe_compiler(), describe_files(directory)
    try:
        is_intact = json.loads(record.read_text()) == [compiler, before]
    except (OSError, ValueError):
        is_intact = False
    changed = find_changed_input(directory) if is_intact else f"{directory} or the compiler"
    if changed and os.path.lexists(directory):
        print(f"Building from the start, because {changed} has changed since the last build.", flush=True)
        subprocess.run(["rm", "-rf", directory], check=True)
    record.write_text("")
    directory.mkdir(exist_ok=True)
    start_ns = time.time_ns()
    try:
        yield
    finally:
        record_inputs(directory, [name for name, _ in describe_files(directory).items() - before.items()], start_ns)
        record.write_text(json.dumps([compiler, describe_files(directory)]))


def current_modules():
    """Returns the modules whose compilers run now. The output of `swift build` names a module only after its end."""
    modules = set()
    for pid in descendants(os.getpid()):
        with contextlib.suppress(OSError):
            arguments = Path(f"/proc/{pid}/cmdline").read_text(errors="replace")
            modules.update(re.findall(r"\0-module-name\0(\w+)", arguments) or re.findall(r"(\w+)\.build/[^\0]*\.o\0", arguments))
    return sorted(modules)[:2]


def interrupt_build(child):
    """Returns when the compilers have ended, too. A file that they wrote later would count as damage."""
    compilers = []
    for pid in descendants(child.pid):
        with contextlib.suppress(ProcessLookupError):
            compilers.append(open(os.pidfd_open(pid)))
    # SwiftPM stops its compilers only after this signal.
    child.send_signal(signal.SIGINT)
    child.wait()
    for compiler in compilers:
        with compiler:
            select.select([compiler], [], [])


class Build:
    """One of the two builds. As a context, it locks its directory."""

    def __init__(self, is_optimised):
        self.is_optimised = is_optimised
        self.directory, self.locked_file = claim_directory("optimised" if is_optimised else "unoptimised")
        # The name of this folder becomes that of the Swift package.
        self.package = self.directory / "reeve"
        self.products = self.package / ".build/release"
        self.programs = programs_directory(is_optimised)
        self.log = self.programs / "build.log"
        # SwiftPM misses changes of the headers and linker scripts in this folder.
        self.system = checksum(ROOT / "Sources/System", list_files(ROOT / "Sources/System"))
        self.start = time.monotonic()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.locked_file.close()

    def copy_sources(self):
        stamp = self.directory / SYSTEM_STAMP
        if not stamp.exists() or stamp.read_text() != self.system:
            # All copies get a new time, so they are compiled and linked again.
            for name in [*SOURCES, ".build/release/ModuleCache"]:
                shutil.rmtree(self.package / name, ignore_errors=True)
            stamp.write_text(self.system)
        copy_if_different(ROOT / "Package.swift", self.package / "Package.swift")
        for name in SOURCES:
            mirror(ROOT / name, self.package / name)

    def precompile_headers(self):
        """Returns the path of the result. The options must match those of SwiftPM."""
        header, result = self.directory / "standard.h", self.directory / "standard.pch"
        clang = [toolchain_program("clang"), "-O2", "-fblocks", "-fPIC", "-std=c++17"]
        # This check fails if the result is missing, or was made with other options.
        check = [*clang, "-include-pch", result, "-fsyntax-only", "-x", "c++", "/dev/null"]
        if subprocess.run(check, capture_output=True).returncode != 0:
            header.write_text("".join(f"#include <{name}>\n" for name in STANDARD_HEADERS))
            self.run([*clang, "-fpch-instantiate-templates", "-MD", "-x", "c++-header", header, "-o", result])
        return result

    def variables(self, selection):
        # SwiftPM plans for 20 s whenever its environment changes.
        variables = {name: value for name, value in os.environ.items() if not re.match(r"REEVE_|(OLD)?PWD$|SHLVL$|_$", name)}
        variables.update(REEVE_PIN_DEPENDENCIES="1", REEVE_BUILD_SELECTION=" ".join(sorted(selection)))
        if not self.is_optimised:
            variables.update(REEVE_BUILD_INCREMENTAL="1")
        # With random hashing, SwiftPM passes the traits of swift-protobuf in any order, and then compiles it again.
        variables.update(SWIFT_DETERMINISTIC_HASHING="1")
        # Huge pages, a faster allocator and the omitted self-check of LLVM save a sixth of the time. They don't change the results.
        variables.setdefault("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1")
        variables.update(ADDITIONAL_SWIFT_DRIVER_FLAGS="-Xfrontend -disable-llvm-verify")
        if MIMALLOC.exists():
            variables.update(LD_PRELOAD=str(MIMALLOC), MIMALLOC_LARGE_OS_PAGES="1")
        return variables

    def compile(self, products, selection, checks_imports):
        """Names each goal, because a full build would compile protoc from source."""
        goals = [["--product", name] for name in products if not name.startswith("reeve")]
        if TEST_PROGRAM in products:
            # This check finds imports of targets that aren't declared as dependencies. It is slow, because it scans all targets.
            checks = ["--explicit-target-dependency-import-check", "error"] if checks_imports else []
            goals.append(["--product", TEST_PROGRAM.removesuffix(".xctest"), *checks])
        if any(name.startswith("reeve") and name != TEST_PROGRAM for name in products):
            goals.append(["--target", "SelectedPrograms"])
        options = ["-c", "release", "-debug-info-format", "none", "-Xcxx", "-include-pch", "-Xcxx", self.precompile_headers()]
        if self.is_optimised:
            # Line tables suffice for backtraces and profiles. Full debug information is several times as large as the code.
            options += ["-Xswiftc", "-gline-tables-only", "-Xcc", "-gline-tables-only"]
        else:
            # C stays optimised, because that costs almost no time.
            options += ["-Xswiftc", "-Onone", "-Xswiftc", "-no-emit-module-separately-wmo"]
        for goal in goals:
            self.run(["swift", "build", *options, *TRACE_OPTIONS, *goal], env=self.variables(selection))

    def run(self, command, **options):
        """Runs a command with its output in the log. A terminal shows one line of progress, and a log one per minute."""
        interval, before, after = (1, "\r\033[K", "") if sys.stdout.isatty() else (60, "", "\n")
        with open(self.log, "a") as log:
            child = subprocess.Popen(command, cwd=self.package, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)
        try:
            with open(os.pidfd_open(child.pid)) as end:
                while not select.select([end], [], [], interval)[0]:
                    print(f"{before}building  {minutes(time.monotonic() - self.start)} ", *current_modules(), end=after, flush=True)
        finally:
            interrupt_build(child)
            move_linker_trace(self.log, self.directory)
            print(before, end="", flush=True)
        if child.returncode != 0:
            sys.exit(self.read_errors())

    def read_errors(self):
        """The messages name the files of the clone, because an edit of their copies would be lost."""
        text = re.sub(r"\033\[[\d;]*m", "", self.log.read_text(errors="replace"))
        text = re.sub(re.escape(str(self.package)) + r"(?!/\.build)", lambda _: str(ROOT), text)
        self.log.write_text(text)
        errors = dict.fromkeys(re.findall(r"(?m)^\S.*error:.*|^error:.*", text))
        lines = list(errors)[:ERRORS_SHOWN] or text.splitlines()[-ERRORS_SHOWN:]
        return "\n".join([*lines, f"The build has failed. All its messages are in {self.log}"])

    def expected_stamps(self, names):
        """Returns the text that the stamp of each product has if it was built from the current sources."""

        def describe(folder):
            directory = self.package / folder
            return checksum(directory, [name for name in list_files(directory) if not name.endswith((".md", ".py"))])

        options = checksum(self.package, ["Package.swift"]) + checksum(ROOT, ["Scripts/runners/build.py"])
        programs = options + self.system + describe("Sources") + describe("Examples")
        stamps = {name: programs for name in names if not is_test(name)}
        if targets := sorted(filter(is_test, names)):
            stamps[TEST_PROGRAM] = " ".join([programs, describe("Tests"), *targets])
        return stamps

    def stamp(self, product):
        return self.directory / f"{product}.built"

    def outdated(self, stamps):
        return [name for name, text in stamps.items() if not self.stamp(name).exists() or self.stamp(name).read_text() != text]

    def install(self, products):
        for name in products:
            copy_if_different(self.products / name, self.programs / name)
        # `Scripts/generate` reads the versions of the dependencies, and `Scripts/package` their licences.
        if (self.package / "Package.resolved").exists():
            copy_if_different(self.package / "Package.resolved", ROOT / "Package.resolved")
        (self.programs / "package").unlink(missing_ok=True)
        (self.programs / "package").symlink_to(self.package)

    def make(self, names, checks_imports=False):
        """Builds and installs the products that are outdated. Exits if the build fails."""
        # A plain `swift build -c release` leaves a link to its own products.
        if self.programs.is_symlink():
            self.programs.unlink()
        self.programs.mkdir(parents=True, exist_ok=True)
        self.log.write_text("")
        with intact(self.directory):
            self.copy_sources()
            stamps = self.expected_stamps(names)
            outdated = self.outdated(stamps)
            if checks_imports:
                outdated.append(TEST_PROGRAM)
            for name in outdated:
                self.stamp(name).unlink(missing_ok=True)
            if outdated:
                self.compile(outdated, names, checks_imports)
            for name in outdated:
                self.stamp(name).write_text(stamps[name])
        self.install(stamps)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--unoptimised", action="store_true")
    parser.add_argument("names", nargs="+")
    options = parser.parse_args()
    exit_on_signals()
    with Build(is_optimised=not options.unoptimised) as build:
        build.make(options.names)


if __name__ == "__main__":
    main()
