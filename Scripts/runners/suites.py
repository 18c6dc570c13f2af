"""The lanes of each suite, and their order. A lane is one process that runs tests."""

import functools
import os
from collections.abc import Callable
from dataclasses import dataclass

from results import read_junit, read_swift_events
from workspace import ROOT

LOGS = ROOT / ".build/test-logs"
# Tests that fail leave the logs of their clusters here.
ATTACHMENTS = ROOT / ".build/test-attachments"

# The needs of the suites that run only on request.
OPTIONAL = {
    "docker": "Docker and root",
    "podman": "Podman and root",
    "apptainer": "Apptainer and root",
    "charliecloud": "Charliecloud and root",
    "kubernetes": "Kubernetes and root",
    "slurm": "Slurm and root",
    "s3": "an S3 server",
    "aws": "an emulator of AWS and root",
    "arm": "a compiler and an emulator for ARM",
    "go": "Go",
    "genomics": "minimap2, samtools, bcftools and root",
    "packages": "debootstrap, systemd-nspawn and root",
    "machine": "QEMU, and root to build its disk",
    "quality": "an idle machine for five minutes",
    "frameworks": "Spark, Ray, Snakemake and Jupyter",
    "screens": "Firefox and axe-core",
    "mpi": "Open MPI, MPICH and root",
    "network": "nftables, Prometheus and root",
    "fuzz": "five minutes of CPU time",
    "sanitizers": "Docker and root",
    "upgrade": "the programs of an earlier build, or the time for two more builds",
}

# Each Swift test belongs to the first lane whose pattern matches its ID.
SWIFT_PATTERNS = {
    "simulator": r"^ReeveSimulationTests\.SimulationTests",
    # Most of these use one thread. After the seeds, they would leave the other CPUs idle.
    "simulator-cases": r"^ReeveSimulationTests\.",
    "chaos": r"^ChaosTests\.",
    "libraries": r"^ClusterTests\.ClusterTests/(FrameworkLibrary|CClient)Tests",
    "frameworks-manual": r"^ClusterTests\.ClusterTests/FrameworkManualTests",
    "manual": r"^ClusterTests\.ClusterTests/ParallelTests/Manual",
    "cluster": r"^ClusterTests\.ClusterTests/ParallelTests",
    "cluster-alone": r"^ClusterTests\.",
    "etcd": r"^ReeveReplicationTests\.Etcd(Store|Security)Tests",
    "s3-client": r"^ReeveCloudTests\.S3ClientTests",
    # Their short timeouts expire if long synchronous tests occupy all threads of the process.
    "unit-calls": r"^Reeve(Cloud|Gateway|Master)Tests\.",
    "unit-files": r"^Reeve(Node|Replication)Tests\.",
    "style-commands": r"^TidyTests\.(BadInput|Completion|Help|LabProgram|Linking|LongCommandLine|Manual|"
    r"ReferenceSchedule|Trace)Tests",
    "style": r"^TidyTests\.",
    "unit": ".",
}
ARM_PATTERN = r"^ReeveNodeTests\..*(exit codes and signals|a failed start reports|five hundred tasks|a known attempt)"
SANITIZED = "Scripts/runners/sanitized"
# The kernel may divide the CPUs between sessions first. In its own session, a lane keeps its share beside many busy processes.
OWN_SESSION = ["setsid", "--wait"]
# The session needs the lowest priority, too.
WHEN_IDLE = [*OWN_SESSION, "sh", "-c", 'echo 19 >/proc/self/autogroup; exec chrt --idle 0 "$@"', "sh"]
QUICK_LANES = {"simulator", "simulator-cases", "unit", "unit-calls", "unit-files", "style", "style-format"}


@dataclass
class Lane:
    name: str
    """The suite, or the suite with a suffix after a hyphen."""
    command: list
    """The arguments of `env`."""
    reader: Callable | None = None
    """The reader of the report. `None`: the command is one test."""
    stage: int | None = None
    track: int | None = None

    @property
    def suite(self):
        return self.name.partition("-")[0]


def report_path(name):
    return LOGS / f"{name}.report"


def swift(name, *prefix, pattern=None, width=4):
    """Runs `width` tests at a time. Without a width, cluster tests run one after the other."""
    # `swift test` would plan the build again, and lock it against a second call.
    command = [*prefix, ".build/release/reevePackageTests.xctest", "--testing-library", "swift-testing"]
    command += ["--attachments-path", ATTACHMENTS, "--filter", pattern or SWIFT_PATTERNS[name]]
    command += ["--event-stream-version", "6.3", "--event-stream-output-path", report_path(name)]
    if not pattern:
        for earlier in list(SWIFT_PATTERNS.values())[: list(SWIFT_PATTERNS).index(name)]:
            command += ["--skip", earlier]
    variables = [f"SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH={width}"] if width else []
    # Otherwise each thrown error unwinds the stack. The allocator throws its reasons, which cost a fifth of the simulator's time.
    variables.append("SWT_SWIFT_ERROR_BACKTRACING_ENABLED=0")
    return Lane(name, variables + command, functools.partial(read_swift_events, is_queued=(width or 1) > 1))


def shell(name, script):
    return Lane(name, ["bash", "-c", script])


