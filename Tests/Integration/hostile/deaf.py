"""Clients that send requests, and never read the answers."""

import contextlib
import itertools
import os
import socket
import ssl
import struct

from api.reflected import methods
from google.protobuf import json_format, message_factory
from support import PATIENCE_SECONDS

DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
END_STREAM, END_HEADERS, INITIAL_WINDOW = 1, 4, 4


def open_socket(address):
    host, port = address.removeprefix("http://").split(":")
    return socket.create_connection((host, int(port)), PATIENCE_SECONDS)


def is_closed(line):
    return line.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) != b"\x01"


def encode(name, fields):
    data = json_format.ParseDict(fields, message_factory.GetMessageClass(methods()[name].input_type)()).SerializeToString()
    return struct.pack(">BI", 0, len(data)) + data


class DeafClient:
    """A gRPC client that never reads. With a large window, the master's socket blocks instead of its streams."""

    def __init__(self, token, window=0):
        tls = ssl.create_default_context(cafile=os.environ["API_CA_FILE"])
        tls.set_alpn_protocols(["h2"])
        self.line = tls.wrap_socket(open_socket(os.environ["API_ADDRESS"]), server_hostname="reeve")
        self.token, self.streams = token, itertools.count(1, 2)
        self.line.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW, window))
        self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))

    def send(self, kind, flags, stream, payload):
        self.line.sendall(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def call(self, name, fields):
        stream, path = next(self.streams), f"/{methods()[name].containing_service.full_name}/{name}"
        headers = {":method": "POST", ":scheme": "https", ":path": path, ":authority": "reeve", "te": "trailers"}
        headers |= {"content-type": "application/grpc", "authorization": f"Bearer {self.token}"}
        block = b"".join(b"\0%c%s%c%s" % (len(key), key.encode(), len(text), text.encode()) for key, text in headers.items())
        self.send(HEADERS, END_HEADERS, stream, block)
        self.send(DATA, END_STREAM, stream, encode(name, fields))

    def is_closed(self):
        """The end of the connection waits behind the unread bytes, so only a write finds it."""
        with contextlib.suppress(OSError):
            self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1))
        return is_closed(self.line)


def leave_unread(clients, name, fields, calls=90):
    """By default, it makes nearly as many calls as each connection allows."""
    for client in clients * calls:
        with contextlib.suppress(OSError):
            client.call(name, fields)
