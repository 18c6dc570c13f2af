"""Whole programs with `ReeveExecutor` and joblib. An example in the manual tests scikit-learn."""

import os
import textwrap

import pytest

import support
from frameworks.racks import PROGRAMS

pytestmark = pytest.mark.libraries
# A stalled node must not cause retries, because the tests count calls.
UP_OPTIONS = ["--node-timeout", "2m"]
IMPORTS = "import asyncio, os, time\nfrom pathlib import Path\nfrom reeve_scheduler import Client, ReeveExecutor\n"


def python(*parts):
    return "python3", "-c", IMPORTS + "\n".join(map(textwrap.dedent, parts))


def test_the_cases_within_one_process_pass(racks):
    cases = support.REPOSITORY / "Sources/Clients/reeve-python/tests/executor"
    # asyncio leaves a socket to the garbage collector if a worker connects while the server closes.
    options = ["-W", "ignore::ResourceWarning", "-p", "no:cacheprovider", "--tb=short"]
    racks.output("pytest", *options, cases, timeout=560)


def test_a_script_prints_the_same_as_with_the_standard_library(racks):
    (racks.directory / "input").write_text("data")
    script = PROGRAMS / "ordinary_script.py"
    assert racks.output("python3", script, "reeve") == racks.output("python3", script, "standard")


def test_calls_see_the_current_globals_and_finish_before_the_exit(racks):
    program = """
        pool = ReeveExecutor(1, directory=".")
        for factor in [1, 2, 1]:
            pool.submit(lambda: print(factor, Path.cwd().name))
    """
    assert racks.output(*python(program)).splitlines() == [f"{n} {racks.directory.name}" for n in [1, 2, 1]]


def test_stored_results_are_found_for_classes_of_the_program(racks):
    program = """
        class Trial:
            def run(self):
                return os.urandom(8).hex()
        with ReeveExecutor(1, initializer=Trial, state="trials") as pool:
            print(pool.submit(Trial.run, Trial()).result(), pool.submit(Trial().run).result())
    """
    assert racks.output(*python(program)) == racks.output(*python(program))


EDITED_PROGRAM = """
    import runpy, sys
    import package.model
    def lazy():
        import late
        return late.VALUE
    def call():
        script = runpy.run_path("script.py")["VALUE"]
        return package.model.value(), lazy(), script, Path("table").read_text()[-1], os.environ["VALUE"], sys.argv[1], os.urandom(8)
    with ReeveExecutor(1, state="state", upload=os.environ["UPLOAD"] or None) as pool:
        print(*pool.submit(call).result())
"""


@pytest.mark.parametrize("upload", ["", "."])
def test_no_stored_result_outlives_an_edit(racks, upload):
    project = racks.directory / f"edited{len(upload)}"
    (project / "package").mkdir(parents=True)
    (project / "package/model.py").write_text("from . import base\ndef value(): return base.VALUE")
    (project / "main.py").write_text(python(EDITED_PROGRAM)[-1])
    values = dict.fromkeys(["package/base.py", "late.py", "script.py", "table", "variable", "argument"], "0")

    def write(*names):
        for name in set(names) - {"variable", "argument"}:
            (project / name).write_text(f"VALUE = {values[name]}")

    def run():
        # Python itself misses an edit within one second if it has cached the module.
        variables = [f"VALUE={values['variable']}", f"UPLOAD={upload}", "PYTHONDONTWRITEBYTECODE=1", f"SSH_TTY={os.urandom(4).hex()}"]
        return racks.output("env", "-C", project, *variables, "python3", "main.py", values["argument"]).split()

    write(*values)
    first = run()
    write("late.py")
    with (project / "main.py").open("a") as main:
        main.write("# This changes no call.")
    assert run() == first
    for name in values:
        values[name] = "1"
        write(name)
        assert run()[: len(values)] == list(values.values()), name


