"""The lanes of each suite and tier, and their order."""

import math
import os

from build import programs_directory
from lanes import ALL_PROGRAMS, CLUSTER_PROGRAMS, pytest_lane, shell_lane, swift_lane
from swift_tests import all_tests
from workspace import ROOT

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
    "mpi": "Open MPI, MPICH, PyTorch and root",
    "network": "nftables, Prometheus and root",
    "fuzz": "five minutes of CPU time",
    "sanitizers": "Docker and root",
    "upgrade": "the programs of the previous release, or the time to build them",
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
# These modes include the long tests, and fail if all tests of a suite are skipped.
THOROUGH_MODES = ("suite", "filter", "all")
QUICK_TARGETS = r"^Reeve(Model|Core|JobFile|Simulation)Tests\."
# Unoptimised programs need several times the CPU time, so plain `Scripts/test` has a part of each area. CI has the rest.
CI_LANES = {"cluster-alone", "etcd-cluster", "hostile", "libraries-adapters", "manual-rendered", "pools", "scripts", "simulator"}
CI_LANES |= {"released"}
MAIN_CLUSTER_SUITES = (
    "Constraint Data Dependency Drain Framework GPUFraction HTTP Join Limit Masters Metrics NodeLoss Output Pool Preemption "
    "Resize Run Script SwiftClient TaskUser TLS Up"
).split()
MAIN_API_MODULES = ["test_examples.py", "test_http.py", "test_options.py", "test_schedules.py", "test_task_fields.py"]


class Plan:
    """Makes the lanes of a run. `mode` is a tier (quick, default, ci or all), suite or filter."""

    def __init__(self, mode, is_optimised):
        self.mode, self.is_optimised = mode, is_optimised
        self.is_long = mode in THOROUGH_MODES

    def swift(self, name, pattern=None, width=4):
        earlier = [] if pattern else list(SWIFT_PATTERNS.values())[: list(SWIFT_PATTERNS).index(name)]
        return swift_lane(name, pattern or SWIFT_PATTERNS[name], earlier, self.is_optimised, width)

    def pytest(self, name, *options, jobs=4, marker=None, needs=CLUSTER_PROGRAMS):
        marker = marker or name.partition("-")[0] + ("" if self.is_long else " and not long")
        return pytest_lane(name, marker, [f"--jobs={jobs}", *options], needs)

    def cluster(self):
        main = f"{SWIFT_PATTERNS['cluster']}/({'|'.join(MAIN_CLUSTER_SUITES)})Tests/"
        return self.swift("cluster", main if self.mode == "default" else None, width=min(4, count_tracks(self.is_optimised)))

    def api(self):
        return self.pytest("api", *(["-k", " or ".join(MAIN_API_MODULES)] if self.mode == "default" else []), jobs=2)

    def chaos(self):
        """Returns the lanes of a short run, and the tracks of a long one."""
        # Its checker gives a restarted agent four seconds to register. An agent that waits for a CPU takes longer.
        if self.mode != "all" or "REEVE_CHAOS_STORE" in os.environ:
            return [self.swift("chaos", width=None).wrapped(*OWN_SESSION)], []
        # A long run mostly waits for its next fault, so both stores run at once. They leave too little CPU time for other tests.
        return [], [
            [self.swift(f"chaos-{store}", SWIFT_PATTERNS["chaos"], width=None).wrapped(f"REEVE_CHAOS_STORE={store}")]
            for store in ("files", "etcd")
        ]

    def upgrade(self):
        lane = self.pytest("upgrade", "-rA", jobs=2)
        return lane if os.environ.get("REEVE_UPGRADE_FROM") else lane.wrapped(*after("Tests/Integration/upgrade/build-released"))

    def simulator(self):
        """The simulator only computes, and belongs to no stage.

        The long search of an optimised run gets the CPU time that the other tests leave. A short one has the normal
        priority, because it would never end on a machine with other work.
        """
        priority = WHEN_IDLE if self.is_optimised else []
        lanes = [self.swift(name, width=1).wrapped(*priority) for name in ("simulator", "simulator-cases")]
        for track, lane in enumerate(lanes):
            lane.track = track
        return lanes

    def stages(self):
        """Stages run one after the other. The tracks of a stage run at the same time, and each runs its lanes in order."""
        swift, pytest, shell = self.swift, self.pytest, shell_lane
        package = (programs_directory(self.is_optimised) / "package").relative_to(ROOT)
        # The default run mostly waits for lost files, but the long one fills the machine.
        workflows = [[pytest("workflows", "-rA", jobs=2)]]
        chaos, long_chaos = self.chaos()
        return [
            [
                # Tests that only compute gain nothing from running at once.
                [swift(name, width=1) for name in ("style", "style-commands", "unit")]
                + [swift(name) for name in ("unit-files", "unit-calls", "etcd")],
                [
                    shell("style-lint", "Scripts/lint"),
                    shell("style-warnings", f"Scripts/runners/check-warnings {package}", [*ALL_PROGRAMS, *all_tests()]),
                    shell("style-hardening", f"Scripts/runners/check-hardening {package}", ALL_PROGRAMS),
                    shell("style-foundation", f"Scripts/runners/check-foundation {package}", ALL_PROGRAMS),
                    shell("style-proto", "Scripts/generate --check && Scripts/check-api"),
                    shell("parsers", "make -s -k -C Tests/Sanitizers replay"),
                    # These tests build in directories that other cluster tests use.
                    swift("libraries", width=None),
                ],
            ],
            [
                [self.cluster()],
                [*chaos, pytest("etcd-cluster", jobs=1, needs=ALL_PROGRAMS), pytest("steps", jobs=2), pytest("hostile", "-rA", jobs=1)],
                [
                    # A page runs a benchmark whose racks have the lowest priority. In one session, the other lanes can starve them.
                    swift("manual", width=2).wrapped(*OWN_SESSION),
                    # It must not run beside the manual, because one page of both has a fixed address.
                    pytest("released", jobs=2, needs=ALL_PROGRAMS),
                    self.api(),
                    pytest("bubblewrap", jobs=2),
                    pytest("pools"),
                    pytest("libraries-adapters", jobs=2),
                    shell("manual-rendered", "Scripts/docs && Tests/Integration/manual/run"),
                    pytest("scripts", needs=[*ALL_PROGRAMS, "ReeveModelTests"]),
                    *([] if self.is_optimised else [shell("scripts-demo", "Scripts/demo", ALL_PROGRAMS)]),
                ],
                *([] if self.is_long else workflows),
            ],
            [
                [pytest(name) for name in ("docker", "podman", "apptainer", "charliecloud", "go", "genomics")],
                [pytest("kubernetes"), pytest("slurm", jobs=7), pytest("s3", jobs=6, needs=ALL_PROGRAMS), swift("s3-client")],
            ],
            [[pytest("frameworks", jobs=2), swift("frameworks-manual", width=1)]],
            [[pytest("network")]],
            [[shell("fuzz", "make -s -k -j $(nproc) -C Tests/Sanitizers fuzz")]],
            [
                [
                    swift("sanitizers-node", r"^ReeveNodeTests\.").wrapped(SANITIZED),
                    pytest("sanitizers-steps", jobs=2, marker="steps").wrapped(SANITIZED),
                    pytest("sanitizers-drivers", jobs=2, marker="bubblewrap or docker").wrapped(SANITIZED),
                ]
            ],
            [[pytest("mpi", jobs=1)]],
            [[self.upgrade()]],
            long_chaos,
            workflows if self.is_long else [],
            [[pytest("browser", jobs=3), pytest("screens", jobs=2)]],
            # These tests fill the machine, so they run one at a time.
            [[swift("cluster-alone", width=None), pytest("aws")]],
            # With -rA, the log has the measurements of passed tests, too.
            [[pytest("quality", "-rA", needs=ALL_PROGRAMS)]],
            [
                [swift("arm", ARM_PATTERN).wrapped("Scripts/runners/on-arm")],
                [
                    shell("packages", "Scripts/package && Tests/PackageTests/run .build/packages", ALL_PROGRAMS),
                    shell("packages-swift", "Tests/PackageTests/swift-package .build/release/reeve", CLUSTER_PROGRAMS),
                    pytest("machine", needs=ALL_PROGRAMS).wrapped(*after("Scripts/package")),
                ],
            ],
        ]

    def lanes(self, suites):
        lanes = self.simulator()
        for stage, tracks in enumerate(self.stages()):
            for track, members in enumerate(tracks):
                for lane in members:
                    lane.stage, lane.track = stage, track
                lanes += members
        if missing := set(suites) - {lane.suite for lane in lanes}:
            raise SystemExit(f"the suites {missing} have no lane")
        return [lane for lane in lanes if lane.suite in suites and not (self.mode == "default" and lane.name in CI_LANES)]


