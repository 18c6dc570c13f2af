"""Runs schedules on a cluster whose clock the tests set, and compares their times with croniter and zoneinfo."""
import os
import random
import signal
import struct
import sys
import zoneinfo
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest import mock

import pytest
import support
from croniter import CroniterBadDateError, croniter
from reflected import Client
from support import wait_for

with mock.patch.object(sys, "path", [str(support.REPOSITORY / "Sources/Clients/reeve-python/src"), *sys.path]):
    import reeve_scheduler
    from reeve_scheduler import Cron

pytestmark = pytest.mark.api
JOB = {"spec": {"tasks": [{"command": ["true"]}], "hold": True}}
MINUTE, HOUR = timedelta(minutes=1), timedelta(hours=1)


@pytest.fixture(scope="module")
def cluster():
    cluster = support.Cluster()
    library, offset = cluster.directory / "clock.so", cluster.directory / "offset"
    cluster.output("cc", "-shared", "-fPIC", "-o", library, Path(__file__).parents[1] / "clock_offset.c")
    offset.write_bytes(struct.pack("l", 0))
    options = ["--data", cluster.directory / "data", "--address", support.free_address(), "--masters", "2", "--cpus", "4"]
    cluster.export(cluster.up(*options, LD_PRELOAD=library, CLOCK_OFFSET_FILE=offset))
    cluster.hour = datetime.now(UTC).replace(minute=0, second=0, microsecond=0)
    step(cluster, 1)
    return cluster


@pytest.fixture
def client(cluster):
    with reeve_scheduler.Client() as client:
        yield client
        for schedule in client.schedules():
            client.remove_schedule(schedule.name)


def step(cluster, hours):
    """Sets the clock to five minutes after another hour. A command makes the leader look at it, but a query may not."""
    cluster.hour += hours * HOUR
    with open(cluster.directory / "offset", "r+b") as file:
        file.write(struct.pack("l", int((cluster.hour + 5 * MINUTE - datetime.now(UTC)).total_seconds())))
    cluster.reeve("users", "set", "clock", "--max-time", "1h")


def outcomes(client, name, count):
    """Waits for a number of runs, because the leader may ask its archive before it submits one."""
    wait_for(f"{count} runs of {name}", lambda: len(client.schedule(name).runs) >= count)
    return [run.outcome for run in reversed(client.schedule(name).runs)]


def random_line(chance):
    def field(low, high):
        a, b = sorted(chance.sample(range(low, high + 1), 2))
        return chance.choice(["*", "*", f"*/{chance.randint(2, 5)}", f"{a}", f"{a},{b}", f"{a}-{b}", f"{a}-{b}/2"])

    if chance.random() < 0.6:
        return f"{chance.choice(['0', '30', '*/20', '15,45'])} {field(0, 3)} * * *"
    weekday = chance.choice([field(0, 5), field(1, 6), "mon-fri", "SUN", "7"])
    return " ".join([field(0, 59), field(0, 23), field(1, 30), chance.choice([field(1, 12), "feb", "mar-oct"]), weekday])


def random_start(chance, zone):
    """A time near a change of the zone's offset, if it has one."""
    time = datetime(2027, 1, 1, tzinfo=UTC) + timedelta(days=chance.randrange(30 * 365))
    for stride in 240 * HOUR, 10 * HOUR, HOUR:
        for _ in range(40):
            if (time + stride).astimezone(zone).utcoffset() == time.astimezone(zone).utcoffset():
                time += stride
    return time + timedelta(seconds=chance.randrange(-3600, 3 * 3600))


def shown_times(line, zone, start):
    """croniter finds the local times. Skipped ones don't count, and repeated ones count twice."""
    matches, times = croniter(line, start.astimezone(zone).replace(tzinfo=None) - 3 * HOUR, implement_cron_bug=True), set()
    while len(times) < 5 or max(times) < sorted(times)[4] + 3 * HOUR:
        local = matches.get_next(datetime)
        for time in (local.replace(tzinfo=zone, fold=fold).astimezone(UTC) for fold in (0, 1)):
            if time > start and time.astimezone(zone).replace(tzinfo=None) == local:
                times.add(time)
    return sorted(times)[:5]


def reached_times(line, zone, start):
    """croniter finds the local times. Skipped ones move to the change, and repeated ones take their first meaning."""
    matches, times = croniter(line, start.astimezone(zone).replace(tzinfo=None), implement_cron_bug=True), [start]
    while len(times) <= 5:
        local = matches.get_next(datetime)
        while (time := local.replace(tzinfo=zone).astimezone(UTC)).astimezone(zone).replace(tzinfo=None) != local:
            local += MINUTE
        if time > times[-1]:
            times.append(time)
    return times[1:]


def expected_times(line, zone, start):
    is_interval = any(field.startswith("*") for field in line.split()[:2])
    times = (shown_times if is_interval else reached_times)(line, zone, start)
    return [time.astimezone(zone).isoformat().replace("+00:00", "Z") for time in times]