@pytest.mark.parametrize("call", ["glob.glob('new/*')", "read('new/file')", "'x' * Path('new/file').exists()"])
def test_no_stored_result_outlives_a_new_file(racks, call):
    program = f"""
        import glob
        def read(path):
            try:
                return Path(path).read_text()
            except FileNotFoundError:
                return ""
        with ReeveExecutor(1, state="found") as pool:
            print(*pool.submit(lambda: (len({call}), os.urandom(8).hex())).result())
    """
    file = racks.directory / "new/file"
    file.parent.mkdir(exist_ok=True)
    file.unlink(missing_ok=True)
    first = racks.output(*python(program))
    (racks.directory / f"unrelated{len(call)}").touch()
    assert racks.output(*python(program)) == first
    file.write_text("x")
    assert (first[0], racks.output(*python(program))[0]) == ("0", "1")


def test_stored_results_follow_the_status_of_files_but_not_of_outputs(racks):
    program = """
        import shutil
        def call():
            os.makedirs("examined/copies/all", exist_ok=True)
            shutil.copy2(os.__file__, os.path.realpath("examined/copies/all/copy"))
            return os.path.getsize("examined/file"), os.path.isdir("examined/folder"), os.urandom(8).hex()
        with ReeveExecutor(1, state="status") as pool:
            print(*pool.submit(call).result())
    """
    examined = racks.directory / "examined"
    (examined / "folder").mkdir(parents=True)
    (examined / "file").write_text("x")
    first = racks.output(*python(program))
    (examined / "folder/unrelated").touch()
    assert racks.output(*python(program)) == first
    (examined / "file").write_text("xx")
    assert racks.output(*python(program)).startswith("2 True")
    (examined / "folder").rename(examined / "moved")
    assert racks.output(*python(program)).startswith("2 False")


def test_stored_results_follow_permissions_and_the_sizes_in_listings(racks):
    program = """
        def call():
            with os.scandir("listed") as entries:
                sizes = [entry.stat().st_size for entry in entries if isinstance(entry, os.DirEntry)]
            return sizes, os.access("tool", os.X_OK), os.urandom(8).hex()
        with ReeveExecutor(1, state="listing") as pool:
            print(*pool.submit(call).result())
    """
    (racks.directory / "listed").mkdir()
    (racks.directory / "listed/file").write_text("x")
    (racks.directory / "tool").touch()
    first = racks.output(*python(program))
    assert racks.output(*python(program)) == first
    (racks.directory / "listed/file").write_text("xx")
    assert racks.output(*python(program)).startswith("[2] False")
    (racks.directory / "tool").chmod(0o755)
    assert racks.output(*python(program)).startswith("[2] True")


def test_stored_results_follow_the_settings_of_modules_that_workers_get(racks):
    program = """
        import settings
        settings.RATE = {rate}
        def prepare(rate): settings.RATE = rate
        with ReeveExecutor(1, state="settings", initializer={initializer}, initargs=[settings.RATE]) as pool:
            print(pool.submit(lambda: settings.RATE).result())
    """
    (racks.directory / "settings.py").write_text("RATE = 1")
    for rate, initializer, expected in [(2, None, "1\n"), (2, "prepare", "2\n"), (3, "prepare", "3\n")]:
        assert racks.output(*python(program.format(rate=rate, initializer=initializer))) == expected


def test_a_worker_with_an_old_module_does_not_survive_a_restart(racks):
    program = """
        def call():
            import edited
            Path("imported").touch()
            while os.system("test -e go") != 0:
                time.sleep(0.05)
            return edited.VALUE
        with ReeveExecutor(1, state="restart", failover="10m") as pool:
            print(pool.submit(call).result())
    """
    (racks.directory / "edited.py").write_text("VALUE = 'old'")
    first = racks.start("outdated", *python(program))
    support.wait_for("the import", (racks.directory / "imported").exists)
    first.kill()
    first.wait()
    (racks.directory / "edited.py").write_text("VALUE = 'corrected'")
    (racks.directory / "go").touch()
    assert racks.output(*python(program)) == "corrected\n"


