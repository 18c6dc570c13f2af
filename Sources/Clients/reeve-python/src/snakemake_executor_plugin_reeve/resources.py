"""Converts a job of Snakemake to the name and settings of a task."""

import re
from collections.abc import Iterable
from typing import Any

from snakemake_interface_executor_plugins.jobs import JobExecutorInterface

from reeve_scheduler import Constraint, ReeveError, Settings

_OWN_RESOURCES = ("reeve_constraints", "reeve_on_node_loss", "reeve_resources")
# Snakemake's default for a job without inputs. Many nodes have less.
_GUESSED_DISK_MB = 50_000
# The estimate has a margin of one to two steps.
_OVERHEAD_STEP_MB = 25
# Longer names would crowd the tables of `reeve ps`.
_NAME_LENGTH_MAX = 80


def measured_overhead_mb() -> int:
    """Estimates the memory of Snakemake on a node by the peak of this process, which has read the same Snakefile."""
    # `getrusage` would include the peak of the parent process.
    with open("/proc/self/status", "rb") as status:
        peak_mb = next(int(line.split()[1]) for line in status if line.startswith(b"VmHWM:")) * 1_024 // 10**6
    return (peak_mb // _OVERHEAD_STEP_MB + 2) * _OVERHEAD_STEP_MB


def task_name(job: JobExecutorInterface) -> str:
    """Returns the rule and the wildcards, such as "align-sample7", without characters that selectors interpret."""
    words = [job.name] if job.is_group() else [job.name, *job.wildcards]
    return re.sub("[^A-Za-z0-9_]+", "-", "-".join(words))[:_NAME_LENGTH_MAX].strip("-") or "task"


def task_settings(job: JobExecutorInterface, rules: Iterable[Any], overhead_mb: int) -> Settings:
    """Returns the settings for a job of the workflow with `rules`. Raises `ReeveError` for an invalid resource.

    `overhead_mb` is the memory of one process of Snakemake.
    """
    resources = {name: value for name, value in job.resources.items() if value}
    for name in resources:
        if name.startswith("reeve_") and name not in _OWN_RESOURCES:
            raise ReeveError("invalid", "unknown resource", name, f"use one of {', '.join(_OWN_RESOURCES)}")
    constraints = [
        Constraint(name, values.split(","), excluded=bool(negation))
        for name, negation, values in _parse(resources, "reeve_constraints", "([^!=]+)(!?)=(.+)", "zone=a,b node!=n7")
    ]
    for name, attribute in [("gpu_model", "gpu"), ("gpu_manufacturer", "gpu_manufacturer")]:
        if name in resources:
            constraints.append(Constraint(attribute, [str(resources[name])]))
    custom = _parse(resources, "reeve_resources", "([^=]+)=([0-9]{1,9})", "licence=2")
    members = job.jobs if job.is_group() else [job]
    is_disk_guessed = any(not each.input and each.resources.get("disk_mb") == _GUESSED_DISK_MB for each in members)
    memory = _amount(resources, "mem_mb", 10**6)
    return Settings(
        cpus=max(job.threads, 1),
        memory=memory and memory + _snakemake_count(job) * overhead_mb * 10**6,
        disk=None if is_disk_guessed else _amount(resources, "disk_mb", 10**6),
        gpus=_amount(resources, "gpu", 1),
        time_limit=_amount(resources, "runtime", 60),
        priority=_priority(job, rules),
        constraints=constraints,
        resources={name: int(count) for name, count in custom},
        on_node_loss=resources.get("reeve_on_node_loss"),
        # With a grace period, Snakemake deletes the outputs. On a lost node that returns, these are the next attempt's.
        grace_period=None if resources.get("reeve_on_node_loss") == "wait" else 0,
    )


def _snakemake_count(job: JobExecutorInterface) -> int:
    """Returns the most processes of Snakemake that run at once. In a group, some kinds of rules get their own."""
    layers = job.toposorted if job.is_group() else []
    return 1 + max((sum(bool(each.is_run or each.is_shadow) for each in layer) for layer in layers), default=0)


def _amount(resources: dict[str, Any], name: str, unit: int) -> int | None:
    if name not in resources:
        return None
    if not str(resources[name]).isdecimal():
        raise ReeveError("invalid", f'invalid amount "{resources[name]}"', name, "use a positive whole number")
    return int(resources[name]) * unit


def _parse(resources: dict[str, Any], name: str, pattern: str, example: str) -> list[tuple[str, ...]]:
    parts = []
    for word in str(resources.get(name, "")).split():
        if not (match := re.fullmatch(pattern, word)):
            raise ReeveError("invalid", f'invalid value "{word}"', name, f'write it like "{example}"')
        parts.append(match.groups())
    return parts


def _priority(job: JobExecutorInterface, rules: Iterable[Any]) -> int:
    if job.priority != job.HIGHEST_PRIORITY:
        return int(job.priority)
    # `--prioritize` puts a job before the rest of its workflow, not before all other users.
    return 1 + max((int(rule.priority) for rule in rules if not callable(rule.priority)), default=0)
