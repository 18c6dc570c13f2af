"""Certificates like those of a cluster (ECDSA P-256), made by the program openssl."""

import functools
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

import grpc


class Identity(NamedTuple):
    key: str
    certificate: str


def authority() -> Identity:
    return _authority_of("own")


@functools.cache
def _authority_of(cluster: str) -> Identity:
    return _make(cluster, ["-addext", "basicConstraints=critical,CA:TRUE"])


@functools.cache
def server_credentials(cluster: str = "own", host: str = "reeve") -> grpc.ServerCredentials:
    options = ["-CA", "ca.pem", "-CAkey", "ca.key", "-addext", f"subjectAltName=DNS:{host}"]
    identity = _make("server", options, _authority_of(cluster))
    return grpc.ssl_server_credentials([(identity.key.encode(), identity.certificate.encode())])


def _make(name: str, options: list[str], issuer: Identity | None = None) -> Identity:
    command = "openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2"
    with tempfile.TemporaryDirectory() as directory:
        if issuer:
            Path(directory, "ca.key").write_text(issuer.key)
            Path(directory, "ca.pem").write_text(issuer.certificate)
        own = ["-subj", f"/CN={name}", "-keyout", "key", "-out", "pem"]
        subprocess.run([*command.split(), *own, *options], cwd=directory, check=True, capture_output=True)
        return Identity(Path(directory, "key").read_text(), Path(directory, "pem").read_text())
