"""Tests the limits on connections that haven't logged in yet."""
import contextlib
import os
import resource
import socket
import ssl

import pytest
from support import PATIENCE_SECONDS

pytestmark = pytest.mark.api

UP_OPTIONS = ["--nodes", "1"]
CLIENTS = 400


@pytest.mark.skipif(resource.getrlimit(resource.RLIMIT_NOFILE)[1] < 40 * CLIENTS, reason="needs a higher limit of open files")
def test_simultaneous_handshakes_all_succeed_and_strangers_stay_limited(api_cluster):
    context = ssl.create_default_context(cafile=os.environ["API_CA_FILE"])
    context.set_alpn_protocols(["h2"])
    address = os.environ["API_ADDRESS"].split(":")
    with contextlib.ExitStack() as stack:
        waiting = [stack.enter_context(socket.create_connection(address, PATIENCE_SECONDS)) for _ in range(CLIENTS)]
        # The master accepts connections in their order, so it has all of them after this call.
        api_cluster.reeve("nodes")
        strangers = [stack.enter_context(context.wrap_socket(plain, server_hostname="reeve")) for plain in waiting]
        with contextlib.suppress(ConnectionResetError, ssl.SSLEOFError):
            while strangers[0].recv(4096):
                pass
        assert strangers[-1].recv(1)
