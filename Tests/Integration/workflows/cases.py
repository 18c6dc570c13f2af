"""Generates and shrinks cases. A case is JSON: the steps of a workflow, the user's actions after its first run, and a loss.

A missing key means the plainest choice. `Project` gives the keys of a step their meaning, `Chain` the moves of
`chain`, and `Story` the others.
"""

import contextlib
import json

import chains
import disks
import hypothesis
from hypothesis import strategies

# A choice that appears twice is twice as likely. Shrinking prefers the first one.
STEP = {
    "array": [None, None, "values", "values", "values", "indices"],
    "writes": [None, None, None, "wildcard", "wildcard", "directory", "published"],
    "tag": [None, "value", "value", "index"],
    "stem": [None, None, None, "same"],
    "random": [None, None, None, "files", "value"],
    "script": [None] * 5 + ["program", "path", "argument"],
    "table": [None] * 5 + ["parameter", "variable", "argument", "text"],
    "uses": [None] * 5 + ["word", "variable", "source"],
    "log": [None, None, None, True],
    "attempts": [None] * 9 + ["retries", "retry", "once"],
    "node": [None, "node-0", "node-1"],
}
LINK = {
    "after": [None, None, "each", "each", "each", "both", "first", "indirect", "indirect"],
    "reads": ["a", "a", "a", "b", "*", "*", None],
    "value": [None, None, None, True],
}
# A loss is most telling if some readers of a random step have run, and others still need its files.
FIRST_STEP_OF_LOSS = {"node": ["doomed"], "random": [None, "files", "files", "files", "value"], "tag": STEP["tag"] + ["value"] * 2}
LINK_OF_LOSS = {"reads": ["a"] * 6 + ["*", None]}
STEP_OF_LOSS = {"gate": [None, None, None, "inside", "inside", "before"], "attempts": STEP["attempts"] + ["once"]}
LAST_STEP_OF_LOSS = {"gate": [None] + ["before"] * 5}
LAST_LINK_OF_LOSS = {"reads": ["b", "b", "*"]}


def without_defaults(choices):
    return {key: value for key, value in choices.items() if value}


def possible_actions(steps, uploads):
    """Leaves out the edits that no step would see."""
    actions = ["resume", "memory", "get", "read", "repeat", "command"] + ["upload"] * uploads
    actions += [key for key in ["script", "table", "log"] if any(key in step for step in steps)]
    actions += ["samples"] * 2 * any(step.get("array") == "values" for step in steps)
    return actions + sorted({step["uses"] for step in steps if "uses" in step})


@strategies.composite
def cases(draw, has_long_losses):
    """`has_long_losses`: several steps can lose their files. Each of them can make a reader wait for 30 seconds."""

    def pick(choices):
        return draw(strategies.sampled_from(choices))

    def pick_each(table):
        return without_defaults({key: pick(choices) for key, choices in table.items()})

    steps, has_loss = [], pick([False, False, False, True])
    count = pick([2, 3, 3, 3, 3, 4, 4, 5] if has_loss else [1, 2, 2, 2, 3, 3, 3, 4, 4, 5])
    for number in range(count):
        step, link = STEP, LINK
        sources = {pick(range(number)) for _ in range(pick([1, 1, 2]))} if number else set()
        if has_loss:
            step = STEP | (STEP_OF_LOSS | {"node": STEP["node"] + ["doomed"] * has_long_losses} if number else FIRST_STEP_OF_LOSS)
            link = LINK | LINK_OF_LOSS
            if number == count - 1:
                step, link, sources = step | LAST_STEP_OF_LOSS, LINK | LAST_LINK_OF_LOSS, sources | {0}
        links = {f"s{source}": pick_each(link) for source in sorted(sources, reverse=True)}
        steps.append(pick_each(step) | without_defaults({"links": links}))
    uploads = pick([False, False, False, True])
    actions = [[pick(possible_actions(steps, uploads)), f"s{pick(range(count))}"] for _ in range(pick([0, 1, 2, 2, 3]))]
    loss = has_loss and {"action": min(pick([0, 0, 0, 1]), len(actions)), "restart": pick([False, False, True])}
    chain = pick([False, False, True]) and chains.draw_moves(pick)
    cell = pick([False, False, True])
    case = without_defaults({"steps": steps, "uploads": uploads, "actions": actions, "loss": loss, "chain": chain, "cell": cell})
    return disks.add_to_case(case, pick)


class CaseFailed(Exception):
    pass


def explore(strategy, seed, visit):
    """Visits the plainest case, and then a random one. Further ones would be mutations of it, so each case has its own seed."""

    @hypothesis.seed(seed)
    @hypothesis.settings(
        max_examples=2,
        phases=[hypothesis.Phase.generate, hypothesis.Phase.shrink],
        suppress_health_check=list(hypothesis.HealthCheck),
        report_multiple_bugs=False,
        database=None,
        deadline=None,
    )
    @hypothesis.given(strategy)
    def test(case):
        visit(case)

    test()


def generate(strategy, seed):
    """Hypothesis would try one case at a time, but a cluster can run many. They are therefore collected first."""
    found = []
    explore(strategy, seed, found.append)
    return found[-1]


def shrink(strategy, seed, fails, runs_max):
    """Returns the smallest variant of a failed case for which `fails` is true."""
    results = {json.dumps(generate(strategy, seed)): True}

    def visit(case):
        text = json.dumps(case)
        if text not in results and len(results) <= runs_max:
            results[text] = fails(case)
        if results.get(text):
            raise CaseFailed

    with contextlib.suppress(CaseFailed):
        explore(strategy, seed, visit)
    return json.loads(min(filter(results.get, results), key=len))
