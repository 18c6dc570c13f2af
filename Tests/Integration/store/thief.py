"""Forges credentials from a leaked backup or token, and tries them. It shares no code with Reeve."""

import base64
import hmac
import re
import time

import grpc
import httpx

from support import PATIENCE_SECONDS, REPOSITORY


def internal_methods():
    for file in sorted((REPOSITORY / "proto/reeve/internal/v1").glob("*.proto")):
        for service, body in re.findall(r"^service (\w+) {(.*?)^}", file.read_text(), re.MULTILINE | re.DOTALL):
            yield from (f"/reeve.internal.v1.{service}/{name}" for name in re.findall(r"rpc (\w+)", body))


def pem(label, der):
    return f"-----BEGIN {label}-----\n{base64.encodebytes(der).decode()}-----END {label}-----\n".encode()


class Thief:
    """Trusts the current authority, so that only the cluster can reject a call."""

    def __init__(self, cluster, token, identity):
        self.cluster, self.token = cluster, token
        self.certificates = {f"forged {name}": self.forge_certificate(name) for name in ["master/master", "rack/rack", "node/n1"]}
        key, der = (base64.urlsafe_b64decode(re.search(f"\n{name}=(.*)", identity)[1] + "==") for name in ["key", "certificate"])
        self.certificates["joined node"] = pem("PRIVATE KEY", key), pem("CERTIFICATE", der)
        content = f"reeve1.0.operator.{int(time.time()) + 3600}.ZXZl"
        signature = hmac.digest(token.encode(), f"reeve user {content}".encode(), "sha256").hex()
        self.tokens = {"cluster": token, "forged operator": f"{content}.{signature}"}

    def forge_certificate(self, name):
        # HKDF gives a key on P-256, which is encoded as in SEC 1. The authority's key also serves as the key of the process.
        scalar = hmac.digest(hmac.digest(b"", self.token.encode(), "sha256"), b"reeve authority 0\x01", "sha256")
        key = pem("EC PRIVATE KEY", bytes.fromhex(f"30310201010420{scalar.hex()}a00a06082a8648ce3d030107"))
        (self.cluster.directory / "forged.key").write_bytes(key)
        options = ["-key", "forged.key", "-subj", "/CN=thief", "-addext", f"subjectAltName=URI:reeve://any/{name}/0"]
        return key, self.cluster.output("openssl", "req", "-new", "-x509", *options).encode()

    def accepted_methods(self, address, host, methods, certificate=(), token=None):
        """The methods that don't treat the caller as a stranger."""
        credentials = grpc.ssl_channel_credentials((self.cluster.directory / "a/ca.pem").read_bytes(), *certificate)
        metadata = [("authorization", f"Bearer {token}")] if token else []
        with grpc.secure_channel(address, credentials, [("grpc.ssl_target_name_override", host)]) as channel:
            for method in methods:
                code = channel.unary_unary(method).future(b"", PATIENCE_SECONDS, metadata, wait_for_ready=True).code()
                assert code not in (grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.UNAVAILABLE), (address, method)
                if code not in (grpc.StatusCode.UNAUTHENTICATED, grpc.StatusCode.UNIMPLEMENTED):
                    yield method

    def attempts(self, servers, page):
        """Whether each credential opens each server. `servers` has the TLS name for each address."""
        public = [f"/reeve.api.v1.ClusterService/{name}" for name in ["CreateToken", "CreateInvitation", "CreateLoginLink"]]
        results = {}
        for address, host in servers.items():
            for name, certificate in self.certificates.items():
                results[name, address] = any(self.accepted_methods(address, host, internal_methods(), certificate))
            for name, token in self.tokens.items() if host == "reeve" else []:
                results[name, address] = any(self.accepted_methods(address, host, public, token=token))
        with httpx.Client(base_url=page, timeout=PATIENCE_SECONDS) as http:
            for name, token in self.tokens.items():
                results[name, "HTTP"] = http.get("/v1/jobs", headers={"Authorization": f"Bearer {token}"}).status_code != 401
                results[name, "web login"] = http.post("/login", json={"token": token}).status_code != 401
        return results
