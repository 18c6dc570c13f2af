"""The common part of systems that have their own daemons: Spark and Ray.

A head runs on the program's machine, and each worker is a task. `supervisor` runs each of these daemons, and stays
connected to the `StandaloneCluster` in the program. They exchange lines over TLS:

1. The supervisor sends its name, and gets its `Plan` as JSON.
2. When the daemon is ready, the supervisor sends the head's address.
3. With a further line, the cluster asks a worker to finish its work and to exit.

When the connection ends, the supervisor kills its daemon.
"""
