"""The comparison of `Scripts/bench-peers --queue`, at a small size."""

import pytest
from login_node import prepare
from support import REPOSITORY, TOOLS

pytestmark = [pytest.mark.slurm, pytest.mark.isolated, pytest.mark.needs(TOOLS / "slurm/usr/sbin/slurmdbd", "pgrep")]


def test_both_schedulers_run_the_queue_and_are_compared(monkeypatch):
    monkeypatch.syspath_prepend(REPOSITORY / "Scripts")
    monkeypatch.setenv("PYTHONPATH", str(REPOSITORY / "Scripts"))
    from peers import compare
    from peers.long_queue import Size

    prepare()
    comparison = compare.COMPARISONS["queue"]._replace(arguments=Size(nodes=8, jobs=100, seconds=4))
    samples, _ = compare.measure(comparison, ["slurm"])
    results = {name: value for name, value, _ in compare.compared(comparison, compare.summarised(samples), ["slurm"])}
    for peer in "reeve", "slurm":
        assert all(results[f"peers.{peer}.{figure}"] > 0 for figure in compare.QUEUE_FIGURES), results
    ratios = {name.removeprefix("peers.reeve_to_slurm."): value for name, value in results.items() if "_to_" in name}
    assert ratios.keys() == {"sbatch", "squeue", "controller_cpu"}
    rate, other_rate = results["peers.reeve.sbatch_per_second"], results["peers.slurm.sbatch_per_second"]
    assert ratios["sbatch"] == pytest.approx(rate / other_rate, rel=0.05)
