"""The contract of Sources/Node/ReeveStep/README.md."""

import contextlib
import os
import signal
import socket
import sys

import pytest
from steps.members import Members
from support import PROGRAMS

pytestmark = pytest.mark.steps

# Reports signals, and ends at SIGTERM once the test has created the file `end`.
HANDLER = """
import os, signal
numbers = [signal.SIGUSR1, signal.SIGTERM]
for number in numbers:
    # Only a handler is visible while the process waits for a CPU.
    signal.signal(number, print)
signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
print("ready", flush=True)
while True:
    number = signal.sigwait(numbers)
    ends = os.path.exists(os.environ["SHARED"] + "/end")
    print(number.name, flush=True)
    if ends:
        break
"""
PMI = 'ask() { echo "cmd=$*" >&$PMI_FD; read -r answer <&$PMI_FD; }; init() { ask init pmi_version=1 pmi_subversion=1; }; '


def script(text, **options):
    return Members("bash", "-ec", text, SLURM_JOB_ID="7", **options)


def test_ranks_get_their_numbers_and_only_the_first_gets_input():
    text = "echo $RANK/$WORLD_SIZE $LOCAL_RANK $NODE_RANK $MASTER_ADDR $CUDA_VISIBLE_DEVICES $(cat)"
    gang = Members("sh", "-c", text, per_node=2, input="in")
    assert gang.finish() == [
        "0: 0/4 0 0 127.0.0.1 0,1 in",
        "1: 1/4 1 0 127.0.0.1 0,1",
        "2: 2/4 0 1 127.0.0.1 2,3",
        "3: 3/4 1 1 127.0.0.1 2,3",
    ]
    assert (gang.wait(1), gang.failure(0), gang.failure(1)) == (0, None, None)


def test_a_remote_process_gets_the_settings_of_the_script_and_its_own_sandbox():
    text = "umask 027; ulimit -Sn 99; A=$PWD/a reeve-rsh -x 127.0.0.2 'echo $A $TMPDIR $(pwd -P; umask; ulimit -n); exit 3'"
    gang = script(text, SECRET="hidden")
    assert gang.finish(3) == [f"{gang.path(1, 'work/a')} {gang.path(1, 'tmp')} {gang.path(1, 'work')} 0027 99"]
    stored = gang.path(1, "step/variables").read_text()
    assert "REEVE_HOSTS=127.0.0.1,127.0.0.2\0" in stored and "hidden" not in stored


@pytest.mark.parametrize(
    "options, gpus",
    [
        ("", "0,1 2,3 4,5"),
        ("-n4 --gpus-per-task=1", "0 1 2 4"),
        ("-n4 -m cyclic --gpus-per-task=1", "0 2 4 1"),
        ("-N1 -r2 --gres=gpu:1", "4"),
        ("-w 127.0.0.[2-3]", "2,3 4,5"),
        ("-x 127.0.0.2", "0,1 4,5"),
        ("-n2 --ntasks-per-node=2", "0,1 0,1"),
    ],
)
def test_options_choose_nodes_and_gpus(options, gpus):
    lines = script(f"srun --mpi=none -l {options} printenv CUDA_VISIBLE_DEVICES", count=3).finish()
    assert [line.split()[1] for line in lines] == gpus.split()


def test_steps_in_the_background_take_free_nodes_and_gpus():
    step = "srun -n1 -G1 sh -c 'echo $CUDA_VISIBLE_DEVICES; until [ -e $SHARED/end ]; do sleep .1; done' & "
    gang = script(4 * step + "wait")
    gang.await_lines("", 4)
    (gang.directory / "end").touch()
    assert gang.finish() == list("0123")


def test_a_step_that_outlasts_its_script_blames_no_node():
    gang = script("srun sh -c 'echo ready; exec sleep 600' & until [ -e $SHARED/end ]; do sleep .1; done")
    gang.await_lines("ready", 2)
    (gang.directory / "end").touch()
    assert gang.finish() == ["ready", "ready"]
    assert gang.errors == ""


def test_ranks_exchange_values_through_pmi():
    text = "init; ask put key=k$RANK value=v$RANK; ask barrier_in; ask get key=k$((1 - RANK)); echo ${answer##*=}; ask finalize"
    assert Members("bash", "-c", PMI + text, per_node=1).finish() == ["0: v1", "1: v0"]


