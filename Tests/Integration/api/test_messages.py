"""Sends real mail through msmtp to an SMTP server, and calls a webhook that also hangs, fails and redirects."""
import collections
import email.policy
import http.server
import json
import os
import re
import shutil
import signal
import threading

import pytest
from aiosmtpd.controller import Controller
from reflected import Client
from support import PROGRAMS, Cluster, free_address, processes, wait_for

pytestmark = [pytest.mark.api, pytest.mark.needs("msmtp")]

SECRET = "T0SECRET"
FAIL = ["sh", "-c", "echo private output >&2; exit 3"]
MAILS, POSTS = [], collections.defaultdict(list)


class Mailbox:
    async def handle_DATA(self, server, session, envelope):
        MAILS.append((envelope.rcpt_tos, email.message_from_bytes(envelope.content, policy=email.policy.default)))
        return "250 OK"


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name = self.path.split("/")[1]
        POSTS[name].append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        is_first = len(POSTS[name]) == 1
        if name.startswith("hangs") and is_first:
            return self.rfile.read()
        self.send_response(307 if name == "moved" else 503 if name == "flaky" and is_first else 200)
        self.send_header("Location", "/followed")
        self.end_headers()

    def log_message(self, *_):
        pass


class Site(Cluster):
    def __init__(self, *options):
        super().__init__()
        port = int(free_address().split(":")[1])
        Controller(Mailbox(), hostname="127.0.0.1", port=port, ready_timeout=60).start()
        self.web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=self.web.serve_forever, daemon=True).start()
        (self.directory / ".msmtprc").write_text(f"account default\nhost 127.0.0.1\nport {port}\nfrom reeve@lab.test\n")
        (self.directory / "sendmail").symlink_to(shutil.which("msmtp"))
        (self.directory / "sbatch").symlink_to(PROGRAMS / "reeve")
        self.environment["PATH"] = f"{self.directory}:{self.environment['PATH']}"
        self.options = ["--data", self.directory / "data", "--address", free_address(), "--cpus", "2", *options]
        self.export(self.up(*self.options))

    def webhook(self, name, *options):
        url = f"http://127.0.0.1:{self.web.server_port}/{name}/{SECRET}\n"
        self.reeve("channels", "set", name, "--webhook", "-", *options, input=url)

    def error(self, *words):
        ended = self.try_reeve(*words)
        assert ended.returncode != 0 and SECRET not in ended.stdout + ended.stderr
        return ended.stdout + ended.stderr

    def finish(self, job):
        """Waits for a job and all its messages."""
        self.try_reeve("wait", job)
        wait_for("the deliveries", lambda: "PENDING" not in str(Client().ListMessages(job_id=job)))

    def submit(self, *words):
        job = self.reeve("submit", "--quiet", *words).strip()
        self.finish(job)
        return job


@pytest.fixture(scope="module")
def bare_site():
    return Site("--masters", "2")


@pytest.fixture
def site(bare_site):
    Client().SetChannel(name="mail", mail_domains=["lab.test", "other.test"])
    MAILS.clear()
    yield bare_site
    for channel in bare_site.json("channels"):
        bare_site.reeve("channels", "remove", channel["name"])


def test_without_a_channel_only_the_options_of_slurm_pass(bare_site):
    assert "reeve channels set" in bare_site.error("submit", "--notify", "failed", "--", "true")
    ended = bare_site.run("sbatch", "--wait", "--mail-type=END", "--wrap", "true")
    assert ended.returncode == 0 and "--mail-type is ignored" in ended.stderr
    assert not Client().ListMessages()


def test_a_job_sends_one_message_for_each_event_and_output_only_to_its_owner(site):
    site.webhook("ops", "--subscribe", "failed")
    name = "größe ``` <!channel> @all [a](http://evil.test) =?utf-8?Q?=0A?="
    job = site.submit("--name", name, "--array", "1-9", "--notify", "started,failed,ended", "--", *FAIL)
    assert [mail["Subject"] for _, mail in MAILS] == [f"Job {job} ({name}) {word}" for word in ("started", "failed")]
    to, mail = MAILS[1]
    assert mail["Date"].datetime and not mail.defects
    assert to == [f"{Client().GetCaller()['user']}@lab.test"] and mail["Message-ID"] != MAILS[0][1]["Message-ID"]
    assert re.search(rf"9 tasks of .*private output.*http://\S+/jobs/{job}\b", mail.get_content(), re.S)
    site.submit("--notify", "failed", "--notify-channel", "ops", "--", *FAIL)
    site.submit("--notify", "failed", "--", "true")
    site.submit("--notify", "failed", "--notify-to", f"{to[0]},team", "--", *FAIL)
    assert [to for to, _ in MAILS[2:]] == [[to[0], "team@lab.test"]] and len(POSTS["ops"]) == 3
    for text in [MAILS[2][1].get_content(), *(post["text"] for post in POSTS["ops"])]:
        assert "exit code 3" in text and not re.search("private|<!|@all|http://evil| ```", text)
    other = Client().login("eve", "USER")
    assert not other.ListMessages() and not other.ListMessages(job_id=job)


