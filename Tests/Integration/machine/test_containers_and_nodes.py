"""Runs containers, and tasks on two nodes, with version 2 of control groups. The engines get their groups from systemd."""

import itertools
import json
import re
import shlex

import pytest

from guest import MARKS, boot_with_reeve

pytestmark = MARKS

MIB = 1 << 20
# The second node has hard limits, and few processes for each user.
USER_PROCESSES = 30
CONTAINERS = {
    "bubblewrap": "--driver bubblewrap --image /srv/tiny",
    "docker": "--driver docker --image localhost/tiny --pull never",
    "podman": "--driver podman --image localhost/tiny --pull never",
}
each_engine = pytest.mark.parametrize("engine", CONTAINERS)
with_and_without_container = pytest.mark.parametrize("container", ["", CONTAINERS["docker"]], ids=["plain", "docker"])

OWN_GROUP = "/sys/fs/cgroup$(cut -d : -f 3 /proc/self/cgroup)"
PRINT_LIMITS = f"cd {OWN_GROUP}; echo $PWD $(cat memory.max memory.swap.max cpu.weight cpu.max pids.max)"
FILL_MEMORY = "dd if=/dev/zero of=/dev/null bs=90M count=1"
# Uses a second of CPU time and 40 MiB of memory, each in a child.
WORK = "(ulimit -t 1; while :; do :; done); dd if=/dev/zero of=/dev/null bs=40M count=1"
# Starts a process that only SIGKILL to its control group can end, and notes that group in a file.
ESCAPE = f"trap '' TERM; (setsid sleep 9999 &); echo {OWN_GROUP} >{{0}}.new; mv {{0}}.new {{0}}; sleep 9999"
JOB_NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def guest():
    guest = boot_with_reeve()
    install_engines(guest)
    add_node(guest)
    return guest


def install_engines(guest):
    guest.output("""
        mkdir -p /srv/tiny/{bin,etc,dev,proc,sys,tmp} /etc/docker
        cp /bin/busybox /srv/tiny/bin; chroot /srv/tiny /bin/busybox --install -s /bin; echo tiny >/srv/tiny/etc/image-name
        echo '{"live-restore": true, "bridge": "none", "iptables": false, "ip6tables": false}' >/etc/docker/daemon.json
        systemctl enable --now docker podman.socket
        for engine in docker podman; do tar -c -C /srv/tiny . | $engine import - localhost/tiny; done
    """)
    assert guest.output("docker info --format '{{.CgroupDriver}} {{.CgroupVersion}}'") == "systemd 2"


def add_node(guest):
    options = f"--name second --data /var/lib/second --limits hard --user-processes {USER_PROCESSES}"
    guest.output(f"""
        sed 's|^ExecStart=.*|ExecStart=reeve agent {options}|' /lib/systemd/system/reeve-agent.service >/etc/systemd/system/second.service
        systemctl enable --now second; systemctl restart reeve-agent
    """)
    guest.wait_until("[ $(reeve nodes -o wide | grep docker | grep -c podman) = 2 ]")


@pytest.fixture
def job(guest):
    """A new ID. Its job ends with the test."""
    name = f"job-{next(JOB_NUMBERS)}"
    yield name
    guest.run(f"reeve cancel {name} && reeve wait -q {name}")


def on_second_node(engine):
    return f"{CONTAINERS[engine]} --constraint node=second"


def await_nothing_left(guest, *files):
    """`files` name the control groups of a task. The supervisor keeps empty ones for the next task."""
    for file in files:
        guest.wait_until(f"! grep -s 'populated 1' $(cat {file})/cgroup.events")
    guest.wait_until("! pgrep -u alice")
    guest.wait_until("! ls /sys/fs/cgroup/*.slice | grep -E '^(docker|libpod)-.*scope'")
    guest.wait_until('[ -z "$(docker ps -aq; podman ps -aq)" ]')


# MARK: Containers


@each_engine
def test_a_container_has_the_limits_of_its_task(guest, job, engine):
    guest.submit(job, f"cat /etc/image-name; id -un; {PRINT_LIMITS}", f"{on_second_node(engine)} --wait --cpus 0.5 --memory 32MiB")
    image, user, group, *limits = guest.output(f"reeve logs {job}").split()
    assert (image, user) == ("tiny", "alice")
    assert re.search(r"/reeve-tasks-\w+\.scope/reeve-[^/]+/user-1000/\d+$", group)
    assert limits == [str(32 * MIB), "0", "50", "50000", "100000", "16384"]


@each_engine
def test_a_container_runs_out_of_memory(guest, job, engine):
    guest.submit(job, f"{FILL_MEMORY}; true", f"{CONTAINERS[engine]} --memory 32MiB")
    task = guest.result(job)
    assert task["reason"] == "out-of-memory", task


@each_engine
def test_the_usage_of_a_container_is_measured_and_its_cpu_time_capped(guest, job, engine):
    throttled = f"grep nr_throttled {OWN_GROUP}/cpu.stat"
    guest.submit(job, f"{throttled}; {WORK}; {throttled}", f"{on_second_node(engine)} --cpus 0.5 --memory 200MiB")
    task = guest.result(job)
    assert task["state"] == "completed" and 0.9 < task["cpuSeconds"] < 5, task
    assert 40 * MIB <= task["memoryPeak"] < 120 * MIB, task
    before, after = map(int, guest.output(f"reeve logs {job}").split()[1::2])
    assert after > before