@pytest.mark.parametrize("count", [200, pytest.param(5_000, marks=pytest.mark.long)])
def test_next_times_agree_with_croniter(cluster, count):
    chance, api = random.Random(count), Client()
    table = Path("/usr/share/zoneinfo/zone.tab").read_text().splitlines()
    names = [row.split("\t")[2] for row in table if not row.startswith("#")]
    odd = ["Australia/Lord_Howe", "Europe/Dublin", "America/Nuuk", "America/Santiago", "Antarctica/Troll", "Asia/Gaza"]
    for _ in range(count):
        line, zone = random_line(chance), zoneinfo.ZoneInfo(chance.choice(chance.choice([names, names, odd])))
        start = random_start(chance, zone)
        request = {"name": "s", "cron": line, "time_zone": zone.key, "job": JOB, "preview_time": start.isoformat()}
        try:
            assert expected_times(line, zone, start) == api.SetSchedule(**request)["next_times"], request
        except CroniterBadDateError:
            assert line.split()[2] == "30", request


@pytest.mark.parametrize("line, start, times", [
    ("*/30 * * * *", "2027-10-31T01:45:00+02:00", "02:00+02 02:30+02 02:00+01 02:30+01 03:00+01"),
    ("30 2,3 * * *", "2027-10-31T01:45:00+02:00", "02:30+02 03:30+01 02:30+01 03:30+01 02:30+01"),
    ("30 * * * *", "2027-03-28T01:15:00+01:00", "01:30+01 03:30+02 04:30+02 05:30+02 06:30+02"),
    ("30 2,3 * * *", "2027-03-28T01:15:00+01:00", "03:00+02 03:30+02 02:30+02 03:30+02 02:30+02"),
])
def test_summer_time_keeps_intervals_and_runs_fixed_times_once(cluster, line, start, times):
    schedule = Client().SetSchedule(name="s", cron=line, time_zone="Europe/Berlin", job=JOB, preview_time=start)
    assert [time[11:16] + time[19:22] for time in schedule["next_times"]] == times.split()