def test_workers_import_modules_from_the_upload(racks):
    source = racks.directory / "project/src"
    source.mkdir(parents=True)
    (source / "model.py").write_text("import os\ndef path(): return os.path.relpath(__file__, os.environ['REEVE_SANDBOX'])")
    (source / "main.py").write_text(f"{IMPORTS}import model\nprint(ReeveExecutor(upload='project').submit(model.path).result())")
    assert racks.output("python3", source / "main.py") == "src/model.py\n"


WAITS = {
    "result": "with pool: pool.submit(block).result()",
    "shutdown": "with pool: pool.submit(block)",
    "no-block": "pool.submit(block).result()",
    "exit": "pool.submit(block)",
    "asyncio": """
        async def main():
            with pool: await asyncio.wrap_future(pool.submit(block))
        asyncio.run(main())
    """,
}


@pytest.mark.parametrize("wait", [pytest.param(each, marks=[] if each == "result" else pytest.mark.long) for each in WAITS])
def test_ctrl_c_stops_the_program_and_its_workers(racks, wait):
    # The signal is sent once the main thread waits, so that each case tests its own place.
    start = f"""
        import signal, sys, threading
        signal.signal(signal.SIGINT, signal.default_int_handler)
        def block():
            Path("{wait}").touch()
            time.sleep(3600)
        def press():
            main = threading.main_thread().ident
            while not Path("{wait}").exists() or sys._current_frames()[main].f_code.co_name not in ("wait", "select"):
                time.sleep(0.05)
            signal.pthread_kill(main, signal.SIGINT)
        threading.Thread(target=press, daemon=True).start()
        pool = ReeveExecutor(1, id="{wait}", failover="1h")
    """
    assert "KeyboardInterrupt" in racks.run(*python(start, WAITS[wait])).stderr
    racks.wait_until_idle()
    assert racks.json("show", wait)["state"] == "cancelled"


def test_a_killed_program_continues_with_its_workers_and_results(racks):
    program = """
        def square(n):
            with open("runs", "a") as runs:
                print(n, file=runs)
            # The state would notice `exists`, and run all calls again.
            while n >= 4 and os.system("test -e continue") != 0:
                time.sleep(0.05)
            return n * n
        with ReeveExecutor(1, state="state", failover="10m") as pool:
            print(sum(pool.map(square, range(8))))
    """
    runs = racks.directory / "runs"
    first = racks.start("killed", *python(program))
    support.wait_for("the fifth call", lambda: runs.exists() and "4" in runs.read_text())
    first.kill()
    first.wait()
    (racks.directory / "continue").touch()
    assert racks.output(*python(program)) == "140\n"
    assert sorted(runs.read_text().split()) == list("01234567")


def test_no_write_to_a_mapped_file_is_lost_in_silence(racks):
    racks.output("python3", PROGRAMS / "mapped_views.py")


def test_joblib_shares_workers_within_a_block_and_continues_after_errors(racks):
    program = """
        import gc, threading, joblib, reeve_scheduler.joblib
        def run(function, values, **options):
            return joblib.Parallel(**options)(map(joblib.delayed(function), values))
        with joblib.parallel_config(backend="reeve", cpus=2):
            print(joblib.effective_n_jobs(None), run(os.getenv, ["REEVE_CPUS"]))
        with joblib.parallel_config(backend="reeve", n_jobs=2, inner_max_num_threads=3):
            for function, values in [(time.sleep, [3600, -1]), (id, [*range(50), threading.Lock()])]:
                try:
                    run(function, values)
                except Exception as error:
                    print(type(error).__name__)
            (job,) = run(os.getenv, ["REEVE_JOB_ID"])
            print(run(os.getenv, ["REEVE_JOB_ID", "OMP_NUM_THREADS"]) == [job, "3"])
            print(sum(run(abs, range(1000), return_as="generator_unordered")))
        with Client() as client:
            while (state := client.job(job).state) in ("pending", "running"):
                gc.collect()
                time.sleep(0.2)
        print(state)
    """
    expected = ["4 ['2']", "ValueError", "TypeError", "True", "499500", "completed"]
    assert racks.output(*python(program)).splitlines() == expected
    racks.wait_until_idle()
