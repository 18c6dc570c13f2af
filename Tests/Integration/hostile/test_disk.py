"""The user that fills a node's disk loses space, and the others keep their tasks and files."""

import os
import signal

import pytest
import support
from hostile.strangers import Site

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]

# In MiB. The attacks end within the reserve, so that no write of Bob can fail.
SIZE, RESERVE = 128, 32
# 0x400 is CLONE_FILES.
HIDING_THREAD = """
import ctypes, tempfile, threading, time
def hide():
    ctypes.CDLL(None).unshare(0x400)
    with tempfile.TemporaryFile() as file:
        file.write(bytes(80 << 20))
        time.sleep(1000)
threading.Thread(target=hide).start()
"""


@pytest.fixture(scope="module")
def site(request):
    """The parameter says whether the node has a shared directory for checkpoints."""
    site = Site()
    is_shared = getattr(request, "param", True)
    site.node = site.data / "agent/node-0" if is_shared else site.directory / "own"
    site.node.mkdir(parents=True)
    support.output_of("mount", "-t", "tmpfs", "-o", f"size={SIZE}m,nr_inodes=8000,mode=711", "tmpfs", site.node)
    (site.node / "shared").mkdir(0o700)
    (site.node / "link").symlink_to("shared")
    options = ["--cpus=4", f"--min-free-disk={RESERVE}MiB"]
    site.open("--nodes=1", *options, f"--checkpoints={site.node}/link")
    if not is_shared:
        # The nodes of `reeve up` always share a directory.
        site.reeve("nodes", "drain", "node-0")
        site.start("own", site.program, "agent", "--name=own", "--data", site.node, *options)
        support.wait_for("the node", lambda: len(site.json("nodes")) == 2)
    yield site
    support.output_of("umount", "-l", site.node)


@pytest.fixture(autouse=True)
def bob_keeps_task_and_result(site):
    """His task is larger than each of Eve's jobs with kept files."""
    ready, done = site.bob.directory / "ready", site.bob.directory / "done"
    result = site.bob.submit("--wait", "--", "echo", "kept")
    script = f"{write(24, 'a')}; touch {ready}; until [ -e {done} ]; do sleep 0.1; done; rm a {ready} {done}"
    task = site.bob.submit("--sandbox", "--cpus=0.1", "--", "sh", "-c", script)
    support.wait_for("Bob's file", ready.exists)
    yield
    done.touch()
    site.bob.reeve("wait", "-q", task)
    assert site.bob.reeve("logs", result) == "kept\n"


def write(mebibytes, path):
    return f"head -c {mebibytes}M /dev/zero >{path}"


def wait_for_room(site):
    def has_room():
        disk = os.statvfs(site.node)
        return disk.f_bavail * disk.f_frsize >= RESERVE << 20 and disk.f_favail >= 200

    support.wait_for("free space", has_room)


def leave(site, script, *options):
    return site.eve.submit("--wait", "--sandbox", *options, "--", "sh", "-c", f"{script}; echo made")


def check_loss(site, jobs):
    """The first job is the largest one."""
    wait_for_room(site)
    for verb in "logs", "get":
        assert "its user took the most space" in site.eve.try_reeve(verb, jobs[0]).stderr
    assert site.eve.reeve("logs", jobs[-1]) == "made\n"
    site.eve.reeve("delete", *jobs)


def test_kept_outputs_count_against_their_user(site):
    with site.attack("kept-outputs"):
        check_loss(site, [leave(site, write(size, "part"), "--output=part") for size in (22, 20, 20, 18)])


@pytest.mark.parametrize("site", [True, False], ids=["shared", "own"], indirect=True)
@pytest.mark.own_process
def test_this_attempt_and_the_next_show_that_their_checkpoint_was_removed(site):
    seen = site.eve.directory / "seen"
    save = "head -c 22M /dev/urandom >state/a; reeve task checkpoint"
    first = f"{save}; {save}; rm state/a; {write(34, 'a')}; until [ -e {seen} ]; do sleep 0.1; done; rm a; exit 1"
    job = site.eve.submit("--checkpoint=state", "--retries=1", "--", "sh", "-c", f"[ -e {seen} ] && sleep 1000; {first}")

    def shows_loss(attempts):
        task = site.eve.json("show", f"{job}/sh")
        return task["attempts"] == attempts and "removed from a full disk" in (task["checkpointProblem"] or "")

    support.wait_for("the loss", lambda: shows_loss(1))
    seen.touch()
    support.wait_for("the loss in the next attempt", lambda: shows_loss(2))
    site.eve.reeve("cancel", job)
    site.eve.try_reeve("wait", job)


@pytest.mark.long
def test_kept_inodes_count_against_their_user(site):
    with site.attack("inodes"):
        jobs = [leave(site, f"seq {count} | xargs touch") for count in (4000, 3000)]
        jobs.append(leave(site, f"seq {os.statvfs(site.node).f_favail - 150} | xargs touch"))
        check_loss(site, jobs)


@pytest.mark.long
@pytest.mark.parametrize(
    ("options", "script"),
    [
        pytest.param(["--per-node=1"], write(80, "$REEVE_STEP_DIRECTORY/a"), id="step-directory"),
        pytest.param([], f"{write(60, 'a')}; exec 3<a; rm a; {write(20, 'b')}", id="deleted-file"),
        pytest.param([], f"/usr/bin/python3 -c '{HIDING_THREAD}'", id="file-of-a-thread"),
    ],
)
def test_files_outside_the_sandbox_count_against_their_task(site, options, script, request):
    with site.attack(request.node.callspec.id):
        ended = site.eve.try_reeve("run", "--sandbox", *options, "--", "sh", "-c", f"{script}; sleep 1000")
        assert "largest consumer" in ended.stderr


@pytest.mark.long
def test_a_workflow_makes_its_removed_output_again(site):
    runs = site.eve.directory / "runs"
    tasks = [
        {"id": "make", "command": f"{write(60, 'part')}; echo >>{runs}", "outputs": ["part"]},
        {"id": "fill", "after": ["make"], "command": f"{write(20, '$TMPDIR/a')}; until [ -e {runs}.go ]; do sleep 0.1; done"},
        {"id": "read", "after": ["make", "fill"], "command": "wc -c <part", "inputs": ["part"]},
    ]
    job = site.eve.submit("-f", site.eve.write("lost.json", {"tasks": tasks}))
    support.wait_for("the removal", (site.node / f"finished/evicted-{job}").exists)
    runs.with_suffix(".go").touch()
    site.eve.reeve("wait", "-q", job)
    assert (site.eve.reeve("logs", f"{job}/read"), runs.read_text()) == (f"{60 << 20}\n", "\n\n")
    site.eve.reeve("delete", job)


@pytest.mark.long
def test_a_restarted_agent_knows_the_owners(site):
    jobs = [leave(site, write(size, "part")) for size in (22, 20, 20)]
    [agent] = [each.pid for each in support.processes() if each.parent == site.server.pid and each.words[1:2] == ["agent"]]
    os.kill(agent, signal.SIGKILL)
    check_loss(site, [*jobs, leave(site, write(18, "part"))])
