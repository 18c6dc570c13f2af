"""Spark for rounds.py."""

import contextlib

from pyspark import SparkContext

from reeve_scheduler.spark import SparkCluster


@contextlib.contextmanager
def connect(**settings):
    with SparkCluster(2, **settings) as cluster:
        spark = SparkContext(cluster.address, "rounds")
        yield lambda function, items: spark.parallelize(items, len(items)).map(function).collect()