def test_job_files_and_scripts_request_mail(site):
    (site.directory / "job.yaml").write_text("notify: {events: [ended], recipients: a}\ntasks: [{command: 'true'}]")
    (site.directory / "job.sh").write_text("#!/bin/sh\n#SBATCH --mail-type=end\n#SBATCH --mail-type=FAIL --mail-user=b\n")
    site.submit("-f", "job.yaml")
    site.submit("job.sh")
    site.finish(site.output("sbatch", "--parsable", "--mail-user=c@OTHER.test", "job.sh").strip())
    assert [to for to, _ in MAILS] == [["a@lab.test"], ["b@lab.test"], ["c@other.test"]]


def test_bad_input_is_rejected(site):
    api, tasks = Client(), [{"command": ["true"]}]
    for text in "a@evil.test", "a@xlab.test", "a@lab.test\nBcc: b", "a%evil.test", "-oQ", "|sh", "a@b@lab.test", "a,b", "":
        spec = {"tasks": tasks, "notify": {"events": ["MESSAGE_EVENT_ENDED"], "recipients": [text]}}
        assert api.failure("CreateJob", spec=spec)[1:] == ("invalid", "spec.notify.recipients"), text
    for url in "file:///etc/passwd", "http://", "http://a b/", "http://user:word@host/":
        assert api.failure("SetChannel", name="x", webhook_url=url)[1:] == ("invalid", "webhook_url")
    assert "invalid event" in site.error("submit", "--notify", "node-lost", "--", "true")
    assert "channel" in site.error("submit", "--notify", "ended", "--notify-channel", "http://a", "--", "true")
    assert "name" in site.error("submit", "--notify", "ended", "--name", "a\r\nBcc: b", "--", "true")


def test_failed_deliveries_are_retried_or_shown(site):
    site.webhook("flaky", "--rate-limit", "1")
    site.webhook("moved", "--subscribe", "failed", "--page-url", "https://lab.test")
    changed = site.json("channels", "set", "moved", "--subscribe", "none", "--rate-limit", "9")
    assert [changed[key] for key in ("subscriptions", "rateLimit", "pageUrl")] == [[], 9, "https://lab.test"]
    jobs = [site.submit("--notify", "ended", "--notify-channel", name, "--", "true") for name in ("flaky", "flaky", "moved")]
    for job, text in zip(jobs, ["flaky: sent", "delivery failed: .* rate limit", "delivery failed: .* 307"]):
        assert re.search(text, site.reeve("show", job))
    assert "redirects aren't followed" in site.error("channels", "test", "moved")
    assert POSTS["flaky"] == [POSTS["flaky"][0]] * 2 and not POSTS["followed"]
    assert not site.run("grep", "-rlF", "--devices=skip", SECRET, ".").stdout


def test_a_hanging_delivery_blocks_nothing_and_outlasts_its_leader_and_its_job(site):
    site.webhook("hangs", "--subscribe", "new-leader")
    site.reeve("run", "--id", "gone", "--notify", "ended", "--notify-channel", "hangs", "--", "true")
    wait_for("the first try", lambda: POSTS["hangs"])
    assert "sent" in site.reeve("channels", "test", "mail")
    site.reeve("delete", "--forget", "gone")
    os.kill(int(Client().ListMasters()["masters"][0]["pid"]), signal.SIGKILL)
    wait_for("the messages of the next leader", lambda: {post["event"] for post in POSTS["hangs"][1:]} == {"ended", "new-leader"})
    assert len({post["id"] for post in POSTS["hangs"]}) == 2


@pytest.mark.long
def test_nodes_share_a_message_and_a_webhook_outlasts_the_token():
    site = Site("--nodes", "3")
    site.webhook("hangs-once")
    assert "the webhook didn't answer within 10s" in site.error("channels", "test", "hangs-once")
    site.webhook("nodes", "--subscribe", "node-lost,node-drained")
    site.reeve("nodes", "drain", "node-0", "node-1", "--reason", "new fans")
    assert re.search("2 nodes drained\n.*new fans", wait_for("the drain", lambda: POSTS["nodes"])[0]["text"])
    agents = [each.pid for each in processes() if each.parent == site.server.pid and each.words[1:2] == ["agent"]]
    for pid in agents:
        os.kill(pid, signal.SIGSTOP)
    assert "3 nodes lost" in wait_for("the loss", lambda: POSTS["nodes"][1:])[0]["text"]
    for pid in agents:
        os.kill(pid, signal.SIGCONT)
    site.stop()
    site.reeve("token", "replace", "--yes", "--data", site.directory / "data")
    site.export(site.up(*site.options))
    site.reeve("channels", "test", "nodes")
