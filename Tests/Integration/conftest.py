"""Runs the integration tests. `-m` selects suites, as in `pytest Tests/Integration -m 'api and not long'`.

The tests of one module and driver form a group. Each group runs in a child pytest within a `support.Sandbox`, so its
fixtures may change the environment and leave daemons behind. The child sends its reports to this process.
"""

import collections
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from multiprocessing import connection
from pathlib import Path

import pytest

# Bytecode stays out of the source tree. That of this file was written before its first line ran.
sys.pycache_prefix = str(Path(__file__).resolve().parents[2] / ".build/python-cache")
shutil.rmtree(Path(__file__).with_name("__pycache__"), ignore_errors=True)

import support
from frameworks.racks import ADAPTER_TOOLS, FRAMEWORK_TOOLS, Racks
from storage import weed

SUITES = "api bubblewrap pools scripts docker podman apptainer charliecloud kubernetes slurm s3 aws go machine quality".split()
SUITES += ["browser", "screens", "etcd", "libraries", "frameworks", "genomics", "network", "steps", "mpi", "hostile"]
SUITES += ["workflows", "upgrade", "released"]
# This includes the fixtures of a test. A failing wait ends earlier, with a better message.
TEST_SECONDS_MAX = 600


def pytest_addoption(parser):
    parser.addoption("--jobs", type=int, default=4, help="number of groups of tests that run at once (default: 4)")
    parser.addoption("--report-to", type=int, help="internal: the descriptor on which a child pytest sends its reports")


def pytest_configure(config):
    if config.option.jobs < 1:
        raise pytest.UsageError("--jobs must be at least 1")
    for suite in SUITES:
        config.addinivalue_line("markers", f"{suite}: a suite")
    if config.option.report_to:
        config.pluginmanager.register(ReportSender(config))


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if len({mark.name for mark in item.iter_markers()} & set(SUITES)) != 1:
            raise pytest.UsageError(f"{item.nodeid} needs exactly one of the markers {', '.join(SUITES)}")


def pytest_runtestloop(session):
    options = session.config.option
    if options.report_to or options.collectonly or session.testsfailed:
        return None
    if session.items and not (support.PROGRAMS / "reeve").exists():
        raise pytest.UsageError(f"{support.PROGRAMS} has no reeve: run Scripts/test")
    groups = collections.defaultdict(list)
    for item in session.items:
        needs = [name for mark in item.iter_markers("needs") for name in mark.args]
        reason = support.skip_reason(needs, bool(item.get_closest_marker("isolated")))
        if item.get_closest_marker("optimised") and not support.IS_OPTIMISED:
            reason = "left to --optimised"
        if reason:
            item.add_marker(pytest.mark.skip(reason=reason))
            item.ihook.pytest_runtest_protocol(item=item, nextitem=None)
        else:
            groups[group_name(item)].append(item)
    run_groups([Group(name, items) for name, items in groups.items()], session)
    return True


def group_name(item):
    driver = item.callspec.params.get("driver") if hasattr(item, "callspec") else None
    part = item.name if item.get_closest_marker("own_process") else driver
    return "-".join(filter(None, [item.path.parent.name, item.path.stem, part]))


def run_groups(waiting, session):
    running, signals = [], []
    # An exception from a handler could interrupt the start or the removal of a sandbox.
    for number in support.STOP_SIGNALS:
        signal.signal(number, lambda received, _: signals.append(signal.Signals(received).name))

    def can_start(group):
        has_room = len(running) < session.config.option.jobs
        return not running or has_room and not any(each.is_alone for each in [group, *running])

    try:
        while (waiting or running) and not signals and not session.shouldfail:
            while group := next(filter(can_start, waiting), None):
                waiting.remove(group)
                group.start()
                running.append(group)
            connection.wait([group.pipe for group in running], timeout=0.25)
            running = [group for group in running if group.forward_reports()]
    finally:
        for group in running:
            group.sandbox.close()
    if signals:
        raise session.Interrupted(signals[0])


