"""Generated sequences of commands. Reeve selects the same jobs and shows the same values as Slurm, or it rejects the call."""

import collections
import os

import pytest
from answers import Reader
from comparison import Comparison
from sequences import ACCOUNTS, QOS_NAMES
from sites import Reeve, Slurm
from support import TOOLS

COUNT = int(os.environ.get("REEVE_SLURM_COUNT", 40))
SEED = int(os.environ.get("REEVE_SLURM_SEED", 1))
# Otherwise a Reeve that rejects everything would pass.
REJECTED_SHARE_MAX = 0.15
ACCOUNTING = "AccountingStorageEnforce=associations,qos\nAccountingStorageTRES=gres/gpu"
# Reeve gives its nodes the values of `short,long` in turn.
WITH_PARTITIONS = "PartitionName=short Nodes=node-[0,2]\nPartitionName=long Nodes=node-1"
# If Reeve has no partitions, their names don't limit the nodes.
WITHOUT_PARTITIONS = "PartitionName=short Nodes=ALL\nPartitionName=long Nodes=ALL"

pytestmark = [
    pytest.mark.slurm,
    pytest.mark.isolated,
    pytest.mark.own_process,
    pytest.mark.needs(TOOLS / "slurm/usr/sbin/slurmdbd"),
    pytest.mark.seconds_max(600 + 10 * COUNT),
]


def start_slurm(has_partitions):
    partitions = WITH_PARTITIONS if has_partitions else WITHOUT_PARTITIONS
    new_qos_names = [name for name in QOS_NAMES if name != "normal"]
    return Slurm(f"{ACCOUNTING}\n{partitions}", ["general", *ACCOUNTS], new_qos_names)


def start_reeve(has_partitions):
    if not has_partitions:
        return Reeve(partitions=[])
    reeve = Reeve(partitions=["main", "short,long"])
    for name in ACCOUNTS:
        reeve.reeve("roles", "set", name, "--weight=2")
    return reeve


def default_account(site):
    job = site.output("sbatch", "--parsable", "--hold", "--wrap=true").strip()
    account = site.output("squeue", "-h", "-j", job, "-o", "%a").strip()
    site.output("scancel", job)
    return account


def summary(differences):
    """The shortest example of each topic."""
    by_topic = collections.defaultdict(list)
    for difference in differences:
        by_topic[difference.topic].append(difference)
    examples = [f"{len(group)} times {min(group, key=lambda each: len(str(each)))}" for _, group in sorted(by_topic.items())]
    return "\n\n".join(examples)


@pytest.mark.parametrize("has_partitions", [True, False], ids=["with_partitions", "without_partitions"])
def test_no_difference_is_silent(has_partitions):
    """Even seeds run with partitions and accounts, and odd ones without."""
    seeds = [seed for seed in range(SEED, SEED + COUNT) if (seed % 2 == 0) == has_partitions]
    if not seeds:
        pytest.skip("no seed is for this site")
    sites = [start_slurm(has_partitions), start_reeve(has_partitions)]
    accounts = {site: default_account(site) for site in sites}
    comparisons = [Comparison(seed, *(Reader(site, accounts[site]) for site in sites)) for seed in seeds]
    for comparison in comparisons:
        comparison.compare_queue()
    # Slurm's accounting lags by seconds, which this order spends only once.
    for comparison in comparisons:
        comparison.compare_accounting()

    answered_count = sum(comparison.answered_count for comparison in comparisons)
    rejections = sum((comparison.rejections for comparison in comparisons), collections.Counter())
    print(f"{len(seeds)} sequences, {answered_count} calls compared, {rejections.total()} rejected")
    for message, count in rejections.most_common():
        print(f"{count:5} {message}")
    if differences := [difference for comparison in comparisons for difference in comparison.differences]:
        pytest.fail(summary(differences), pytrace=False)
    # A few sequences say nothing about the share.
    assert len(seeds) < 10 or rejections.total() <= REJECTED_SHARE_MAX * (answered_count + rejections.total())
