"""Installs the Debian package on a virtual machine. All tests share it, because a boot is the slowest step."""

import re

import pytest

import support
from guest import MARKS, UNITS, boot_with_reeve

pytestmark = MARKS

# A second user of the cluster. Bob has his own.
AS_DAEMON = "setpriv --reuid daemon --regid daemon --clear-groups env -i -C / HOME=/nonexistent PATH=/usr/bin:/bin"
MIB = 1 << 20
# Keeps 90 MiB in memory, and then creates a file. It ends when a second file exists.
HOLD_MEMORY = "dd if=/dev/zero bs=90M count=1 | {{ head -c 1 >{0}; until [ -e {0}.end ]; do sleep 1; done; }}"


@pytest.fixture(scope="module")
def guest():
    return boot_with_reeve()


def problems(log):
    return re.findall(r"(?im)^.*\b(?:warning|error|critical|fail|cannot|can't|refused|left-over|no control groups).*$", log)


def logs_of_units(guest, since=""):
    """The messages of this boot, from the units and about them."""
    return guest.output(f"journalctl --sync; journalctl -b {since} -o cat -u reeve-server -u reeve-agent -u 'reeve-tasks-*'")


def restart_agent(guest, options):
    guest.output(f"""sed -i 's/^REEVE_AGENT_OPTIONS=.*/REEVE_AGENT_OPTIONS="{options}"/' /etc/reeve/agent.env""")
    guest.output("systemctl restart reeve-agent")


# MARK: Units


def test_the_first_start_logs_no_problem(guest):
    assert guest.output("alice reeve run -n -- id -un") == "alice"
    assert not problems(logs_of_units(guest) + guest.output("cat /var/lib/reeve-agent/agent/guest/spawn.log"))


def test_a_command_right_after_the_start_of_the_units_runs(guest):
    cursor = guest.output(f"systemctl stop {UNITS}; journalctl --sync; journalctl -n 0 -q --show-cursor").split()[-1]
    assert guest.output(f"systemctl start {UNITS}; alice reeve run -n -- id -un") == "alice"
    assert not problems(logs_of_units(guest, f"--after-cursor '{cursor}'"))


def test_tasks_run_inside_a_delegated_unit(guest):
    group = guest.output("alice reeve run -n -- cat /proc/self/cgroup")
    unit = re.fullmatch(r"0::/system\.slice/(reeve-tasks-\w+\.scope)/reeve-[^/]+/user-\d+/\d+", group)
    assert unit, group
    assert guest.output(f"systemctl show --value -p Delegate {unit[1]}") == "yes"


def test_a_task_survives_a_restart_an_upgrade_and_the_death_of_its_supervisor(guest):
    guest.start("steady", "touch steady; until [ -e steady.end ]; do sleep 1; done; cat /proc/self/cgroup")
    guest.output("systemctl restart reeve-agent; dpkg --install /srv/reeve.deb")
    guest.output("kill -9 $(cat /var/lib/reeve-agent/agent/guest/spawn.pid)")
    later = guest.output("alice reeve run -n --cpus 0.1 -- cat /proc/self/cgroup; touch steady.end")
    task = guest.result("steady")
    assert (task["state"], task["attempts"]) == ("completed", 1), task
    assert guest.output("reeve logs steady").rpartition("/")[0] == later.rpartition("/")[0]


# MARK: Limits and usage


def test_the_kernel_limits_a_task(guest):
    script = "cd /sys/fs/cgroup$(cut -d : -f 3 /proc/self/cgroup); cat memory.max memory.swap.max cpu.weight pids.max"
    limits = guest.output(f"alice reeve run -n --cpus 0.5 --memory 32MiB -- sh -c '{script}'")
    assert limits.split() == [str(32 * MIB), "0", "50", "16384"]
    guest.submit("greedy", "dd if=/dev/zero of=/dev/null bs=90M count=1; true", "--memory 32MiB")
    assert guest.result("greedy")["reason"] == "out-of-memory"


