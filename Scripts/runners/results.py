"""Reads the reports of Swift Testing and pytest."""

import json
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
    """The time from the start of the test to its end."""


def read_swift_events(path):
    """Returns a result for each test function. A test that has started and not ended has failed."""
    functions, results, starts = {}, {}, {}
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
            starts[test] = event["instant"]["absolute"]
        elif kind == "testEnded" and test in starts:
            result.seconds = event["instant"]["absolute"] - starts.pop(test)
        if result.outcome == "failed":
            continue
        if kind == "issueRecorded" and event["issue"]["isFailure"]:
            result.outcome, result.reason = "failed", message["text"]
        elif message.get("symbol") == "skip":
            result.outcome, result.reason = "skipped", message["text"].rpartition(': "')[2].removesuffix('"')
        elif kind == "testCaseCancelled":
            result.outcome, result.reason = "skipped", "some of its cases can't run here"
    for test in starts:
        results[test].outcome, results[test].reason = "failed", "the test didn't end"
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