class Group:
    """Tests that run one after the other in a child pytest."""

    def __init__(self, name, items):
        self.name, self.config = name, items[0].config
        self.unreported = {item.nodeid: item for item in items}
        self.is_alone = bool(items[0].get_closest_marker("alone"))
        limit = items[0].get_closest_marker("seconds_max")
        self.seconds_max = limit.args[0] if limit else TEST_SECONDS_MAX
        self.is_isolated = bool(items[0].get_closest_marker("isolated"))

    def start(self):
        self.pipe, sender = connection.Pipe(duplex=False)
        self.output = tempfile.TemporaryFile("w+", errors="replace")
        self.deadline = time.monotonic() + self.seconds_max
        command = [sys.executable, "-m", "pytest", *(f"{self.config.rootpath}/{test}" for test in self.unreported)]
        command += ["--no-header", f"--tb={self.config.option.tbstyle}", f"--report-to={sender.fileno()}"]
        with sender:
            files = {"stdout": self.output, "stderr": subprocess.STDOUT, "pass_fds": [sender.fileno()]}
            self.sandbox = support.Sandbox(self.name, command, self.is_isolated, **files)

    def forward_reports(self):
        """Publishes the tests that have ended. Returns whether the child still runs."""
        try:
            while self.pipe.poll():
                decode = self.config.hook.pytest_report_from_serializable
                self.publish([decode(config=self.config, data=report) for report in self.pipe.recv()])
                self.deadline = time.monotonic() + self.seconds_max
        except EOFError:
            self.finish("the child pytest ended before this test did")
            return False
        if time.monotonic() > self.deadline:
            self.finish(f"this test or an earlier one of its group took more than {self.seconds_max} s")
            return False
        return True

    def publish(self, reports):
        self.last = item = self.unreported.pop(reports[0].nodeid)
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        for report in reports:
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)

    def finish(self, problem):
        """Removes the sandbox, and fails each test without a report."""
        if self.sandbox.close() == support.CLEAN_UP_FAILED and not self.unreported:
            problem, self.unreported = "the clean-up after this test failed", {self.last.nodeid: self.last}
        with self.pipe, self.output:
            self.output.seek(0)
            text = f"{problem}\n{self.output.read()[-8000:]}"
        for item in list(self.unreported.values()):
            phases = [("failed", text, "call"), ("passed", None, "teardown")]
            self.publish([pytest.TestReport(item.nodeid, item.location, {}, *phase) for phase in phases])
            text = problem


class ReportSender:
    """The plugin of a child pytest. It sends the reports of a test together, so that groups don't mix their output."""

    def __init__(self, config):
        self.config, self.reports, self.failed_subtests = config, [], []
        self.pipe = connection.Connection(config.option.report_to, readable=False)

    def pytest_runtest_logreport(self, report):
        # A test counts once, however many subtests it has.
        if isinstance(report, pytest.SubtestReport):
            if report.failed:
                self.failed_subtests.append(f"{report.head_line}\n{report.longreprtext}")
            return
        if self.failed_subtests:
            report.outcome, report.longrepr = "failed", "\n\n".join([*self.failed_subtests, report.longreprtext])
            self.failed_subtests = []
        if report.failed:
            report.sections += [(str(cluster.directory), cluster.describe()) for cluster in support.Cluster.in_use]
        self.reports.append(self.config.hook.pytest_report_to_serializable(config=self.config, report=report))

    def pytest_runtest_logfinish(self):
        self.pipe.send(self.reports)
        self.reports = []


@pytest.fixture(scope="module")
def api_cluster(request):
    """A cluster that clients find through the environment. A module can set UP_OPTIONS for `reeve up`."""
    cluster, address = support.Cluster(), support.free_address()
    options = ["--data", cluster.directory / "data", "--address", address, "--cpus", "2", "--memory", "4GiB"]
    cluster.export(cluster.up(*options, *getattr(request.module, "UP_OPTIONS", [])))
    return cluster


@pytest.fixture(scope="module")
def racks(request):
    """Two racks, with the Python of the module's suite. A module can set UP_OPTIONS for `reeve up`."""
    tools = FRAMEWORK_TOOLS if request.node.get_closest_marker("frameworks") else ADAPTER_TOOLS
    return Racks(tools, *getattr(request.module, "UP_OPTIONS", []))


@pytest.fixture(scope="module")
def generated_code():
    """Generates the package `reeve.api.v1` in the current directory, where `python -m pytest` finds it."""
    outputs = ["--python_out=.", "--pyi_out=.", "--grpc_python_out=."]
    protos = support.REPOSITORY / "proto"
    support.output_of(sys.executable, "-m", "grpc_tools.protoc", "-I", protos, *outputs, *protos.glob("reeve/api/v1/*.proto"))
    # The cache would grow with each run, because the directory has a new name.
    sys.dont_write_bytecode, os.environ["PYTHONDONTWRITEBYTECODE"] = True, "1"


@pytest.fixture(scope="module")
def s3():
    if not weed.PROGRAM:
        pytest.skip("SeaweedFS isn't installed")
    with weed.Weed(register_sockets=support.remove_with_sandbox) as server:
        yield server