def group_of(user):
    """Shell words for the control group with all tasks of a user."""
    return f"$(cat /var/lib/reeve-agent/agent/guest/groups)/user-$(id -u {user})"


def test_the_node_says_that_it_enforces_everything(guest):
    assert "accounts,cpus,ipc,memory,processes" in guest.output("reeve nodes")


def test_many_tiny_requests_weigh_as_much_as_their_sum(guest):
    def microseconds():
        lines = guest.output(f"grep -h ^usage_usec {group_of('alice')}/cpu.stat {group_of('daemon')}/cpu.stat").splitlines()
        return [int(line.split()[1]) for line in lines]

    spin = "kill -STOP $$; while :; do :; done"
    try:
        guest.output(f"alice reeve submit -q --id tiny --array 1-20 --cpus 0.001 --memory 8MiB -- sh -c '{spin}'")
        guest.output(f"{AS_DAEMON} reeve submit -q --id honest --sandbox --cpus 0.5 --memory 8MiB -- sh -c '{spin}'")
        guest.wait_until("[ $(pgrep -c -r T -u alice,daemon) = 21 ]")
        assert guest.output(f"cat {group_of('alice')}/cpu.weight {group_of('daemon')}/cpu.weight").split() == ["2", "50"]
        before = microseconds()
        guest.output("pkill -CONT -u daemon; pkill -CONT -u alice")
        guest.wait_for("a second of CPU time", lambda: microseconds()[1] > before[1] + 1e6)
        tiny, honest = (now - first for now, first in zip(microseconds(), before))
        assert tiny < honest / 4
    finally:
        guest.run("for job in honest tiny; do reeve cancel $job || true; done; reeve wait -q honest tiny")


def test_the_tasks_of_a_user_share_a_limit_of_processes(guest):
    forks = """exec perl -e 'for (1..99) { defined($pid = fork) or last; $pid or sleep } open FILE, ">forks"; sleep'"""
    restart_agent(guest, "--user-processes 20")
    try:
        guest.start("idle", ": >idle; exec sleep 9999")
        guest.start("forks", forks)
        assert guest.output(f"cat {group_of('alice')}/pids.current") == "20"
        assert "too many processes" in guest.run("alice timeout 60 reeve run -n --cpus 0.1 -- true").stderr
        assert guest.output(f"{AS_DAEMON} reeve run -n --sandbox --cpus 0.1 -- sh -c 'id -un | cat'") == "daemon"
    finally:
        guest.run("for job in idle forks; do reeve cancel $job || true; done; reeve wait -q idle forks")
        restart_agent(guest, "")


def test_a_task_opens_only_its_own_gpus(guest):
    # The devices have no driver, so an allowed call fails with another error.
    probe = "for name in 0 1 ctl; do cat /dev/nvidia$name 2>&1 | grep -q permitted || echo $name; done; echo $CUDA_VISIBLE_DEVICES"

    def allowed(command):
        return guest.output(f"alice reeve {command} -- sh -c '{probe}' </dev/null").split()

    guest.output("cd /dev; mknod -m 666 nvidia0 c 195 0; mknod -m 666 nvidia1 c 195 1; mknod -m 666 nvidiactl c 195 255")
    try:
        restart_agent(guest, "")
        guest.wait_until("reeve nodes | grep -q ,gpus,")
        guest.start("holder", "touch holder; sleep 9999", "--gpus 1")
        # systemd then replaces the device programs of its units.
        guest.output("systemctl daemon-reload")
        assert allowed("exec holder") == ["0", "ctl", "0"]
        assert allowed("run --cpus 0.1 --gpus 1") == ["1", "ctl", "0"]
        assert allowed("run --cpus 0.1") == ["ctl", "-1"]
        restart_agent(guest, "--no-gpu-isolation")
        assert allowed("run --cpus 0.1 --gpus 1") == ["0", "1", "ctl", "1"]
    finally:
        guest.run("rm /dev/nvidia*; reeve cancel holder; reeve wait -q holder")
        restart_agent(guest, "")


