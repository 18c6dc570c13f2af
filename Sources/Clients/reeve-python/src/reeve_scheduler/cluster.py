"""The masters of a cluster, and the credentials for them."""

import os
import stat
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from .configuration import configured_variables
from .errors import ReeveError
from .login import Login, certificate, is_login, is_token

SERVICE_SOCKET = Path("/run/reeve/login.sock")
_LOCAL = "local"


@dataclass(frozen=True, slots=True)
class Cluster:
    """The masters' addresses, `HOST:PORT`, and the token that every call carries.

    `authority` is the text of the cluster's `ca.pem`. Connections use TLS, and trust only this certificate.
    If `login_socket` is set, each connection gets a new token from it.
    Clients learn further masters from the leader. If `directory` is set, they store them there.
    """

    addresses: Sequence[str]
    token: str = field(repr=False)
    authority: str = field(repr=False)
    login_socket: Path | None = None
    directory: Path | None = field(default=None, compare=False)

    def __post_init__(self) -> None:
        # Otherwise gRPC might trust the authorities of the system.
        if not certificate(self.authority):
            raise ReeveError("invalid", "no certificate found", "authority", "pass the text of the cluster's ca.pem")

    @classmethod
    def find(cls, environment: Mapping[str, str] = os.environ, *, name: str | None = None) -> "Cluster":
        """Finds the cluster as the command line does. The first of these sources is used:

        1. `REEVE_TOKEN_FILE`: a login, or the cluster's `token` with `ca.pem` next to it.
        2. `REEVE_CLUSTER`: a name from `reeve clusters`. The name `local` only skips step 4.
        3. Inside a task: the agent, at `REEVE_LOGIN_SOCKET`.
        4. Without `REEVE_DATA`: the default of `reeve clusters`.
        5. Without `REEVE_DATA`, and if the data directory has no `address`: the service on this machine.
        6. The data directory: its `token` if you can read it, else its `login.sock`.

        `REEVE_ADDRESS` always replaces the addresses. An empty variable counts as unset.
        `name` works like `--cluster`: it takes precedence over these variables.

        Raises `ReeveError`: `unavailable` if no cluster is found, `denied` if the credentials are unusable,
        `not-found` for an unknown name.
        """
        if name is not None:
            environment = {**environment, "REEVE_CLUSTER": name, "REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": ""}
            if name != _LOCAL:
                return _from_name(name, environment)
        if named := environment.get("REEVE_TOKEN_FILE"):
            return _from_file(Path(named), environment)
        if (name := environment.get("REEVE_CLUSTER")) and name != _LOCAL:
            return _from_name(name, environment)
        if named := environment.get("REEVE_LOGIN_SOCKET"):
            return _from_socket(Path(named), environment)
        data = _data_directory(environment)
        if not environment.get("REEVE_DATA"):
            installed = _installed_login(environment)
            if name != _LOCAL and os.path.exists(installed):
                return _from_file(installed, environment)
            # If the default is a cluster of `config.yaml`, the link has only its name.
            if name != _LOCAL and os.path.islink(installed):
                return _from_name(installed.readlink().name, environment)
            if not os.path.exists(data / "address") and os.path.exists(SERVICE_SOCKET):
                return _from_socket(SERVICE_SOCKET, environment)
        if not os.access(data / "token", os.R_OK, effective_ids=True):
            if os.path.exists(data / "login.sock"):
                return _from_socket(data / "login.sock", environment)
            # Check the address first, because "no cluster found" is a more useful error than a missing token.
            _addresses(environment)
        return _from_file(data / "token", environment)


def _from_socket(path: Path, environment: Mapping[str, str]) -> Cluster:
    login = Login.ask(path)
    return Cluster(_addresses(environment, login), login.token, login.authority, path.absolute())


