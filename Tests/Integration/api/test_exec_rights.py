"""Root enters the task of an ordinary user, and must get no more than that task has."""

import pwd
import re

import pytest
from support import BASE, Cluster, free_address, wait_for

pytestmark = [pytest.mark.api, pytest.mark.isolated]
FACTS = (
    "grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Umask|Cpus_allowed)' /proc/self/status; cat /proc/self/cgroup /proc/self/limits;"
    "readlink /proc/self/ns/*; ls /proc/self/fd /tmp /dev/shm; pwd; env | sort"
)


def test_a_guest_equals_its_task():
    cluster, owner = Cluster(BASE, REEVE_DATA=BASE / "data"), pwd.getpwnam("daemon")
    cluster.up("--cpus", "2", "--memory", "4GiB", "--min-free-disk", "0B", "--private-tmp")
    as_owner = {"user": owner.pw_uid, "group": owner.pw_gid, "extra_groups": [], "umask": 0o027}
    script = f"touch /tmp/own /dev/shm/own; {FACTS}; echo end; sleep 3000"
    cluster.reeve("submit", "--id", "job", "--sandbox", "--memory", "64MiB", "--", "sh", "-c", script, **as_owner)
    wait_for("the task", lambda: cluster.try_reeve("logs", "job").stdout.endswith("\nend\n"))
    facts = cluster.reeve("exec", "job", "--", "sh", "-c", FACTS)
    assert facts + "end\n" == cluster.reeve("logs", "job")
    assert f"Uid:\t{owner.pw_uid}\t" in facts and "NoNewPrivs:\t1" in facts
    assert cluster.try_reeve("exec", "job", "--", "true", user="bin").returncode == 5


@pytest.mark.long
def test_the_commands_in_a_step_act_as_its_owner():
    cluster = Cluster(BASE, REEVE_DATA=BASE / "slurm")
    cluster.up("--nodes", "2", "--cpus", "2", "--address", free_address(), "--min-free-disk", "0B")
    cluster.reeve("slurm", "install", BASE / "links")
    other = cluster.output(BASE / "links/sbatch", "--parsable", "--wrap", "sleep 3000").strip()
    script = f"scancel {other}; srun --jobid={other} id; env -i $(which squeue) -h --me -o %u; squeue -h -j {other} -o %T"
    seen = cluster.output(BASE / "links/srun", "-N2", "--export=NONE", "sh", "-c", script, user="daemon")
    assert sorted(seen.split()) == ["RUNNING", "RUNNING", "daemon", "daemon"]


def test_scancel_names_each_job_that_it_may_not_cancel():
    cluster = Cluster(BASE, REEVE_DATA=BASE / "denied")
    cluster.up("--nodes", "1", "--address", free_address(), "--min-free-disk", "0B")
    cluster.reeve("slurm", "install", BASE / "commands")
    jobs = [cluster.output(BASE / "commands/sbatch", "--parsable", "-H", "--wrap", "true", user="bin").strip() for _ in range(2)]
    ended = cluster.run(BASE / "commands/scancel", "--user=bin", user="daemon")
    assert ended.returncode == 1 and re.findall(r"job id (\d+): Access/permission denied", ended.stderr) == jobs