def test_usage_includes_the_children_of_a_task(guest):
    spin = "(ulimit -t 1; while :; do :; done)"
    guest.submit("busy", f"{spin}; dd if=/dev/zero of=busy bs=40M count=1 conv=fsync; rm busy", "--memory 200MiB")
    task = guest.result("busy")
    assert task["state"] == "completed" and 0.9 < task["cpuSeconds"] < 20, task
    assert 40 * MIB <= task["memoryPeak"] < 120 * MIB and 40 * MIB <= task["writeBytes"] < 60 * MIB, task


def test_a_lower_memory_of_the_agent_waits_for_running_tasks(guest):
    limit = "cat $(cat /var/lib/reeve-agent/agent/guest/groups)/memory.max"
    guest.start("large", HOLD_MEMORY.format("large"), "--memory 128MiB")
    try:
        restart_agent(guest, "--memory 64MiB")
        guest.output("systemctl restart reeve-agent; pgrep -f '^dd .*bs=90M'; touch large.end")
        task = guest.result("large")
        assert (task["state"], task["attempts"]) == ("completed", 1), task
        guest.wait_until(f"[ $({limit}) = {66 * MIB} ]")
    finally:
        restart_agent(guest, "")


def test_temporary_files_end_with_a_killed_task(guest):
    guest.start("messy", 'echo x >/dev/shm/messy; echo x >"$TMPDIR/messy"; echo "$TMPDIR" >messy; sleep 9999')
    guest.output("reeve cancel messy")
    assert guest.result("messy")["state"] == "cancelled"
    guest.wait_until('[ ! -e "$(cat messy)/messy" ]')
    guest.output("[ ! -e /dev/shm/messy ]; alice reeve run -n --cpus 0.1 -- test ! -e /dev/shm/messy")


def test_opening_standard_error_again_keeps_the_log(guest):
    guest.submit("reopen", "echo first >&2; echo second >/dev/stderr; echo third >&2", "--wait")
    assert guest.output("reeve logs reopen 2>&1").split() == ["first", "second", "third"]


# MARK: A user's own cluster


@pytest.fixture
def bob(guest):
    """Runs a script in a login of bob."""
    yield lambda script: guest.output(f"exec 2>&1\n{script}", user="bob")
    guest.run("reeve down --stop-tasks", user="bob")
    guest.log_out("bob")
    guest.output("loginctl disable-linger bob")


def test_the_cluster_of_a_user_limits_tasks_and_warns_of_the_logout(guest, bob):
    greeting = bob("reeve up --detach")
    assert "stop when you log out" in greeting and "can't limit" not in greeting, greeting
    assert re.search(r"/user@\d+\.service/.*/reeve-up-\w+\.scope", bob("cat /proc/$(cat .local/state/reeve/up.lock)/cgroup"))
    assert re.search(r"/user@\d+\.service/.*/reeve-tasks-\w+\.scope/", bob("reeve run -n -- cat /proc/self/cgroup"))
    assert "out of memory" in bob("reeve run -n --memory 32MiB -- dd if=/dev/zero of=/dev/null bs=90M count=1 || true").replace("-", " ")
    # The guest's Podman belongs to root.
    assert not problems(bob("cd .local/state/reeve; cat log/*.log agent/*/spawn.log | grep -v 'not available driver=podman'"))
    bob("reeve submit -q --id left -- sh -c '[ -e left ] && exit; touch left; sleep 9999'; until [ -e left ]; do sleep 1; done")
    guest.log_out("bob")
    guest.wait_until("! pgrep -u bob")
    bob("reeve up --detach; reeve wait left")


