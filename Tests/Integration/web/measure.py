"""Measures the web page. See `Scripts/bench-web --help`."""

import contextlib
import os
import re
import statistics
import sys
import tempfile
import time
from pathlib import Path

import support
from browser import Browser

JOBS = {"timeline": 100_000, "million": 1_000_000}
PAGES = ["/", "/cluster", "/nodes", "/shares", "/queue", "/jobs"]
PAGES += ["/jobs/timeline/timeline", *(f"/jobs/million/{tab}" for tab in ("timeline", "graph", "tasks", "efficiency"))]

# The browser reports only frames of more than 50 ms.
OBSERVE = """window.longFrames = [];
    const observer = new PerformanceObserver((list) => longFrames.push(...list.getEntries().map((frame) => frame.duration)));
    observer.observe({ type: 'long-animation-frame' });"""
SCROLL = """for (const end = performance.now() + 7000; performance.now() < end; await new Promise(requestAnimationFrame)) {
      document.querySelector('.scroll')?.scrollBy(0, 20);
    }
    return longFrames.splice(0);"""


def report(name, value, unit):
    print(name, round(value, 1), unit, flush=True)


def measure_start(browser):
    """Reports medians with an empty cache."""
    paints, contents = [], []
    for _ in range(5):
        browser.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
        browser.load("/")
        contents.append(browser.wait("the overview", "document.querySelector('.figure') && performance.now()"))
        paints.append(browser.wait("a paint", "performance.getEntriesByName('first-contentful-paint')[0].startTime"))
    report("first_paint", statistics.median(paints), "ms")
    report("overview_with_data", statistics.median(contents), "ms")


def measure_frames(browser):
    browser.run(OBSERVE)
    for path in PAGES:
        browser.open(path)
        frames = browser.run(SCROLL)
        assert browser.text("h1") not in ("Request failed", "Not found", "Waiting for the cluster"), browser.text()
        report(f"frames_over_50ms:{path}", len(frames), "frames")
        if frames:
            report(f"longest_frame:{path}", max(frames), "ms")


def measure_memory(browser, minutes):
    """Visits all pages in each minute. The tab is the largest renderer, without the code that all processes share."""
    for minute in range(1, minutes + 1):
        for path in PAGES:
            browser.open(path)
            time.sleep(60 / len(PAGES))
        renderers = [each.pid for each in support.processes(os.environ["TMPDIR"]) if "--type=renderer" in " ".join(each.words)]
        sizes = [int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) for pid in renderers]
        report(f"tab_memory:{minute}min", max(sizes) * 1024 / 1e6, "MB")
        if minute in (1, minutes):
            browser.driver.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
            report(f"live_heap:{minute}min", browser.driver.execute_cdp_cmd("Runtime.getHeapUsage", {})["usedSize"] / 1e6, "MB")


def lower_priority_of_cluster():
    """The virtual nodes keep two CPUs busy. A user's browser doesn't compete with them."""
    for process in support.processes(os.environ["TMPDIR"]):
        if process.pid == os.getpid():
            continue
        with contextlib.suppress(OSError):
            for thread in os.listdir(f"/proc/{process.pid}/task"):
                os.setpriority(os.PRIO_PROCESS, int(thread), 19)
            if os.getsid(process.pid) != os.getsid(0):
                Path(f"/proc/{process.pid}/autogroup").write_text("19")


def measure(minutes):
    cluster = support.Cluster()
    size = ["--virtual", "1000", "--racks", "40", "--cpus", "16", "--memory", "64GiB", "--run-time", "exponential:2s"]
    try:
        cluster.environment.update(cluster.up("--data", cluster.directory / "data", "--address", support.free_address(), *size))
        cluster.reeve("submit", "--id", "timeline", "--array", f"1-{JOBS['timeline']}", "--wait", "--", "true")
        # 1,000 tasks end in each second, so this job keeps the cluster busy for a quarter of an hour.
        cluster.reeve("submit", "--id", "million", "--array", f"1-{JOBS['million']}", "--cpus", "8", "--", "true")
        lower_priority_of_cluster()
        with Browser() as browser:
            browser.log_in(cluster.reeve("ui", "--print"))
            measure_start(browser)
            measure_frames(browser)
            measure_memory(browser, minutes)
            assert not (errors := browser.errors()), errors
    finally:
        cluster.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as tempfile.tempdir:
        os.environ.update(TMPDIR=tempfile.tempdir, LANG="C.UTF-8", PATH=f"{support.PROGRAMS}:{os.environ['PATH']}")
        measure(int(sys.argv[1]) if sys.argv[1:] else 10)
