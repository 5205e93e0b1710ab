"""pyserial's port on the named serial ports of the host, which a component reaches like TCP servers."""

import functools
import logging
import select
import socket
import sys
import time
from typing import Any, NoReturn

CHUNK = 4096
DEFAULT_SETTINGS = "9600,8N1"


def _error(message: str) -> Any:
    return sys.modules["serial.serialutil"].SerialException(message)


@functools.cache
def _note_once(name: str, settings: str) -> None:
    logging.getLogger("serial").info("the driver asks for %s; check that the host has these settings for `%s`", settings, name)


class HostPort:
    """Comes before `serial.SerialBase`, which has the settings and the functions for lines."""

    port: str | None
    timeout: float | None
    write_timeout: float | None
    inter_byte_timeout: float | None
    baudrate: int
    bytesize: int
    parity: str
    stopbits: float
    is_open = False

    @property
    def _name(self) -> str:
        """`/dev/ttyUSB0` means the port `ttyusb0`, and `COM3` means `com3`, so a driver with a fixed path needs no change."""
        return (self.port or "").replace("\\", "/").rpartition("/")[2].lower()

    def open(self) -> None:
        if self.is_open or not self.port:
            raise _error("the port is open already" if self.is_open else "no port is named")
        try:
            self._socket = socket.create_connection((self._name, 1))
        except OSError as error:
            raise _error(f"cannot open the serial port `{self._name}`: {error}") from None
        self._unread, self.is_open = bytearray(), True

    def close(self) -> None:
        if self.is_open:
            self.is_open = False
            self._socket.close()

    def _line(self) -> socket.socket:
        if not self.is_open:
            raise sys.modules["serial.serialutil"].PortNotOpenError()
        if (settings := f"{self.baudrate},{self.bytesize}{self.parity}{self.stopbits}") != DEFAULT_SETTINGS:
            _note_once(self._name, settings)
        return self._socket

    def _receive(self, wait: float | None) -> bool:
        if not select.select([self._line()], [], [], wait)[0]:
            return False
        try:
            received = self._socket.recv(CHUNK)
        except OSError:
            received = b""
        if not received:
            raise _error(f"the serial port `{self._name}` is disconnected")
        self._unread += received
        return True

    @property
    def in_waiting(self) -> int:
        self._receive(0)
        return len(self._unread)

    def read(self, size: int = 1) -> bytes:
        self._line()
        began = time.monotonic()
        while len(self._unread) < size:
            waits = [] if self.timeout is None else [max(0.0, began + self.timeout - time.monotonic())]
            waits += [self.inter_byte_timeout] if self.inter_byte_timeout and self._unread else []
            if not self._receive(min(waits, default=None)):
                break
        taken = bytes(self._unread[:size])
        del self._unread[:size]
        return taken

    def write(self, data: Any) -> int:
        data = sys.modules["serial.serialutil"].to_bytes(data)
        self._line().settimeout(self.write_timeout or None)
        self._socket.sendall(data)
        return len(data)

    def reset_input_buffer(self) -> None:
        while self._receive(0):
            pass
        self._unread.clear()

    def flush(self) -> None:
        """`write` has passed all bytes to the host."""

    reset_output_buffer = flush

    def _reconfigure_port(self, force_update: bool = False) -> None:
        """Timeouts are read at each call, and the host owns the settings of the line."""

    def _no_control_lines(self) -> NoReturn:
        raise _error("a plugin cannot use the control lines of a serial port, or send a break")

    _update_rts_state = _update_dtr_state = _update_break_state = _no_control_lines
    cts = dsr = ri = cd = property(_no_control_lines)
