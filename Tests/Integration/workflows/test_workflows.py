"""A workflow gives the result of a run on one machine, or it fails with the cause. CONTRIBUTING.md lists the variables."""

import collections
import json
import os
from concurrent.futures import ThreadPoolExecutor

import cases
import pytest
from story import Story
from testbed import Testbed

pytestmark = [pytest.mark.workflows, pytest.mark.seconds_max(3600)]
# These cases include the first three of the required events. If you change the strategy, you may need another seed.
DEFAULT_COUNT, DEFAULT_SEED = 20, 21
REQUIRED_EVENTS = ["tasks kept", "equal names told apart", "reader repeated", "running reader repeated", "failed tasks retried"]
REQUIRED_EVENTS += ["two versions noticed", "one version after a repeat", "disk lost", "cell run again"]
COUNT = int(os.environ.get("REEVE_WORKFLOWS_COUNT", DEFAULT_COUNT))
SEED = int(os.environ.get("REEVE_WORKFLOWS_SEED", DEFAULT_SEED))
SHRINK_RUNS_MAX = int(os.environ.get("REEVE_WORKFLOWS_SHRINK", 0))
REPLAYED_CASE = os.environ.get("REEVE_WORKFLOWS_CASE")
STRATEGY = cases.cases(has_long_losses=COUNT > DEFAULT_COUNT)
# The stories of a batch share a cluster and its loss. Other batches use the CPUs while they wait.
BATCH_SIZE, CLUSTER_COUNT = 125, 3
REPORTED_FAULTS_MAX = 30


def play_batch(stories):
    with Testbed() as cluster:
        cluster.play(stories)


def describe(story):
    case = json.dumps(story.case, separators=(",", ":"))
    return f"{story.fault}\nREEVE_WORKFLOWS_CASE='{case}' Scripts/test --suite workflows"


def shrink(failed, seed):
    """Returns a smaller story with the same symptom."""
    stories = [failed]
    with Testbed() as cluster:

        def fails(case):
            stories.extend(cluster.play([Story(case)]))
            return stories[-1].symptom == failed.symptom

        smallest = cases.shrink(STRATEGY, seed, fails, SHRINK_RUNS_MAX)
    return next(story for story in stories if story.case == smallest)


def test_generated_workflows_give_the_results_of_the_reference():
    seeds = {} if REPLAYED_CASE else {Story(cases.generate(STRATEGY, seed)): seed for seed in range(SEED, SEED + COUNT)}
    stories = list(seeds) or [Story(json.loads(REPLAYED_CASE))]
    # A restart hits the whole batch, so these stories stay together. Losses come first, because they take longest.
    stories.sort(key=lambda story: story.loss["restart"] if story.loss else 2)
    with ThreadPoolExecutor(CLUSTER_COUNT) as threads:
        list(threads.map(play_batch, [stories[start : start + BATCH_SIZE] for start in range(0, len(stories), BATCH_SIZE)]))
    counts = collections.Counter(event for story in stories for event in story.events)
    print(*(f"{count:5} {event}" for event, count in sorted(counts.items())), sep="\n")
    if failed := sorted((story for story in stories if story.fault), key=lambda story: len(str(story.case))):
        if SHRINK_RUNS_MAX and not REPLAYED_CASE:
            failed[0] = shrink(failed[0], seeds[failed[0]])
        reports = map(describe, failed[:REPORTED_FAULTS_MAX])
        pytest.fail("\n\n".join([f"{len(failed)} of {len(stories)} workflows show a fault", *reports]), pytrace=False)
    if len(stories) >= 1000 or (len(stories), SEED) == (DEFAULT_COUNT, DEFAULT_SEED):
        assert counts["outcome: equal"] >= len(stories) / 2, "too few workflows have completed"
        for event in REQUIRED_EVENTS[:3] if len(stories) == DEFAULT_COUNT else REQUIRED_EVENTS:
            assert counts[f"event: {event}"], f"no workflow has the event {event}"
