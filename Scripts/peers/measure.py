"""The measurements that all peers share. A peer's driver starts the peer and submits work to it.

Nothing here ends what was started: a driver runs among processes of its own, which end with it.
"""

import os
import time

# The single tasks of one round. `compare.py` takes its percentiles from those of all rounds.
SAMPLES = 200


def true(*_after):
    """Runs `/bin/true` for peers whose tasks are functions. It is faster than `subprocess`."""
    status = os.waitpid(os.posix_spawn("/bin/true", ["/bin/true"], os.environ), 0)[1]
    if status:
        raise RuntimeError(f"/bin/true ended with {status}")


def tell(peer, figure, value):
    """A line for `compare.py`, which has the units."""
    print(peer, figure, value, flush=True)


def seconds(work, *arguments):
    start = time.perf_counter()
    work(*arguments)
    return time.perf_counter() - start


def tell_latencies(peer, one):
    """Prints the time of each of many calls of one(), after the last of them."""
    for sample in [seconds(one) for _ in range(SAMPLES)]:
        tell(peer, "latency", sample * 1e3)


def measure(peer, version, run, tasks, one=None, chain=None, hops=0, accept=None, accepted=()):
    """Measures and prints each figure once.

    run(n) submits n times `/bin/true` at once, waits until all are known to have ended, and raises where
    one failed. one() does that with a single one, where a peer has a better way for it, and chain(n) with n
    that each wait for the one before. accept(n) submits n different tasks that do not start, and returns the
    seconds until they are taken on.
    """
    tell(peer, "version", version)
    run(100)  # Warm up.
    tell_latencies(peer, one or (lambda: run(1)))
    if chain:
        tell(peer, "chain_hop", seconds(chain, hops) / hops * 1e3)
    tell(peer, "true_per_second", tasks / seconds(run, tasks))
    for name, count in accepted:
        tell(peer, name, accept(count))
