"""Ray for rounds.py."""

import contextlib

import ray

from reeve_scheduler.ray import RayCluster


@ray.remote
def call(function, item):
    return function(item)


@contextlib.contextmanager
def connect(**settings):
    with RayCluster(2, **settings) as cluster:
        ray.init(cluster.address)
        yield lambda function, items: ray.get([call.remote(function, item) for item in items])
