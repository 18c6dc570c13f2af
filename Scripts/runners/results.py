"""Reads the reports of Swift Testing and pytest."""

import json
import re
from dataclasses import dataclass
from xml.etree import ElementTree


@dataclass
class Result:
    group: str
    """The Swift suite or the Python module of the test."""
    name: str
    outcome: str
    """`passed`, `failed` or `skipped`."""
    reason: str = ""
    seconds: float = 0
    """The time for which the test ran. 0: unknown."""
    start: float = 0
    """The beginning of that time on the monotonic clock, only for Swift."""


def read_swift_events(path, is_queued):
    """Returns a result for each test function. A test that has started and not ended has failed.

    With `is_queued`, tests wait for each other after their start. Only those with an `ElapsedTimeTrait` then have a time.
    """
    functions, results, unfinished = {}, {}, set()
    # A crash can cut the last line.
    for line in path.read_bytes().split(b"\n")[:-1]:
        event = json.loads(line)["payload"]
        kind, test = event["kind"], event.get("testID")
        if kind == "function":
            functions[event["id"]] = event.get("displayName", event["name"])
        if test not in functions:
            continue
        group = test.split("/`")[0].replace("`", "").replace("ClusterTests/", "").replace("ParallelTests/", "")
        result = results.setdefault(test, Result(group, functions[test], "passed"))
        message = (event["messages"] or [{}])[0]
        if kind == "testStarted":
            unfinished.add(test)
            result.start = event["instant"]["absolute"]
        elif kind == "testEnded" and test in unfinished:
            unfinished.remove(test)
            result.seconds = 0 if is_queued else event["instant"]["absolute"] - result.start
        if result.outcome == "failed":
            continue
        if kind == "issueRecorded" and event["issue"]["isFailure"]:
            result.outcome, result.reason = "failed", message["text"]
        elif message.get("symbol") == "skip":
            result.outcome, result.reason = "skipped", message["text"].rpartition(': "')[2].removesuffix('"')
        elif kind == "testCaseCancelled":
            result.outcome, result.reason = "skipped", "some of its cases can't run here"
    for test in unfinished:
        results[test].outcome, results[test].reason = "failed", "the test didn't end"
    log = path.with_suffix(".log").read_text(errors="replace") if is_queued else ""
    for seconds, test in re.findall(r"^elapsed: (\S+) (.*)", log, re.MULTILINE):
        if test in results:
            results[test].seconds += float(seconds)
    return list(results.values())


def read_junit(path):
    """Returns a result for each test case."""
    results = []
    for case in ElementTree.parse(path).iter("testcase"):
        result = Result(case.get("classname"), case.get("name"), "passed", seconds=float(case.get("time", 0)))
        for tag, outcome in ("skipped", "skipped"), ("failure", "failed"), ("error", "failed"):
            if (element := case.find(tag)) is not None:
                result.outcome, result.reason = outcome, element.get("message", "")
        results.append(result)
    return results
