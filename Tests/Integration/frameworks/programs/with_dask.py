"""Dask for rounds.py."""

import contextlib

from distributed import Client

from reeve_scheduler.dask import ReeveCluster


@contextlib.contextmanager
def connect(**settings):
    with ReeveCluster(2, **settings) as cluster, Client(cluster) as client:
        yield lambda function, items: client.gather(client.map(function, items))
