"""A client of the public API that knows only what server reflection tells it. Messages are dictionaries."""
import functools
import json
import os
import queue
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlencode

import grpc
from google.protobuf import descriptor_pool, json_format, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase
from support import PATIENCE_SECONDS

# Stands for the token of the fixture `api_cluster`, which starts after the tests are imported.
OPERATOR = "operator"


def connect(token: str | None = OPERATOR, address: str | None = None) -> grpc.Channel:
    token = os.environ["API_TOKEN"] if token == OPERATOR else token
    credentials = grpc.ssl_channel_credentials(Path(os.environ["API_CA_FILE"]).read_bytes())
    if token:
        credentials = grpc.composite_channel_credentials(credentials, grpc.access_token_call_credentials(token))
    options = [("grpc.ssl_target_name_override", "reeve"), ("grpc.use_local_subchannel_pool", 1)]
    return grpc.secure_channel(address or os.environ["API_ADDRESS"], credentials, options)


@functools.cache
def methods() -> dict:
    """The descriptors of all public methods, by names such as `GetJob`."""
    database = ProtoReflectionDescriptorDatabase(connect())
    pool = descriptor_pool.DescriptorPool(database)
    services = [pool.FindServiceByName(name) for name in database.get_services() if name.startswith("reeve.")]
    found = [method for service in services for method in service.methods]
    assert len({method.name for method in found}) == len(found), "two methods have the same name"
    return {method.name: method for method in found}


def reason(error: grpc.RpcError) -> tuple[str, str, str]:
    """The name of the gRPC code, Reeve's code and the field."""
    trailers = dict(error.trailing_metadata() or ())
    return error.code().name, trailers.get("reeve-code", ""), trailers.get("reeve-field", "")


def http_rule(method):
    """The method's option `http`. None: the method has none."""
    option = method.containing_service.file.pool.FindExtensionByName("reeve.api.v1.http")
    options = message_factory.GetMessageClass(option.containing_type)
    message_factory.GetMessageClass(option.message_type)
    rule = options.FromString(method.GetOptions().SerializeToString()).Extensions[option]
    return rule if rule.WhichOneof("pattern") else None


def request_http(rule, fields: dict, token: str | None, headers=()) -> tuple[int, str]:
    """Returns the status and the error code."""
    verb = rule.WhichOneof("pattern")
    template = getattr(rule, verb)
    rest = {name: value for name, value in fields.items() if f"{{{name}}}" not in template}
    path = template.format(**fields) + (f"?{urlencode(rest, doseq=True)}" if rest and not rule.body else "")
    body = json.dumps(rest) if rule.body else None
    connection = HTTPConnection(os.environ["API_URL"].removeprefix("http://"), timeout=PATIENCE_SECONDS)
    try:
        login = {"Authorization": f"Bearer {token}"} if token else {}
        connection.request(verb.upper(), path, body, login | dict(headers))
        response = connection.getresponse()
        return response.status, "" if response.status == 200 else json.load(response)["code"]
    finally:
        connection.close()


class Client:
    """`client.GetNode(node="a")` returns the first response. Fields with default values are left out."""

    def __init__(self, token: str | None = OPERATOR, address: str | None = None):
        self.token = token
        self.metadata = []
        self.channel = connect(token, address)

    def stream(self, name: str, requests):
        method = methods()[name]
        request, response = (message_factory.GetMessageClass(each) for each in (method.input_type, method.output_type))
        return self.channel.stream_stream(
            f"/{method.containing_service.full_name}/{name}",
            lambda fields: json_format.ParseDict(fields, request()).SerializeToString(),
            lambda data: json_format.MessageToDict(response.FromString(data), preserving_proto_field_name=True),
        )(iter(requests), timeout=PATIENCE_SECONDS, metadata=self.metadata)

    def call(self, name: str, /, **fields) -> dict:
        responses = self.stream(name, [fields])
        # A session is read to its end, because a heartbeat can come before its error.
        if not methods()[name].server_streaming or methods()[name].client_streaming:
            return list(responses)[0]
        try:
            return next(responses)
        finally:
            responses.cancel()

    def __getattr__(self, name: str):
        return functools.partial(self.call, name)

    def failure(self, name: str, /, **fields) -> tuple[str, str, str]:
        try:
            response = self.call(name, **fields)
        except grpc.RpcError as error:
            return reason(error)
        raise AssertionError(f"{name} accepted {fields} and returned {response}")

    def login(self, user: str, level: str) -> "Client":
        return Client(self.CreateToken(user=user, access_level=f"ACCESS_LEVEL_{level}")["secret"])


class Session:
    """A framework's session. It answers heartbeats while it waits for an event."""

    def __init__(self, client: Client, **subscription):
        self.requests = queue.SimpleQueue()
        self.responses = client.stream("OpenSession", iter(self.requests.get, None))
        self.unread = []
        self.serial = 0
        self.send(subscribe=subscription)

    def send(self, **request):
        self.requests.put(request)

    def next(self, kind: str) -> dict:
        """Returns the oldest unread event of a kind."""
        while not (found := [event for event in self.unread if kind in event]):
            event = next(self.responses)
            if "heartbeat" in event:
                self.send(heartbeat={})
            self.unread.append(event)
        self.unread.remove(found[0])
        return found[0][kind]

    def ask(self, **request) -> dict:
        """Sends a request, and returns its reply without the serial."""
        self.serial += 1
        self.send(serial=self.serial, **request)
        reply = self.next("reply")
        assert reply.pop("serial", None) == str(self.serial), reply
        return reply

    def update(self, task_id: str, state: str | None) -> dict:
        """Reads updates until a task has a state."""
        while True:
            for update in self.next("updates")["updates"]:
                if update["task_id"] == task_id and update.get("state") == (state and f"TASK_STATE_{state}"):
                    return update

    def end(self) -> tuple[str, str, str]:
        """Waits until the master ends the session with an error."""
        try:
            self.next("nothing")
        except grpc.RpcError as error:
            return reason(error)
        finally:
            self.close()

    def close(self):
        self.requests.put(None)
        self.responses.cancel()