def stages(mode):
    """Stages run one after the other. The tracks of a stage run at the same time, and each runs its lanes in order."""

    def pytest(name, *more, jobs=4):
        marker = name.partition("-")[0] + (" and not long" if mode == "default" else "")
        options = ["-m", marker, f"--jobs={jobs}", f"--junitxml={report_path(name)}", *more]
        return Lane(name, [".build/integration-tools/bin/pytest", "Tests/Integration", *options], read_junit)

    def sanitized(name, marker):
        lane = pytest(name, "-m", marker, jobs=2)
        lane.command.insert(0, SANITIZED)
        return lane

    machine = pytest("machine")
    machine.command = ["sh", "-c", 'Scripts/package && exec "$@"', "sh", *machine.command]
    upgrade = pytest("upgrade", "-rA", jobs=2)
    if not os.environ.get("REEVE_UPGRADE_FROM"):
        upgrade.command = ["sh", "-c", 'Tests/Integration/upgrade/build-next && exec "$@"', "sh", *upgrade.command]
    # The default run mostly waits for lost files, but the long one fills the machine.
    workflows = [[pytest("workflows", "-rA", jobs=2)]]
    # Its checker gives a restarted agent four seconds to register. An agent that waits for a CPU takes longer.
    chaos, long_chaos = [swift("chaos", *OWN_SESSION, width=None)], []
    # A long run mostly waits for its next fault, so both stores run at once. They leave too little CPU time for other tests.
    if mode == "all" and "REEVE_CHAOS_STORE" not in os.environ:
        chaos = []
        for store in "files", "etcd":
            long_chaos.append([swift(f"chaos-{store}", f"REEVE_CHAOS_STORE={store}", pattern=SWIFT_PATTERNS["chaos"], width=None)])
    return [
        [
            # Tests that only compute gain nothing from running at once.
            [swift(name, width=1) for name in ("style", "style-commands", "unit")]
            + [swift(name) for name in ("unit-files", "unit-calls", "etcd")],
            [
                shell("style-format", "swift format lint --strict -r Package.swift Sources Tests"),
                shell("style-warnings", "Scripts/runners/check-warnings"),
                shell("style-hardening", "Scripts/runners/check-hardening"),
                shell("style-foundation", "Scripts/runners/check-foundation"),
                shell("style-proto", "Scripts/generate --check && Scripts/check-api"),
                shell("parsers", "make -s -k -C Tests/Sanitizers replay"),
                # These tests build in directories that other cluster tests use.
                swift("libraries", width=None),
            ],
        ],
        [
            [swift("cluster")],
            [*chaos, pytest("etcd-cluster", jobs=1), pytest("steps", jobs=2), pytest("hostile", "-rA", jobs=1)],
            [
                # A page runs a benchmark whose racks have the lowest priority. In one session, the other lanes can starve them.
                swift("manual", *OWN_SESSION, width=2),
                pytest("api", jobs=2),
                pytest("bubblewrap", jobs=2),
                pytest("pools"),
                pytest("libraries-adapters", jobs=2),
                shell("manual-rendered", "Scripts/docs && Tests/Integration/manual/run"),
                pytest("scripts"),
                shell("scripts-demo", "Scripts/demo"),
            ],
            *(workflows if mode == "default" else []),
        ],
        [
            [pytest(name) for name in ("docker", "podman", "apptainer", "charliecloud", "go", "genomics")],
            [pytest("kubernetes"), pytest("slurm", jobs=7), pytest("s3", jobs=6), swift("s3-client")],
        ],
        [[pytest("frameworks", jobs=2), swift("frameworks-manual", width=1)]],
        [[pytest("network")]],
        [[shell("fuzz", "make -s -k -j $(nproc) -C Tests/Sanitizers fuzz")]],
        [
            [
                swift("sanitizers-node", SANITIZED, pattern=r"^ReeveNodeTests\."),
                sanitized("sanitizers-steps", "steps"),
                sanitized("sanitizers-drivers", "bubblewrap or docker"),
            ]
        ],
        [[pytest("mpi", jobs=1)]],
        [[upgrade]],
        long_chaos,
        [] if mode == "default" else workflows,
        [[pytest("browser", jobs=3), pytest("screens", jobs=2)]],
        # These tests fill the machine, so they run one at a time.
        [[swift("cluster-alone", width=None), pytest("aws")]],
        # With -rA, the log has the measurements of passed tests, too.
        [[pytest("quality", "-rA")]],
        [
            [swift("arm", "Scripts/runners/on-arm", pattern=ARM_PATTERN)],
            [
                shell("packages", "Scripts/package && Tests/PackageTests/run .build/packages"),
                shell("packages-swift", "Tests/PackageTests/swift-package .build/release/reeve"),
                machine,
            ],
        ],
    ]


def select_lanes(mode, pattern, suites):
    if mode == "all":
        os.environ.setdefault("REEVE_SIMULATION_SEEDS", "2000")
        os.environ.setdefault("REEVE_CHAOS_FAULTS", "1000")
    elif mode == "quick":
        os.environ.setdefault("REEVE_SIMULATION_SEEDS", "90")
    if mode != "default":
        os.environ.setdefault("REEVE_WORKFLOWS_COUNT", "1000")
    if pattern or mode in ("suite", "all"):
        os.environ.setdefault("REEVE_LONG_TESTS", "1")
    if pattern:
        return [swift("filter", pattern=pattern)]
    # The simulator only computes. It belongs to no stage, and gets the CPU time that the other tests leave.
    lanes = [swift(name, *WHEN_IDLE, width=1) for name in ("simulator", "simulator-cases")]
    for stage, tracks in enumerate(stages(mode)):
        for track, members in enumerate(tracks):
            for lane in members:
                lane.stage, lane.track = stage, track
            lanes += members
    if missing := set(suites) - {lane.suite for lane in lanes}:
        raise SystemExit(f"the suites {missing} have no lane")
    return [lane for lane in lanes if (lane.name in QUICK_LANES if mode == "quick" else lane.suite in suites)]


def can_start(lane, running):
    """Whether a lane may start beside the running ones. Ask for the waiting lanes in their order."""
    others = [other for other in running if other.stage is not None]
    return all(other.stage == lane.stage and other.track != lane.track for other in others)
