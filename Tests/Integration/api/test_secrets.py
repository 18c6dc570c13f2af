"""Gives secrets to tasks, and looks for their values everywhere else."""
import contextlib
import hashlib
import secrets
from pathlib import Path

import grpc
import pytest
from reflected import Client, Session
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2"]

MARK = secrets.token_hex(16)
VALUE = f"{MARK} = %{{job}} $HOME é\nsecond line\n"
# The output of a task is a file, so the task compares a hash.
CHECK = f'printf %s "$KEY" | sha256sum | grep {hashlib.sha256(VALUE.encode()).hexdigest()}'


@pytest.fixture(scope="module")
def cluster(api_cluster):
    api_cluster.reeve("secret", "set", "KEY", input=VALUE)
    return api_cluster


def error_of(cluster, *words, **options):
    ended = cluster.try_reeve(*words, **options)
    assert ended.returncode != 0 and MARK not in ended.stderr
    return ended.stderr


def test_no_file_command_line_or_answer_has_the_value(cluster):
    words = ["submit", "--id", "long", "--secret", "KEY", "--env-all", "--", "sh", "-c", f"{CHECK} && sleep 600"]
    cluster.reeve(*words, env=cluster.environment | {"KEY": MARK, "PLAIN": MARK[::-1]})
    wait_for("the check", lambda: cluster.try_reeve("logs", "long").stdout)
    task = Client().GetTask(job_id="long", task_id="sh")
    assert task["details"]["secrets"] == ["KEY"] and MARK not in f"{task} {Client().ListSecrets()}"
    audit = cluster.directory / "data/log/audit.jsonl"
    wait_for("the audit file", audit.exists)
    wait_for("the audit line", lambda: '"action":"set-secret","object":"KEY"' in audit.read_text())

    def files_with(text):
        return cluster.run("grep", "-rlF", "--devices=skip", text, ".").stdout

    assert files_with(MARK[::-1]) and not files_with(MARK)
    for process in Path("/proc").iterdir():
        with contextlib.suppress(OSError):
            assert MARK.encode() not in (process / "cmdline").read_bytes()
    cluster.reeve("cancel", "long")


def test_task_of_a_framework(cluster):
    with contextlib.closing(Session(Client(), framework_id="framework")) as session:
        session.ask(set_demand={"demands": [{"key": 1, "resources": {"cpus": 1, "memory_bytes": 64 << 20}, "count": 1}]})
        accept = {"offer_ids": [session.next("offers")["offers"][0]["offer_id"]], "request_id": "a"}
        task = {"task_id": "a", "shell_command": CHECK}
        assert "reeve secret set NONE" in str(session.ask(accept=accept | {"tasks": [task | {"secrets": ["NONE"]}]}))
        assert "error" not in session.ask(accept=accept | {"tasks": [task | {"secrets": ["KEY"]}]})
        session.update("a", "COMPLETED")


def test_even_an_operator_has_only_its_own_secrets(cluster):
    other = Client().login("daemon", "OPERATOR")
    assert not other.ListSecrets().get("secrets")
    with pytest.raises(grpc.RpcError, match="reeve secret set KEY"):
        other.CreateJob(spec={"tasks": [{"command": ["true"], "secrets": ["KEY"]}]})


def test_errors_do_not_quote_values(cluster):
    for words in [["secret", "set", "A", MARK], ["secret", "set", f"A={MARK}"], ["run", "--secret", f"A={MARK}", "--", "true"]]:
        assert "standard input" in error_of(cluster, *words)
    for value, problem in [("\n", "is empty"), (f"{MARK}\0", "base64"), (MARK * 600, "19200 bytes")]:
        assert problem in error_of(cluster, "secret", "set", "A", input=value)
    assert "both" in error_of(cluster, "run", "--secret", "KEY", "--env", f"KEY={MARK}", "--", "true")


def test_each_attempt_gets_the_current_value(cluster):
    cluster.reeve("secret", "set", "LATE", input="old\n")
    cluster.reeve("submit", "--id", "late", "--hold", "--secret", "LATE", "--", "printenv", "LATE")
    cluster.reeve("secret", "remove", "LATE")
    cluster.reeve("release", "late")
    assert cluster.try_reeve("wait", "late").returncode == 125
    assert "reeve secret set LATE" in Client().GetTask(job_id="late", task_id="printenv")["details"]["message"]
    cluster.reeve("secret", "set", "LATE", input="new\n")
    cluster.reeve("retry", "late")
    cluster.reeve("wait", "late")
    assert cluster.reeve("logs", "late") == "new\n"


def test_secrets_survive_a_restart_but_not_a_lost_token(cluster):
    data, run = cluster.directory / "data", ["run", "--secret", "KEY", "--", "sh", "-c", CHECK]

    def restart(*without):
        cluster.stop()
        for name in without:
            (data / name).unlink()
        cluster.environment.update(cluster.up(*cluster.server.args[cluster.server.args.index("up") + 1 :]))

    restart()
    cluster.reeve(*run)
    restart("token", "ca.pem")
    assert "unreadable" in cluster.reeve("secret", "list")
    assert "reeve secret set KEY" in error_of(cluster, *run)
    cluster.reeve("secret", "set", "KEY", input=VALUE)
    cluster.reeve(*run)
