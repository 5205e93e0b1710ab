"""Stands in for `ssl`, which Python has not in a sandbox, for libraries that import it and can do without.

TLS is the host's: `inquisitor.http` and `urllib.request` speak HTTPS, and it encrypts sockets where the manifest says so.
"""

from typing import Any


class SSLError(OSError):
    """There is no TLS for sockets."""


class SSLContext:
    """Can be made, as libraries do while they are imported, and not used."""

    def __init__(self, *_: Any) -> None: ...

    def __getattr__(self, name: str) -> Any:
        raise SSLError(
            "the host speaks TLS here: connect a plain socket, and write `capabilities: { tcp: [{ to: \"host:port\", tls: true }] }`; "
            "HTTPS goes through `inquisitor.http` or `urllib.request`"
        )


create_default_context = _create_default_https_context = SSLContext
OPENSSL_VERSION = "OpenSSL is not here: the host speaks TLS"
OPENSSL_VERSION_INFO = (3, 0, 0, 0, 0)
"""Libraries refuse to be imported with a version that is older than the host's TLS."""


def __getattr__(name: str) -> Any:
    """The other errors and the constants."""
    if name.endswith("Error"):
        return SSLError
    if name.isupper():
        return 0
    raise AttributeError(name)
