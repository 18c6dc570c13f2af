"""Small requests that would cost the cores much work, unlimited memory, and the name of a shared directory."""

import contextlib

import pytest
from api.reflected import Client, Session
from hostile.strangers import Site
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
PATH, PATTERN = "/".join(["a" * 254 + "b"] * 14), "/".join(["*" + "a" * 126 + "b"] * 14)
HUGE = "1-3000000"
MIB = 1 << 20


def task(name, **keys):
    return {"id": name, "command": "true", "cpus": 0.01, "memory": "16MiB"} | keys


def job_file(site, *tasks):
    return "-f", site.eve.write("job.json", {"tasks": tasks})


def await_ends(site, job, count):
    def have_ended():
        counts = Client().GetJob(job_id=job)["task_counts"]
        return counts.get("completed", 0) + counts.get("failed", 0) >= count

    wait_for("the first tasks", have_ended)


@pytest.mark.parametrize("count", [1, pytest.param(1000, marks=pytest.mark.long)])
def test_costly_patterns_fail_their_tasks(site, count):
    make = task("make", outputs=[f"{PATH}/{n}" for n in range(10)], command=f"mkdir -p {PATH}; cd {PATH}; touch $(seq 0 9)")
    patterns = [f"{PATTERN}/[0-9%{{index}}]{'*' * n}" for n in range(100)]
    with site.attack(f"patterns-{count}"):
        job = site.eve.submit(*job_file(site, make, task("read", array=f"1-{count}", after=["make"], inputs=patterns)))
        await_ends(site, job, 1 + min(count, 4))
        assert "too long to match" in site.eve.reeve("show", f"{job}/read.1")
        site.eve.try_reeve("cancel", job)


@pytest.mark.long
def test_jobs_whose_parts_multiply_are_rejected(site):
    values = " ".join(f"%{{first.key{n}}}" for n in range(2000))
    references = [task("first")] + [task(f"t{n}", after=["first"], env={"VALUES": values}) for n in range(200)]
    arrays = [task(f"a{n}", array="1-10000") for n in range(500)]
    arrays.append(task("last", array="1-10000", after=[{"task": each["id"], "each": True} for each in arrays]))
    with site.attack("products"):
        for tasks in references, arrays:
            assert "would need too long" in site.eve.try_reeve("submit", *job_file(site, *tasks)).stderr


@pytest.mark.long
def test_huge_arrays_fail_and_return_as_ranges(site):
    firsts = [task(f"first{n}", command="false") for n in range(50)]
    middle = task("middle", array=HUGE + "%5", after=[each["id"] for each in firsts])
    last = task("last", array=HUGE, after=[{"task": "middle", "each": True}])
    with site.attack("arrays"):
        job = site.eve.submit(*job_file(site, *firsts, middle, last))
        for selector in f"{job}/first0", job:
            await_ends(site, job, 6_000_050)
            site.eve.reeve("retry", selector)
        await_ends(site, job, 6_000_050)
        site.eve.reeve("delete", "--forget", job)
        job = site.eve.submit("--array", HUGE + "%1", "--", "sleep", "3000")
        for command in ["hold", job], ["release", job], ["priority", job, "1"], ["resize", job, "--time=1h"], ["cancel", job]:
            site.eve.reeve(*command)


@pytest.mark.long
def test_a_split_array_passes_its_priority_on_once(site):
    firsts = [task(f"first{n}") for n in range(5000)]
    urgent = task("urgent", array="1-40000", after=[each["id"] for each in firsts])
    with site.attack("priorities"):
        job = site.eve.submit("--hold", *job_file(site, *firsts, urgent))
        site.eve.reeve("priority", f"{job}.{','.join(map(str, range(1, 40000, 2)))}", "5")
        site.eve.reeve("cancel", job)