def test_bad_input_is_named_and_stores_nothing(cluster):
    lines = ["", "* * * *", "* * * * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "1,,2 * * * *", "0 0 30 2 *", "@reboot"]
    zones = ["Mars/Base", "Europe", "../../../etc/passwd", "/dev/zero", "localtime", "right/UTC", "UTC\0"]
    api, valid = Client(), {"name": "s", "cron": "@daily", "job": JOB}
    for field, values in {"cron": lines, "time_zone": zones, "name": ["", "a\nb"], "catch_up": ["-1s"]}.items():
        for value in values:
            assert api.failure("SetSchedule", **valid | {field: value})[1:] == ("invalid", field), value
    for words, error in [
        ("--id x", "can't have an ID"), ("--wait", "--wait"), ("--secret NONE", "reeve secret set NONE"),
        ("--cpus 999", "--allow-pending"), ("--input %{planned_date}:x", "data set"),
        ("--env A=%{%{planned_date}.x}", "%{planned_date} has no value"),
    ]:
        assert error in cluster.try_reeve("schedules", "set", "s", "--cron", "@daily", *words.split(), "--", "true").stderr
    assert "outside of a schedule" in cluster.try_reeve("submit", "--", "echo", "%{planned}").stderr
    assert not api.ListSchedules()


def test_an_unfinished_run_skips_delays_or_yields_to_the_next(cluster, client):
    for overlap in "skip", "queue", "replace":
        client.set_schedule(overlap, Cron("@hourly", overlap=overlap), ["sleep", "600"], cpus=0.1)
    for count in 1, 2:
        step(cluster, 1)
        assert outcomes(client, "skip", count) == ["submitted", "skipped"][:count]
        assert outcomes(client, "queue", count) == outcomes(client, "replace", count) == ["submitted"] * count
    assert "hasn't ended" in cluster.reeve("schedules", "show", "skip")
    new, old = (run.job_id for run in client.schedule("replace").runs)
    wait_for("the replacement", lambda: (client.job(old).state, client.job(new).state) == ("cancelled", "running"))
    new, old = (run.job_id for run in client.schedule("queue").runs)
    assert client.job(new).state == "pending"
    client.cancel(old)
    wait_for("the queued run", lambda: client.job(new).state == "running")


@pytest.mark.parametrize("overlap", ["skip", "queue"])
def test_no_command_starts_a_run_beside_another(cluster, client, overlap):
    name = f"alone-{overlap}"

    def define(*command):
        cluster.reeve("schedules", "set", name, "--cron", "@yearly", "--overlap", overlap, "--", *command)

    def run():
        return cluster.reeve("schedules", "run", name).split()[-1]

    def check_rejected(*words):
        ended = cluster.try_reeve(*words)
        assert ended.returncode != 0 and "overlap" in ended.stderr, ended.stderr

    define("false")
    first, second = (client.wait(run()).id for _ in range(2))
    check_rejected("retry", first, second)
    resumed = cluster.reeve("submit", "-q", "--id", name, "--resume", first, "--", "sleep", "600").strip()
    cluster.reeve("schedules", "remove", name)
    define("true")
    check_rejected("retry", second)
    check_rejected("submit", "--resume", second, "--", "true")
    check_rejected("submit", "--label", f"schedule={name}", "--", "true")
    if overlap == "skip":
        assert "hasn't ended" in cluster.try_reeve("schedules", "run", name).stderr
    else:
        queued = run()
        assert name in cluster.reeve("explain", queued)
        client.cancel(queued)
    client.cancel(resumed)
    client.wait(resumed)
    cluster.reeve("retry", second)


def test_a_script_keeps_texts_that_are_no_placeholders(cluster, client, tmp_path):
    script = tmp_path / "probe.sh"
    script.write_text("#!/bin/sh\necho '%{http_code} %%{job} %{index} %{value.a} %{planned_date}' $1")
    cluster.reeve("schedules", "set", "probe", "--cron", "@yearly", "--grid", "a=x", script, "%{time_total}")
    job = client.wait(cluster.reeve("schedules", "run", "probe").split()[-1])
    date = client.schedule("probe").runs[0].planned.date()
    assert f"%{{http_code}} %{{job}} 0 x {date} %{{time_total}}\n" in cluster.reeve("logs", job.id)


def test_a_foreign_placeholder_for_the_planned_time_gets_a_warning(cluster):
    ended = cluster.try_reeve("schedules", "set", "s", "--dry-run", "--cron", "@daily", "--", "touch", "{planned_date}")
    assert ended.returncode == 0 and "write %{planned_date}" in ended.stderr, ended.stderr


def test_each_run_passes_the_checks_of_its_user(cluster, client):
    operator = Client()
    token = operator.CreateToken(user="ada", access_level="ACCESS_LEVEL_USER")
    ada, bob = Client(token["secret"]), operator.login("bob", "USER")
    ada.SetSecret(name="KEY", value="x")
    task = {"command": ["true"], "secrets": ["KEY"], "inherited_env": {"KEY": "hunter2"}, "time_limit": "600s"}
    cluster.reeve("channels", "set", "chat", "--webhook", "-", input="http://127.0.0.1:9/")
    request = {"cron": "@hourly", "job": {"spec": {"tasks": [task], "notify": {"events": ["MESSAGE_EVENT_FAILED"]}}}}
    ada.SetSchedule(name="s", **request)
    assert "hunter2" not in str(ada.GetSchedule(name="s")) and not bob.ListSchedules()
    for api, verb in (bob, "Get"), (bob, "Pause"), (bob, "Delete"), (operator, "Run"):
        assert api.failure(f"{verb}Schedule", name="ada@s")[1] == "denied"
    cluster.reeve("users", "set", "ada", "--max-stored", "20KiB")
    assert ada.failure("SetSchedule", name="more", **request)[1] == "denied"
    for change, reason in [
        (lambda: ada.DeleteSecret(name="KEY"), '"KEY" not found'),
        (lambda: cluster.reeve("users", "set", "ada", "--max-time", "1m"), "limited to 1m"),
        (lambda: operator.UpdateUser(user="ada", disabled=True), "disabled"),
        (lambda: operator.RevokeToken(token_id=token["token"]["token_id"]), "revoked"),
    ]:
        change()
        step(cluster, 1)
        (run,) = wait_for(reason, lambda: [run for run in client.schedule("ada@s").runs[:1] if reason in run.reason])
        assert run.outcome == "rejected"
    assert "failed (rejected)" in cluster.reeve("schedules")
    assert cluster.reeve("channels", "messages").count("Schedule s failed: run rejected") == 4


def test_a_time_runs_once_across_clock_steps_and_a_fail_over(cluster, client):
    project = cluster.directory / "project"
    project.mkdir()
    (project / "say.sh").write_text('echo "$@" $KEY $REEVE_PLANNED_TIME')
    (project / "job.yaml").write_text("params: {n: 1}\ntasks:\n- command: sh say.sh %{params.n} %{planned_date} %%{planned}")
    client.set_secret("KEY", "k")
    cron = Cron("30 * * * *", zone="Asia/Kolkata")
    client.set_schedule_file("s", cron, project / "job.yaml", upload=project, params={"n": 2}, secrets=["KEY"])
    cluster.reeve("schedules", "set", "strict", "--cron", "@hourly", "--catch-up", "1m", "--", "true")
    assert client.set_schedule("strict", "@hourly", "false").cron.catch_up == MINUTE
    step(cluster, 3)
    assert outcomes(client, "s", 2) == ["missed", "submitted"] and outcomes(client, "strict", 1) == ["missed"]
    client.wait(client.schedule("s").runs[0].job_id)
    step(cluster, -2)
    os.kill(int(Client().ListMasters()["masters"][0]["pid"]), signal.SIGKILL)
    step(cluster, 2)
    client.pause_schedule("s")
    step(cluster, 1)
    client.resume_schedule("s")
    step(cluster, 1)
    assert outcomes(client, "s", 4) == ["missed", "submitted", "skipped", "submitted"]
    run = client.schedule("s").runs[0]
    assert run.planned == cluster.hour
    assert client.logs(client.wait(run.job_id)) == f"2 {run.planned.date()} %{{planned}} k {run.planned.isoformat()}\n"