def test_the_cluster_of_a_lingering_user_survives_the_logout(guest, bob):
    guest.output("loginctl enable-linger bob")
    assert "log out" not in bob("reeve up --detach")
    bob("reeve submit -q --id stays -- sh -c 'touch stays; sleep 9999'; until [ -e stays ]; do sleep 1; done")
    # This kills all processes of the login, as a logout does with KillUserProcesses=yes.
    guest.output(f"loginctl terminate-session {bob('echo $XDG_SESSION_ID')}")
    guest.log_out("bob")
    assert "1 task continues" in bob("reeve down")
    assert "stopping 1 task" in bob("reeve down --stop-tasks")


# MARK: NFS


def mount_nfs(guest):
    """Mounts the guest's own export at /nfs, with root_squash. Only alice may enter /nfs/alice."""
    guest.output("""
        if mountpoint -q /nfs; then exit; fi
        mkdir -p /nfs /export; install -d -o alice -m 700 /export/alice
        echo '/export 127.0.0.1(rw,root_squash,no_subtree_check,fsid=0)' >/etc/exports
        printf '[nfsd]\nvers3=n\nthreads=2\ngrace-time=10\n' >/etc/nfs.conf
        systemctl start nfs-server
        mount -t nfs4 -o hard,timeo=20,actimeo=1 127.0.0.1:/ /nfs
        # This waits for the grace time of the server, in which it opens no file.
        alice touch /nfs/alice/probe
    """)


def test_a_task_works_in_a_directory_that_root_cant_enter(guest):
    mount_nfs(guest)
    guest.submit("squashed", "echo 1 >file; cat file", "--wait --directory /nfs/alice --stdout out")
    assert guest.output("cat /export/alice/out; alice reeve logs squashed").split() == ["1", "1"]


def test_logs_on_a_hung_mount_dont_stop_the_node(guest):
    mount_nfs(guest)
    guest.start("writer", "touch writer; sleep 9999", "--stdout /nfs/alice/log")
    rules = "add chain ip hang in { type filter hook input priority 0; }; add rule ip hang in tcp dport 2049 drop"
    guest.output(f"nft 'add table ip hang; {rules}'")
    try:
        # The client's cache of attributes expires first.
        guest.run("sleep 2; for _ in 1 2 3; do alice timeout 8 reeve logs writer & done; wait")
        assert guest.output("reeve nodes | tail -n 1").split()[2] == "up"
        assert guest.output("alice timeout 60 reeve run -n --cpus 0.1 -- echo runs") == "runs"
    finally:
        guest.output("nft delete table ip hang; reeve cancel writer")


# MARK: A reboot


@pytest.fixture(scope="module")
def rebooted(guest):
    """Reboots while tasks run. Each of them completes at once in its second attempt."""
    mount_nfs(guest)
    # It stands for a database or a licence server.
    unit = "[Service]\nExecStart=sleep infinity\nExecStartPost=touch /run/database\nExecStop=rm /run/database\n"
    guest.output(f"echo '{unit}[Install]\nWantedBy=multi-user.target' >/etc/systemd/system/database.service")
    guest.output("systemctl enable --now database")
    guest.start("client", "[ -e client ] && exit; touch client; while cat /run/database; do sleep 0.5; done; exit 1")
    save = "echo term >>signals; sleep 2; cat /run/database && echo state >/nfs/alice/saved; exit 0"
    guest.start("saver", f"""[ -e saver ] && exit; sh -c 'trap "{save}" TERM; touch saver; sleep 9999 & wait'; true""")
    guest.reboot()
    return guest


def test_a_reboot_requeues_tasks_before_their_services_stop(rebooted):
    for job in "client", "saver":
        task = rebooted.result(job)
        assert (task["state"], task["attempts"]) == ("completed", 2), task


def test_at_a_reboot_a_task_can_save_its_state_on_nfs(rebooted):
    assert rebooted.output("cat signals /export/alice/saved").split() == ["term", "state"]


def test_a_boot_logs_no_problem(rebooted):
    assert not problems(logs_of_units(rebooted))


# MARK: A power cut