@pytest.mark.long
@pytest.mark.parametrize("kind", ["arguments", "bytes", "values", "inputs"])
def test_costly_launches_leave_time_for_others(site, kind, request):
    first = task("first", command="reeve task output text=" + "x" * 4000, memory="128MiB")
    keys = {
        "arguments": {"command": ["true"] + ["%{index}" * 10] * 20_000},
        "bytes": {"command": ["true"] + ["x" * 100_000] * 15},
        "values": {"command": ["true"] + ["%{first.text}" * 30] * 50},
        "inputs": {"inputs": [f"%{{index}}-{n}" for n in range(10_000)]},
    }[kind]
    if kind == "inputs":
        # Tasks that wait for inputs hold their resources. Without a limit they would fill the node, as running ones do.
        request.addfinalizer(lambda: site.reeve("users", "set", site.eve.name, "--reset"))
        site.reeve("users", "set", site.eve.name, "--limit", "cpus=2")
    with site.attack(f"launches-{kind}"):
        job = site.eve.submit(*job_file(site, first, task("many", array="1-1000", after=["first"], **keys)))
        await_ends(site, job, 10)
        site.eve.reeve("cancel", job)
        site.eve.try_reeve("wait", job)


@pytest.mark.long
def test_many_present_inputs_leave_time_for_others(site):
    make = task("make", command="touch $(seq 3000)", outputs=["[0-9]*"], memory="128MiB")
    read = task("read", command="test -e 3000", array="1-20", after=["make"], inputs=[str(n + 1) for n in range(3000)])
    with site.attack("present-inputs"):
        site.eve.reeve("wait", site.eve.submit(*job_file(site, make, read)))


def test_a_user_with_a_limit_for_memory_gets_no_unlimited_task(site, request):
    eve, greedy = site.eve, ["--", "dd", "if=/dev/zero", "of=/dev/null", "bs=200M", "count=300"]
    held, ended = (eve.submit("--hold", *greedy) for _ in range(2))
    eve.reeve("cancel", ended)
    request.addfinalizer(lambda: site.reeve("users", "set", eve.name, "--reset"))
    site.reeve("users", "set", eve.name, "--limit", "memory=1GiB")
    assert site.json("users", "show", eve.name)["defaultMemory"] == 64 * MIB
    site.reeve("users", "set", eve.name, "--default-memory", "32MiB")
    for words in ["resize", held], ["retry", "--cancelled", ended]:
        assert "unlimited memory" in eve.try_reeve(*words, "--memory", "0B").stderr
    eve.reeve("release", held)
    eve.reeve("retry", "--cancelled", ended)
    for job in held, ended, eve.submit(*greedy), eve.submit("--memory", "0B", *greedy):
        eve.try_reeve("wait", job)
        assert "out-of-memory" in eve.reeve("show", job, "--json")
    with contextlib.closing(Session(Client(eve.token()), framework_id="greedy")) as session:
        session.ask(set_demand={"demands": [{"key": 1, "resources": {"cpus": 1}, "count": 1}]})
        accept = {"offer_ids": [session.next("offers")["offers"][0]["offer_id"]], "request_id": "a"}
        assert session.ask(accept=accept | {"tasks": [{"task_id": "a", "command": greedy[1:]}]})["count"] == "1"
        session.update("a", "FAILED")
    running = eve.submit("--", "sleep", "3000")
    wait_for("the start", lambda: Client().GetJob(job_id=running)["task_counts"].get("running"))
    assert "can't give up" in eve.try_reeve("resize", running, "--memory", "0B").stderr
    eve.reeve("cancel", running)


@pytest.mark.long
def test_the_first_job_cannot_take_the_name_of_a_shared_directory():
    site = Site()
    (site.public / "human").write_text("real\n")
    site.open()
    site.start("agent", site.program, "agent", "--name=store", "--data", site.directory / "store", "--share", f"genomes={site.public}")
    wait_for("the node", lambda: "store" in site.reeve("nodes"))
    site.eve.submit("--id", "genomes", *job_file(site, task("forge", command="echo forged >human", outputs=["human"])))
    site.eve.reeve("wait", "genomes")
    assert site.bob.reeve("run", "--input", "genomes:human", "--", "cat", "human") == "real\n"


@pytest.mark.long
def test_no_name_leads_to_the_files_of_the_first_job():
    site = Site().open()
    site.bob.reeve("run", "--id", "first", "--output", "key", "--", "sh", "-c", "echo secret >key")
    for name, reason in ("first", "neither a job of yours"), ("daemon@first", "belongs to"):
        ended = site.eve.try_reeve("run", "--input", f"{name}:key", "--", "cat", "key")
        assert ended.stdout == "" and reason in ended.stderr, ended
