"""Tests executors in this process, on the cluster of Tests/Integration/frameworks/test_executor.py."""

import os
import pickle
import resource
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress
from pathlib import Path

import cloudpickle
import pytest

from reeve_scheduler import Client, Constraint, ReeveError, ReeveExecutor, WorkerLost
from reeve_scheduler.pool import frames
from reeve_scheduler.pool.channel import Channel
from reeve_scheduler.pool.record import Record
from reeve_scheduler.workers import tls

# Otherwise each worker would import pytest and gRPC.
cloudpickle.register_pickle_by_value(sys.modules[__name__])


@pytest.fixture(scope="module")
def pool() -> Iterator[ReeveExecutor]:
    with ReeveExecutor(2) as pool:
        yield pool


@pytest.fixture(scope="module")
def client() -> Iterator[Client]:
    with Client() as client:
        yield client


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 180
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("waited in vain")
        time.sleep(0.1)


def test_map_gives_results_in_order(pool: ReeveExecutor) -> None:
    assert list(pool.map(pow, range(100), [2] * 100)) == [n * n for n in range(100)]
    assert list(pool.map(pow, range(101), [2] * 101, chunksize=10)) == [n * n for n in range(101)]
    assert list(pool.map(pow, [], [])) == []


def test_lambdas_closures_and_local_classes_are_sent(pool: ReeveExecutor) -> None:
    class Box:
        def __init__(self, n: int) -> None:
            self.n = n

    def multiple(factor: int) -> Callable[[Box], Box]:
        return lambda box: Box(factor * box.n)

    results = [future.result() for future in [pool.submit(multiple(n), Box(n)) for n in range(600)]]
    assert [(type(box), box.n) for box in results] == [(Box, n * n) for n in range(600)]


def test_a_class_method_has_the_variables_of_its_module(pool: ReeveExecutor) -> None:
    assert pool.submit(lambda method: method.__globals__ is vars(sys.modules[method.__module__]), Path.home).result()


def test_large_values_arrive_in_both_directions(pool: ReeveExecutor) -> None:
    values = [os.urandom(3_000_000) for _ in range(8)]
    assert list(pool.map(bytes, values)) == values


def test_an_exception_has_the_traceback_of_the_worker(pool: ReeveExecutor) -> None:
    class OddError(Exception):
        def __init__(self, one: int, two: int) -> None:
            super().__init__(f"{one} and {two}")

    def fail() -> None:
        raise OddError(1, 2)

    with pytest.raises(RuntimeError, match="OddError: 1 and 2") as error:
        pool.submit(fail).result()
    assert "raise OddError(1, 2)" in str(error.value.__cause__) and " on node " in str(error.value.__cause__)
    assert isinstance(pool.submit(divmod, 1, 0).exception(), ZeroDivisionError)
    assert isinstance(pool.submit(sys.exit, 3).exception(), SystemExit)


def test_a_problem_with_a_pickle_fails_only_its_call(pool: ReeveExecutor) -> None:
    class Foreign:
        def __reduce__(self) -> tuple[object, ...]:
            return __import__, ("not_installed",)

    assert "pickle" in str(pool.submit(id, threading.Lock()).exception())
    assert "pickle" in str(pool.submit(lambda: threading.Lock()).exception())
    with pytest.raises(BrokenProcessPool, match=r"on node .*No module named 'not_installed'"):
        pool.submit(id, Foreign()).result()
    assert pool.submit(pow, 2, 5).result() == 32


def test_a_crash_names_its_signal_and_task_and_spares_other_calls(pool: ReeveExecutor) -> None:
    def crash(n: int) -> int:
        if n == 10:
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            signal.raise_signal(signal.SIGSEGV)
        return n

    futures = [pool.submit(crash, n) for n in range(20)]
    with pytest.raises(WorkerLost, match=r"3 of 3 .* executor-\w+/worker-\S+ on node \S+ was killed by SIGSEGV"):
        futures.pop(10).result()
    assert [future.result() for future in futures] == [n for n in range(20) if n != 10]


