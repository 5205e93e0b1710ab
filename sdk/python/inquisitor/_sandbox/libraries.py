"""Adapts well-known libraries to the sandbox, at the moment at which they are imported."""

import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType
from typing import Any

from .._errors import Unavailable
from . import numpy, rpds
from .http_socket import HttpSocket
from .serial_port import HostPort
from .stand_ins import StandIn, Unsupported, provide


def _serial(module: Any) -> None:
    port = type("Serial", (HostPort, sys.modules["serial.serialutil"].SerialBase), {})
    module.Serial = module.PosixPollSerial = module.VTIMESerial = port


def _list_ports(module: Any) -> None:
    module.comports = StandIn("list_ports.comports", "a plugin cannot search for serial ports; name the port in a parameter")


def _urllib3(module: Any) -> None:
    def connect(connection: Any) -> None:
        if connection.proxy or getattr(connection, "assert_fingerprint", None):
            raise Unsupported("the host makes the connections, without a proxy, and checks certificates itself")
        scheme = "https" if isinstance(connection, module.HTTPSConnection) else "http"
        host = f"[{connection.host}]" if ":" in connection.host else connection.host
        port = "" if connection.port == connection.default_port else f":{connection.port}"
        connection.sock, connection.is_verified = HttpSocket(f"{scheme}://{host}{port}"), True

    module.HTTPConnection.connect = module.HTTPSConnection.connect = connect


def _requests(module: Any) -> None:
    def cert_verify(_adapter: Any, _pool: Any, url: str, verify: Any, cert: Any) -> None:
        if url.lower().startswith("https") and (cert or not isinstance(verify, bool)):
            raise Unsupported("the host speaks TLS; give certificates in the manifest's `capabilities`, or with --trust")

    module.HTTPAdapter.cert_verify = cert_verify


class _VisaSocket:
    """Says when the device hangs up. pyvisa would go on reading, without a pause, until the sandbox ends it."""

    def __init__(self, connected: Any) -> None:
        self._socket = connected

    def __getattr__(self, name: str) -> Any:
        return getattr(self._socket, name)

    def recv(self, size: int) -> bytes:
        received: bytes = self._socket.recv(size)
        if not received:
            raise Unavailable("the device closed the connection in the middle of an answer")
        return received


def _visa_sockets(module: Any) -> None:
    def connect(session: Any, plain: Any = module.TCPIPSocketSession._connect) -> Any:
        status = plain(session)
        session.interface = _VisaSocket(session.interface)
        return status

    module.TCPIPSocketSession._connect = connect


def _visa(module: Any) -> None:
    """pyvisa-py is the only backend that can run here."""
    module._get_default_wrapper = lambda: "py"


def _modbus(module: Any) -> None:
    """A blocking client would run an event loop in a thread. With this flag, it uses a plain socket."""
    module.ModbusTcpClient._run_async = module.ModbusUdpClient._run_async = False


def _qcodes_paths(module: Any) -> None:
    """QCoDeS would create a folder for its user when a driver is imported. A sandbox has no home."""
    module.get_qcodes_user_path = lambda *parts: "/".join(["/.qcodes", *parts])


REPLACED: dict[str, Callable[[Any], None]] = {"serial.serialposix": _serial, "serial.tools.list_ports_posix": _list_ports}
ADAPTED = REPLACED | {
    "urllib3.connection": _urllib3,
    "requests.adapters": _requests,
    "pymodbus.client": _modbus,
    "pyvisa.highlevel": _visa,
    "pyvisa_py.tcpip": _visa_sockets,
    "qcodes.utils.path_helpers": _qcodes_paths,
}


class _Loader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        if self.name not in REPLACED:
            super().exec_module(module)
        ADAPTED[self.name](module)


class _Finder:
    def find_spec(self, name: str, path: Sequence[str] | None, _target: ModuleType | None = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path) if name in ADAPTED else None
        if spec and spec.origin:
            spec.loader = _Loader(name, spec.origin)
        return spec


def install() -> None:
    """Call this before the libraries are imported."""
    sys.meta_path.insert(0, _Finder())
    provide("numpy", numpy.members())
    provide("numpy.typing", {"NDArray": numpy.arrays.ndarray})
    provide("rpds", rpds.members())
