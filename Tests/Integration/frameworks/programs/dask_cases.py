"""The cases of test_dask.py. They run in the Python that has Dask."""

import asyncio
import os
import signal
import ssl
import subprocess
import time
from importlib.util import find_spec
from pathlib import Path

import psutil
import pytest
from distributed import Client, Environ, PipInstall, UploadDirectory
from distributed.comm import connect
from stored import files_with

import reeve_scheduler
from reeve_scheduler import Constraint, ReeveError
from reeve_scheduler.dask import ReeveCluster
from reeve_scheduler.workers import tls

# The first value needs several messages.
INHERITED = {"LARGE": os.urandom(60_000).hex(), "odd.name": "it's\n%{index} é", "MKL_NUM_THREADS": "3"}


def reeve(*words):
    return subprocess.check_output(["reeve", *words], text=True)


def wait_until(condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)


def job(cluster):
    with reeve_scheduler.Client() as client:
        return client.job(cluster.job_id)


def final_state(cluster):
    wait_until(lambda: job(cluster).ended)
    return job(cluster).state


def variable(client, name):
    return client.submit(os.getenv, name, pure=False).result(180)


@pytest.fixture(scope="module")
def client():
    os.environ.update(INHERITED, MODE="slow", OMP_NUM_THREADS="64", PYTHONHASHSEED="random")
    with ReeveCluster(1, cpus=2, memory="1GiB", gpus=1, env={"MODE": "fast"}) as cluster, Client(cluster) as client:
        client.wait_for_workers(1, 180)
        yield client
    assert final_state(cluster) == "completed" and not cluster.workers


def test_a_worker_has_its_settings_and_the_directory_of_the_program(client):
    (worker,) = client.scheduler_info()["workers"].values()
    assert (worker["nthreads"], worker["memory_limit"], worker["resources"]) == (2, 1 << 30, {"GPU": 1})
    assert [variable(client, name) for name in ("MODE", "PWD", "OMP_NUM_THREADS")] == ["fast", os.getcwd(), "1"]
    assert variable(client, "REEVE_GPU")


def test_a_worker_has_the_variables_of_the_program(client):
    assert {name: variable(client, name) for name in INHERITED} == INHERITED
    assert variable(client, "PYTHONHASHSEED").isdecimal()


def test_a_worker_imports_modules_next_to_the_program(client):
    assert client.submit(lambda: find_spec("dask_cases").origin).result(180) == __file__


def test_plugins_for_nannies_are_rejected(client, tmp_path):
    for plugin in Environ({"A": "b"}), UploadDirectory(str(tmp_path)), PipInstall(["dask"], restart_workers=True):
        with pytest.raises(NotImplementedError, match="needs a nanny"):
            client.register_plugin(plugin)


def test_the_cluster_lists_its_workers(client):
    ((name, worker),) = client.cluster.workers.items()
    assert (name, worker.node) == (variable(client, "REEVE_TASK_ID"), variable(client, "REEVE_NODE"))
    assert [worker.address] == list(client.nthreads())


def test_missing_heartbeats_remove_no_worker(client):
    assert "worker-ttl" not in client.cluster.scheduler.periodic_callbacks


def test_only_holders_of_the_key_can_connect(client):
    async def visit(address, key):
        context = tls.context(key, is_server=False)
        context.verify_mode = ssl.CERT_NONE
        await (await connect(address, ssl_context=context)).close()

    for address in [client.cluster.scheduler_address, *client.nthreads()]:
        asyncio.run(visit(address, client.cluster.security.tls_client_key))
        with pytest.raises(OSError):
            asyncio.run(visit(address, tls.new_credential()))
    ports = [each.laddr.port for each in psutil.Process().net_connections() if each.status == "LISTEN"]
    assert ports == [client.cluster.scheduler.port]


def test_only_the_private_sandbox_has_the_secrets(client):
    sandbox, data = Path(variable(client, "REEVE_SANDBOX")), Path(os.environ["REEVE_TOKEN_FILE"]).parent
    messages = variable(client, "REEVE_MESSAGES")
    # The search would find an ordinary variable in the journal.
    assert any("journal" in path for path in files_with("REEVE_DASK_PATH", data))
    assert files_with(Path(messages).read_text().split()[4][:64], data) == [messages]
    assert not files_with("REEVE_DASK_SETTINGS", data) and not files_with(INHERITED["LARGE"][:64], data)
    assert sandbox.stat().st_mode & 0o077 == 0


def test_the_only_worker_of_a_drained_node_hands_its_data_to_a_replacement(client):
    # Dask can't compute scattered data again.
    data, node = client.scatter("unique"), variable(client, "REEVE_NODE")
    reeve("nodes", "drain", node)
    wait_until(lambda: "drained" in reeve("nodes"))
    assert data.result(180) == "unique" and variable(client, "REEVE_NODE") != node
    reeve("nodes", "resume", node)


def test_a_killed_worker_is_replaced(client):
    task = variable(client, "REEVE_TASK_ID")
    os.kill(client.submit(os.getpid).result(180), signal.SIGKILL)
    assert variable(client, "REEVE_TASK_ID") != task
    assert list(client.cluster.workers) == [variable(client, "REEVE_TASK_ID")]


def test_an_adaptive_cluster_shrinks_to_nothing_and_grows_again(client):
    client.cluster.adapt(maximum_cores=2, interval="200ms")
    wait_until(lambda: job(client.cluster).counts.running == 0)
    assert client.submit(sum, client.map(abs, range(-9, 0))).result(180) == 45


def test_wrong_settings_are_named():
    with pytest.raises(TypeError, match="Did you mean 'cpus'"):
        ReeveCluster(cores=2)
    with pytest.raises(ReeveError, match="^gpus?: "):
        ReeveCluster(gpus=2)
    with pytest.raises(ReeveError, match="zone"):
        ReeveCluster(constraints=[Constraint("zone", ["north"])])


def test_futures_and_waits_of_an_asynchronous_cluster_say_why_workers_do_not_start():
    async def run():
        async with (
            ReeveCluster(1, python="/missing/python", asynchronous=True) as cluster,
            Client(cluster, asynchronous=True) as client,
        ):
            for waiting in (client.wait_for_workers(1), client.submit(sum, client.map(abs, range(9)))):
                with pytest.raises(ReeveError, match="(?s)workers don't start.*/missing/python"):
                    await waiting
        assert final_state(cluster) == "failed"

    asyncio.run(asyncio.wait_for(run(), 180))