def test_output_arrives_during_a_call(pool: ReeveExecutor, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    def talk() -> None:
        print("größe")
        wait_until((tmp_path / "seen").exists)
        print("no newline", end="", file=sys.stderr)

    future = pool.submit(talk)
    wait_until(sys.stdout.tell)
    (tmp_path / "seen").touch()
    future.result()
    assert tuple(capsys.readouterr()) == ("größe\n", "no newline")


def test_memory_is_a_limit_only_if_it_is_set(pool: ReeveExecutor) -> None:
    def hold(size: int, seconds: float) -> int:
        data = b"x" * size
        time.sleep(seconds)
        return len(data)

    assert pool.submit(hold, 200 << 20, 0).result() == 200 << 20
    with (
        ReeveExecutor(1, memory="100MiB", losses_max=1) as limited,
        pytest.raises(WorkerLost, match="memory of 100 MiB"),
    ):
        limited.submit(hold, 200 << 20, 180).result()


def test_workers_have_the_settings_of_the_client(client: Client) -> None:
    node = list(client.nodes())[-1].name
    with ReeveExecutor(
        id="settings", gpus=1, priority=-3, constraints=[Constraint("node", [node])], env={"A": 7}
    ) as pool:
        seen = pool.submit(lambda: dict(os.environ)).result()
    assert (seen["REEVE_NODE"], seen["REEVE_GPU"], seen["A"]) == (node, "0", "7")
    assert client.task(f"settings/{seen['REEVE_TASK_ID']}").priority == -3
    assert "REEVE_TOKEN_FILE" not in seen and "PRIVATE KEY" not in str(seen)


def test_workers_that_cannot_start_break_the_executor() -> None:
    with pytest.raises(ReeveError, match="64"):
        ReeveExecutor(1, cpus=64)
    with ReeveExecutor(1, env={"A=B": "c"}) as pool, pytest.raises(BrokenProcessPool, match="A=B"):
        pool.submit(int).result()
    with ReeveExecutor(1, None, divmod, (1, 0)) as pool:
        with pytest.raises(BrokenProcessPool, match="ZeroDivisionError"):
            pool.submit(int).result()
        with pytest.raises(BrokenProcessPool):
            pool.submit(int)


def test_ps_counts_calls_and_shutdown_cancels_only_waiting_ones(client: Client, tmp_path: Path) -> None:
    def listing() -> str:
        lines = subprocess.check_output(["reeve", "ps", "--all"], text=True).splitlines()
        return next(line for line in lines if line.startswith("counted"))

    with ReeveExecutor(1, id="counted") as pool:
        list(pool.map(abs, range(40), chunksize=7))
        running, second, third = (pool.submit(wait_until, (tmp_path / "end").exists) for _ in range(3))
        wait_until(lambda: running.running() and "40/43 calls" in listing())
        assert not running.cancel() and second.cancel()
        pool.shutdown(wait=False, cancel_futures=True)
        assert all(future.cancelled() for future in wait([second, third]).done)
        (tmp_path / "end").touch()
    assert running.result(0) is None
    assert client.wait("counted").state == "completed" and "41/41 calls" in listing()
    with pytest.raises(RuntimeError, match="after shutdown"):
        pool.submit(int)


def test_a_worker_is_replaced_after_max_tasks_per_child() -> None:
    with ReeveExecutor(1, max_tasks_per_child=2, idle_timeout="1h") as pool:
        first, second, third = pool.map(os.getenv, ["REEVE_TASK_ID"] * 3)
    assert first == second != third


def test_idle_workers_end_and_a_dropped_executor_finishes_its_calls(client: Client) -> None:
    pool = ReeveExecutor(1, id="idle", idle_timeout=0)
    task = pool.submit(os.getenv, "REEVE_TASK_ID").result()
    wait_until(lambda: client.task(f"idle/{task}").state in ("completed", "cancelled"))
    future = pool.submit(pow, 2, 6)
    del pool
    assert (future.result(), client.wait("idle", timeout=180).state) == (64, "completed")


def test_a_state_directory_is_private_and_has_one_executor(tmp_path: Path) -> None:
    tmp_path.chmod(0o755)
    with ReeveExecutor(1, state=tmp_path):
        assert {file.stat().st_mode & 0o777 for file in tmp_path.iterdir()} == {0o600}
        with pytest.raises(ReeveError, match="another executor"):
            ReeveExecutor(1, state=tmp_path)
    tmp_path.chmod(0o1777)
    with pytest.raises(ReeveError, match="other users can write"):
        ReeveExecutor(1, state=tmp_path)


def test_results_outlive_the_framework_and_its_workers(tmp_path: Path) -> None:
    results = set()
    for _ in range(2):
        record = Record(tmp_path)
        record.add_workers(["worker-of-an-ended-framework"])
        record.close()
        with ReeveExecutor(1, state=tmp_path) as pool:
            results.add(pool.submit(os.urandom, 16).result())
    assert len(results) == 1


def test_another_setup_gets_neither_stored_results_nor_earlier_workers(tmp_path: Path) -> None:
    for directory, value in [("/", "a"), ("/usr", "a"), ("/usr", "b")]:
        with ReeveExecutor(1, None, os.chdir, [directory], state=tmp_path, env={"VALUE": value}) as pool:
            assert pool.submit(lambda: (os.getcwd(), os.getenv("VALUE"))).result() == (directory, value)
    record = Record(tmp_path)
    record.identity(None, "first")
    record.add_workers(["worker"])
    record.identity(None, "second")
    assert not record.workers()
    record.close()


@pytest.mark.parametrize("attack", ["plain", "no key", "other key", "relay"])
def test_the_executor_unpickles_nothing_of_strangers(attack: str, tmp_path: Path) -> None:
    class Exploit:
        def __reduce__(self) -> tuple[object, ...]:
            return os.mkdir, (tmp_path / "exploited",)

    record = Record(tmp_path)
    credential = record.credential() if attack == "relay" else tls.new_credential()
    record.close()
    context = (
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if attack == "no key" else tls.context(credential, is_server=False)
    )
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    payload = pickle.dumps(Exploit())
    with ReeveExecutor(1, state=tmp_path) as pool:
        host, port = pool.submit(lambda: sys.orig_argv[-3:-1]).result()
        raw = socket.create_connection((host, int(port)), timeout=180)
        with raw, raw.dup() if attack == "plain" else context.wrap_socket(raw.dup()) as connection:
            if attack == "relay":
                # A real worker is admitted. The relay between the two then writes to the same TCP connection.
                assert connection.recv(1)
            with suppress(OSError):
                (raw if attack == "relay" else connection).sendall(frames.LENGTH.pack(len(payload)) + payload)
                raw.shutdown(socket.SHUT_WR)
                while raw.recv(1 << 16):
                    pass
        assert pool.submit(pow, 2, 5).result() == 32
    assert not (tmp_path / "exploited").exists()


def test_a_worker_rejects_an_executor_with_another_key() -> None:
    impostor = tls.context(tls.new_credential(), is_server=True)
    with (
        impostor.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True) as server,
        ThreadPoolExecutor() as threads,
    ):
        threads.submit(server.accept)
        with pytest.raises(ssl.SSLCertVerificationError):
            Channel(server.getsockname(), tls.context(tls.new_credential(), is_server=False))