def _from_file(path: Path, environment: Mapping[str, str]) -> Cluster:
    try:
        mode, text = stat.S_IMODE(path.stat().st_mode), path.read_text(errors="replace").strip()
    except OSError as error:
        raise ReeveError(
            "denied",
            f'cannot read the token file "{path}" ({error.strerror})',
            "token",
            "set REEVE_TOKEN_FILE to a login from `reeve token create`, or to `token` in the cluster's data directory",
        ) from None
    # The content is checked before the mode, so that no error advises to change the mode of /dev/null.
    if not is_login(text) and not is_token(text):
        raise ReeveError("denied", f'the token file "{path}" holds no token', "token")
    if mode & 0o077:
        raise ReeveError("denied", f'other users can read the token file "{path}"', "token", f"run `chmod 600 {path}`")
    directory = _installed_login(environment).parent
    if not is_login(text):
        return Cluster(
            _addresses(environment), text, _read_authority(path.resolve().with_name("ca.pem")), directory=directory
        )
    login = Login.parse(text, path)
    return Cluster(_addresses(environment, login), login.token, login.authority, directory=directory)


def _addresses(environment: Mapping[str, str], login: Login | None = None) -> list[str]:
    if text := environment.get("REEVE_ADDRESS"):
        return parse_addresses(text, "REEVE_ADDRESS")
    if login:
        return parse_addresses(login.addresses, "addresses of the login")
    path = _data_directory(environment) / "address"
    return parse_addresses(_read_address(path), str(path))


def _installed_login(environment: Mapping[str, str]) -> Path:
    return Path(environment.get("XDG_CONFIG_HOME") or f"{environment.get('HOME', '')}/.config", "reeve/login")


def _from_name(name: str, environment: Mapping[str, str]) -> Cluster:
    directory = _installed_login(environment).parent
    if "/" not in name and not name.startswith(".") and os.path.isfile(path := directory / "clusters" / name):
        return _from_file(path, environment)
    variables = configured_variables(name, directory / "config.yaml", environment.get("HOME", ""))
    if variables is None:
        raise ReeveError("not-found", f'cluster "{name}" not found', hint="list your clusters with `reeve clusters`")
    if address := environment.get("REEVE_ADDRESS"):
        variables["REEVE_ADDRESS"] = address
    try:
        return replace(Cluster.find(variables), directory=directory)
    except ReeveError as error:
        # The file takes the place of the variables.
        if "REEVE_" not in error.hint:
            raise
        hint = f"start the cluster {name}, or correct it in ~/.config/reeve/config.yaml"
        raise ReeveError(error.code, error.message, error.field, hint) from None


def _data_directory(environment: Mapping[str, str]) -> Path:
    if data := environment.get("REEVE_DATA"):
        return Path(data)
    if state := environment.get("XDG_STATE_HOME"):
        return Path(state, "reeve")
    return Path(environment.get("HOME", ""), ".local/state/reeve")


def parse_addresses(text: str, source: str) -> list[str]:
    """Splits comma-separated addresses. Raises `ReeveError` with the field `source`."""
    addresses = [part.strip() for part in text.split(",") if part.strip()]
    if not addresses:
        raise ReeveError("invalid", "no address found", source, "use HOST:PORT, or a comma-separated list")
    for address in addresses:
        host, _, port = address.rpartition(":")
        if not host or not port.isdecimal() or int(port) > 65_535:
            raise ReeveError("invalid", f'invalid address "{address}"', source, "use HOST:PORT, such as 127.0.0.1:7070")
    return addresses


def _read_address(path: Path) -> str:
    try:
        return path.read_text()
    except OSError:
        raise ReeveError(
            "unavailable",
            f'no cluster found: "{path}" doesn\'t exist',
            hint="start a cluster with `reeve up`, connect to one with `reeve login`, or set REEVE_ADDRESS",
        ) from None


def _read_authority(path: Path) -> str:
    try:
        if authority := certificate(path.read_text(errors="replace")):
            return authority
        problem = "it holds no complete certificate"
    except OSError as error:
        problem = error.strerror or str(error)
    raise ReeveError(
        "denied",
        f'cannot read the cluster\'s certificate "{path}" ({problem})',
        hint="copy `ca.pem` from the data directory of a master, or use a login from `reeve token create`",
    )
