"""The implementation of `ReeveExecutor`.

A worker is a task of the framework. It connects to the executor and runs calls until it is told to exit.

    executor.py      submit, map and cancel, from any thread
    pool.py          workers as tasks: demand, offers, updates
    reception.py     workers as connections
    dispatcher.py    assigns calls to workers
    record.py        state that outlives the process
    frames.py        the protocol between executor and worker
    worker.py        runs calls, one after the other
"""