@each_engine
def test_a_container_can_be_entered_and_resized_and_a_cancel_leaves_nothing(guest, job, engine):
    guest.start(job, ESCAPE.format(job), f"{CONTAINERS[engine]} --memory 32MiB --grace 1s")
    # systemd then applies the settings of its scopes again.
    guest.output(f"systemctl daemon-reload; reeve resize {job} --memory 48MiB")
    guest.wait_until(f"grep -qx {48 * MIB} $(cat {job})/memory.max")
    entered = guest.output(f"alice reeve exec {job} -- sh -c 'cat /etc/image-name; echo {OWN_GROUP}' </dev/null")
    assert entered.split() == ["tiny", guest.output(f"cat {job}")]
    guest.output(f"reeve cancel {job}")
    assert guest.result(job)["state"] == "cancelled"
    await_nothing_left(guest, job)


@each_engine
def test_the_processes_of_a_container_count_for_its_user(guest, job, engine):
    # A shell exits if it can't fork.
    forks = f"(for i in $(seq {2 * USER_PROCESSES}); do sleep 9999 & done); echo $GROUP >{job}; exec sleep 9999"
    guest.start(job, f"GROUP={OWN_GROUP}; {forks}", on_second_node(engine))
    assert guest.output(f"cat $(cat {job})/../pids.peak") == str(USER_PROCESSES)
    assert int(guest.output("pgrep -c -u alice -x sleep")) < USER_PROCESSES


@pytest.fixture
def bob(guest):
    """Runs a script in a login of bob, who may use Docker and has his own cluster."""
    guest.output("usermod --append --groups docker bob")
    guest.output("reeve up --detach", user="bob")
    yield lambda script: guest.output(script, user="bob")
    guest.run("reeve down --stop-tasks", user="bob")
    guest.log_out("bob")


def test_docker_limits_and_measures_the_task_of_an_agent_without_root(guest, bob):
    script = f"{PRINT_LIMITS}; {WORK}; {FILL_MEMORY}; true"
    bob(f"reeve submit -q --id own --cpus 0.5 --memory 64MiB {CONTAINERS['docker']} -- sh -c {shlex.quote(script)}")
    task = json.loads(bob("reeve wait -q --timeout 120s own >&2 || true; reeve show own/sh --json"))
    assert task["reason"] == "out-of-memory", task
    assert 0.9 < task["cpuSeconds"] < 5 and 40 * MIB <= task["memoryPeak"] < 120 * MIB, task
    group, memory, swap, *_ = bob("reeve logs own").split()
    assert re.fullmatch(r"/sys/fs/cgroup/system\.slice/docker-\w+\.scope", group)
    assert (memory, swap) == (str(64 * MIB), "0")


# MARK: Two nodes


def with_srun(script):
    return f"srun -N2 -n2 sh -c {shlex.quote(script)}"


@with_and_without_container
def test_each_node_limits_and_measures_its_ranks(guest, job, container):
    guest.submit(job, with_srun(f"{WORK}; {PRINT_LIMITS}"), f"{container} --nodes 2 --cpus 0.5 --memory 100MiB")
    task = guest.result(job)
    assert task["state"] == "completed" and 1.8 < task["cpuSeconds"] < 10, task
    assert 40 * MIB <= task["memoryPeak"] < 200 * MIB, task
    limits = dict(line.split(" ", 1) for line in guest.output(f"reeve logs {job}").splitlines())
    assert sorted(limits.values()) == [f"{100 * MIB} 0 50 {quota} 100000 16384" for quota in ["50000", "max"]]


@with_and_without_container
def test_a_rank_on_the_later_node_runs_out_of_memory(guest, job, container):
    script = with_srun(f"[ $REEVE_NODE_RANK = 0 ] || {FILL_MEMORY}; true")
    guest.submit(job, script, f"{container} --nodes 2 --memory 32MiB")
    task = guest.result(job)
    assert task["reason"] == "out-of-memory", task


@with_and_without_container
def test_a_cancel_leaves_nothing_on_either_node(guest, job, container):
    guest.submit(job, with_srun(ESCAPE.format(f"{job}.$REEVE_NODE_RANK")), f"{container} --nodes 2 --grace 1s")
    guest.wait_until(f"[ -e {job}.0 -a -e {job}.1 ]")
    guest.output(f"reeve cancel {job}")
    assert guest.result(job)["state"] == "cancelled"
    await_nothing_left(guest, f"{job}.0", f"{job}.1")


# MARK: A reboot


@pytest.fixture(scope="module")
def rebooted(guest):
    """Reboots while a task of each engine runs. Each of them completes at once in its second attempt."""
    for engine, options in CONTAINERS.items():
        save = f"echo term >>{engine}; sleep 2 & wait; echo saved >>{engine}; exit 0"
        script = f"""[ -e {engine} ] && exit; sh -c 'trap "{save}" TERM; touch {engine}; sleep 9999 & wait'; true"""
        guest.start(engine, script, f"{options} --grace 30s")
    guest.reboot()
    return guest


@each_engine
def test_at_a_reboot_a_container_can_save_its_state_and_is_requeued(rebooted, engine):
    task = rebooted.result(engine)
    assert (task["state"], task["attempts"]) == ("completed", 2), task
    assert rebooted.output(f"cat {engine}").split() == ["term", "saved"]


def test_no_container_is_left_after_a_reboot(rebooted):
    rebooted.run(f"reeve wait -q --timeout 120s {' '.join(CONTAINERS)}")
    await_nothing_left(rebooted)
