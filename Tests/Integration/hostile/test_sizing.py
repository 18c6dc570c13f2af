"""Ten users reach their default limits at once."""

import os
import re
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from api.reflected import Client
from hostile.deaf import DeafClient, encode, leave_unread
from support import REPOSITORY, wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated, pytest.mark.long]

USERS = 10


def fill_store(client):
    """Submits held jobs up to --max-stored."""
    create = client.channel.unary_unary("/reeve.api.v1.JobService/CreateJob")
    wide = {"command": ["true"], "array": {"indices": "1-100000"}}
    client.CreateJob(job_id="wide", spec={"hold": True, "tasks": [wide]})
    fat = {"command": ["true", *["@" * 8 + "x" * 100_000] * 15]}
    request = encode("CreateJob", {"job_id": "fat-00", "spec": {"hold": True, "tasks": [fat]}})[5:]
    with pytest.raises(grpc.RpcError, match="--max-stored"):
        for number in range(100):
            # Equal commands could share their memory.
            create(request.replace(b"fat-00", b"fat-%02d" % number).replace(b"@" * 8, os.urandom(4).hex().encode()))


def test_users_at_their_limits_fit_into_the_recommended_memory(site):
    gibibytes = int(re.search(r"give it (\d+) GiB", (REPOSITORY / "Sources/Manual/operators/sizing.md").read_text())[1])
    tokens = [Client().CreateToken(user=f"user-{number}", access_level="ACCESS_LEVEL_USER")["secret"] for number in range(USERS)]
    with ThreadPoolExecutor(2) as threads:
        list(threads.map(fill_store, [Client(token) for token in tokens]))
    stored = site.master_mebibytes("VmHWM")
    with site.attack("ten-users"):
        groups = [[DeafClient(token) for _ in range(20)] for token in tokens]
        for clients in groups:
            leave_unread(clients[:4], "StreamTasks", {"job_id": "wide", "page_size": 10_000}, calls=1)
            # Each connection has a small part, so that the user stays near the limit when one is closed.
            leave_unread(clients, "GetJobSpec", {"job_id": "fat-00"}, calls=5)
        wait_for("the limit of each user", lambda: all(any(each.is_closed() for each in clients) for clients in groups), pause=0.1)
    peak = site.master_mebibytes("VmHWM")
    print(f"the master took {stored} MiB with the jobs, and {peak} MiB with the answers")
    # A snapshot at the same time would copy the jobs.
    assert peak + USERS * 64 < gibibytes << 10
