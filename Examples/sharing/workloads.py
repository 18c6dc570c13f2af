"""The programs of the experiment: `workloads.py ROLE STEPS`. Each one checks its result.

A program prints "ready", and begins after a line on its standard input. It prints "correct" when it has its result.
"""

import math
import sys
import time
from collections import Counter

CPUS = 8
# A step sleeps for most of its time, so that a small machine can stand in for eight CPUs.
STEP_SECONDS = 1


def wait_for_start():
    print("ready", flush=True)
    input()


def check(result, expected):
    if result != expected:
        sys.exit(f"wrong result: {result!r} instead of {expected!r}")
    print("correct", flush=True)


def count_primes(steps):
    from distributed import Client

    from reeve_scheduler.dask import ReeveCluster

    def count(numbers):
        time.sleep(STEP_SECONDS)
        return sum(all(number % divisor for divisor in range(2, math.isqrt(number) + 1)) for number in numbers)

    with ReeveCluster(role="dask") as cluster, Client(cluster) as client:
        wait_for_start()
        cluster.scale(CPUS)
        counts = client.map(count, [range(2 + step, 100_000, steps) for step in range(steps)])
        check(client.submit(sum, counts).result(), 9_592)


def count_digits(steps):
    from pyspark import SparkContext

    from reeve_scheduler.spark import SparkCluster

    def digits(numbers):
        time.sleep(STEP_SECONDS)
        return "".join(map(str, numbers))

    # Java's optimising compiler would take CPU time from the other programs.
    env = {"JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}
    with SparkCluster(0, cpus=2, role="spark", env=env) as cluster, SparkContext(cluster.address, "digits") as spark:
        wait_for_start()
        # On a small machine, a second worker would take longer to start than it saves.
        cluster.scale(1)
        counts = spark.range(10_000, numSlices=steps).mapPartitions(digits).countByValue()
        check(counts, Counter("".join(map(str, range(10_000)))))


def search_parameters(steps):
    from joblib import parallel_config
    from sklearn.datasets import load_iris
    from sklearn.model_selection import GridSearchCV
    from sklearn.svm import SVC

    import reeve_scheduler.joblib  # noqa: F401

    def slow_score(model, samples, labels):
        time.sleep(STEP_SECONDS)
        return model.score(samples, labels)

    def scores(scoring):
        search = GridSearchCV(SVC(), {"C": [0.05 * 1.2**power for power in range(steps // 2)]}, scoring=scoring, cv=2)
        return list(search.fit(*load_iris(return_X_y=True)).cv_results_["mean_test_score"])

    expected = scores(None)
    wait_for_start()
    with parallel_config(backend="reeve", n_jobs=CPUS, role="scikit-learn"):
        check(scores(slow_score), expected)


def add_squares(steps):
    from reeve_scheduler import Client, TaskSpec

    square = f"sleep {STEP_SECONDS}; echo $((%{{index}} ** 2)) > square-%{{index}}"
    files = [f"square-{index}" for index in range(steps)]
    tasks = [
        TaskSpec("square", square, array=range(steps), outputs=["square-%{index}"]),
        TaskSpec("sum", "awk '{ sum += $1 } END { print sum }' square-*", after="square", inputs=files),
    ]
    with Client() as client:
        wait_for_start()
        job = client.wait(client.submit_graph(tasks))
        check(client.logs(f"{job}/sum"), f"{sum(index**2 for index in range(steps))}\n")


if __name__ == "__main__":
    programs = {"dask": count_primes, "spark": count_digits, "scikit-learn": search_parameters, "batch": add_squares}
    programs[sys.argv[1]](int(sys.argv[2]))
