"""The implementation of `ReeveExecutor`.

A worker is a task of the framework. It connects to the executor and runs calls until it is told to exit.

    executor.py      submit, map and shutdown, from any thread
    thread.py        passes them to the event loop
    pool.py          workers as tasks of a `WorkerGroup`
    reception.py     workers as connections
    dispatcher.py    assigns calls to workers
    calls.py         calls and their futures
    pickling.py      functions and global variables of the main program
    mapped.py        arrays in mapped files
    inheritance.py   the module path and the environment for workers
    record.py        state that outlives the process
    frames.py        the protocol between executor and worker
    worker.py        runs calls, one after the other
    channel.py       its end of the connection
    output.py        its `sys.stdout` and `sys.stderr`
"""
