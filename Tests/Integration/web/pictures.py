"""Takes the pictures for the README and the manual. See `Scripts/pictures --help`."""

import os
import sys
import tempfile
from pathlib import Path

import support
from browser import Browser
from sleeper import Sleeper

WORKFLOW = """
id: genomes
name: Variant calling
defaults: {memory: 768MiB, cpus: 2}
tasks:
  - {id: reference, command: "sleep 9"}
  - {id: fetch, array: 1-32, command: "sleep $((3 + %{index} % 4))"}
  - {id: trim, array: 1-32, command: "sleep $((4 + %{index} % 3))", after: [{task: fetch, each: true}]}
  - id: align
    array: 1-32
    after: [reference, {task: trim, each: true}]
    command: |
      sleep $((9 + %{index} % 7))
      test %{index} != 23 || { echo "ERROR: sample 23: truncated FASTQ at line 1048576" >&2; exit 2; }
  - {id: call, array: 1-32, command: "sleep $((4 + %{index} % 5))", after: [{task: align, each: true}]}
  - {id: report, command: "sleep 4", after: [{task: call, when: ended}]}
"""


def take(browser, name, path, text, last):
    """Waits for a text, and cuts the page off below the element that the selector `last` finds."""
    browser.resize(1200, 1200)
    browser.open(path)
    browser.see(text)
    bottom = browser.wait(last, "document.querySelector(arguments[0]).getBoundingClientRect().bottom", last)
    browser.resize(1200, round(bottom) + 16)
    browser.picture(name)


def take_all(cluster, folder):
    cluster.try_reeve("submit", "--wait", "-f", "-", input=WORKFLOW)
    cluster.reeve("policy", "set", "--placement", "spread")
    # The largest tasks come first, so that all fit.
    for name, count, cpus in ("solver", 6, 4), ("render", 7, 3), ("crawler", 11, 2):
        framework = Sleeper(name, name, count, cpus)
        support.wait_for(f"the tasks of {name}", lambda: not framework.count)
    cluster.reeve("submit", "--id", "thumbnails", "--array", "1-20", "--memory", "1GiB", "--", "sleep", "3000")
    with Browser(folder=folder) as browser:
        browser.log_in(cluster.reeve("ui", "--print"))
        browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        browser.see("running 44")
        take(browser, "cluster", "/cluster", "node-11", ".hierarchy")
        take(browser, "job", "/jobs/genomes/timeline", "truncated FASTQ", ".card:has(.picture[style])")
        take(browser, "overview", "/", "Needs attention", ".plots")


def main(folder):
    cluster = support.Cluster()
    size = ["--masters", "3", "--nodes", "12", "--racks", "3", "--cpus", "8", "--memory", "16GiB"]
    try:
        cluster.export(cluster.up("--data", cluster.directory / "data", "--stop-tasks", *size))
        take_all(cluster, folder)
    finally:
        cluster.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as tempfile.tempdir:
        os.environ.update(TMPDIR=tempfile.tempdir, LANG="C.UTF-8", PATH=f"{support.PROGRAMS}:{os.environ['PATH']}")
        main(Path(sys.argv[1]))
