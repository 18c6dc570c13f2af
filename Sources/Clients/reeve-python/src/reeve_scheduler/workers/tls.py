"""Mutual TLS within one group. All its processes share one key, and trust only its certificate."""

import ssl
import tempfile
from datetime import UTC, datetime


def new_credential() -> str:
    """Returns a new private key and its self-signed certificate as one PEM text. Pass it to workers as a secret."""
    # Workers only call `context`, and this import would delay their start.
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name.from_rfc4514_string("CN=reeve-workers")
    # The key ends with its group. A period of validity would only fail on nodes with a wrong clock.
    first, last = datetime(1970, 1, 1, tzinfo=UTC), datetime(9999, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), first, last)
    certificate = builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    return (certificate + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())).decode()


def context(credential: str, *, is_server: bool) -> ssl.SSLContext:
    """Returns a context for TLS 1.3 that accepts only peers with the same credential."""
    result = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
    result.minimum_version = ssl.TLSVersion.TLSv1_3
    result.check_hostname = False
    result.verify_mode = ssl.CERT_REQUIRED
    # `ssl` reads keys only from files. Other users can't read this one.
    with tempfile.NamedTemporaryFile(buffering=0) as file:
        file.write(credential.encode())
        result.load_cert_chain(file.name)
        result.load_verify_locations(file.name)
    return result