def count_tracks(is_optimised: bool) -> float:
    """Returns how many tracks may run at once, and how many clusters in one lane.

    A track with unoptimised programs fills a CPU. More tracks than CPUs would end no sooner, and each of their processes
    would wait so long for a CPU that leases and deadlines expire.
    """
    return math.inf if is_optimised else len(os.sched_getaffinity(0))


def after(script):
    """Returns the prefix for a lane that first runs a script."""
    return ["sh", "-c", f'{script} && exec "$@"', "sh"]


def set_sizes(mode, is_optimised):
    """Tells the tests how much they should do. The variables of the user take precedence."""
    is_short = mode in ("quick", "default")
    sizes = {
        "REEVE_OPTIMISED": is_optimised and "1",
        "REEVE_SLOW_TESTS": not is_short and "1",
        "REEVE_PAGES": is_short and "README.md",
        "REEVE_LONG_TESTS": mode in THOROUGH_MODES and "1",
        "REEVE_WORKFLOWS_COUNT": mode in THOROUGH_MODES and "1000",
        "REEVE_SIMULATION_SEEDS": "2000" if mode == "all" else is_short and "90",
        "REEVE_CHAOS_FAULTS": mode == "all" and "1000",
    }
    for name, value in sizes.items():
        if value:
            os.environ.setdefault(name, value)


def select_lanes(mode, pattern, suites, is_optimised):
    set_sizes(mode, is_optimised)
    plan = Plan(mode, is_optimised)
    if mode == "quick":
        return [plan.swift("quick", QUICK_TARGETS)]
    if mode == "filter":
        return [plan.swift("filter", pattern)]
    return plan.lanes(suites)
