"""The exceptions of this package."""

import re
from concurrent.futures.process import BrokenProcessPool

import grpc
from google.rpc import error_details_pb2
from grpc_status import rpc_status

# The codes for a status that carries none of Reeve's. The manual has the same table.
_CODES = {
    grpc.StatusCode.UNAUTHENTICATED: "denied",
    grpc.StatusCode.PERMISSION_DENIED: "denied",
    grpc.StatusCode.NOT_FOUND: "not-found",
    grpc.StatusCode.INVALID_ARGUMENT: "invalid",
    grpc.StatusCode.OUT_OF_RANGE: "invalid",
    grpc.StatusCode.ALREADY_EXISTS: "conflict",
    grpc.StatusCode.FAILED_PRECONDITION: "conflict",
    grpc.StatusCode.ABORTED: "conflict",
    grpc.StatusCode.UNIMPLEMENTED: "conflict",
    grpc.StatusCode.RESOURCE_EXHAUSTED: "too-large",
}
# gRPC has no status for a failed TLS handshake. Its text differs between versions.
_FAILED_HANDSHAKE = re.compile(
    "(ssl|tls) handshake failed|is not in peer certificate|hostname verification", re.IGNORECASE
)
# The master's hints name options of `reeve submit`. Other options are for operators, who have only the command line.
_SETTINGS = {
    "--allow-pending": "allow_pending=True",
    "--constraint": "constraints",
    "--id": "id",
    "--nodes": "nodes",
    "--notify": "notify",
    "--open": "open=True",
    "--output": "outputs",
    "--overlap": "overlap",
    "--param": "params",
    "--rerun": "rerun",
    "--resume": "resume",
    "--same-rack": "same_rack",
    "--time": "time_limit",
}
# A whole command stays as it is. An option with a key as its alternative is left out.
_OPTION = re.compile(r'`[^`]*`|--[a-z-]+( or (?="))?')


class ReeveError(Exception):
    """A rejected request, or a cluster that can't be reached.

    Attributes:
        code: The kind of error, such as `invalid`, `not-found`, `conflict`, `denied` or `unavailable`.
        message: The problem, with the value that caused it.
        field: The path of that value, such as `tasks[4].memory`. Empty: the whole request.
        hint: The next step. Empty: none.
    """

    def __init__(self, code: str, message: str, field: str = "", hint: str = "") -> None:
        super().__init__(code, message, field, hint)
        self.code = code
        self.message = message
        self.field = field
        self.hint = hint

    def __str__(self) -> str:
        problem = f"{self.field}: {self.message}" if self.field else self.message
        return f"{problem}\nhint: {self.hint}" if self.hint else problem


class SessionEnded(ReeveError):
    """The master has ended a framework's session. Reconnecting wouldn't help."""


class FrameworkGone(SessionEnded):
    """The framework was removed, or a newer session has taken its ID."""


class WorkerLost(BrokenProcessPool):
    """A call has lost its worker `losses_max` times. The message names the last task and the cause of its end."""


def from_status(error: grpc.RpcError) -> ReeveError:
    """Converts the failure of a framework's stream. Returns a `SessionEnded` if a retry would fail, too."""
    return _kind(error.code())(*parse_status(error).args)


def parse_status(error: grpc.RpcError) -> ReeveError:
    """Converts the failure of a call."""
    assert isinstance(error, grpc.Call), "gRPC raises the failed call"
    code, field, hint = _CODES.get(error.code(), "unavailable"), "", ""
    info = error_details_pb2.ErrorInfo()
    try:
        status = rpc_status.from_call(error)
    except ValueError:
        # If the channel closes while the status arrives, the code and the details don't match.
        status = None
    for detail in status.details if status else ():
        if detail.Unpack(info) and info.domain == "reeve":
            code, field, hint = info.reason, info.metadata.get("field", ""), info.metadata.get("hint", "")
    message = error.details() or error.code().name
    # The master appends the hint for tools that show only the message.
    message = message.removesuffix(f"; {hint}")
    if error.code() is grpc.StatusCode.UNIMPLEMENTED and not status:
        hint = "use a version of this package that matches the cluster"
    if error.code() is grpc.StatusCode.UNAVAILABLE and not status:
        if _FAILED_HANDSHAKE.search(message):
            # This isn't final, because another program may have the port only while the master restarts.
            message = f"the server has no valid certificate of a master of this cluster ({message})"
            hint = "check that the address and the login belong to the same cluster, and that the clocks are right"
        else:
            message = f"cannot reach the master: {message}"
    return ReeveError(code, message, field, reword_hint(hint))


def reword_hint(hint: str) -> str:
    """Replaces the options in a hint of the master with the settings of this package."""

    def replace(option: re.Match[str]) -> str:
        if option[0] in _SETTINGS:
            return f"`{_SETTINGS[option[0]]}`"
        return "" if option[1] else option[0]

    return _OPTION.sub(replace, hint)


def _kind(status: grpc.StatusCode) -> type[ReeveError]:
    if status is grpc.StatusCode.ABORTED:
        return FrameworkGone
    # A master at one of its limits may have room later.
    is_final = status in _CODES and status is not grpc.StatusCode.RESOURCE_EXHAUSTED
    return SessionEnded if is_final else ReeveError