@pytest.mark.parametrize(
    "action, code, event",
    [
        ("exit 3", 3, "exited with 3"),
        ("kill -KILL $$", -9, "died of signal 9"),
        ("true", 1, "exited with 0 before MPI_Init"),
        ("init", 1, "exited with 0 before MPI_Finalize"),
        ("init; ask abort exitcode=5", 5, "called MPI_Abort with 5"),
    ],
)
def test_a_failed_rank_ends_the_task(action, code, event):
    gang = Members("bash", "-c", PMI + f"if [ $RANK = 0 ]; then init; ask barrier_in; else {action}; fi", per_node=1)
    gang.finish(code)
    assert gang.failure() == f"exit-code rank 1 on 127.0.0.2 {event}\n"


@pytest.mark.parametrize("per_node", [None, 1])
def test_a_missing_command_could_not_start(per_node):
    gang = Members("/missing", per_node=per_node)
    gang.finish(127)
    assert gang.failure().startswith("could-not-start") and "/missing: No such file" in gang.failure()


@pytest.mark.parametrize("warning", [signal.SIGUSR1, signal.SIGTERM], ids=["USR1", "TERM"])
def test_warnings_and_stops_reach_programs_in_wrappers_on_other_nodes(warning):
    gang = Members("srun", "-r1", "sh", "-c", '"$@"; echo wrapper', "sh", sys.executable, "-Sc", HANDLER, count=3)
    gang.await_lines("ready", 2)
    gang.running[0].send_signal(warning)
    gang.await_lines(warning.name, 2)
    (gang.directory / "end").touch()
    os.killpg(gang.running[0].pid, signal.SIGTERM)
    assert gang.finish(143) == sorted(2 * ["ready", warning.name, "SIGTERM"])


@pytest.mark.long
@pytest.mark.parametrize("victim, number", [(1, 9), (1, 15), (0, 9)])
def test_the_end_of_a_member_is_a_loss_even_if_the_command_succeeds(victim, number):
    gang = script("trap 'exit 0' TERM; srun sh -c 'echo ready; exec sleep 999' || true")
    gang.await_lines("ready", 2)
    gang.stop(victim, number)
    assert gang.wait(1 - victim) == 125
    assert gang.failure(1 - victim).startswith(f"node-lost lost the connection to node {victim} ")
    assert number == 15 or gang.failure(victim).startswith("node-lost the process reeve-step was killed")
    gang.finish(125 if victim else -9)


def test_ranks_get_one_sigterm_if_their_members_are_stopped_at_different_times():
    gang = Members("sh", "-c", '"$@"; echo wrapper', "sh", sys.executable, "-Sc", HANDLER, per_node=1)
    gang.await_lines("ready", 2)
    gang.delegate_stop(1)
    gang.await_lines("SIGTERM", 2)
    gang.delegate_stop(0)
    # This warning passes the first member after its stop.
    gang.running[1].send_signal(signal.SIGUSR1)
    gang.await_lines("SIGUSR1", 1)
    for rank in 0, 1:
        gang.stop(rank, signal.SIGKILL)
    assert gang.finish(-9) == ["0: SIGTERM", "0: SIGUSR1", "0: ready", "1: SIGTERM", "1: ready"]


def test_ranks_can_read_a_large_input_after_another_one_has_ended():
    rank = "until [ $SLURM_PROCID = 0 -o -e $SHARED/end ]; do sleep .1; done; cksum; touch $SHARED/end"
    lines = script(f"seq 2500000 | cksum; seq 2500000 | srun -n3 --mpi=none sh -c '{rank}'").finish()
    assert lines == 4 * lines[:1] and lines[0].endswith(" 18888896")


def test_only_the_first_node_has_a_checkpoint():
    assert script("REEVE_CHECKPOINT=a srun --mpi=none sh -c 'echo ${REEVE_CHECKPOINT-none}'").finish() == ["a", "none"]