@pytest.fixture(scope="module")
def cut(guest):
    """Cuts the power right after several jobs were acknowledged or have completed."""
    # The kernel then writes no file's content by itself.
    guest.output("sysctl vm.dirty_expire_centisecs=360000; sync")
    guest.start("running", "[ -e running ] && exit; touch running; sync running; sleep 9999")
    guest.output("alice sh -c 'mkdir project; seq 1000 >project/numbers'")
    guest.submit("uploaded", "grep -x 1000 numbers", "--hold --upload project")
    guest.submit("producer", "seq 1000 | tee result", "--wait --output result")
    guest.submit("first", "seq 1000 >numbers", "--hold")
    guest.submit("second", "wc -l numbers", "--hold --after first")
    # ext4 saves the name of a file within 5 seconds.
    guest.output("reeve release first; reeve wait -q first; sleep 6")
    guest.output("for i in 1 2 3; do alice reeve submit -q --cpus 0.1 --id acknowledged-$i -- true; done")
    guest.cut_power()
    guest.boot()
    return guest


def test_acknowledged_jobs_survive_a_power_cut(cut):
    cut.output("reeve wait --timeout 120s running acknowledged-{1,2,3}")


def test_an_upload_survives_a_power_cut(cut):
    cut.output("reeve release uploaded; reeve wait --timeout 120s uploaded")


def test_a_declared_output_and_its_log_survive_a_power_cut(cut):
    assert cut.result("producer")["state"] == "completed"
    assert cut.output("reeve logs producer").split() == [str(number) for number in range(1, 1001)]
    assert cut.output("alice reeve run -n --cpus 0.1 --input producer:result -- wc -l result") == "1000 result"


def test_a_step_doesnt_read_a_file_that_a_power_cut_has_emptied(cut):
    cut.output("reeve release second")
    task = cut.result("second")
    assert task["reason"] == "data-missing" or cut.output("reeve logs second") == "1000 numbers", task


# MARK: Clocks


@pytest.mark.parametrize("step", ["+10", "-10"])
def test_tasks_and_a_new_agent_run_after_a_step_of_the_clock(guest, step):
    job = "forth" if step == "+10" else "back"
    guest.start(job, f"touch {job}; until [ -e {job}.end ]; do sleep 1; done", "--time 1h")
    guest.output(f"date --set '{step} days'; alice reeve run -n --cpus 0.1 -- true")
    guest.output(f"systemctl restart reeve-agent; alice reeve run -n --cpus 0.1 -- true; touch {job}.end")
    task = guest.result(job)
    assert (task["state"], task["attempts"]) == ("completed", 1), task


def test_no_node_is_lost_if_the_clock_is_set_back(guest):
    cursor = guest.output("journalctl --sync; journalctl -n 0 -q --show-cursor").split()[-1]
    # The task outlasts the time after which a silent node is lost.
    guest.start("back-an-hour", "touch back-an-hour; sleep 40")
    with guest.shifted_clock(-3600):
        task = guest.result("back-an-hour")
    assert (task["state"], task["attempts"]) == ("completed", 1), task
    assert "node lost" not in logs_of_units(guest, f"--after-cursor '{cursor}'")


@pytest.mark.parametrize("days", [-10, 10])
def test_an_agent_says_that_the_clocks_of_two_machines_differ(guest, days):
    """The agent runs on the host, which keeps the true time."""
    host = support.Cluster()
    (token := host.directory / "token").touch(0o600)
    token.write_text(guest.output("cat /var/lib/reeve/token"))
    with guest.shifted_clock(days * 86_400):
        # The server makes its certificate at its start.
        guest.output("systemctl restart reeve-server")
        address = guest.forward("127.0.0.1:7070")
        command = ["reeve", "agent", "--name", "host", "--data", host.directory / "data"]
        agent = host.start("agent", *command, REEVE_ADDRESS=address, REEVE_TOKEN_FILE=str(token))
        guest.wait_for(lambda: host.log("agent"), lambda: "check the clocks of both machines" in host.log("agent"))
        agent.terminate()
        agent.wait()
