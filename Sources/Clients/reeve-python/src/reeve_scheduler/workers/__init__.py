"""Groups of worker processes on offers. `ReeveExecutor` and the adapters for other systems are built on them.

Workers import this package, too, so it imports nothing.

    group.py         keeps a number of workers running
    template.py      their settings, as a demand and as tasks
    launcher.py      the start of a task with the caller's variables
    limits.py        waits at the limits of a user
    causes.py        says why a worker has ended
    tls.py           credentials for one group
    loop.py          an event loop for blocking callers
    dask_worker.py   the program of a Dask worker
"""
