"""Keeps imports off the network.

A component is a snapshot of Python after the imports. A socket from that time would be a stale handle in every call. So would
the handle of the network, which the C library keeps after the first lookup.
"""

import errno
import ipaddress
import socket
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

WHY = "there is no network while modules are imported; connect in `open(parameters)` or in `observe(step)`"

_is_offline = False


def _no_socket(*_: Any, **__: Any) -> None:
    raise OSError(errno.ENETDOWN, WHY)


def _no_name(*_: Any) -> None:
    raise socket.gaierror(socket.EAI_AGAIN, WHY)


def _address(host: str) -> str:
    """An address and `localhost` need no lookup (RFC 6761)."""
    try:
        return str(ipaddress.ip_address("127.0.0.1" if host == "localhost" else host))
    except ValueError:
        raise socket.gaierror(socket.EAI_AGAIN, WHY) from None


def _addresses(host: str, port: int | str | None, _family: int = 0, kind: int = 0, protocol: int = 0, *_: Any) -> list[Any]:
    address = _address(host)
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    return [(family, kind or socket.SOCK_STREAM, protocol, "", (address, int(port or 0)))]


def _guard(owner: object, name: str, offline: Callable[..., Any]) -> None:
    if online := getattr(owner, name, None):
        setattr(owner, name, lambda *given, **named: (offline if _is_offline else online)(*given, **named))


def install() -> None:
    """The guards stay, because a module may keep a function under a name of its own."""
    _guard(socket.socket, "__init__", _no_socket)
    _guard(sys.modules["_socket"], "getaddrinfo", _addresses)
    _guard(socket, "gethostbyname", _address)
    for name in ("gethostbyname_ex", "gethostbyaddr", "getnameinfo"):
        _guard(socket, name, _no_name)
    _guard(sys.modules["wasi_http"], "exchange", _no_socket)


@contextmanager
def importing() -> Iterator[None]:
    """Within this, the network is down."""
    global _is_offline
    _is_offline = True
    try:
        yield
    finally:
        _is_offline = False