def test_refused_connections_are_a_failure_once_all_members_have_started():
    gang = Members("true", ranks=[1], REEVE_STEP_TIMEOUT="1")
    gang.path(1, "step/all-started").touch()
    assert gang.wait(1) == 125
    assert gang.failure(1).startswith("could-not-start cannot reach the first node of the task at 127.0.0.1 port")


def test_a_member_with_another_key_is_not_admitted():
    gang = Members("echo", "started", ranks=[0], REEVE_STEP_WAIT="1")
    gang.path(1, "step/key").write_bytes(os.urandom(32))
    gang.start(1)
    assert gang.wait(1) == 125 and gang.finish(125) == []
    assert all(gang.failure(rank).startswith("could-not-start") and "127.0.0.1 port" in gang.failure(rank) for rank in (0, 1))


def test_strangers_start_nothing_and_delay_no_step():
    stranger = "cp -r $REEVE_STEP_DIRECTORY copy; seq 20 >copy/key; REEVE_STEP_DIRECTORY=copy REEVE_STEP_TIMEOUT=1 srun -r1 echo no"
    gang = script(f"{stranger} || echo ready; until [ -e $SHARED/end ]; do sleep .1; done; srun -r1 echo yes")
    gang.await_lines("ready", 1)
    words = gang.path(0, "step/members").read_text().split("\0")
    with contextlib.ExitStack() as stack:
        for index in range(400):
            connection = stack.enter_context(socket.create_connection(("127.0.0.2", int(words[len(words) // 2 + 1]))))
            connection.send(b"" if index % 10 else os.urandom(100))
        (gang.directory / "end").touch()
        assert gang.finish() == ["ready", "yes"]


@pytest.mark.parametrize("outputs, code", [("none\npart-*", 125), ("part-0\npart-input", 0), ("", 0)])
def test_files_of_later_members_are_reported(outputs, code):
    gang = Members("sh", "-c", "touch .cache part-$RANK", per_node=1, ranks=[0], REEVE_STEP_OUTPUTS=outputs, REEVE_NODE="n")
    gang.path(1, "work/part-input").touch()
    gang.start(1)
    gang.finish(code)
    assert gang.failure().startswith('data-missing the output "part-1" is on n,') if code else '"part-1" on n;' in gang.errors


def test_members_on_one_machine_have_different_hosts():
    text = "for o in -w${SLURM_JOB_NODELIST//,/ -w} -x127.0.0.1; do srun --mpi=none -n1 $o printenv REEVE_NODE_RANK; done"
    assert script(text, hosts=3 * [(None, "127.0.0.1")]).finish() == list("0112")


def test_mpirun_warns_of_members_with_the_same_host(tmp_path):
    (tmp_path / "mpirun").symlink_to("/bin/true")
    gang = Members(tmp_path / "mpirun", hosts=2 * [(None, "127.0.0.2")])
    assert gang.finish() == [] and "share a host" in gang.errors


@pytest.mark.parametrize("command", [["/bin/mpirun", "echo"], ["bash", "-c", "mpirun echo"], ["sh", "-c", "srun echo; true"]])
def test_ranks_start_no_launchers(command):
    gang = Members(*command, per_node=1)
    assert gang.wait() != 0 and gang.finish(gang.wait()) == [] and "remove --per-node" in gang.errors


def test_the_cause_of_a_failure_is_the_last_line():
    first = "trap 'echo reset >&2; exit 1' TERM; init; ask barrier_in; while :; do sleep .1; done"
    text = f"if [ $RANK = 0 ]; then {first}; else init; ask barrier_in; ask abort exitcode=5; fi"
    gang = Members("bash", "-c", PMI + text, per_node=1, REEVE_NODE="n")
    gang.finish(5)
    assert gang.errors.endswith("rank 1 on n called MPI_Abort with 5\n")


def test_kill_ends_an_mpirun_that_the_script_has_added_to_the_path(tmp_path):
    (tmp_path / "mpirun").write_text("#!/bin/sh\necho; exec sleep 999")
    (tmp_path / "mpirun").chmod(0o755)
    text = f"PATH={tmp_path}:/bin; mkfifo f; mpirun >f & exec <f; read; kill $!; cat"
    Members("/bin/bash", "-ec", text, PATH=str(PROGRAMS)).finish()
