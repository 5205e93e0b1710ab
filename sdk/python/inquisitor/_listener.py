"""Reads all that a device has sent by itself, with the times at which it arrived."""

import re
import select
import socket
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta

from ._errors import Unavailable
from ._reading import EPOCH

ALL = 1_100_000
"""More bytes than a host keeps, so that one read gets all that has arrived."""
MAX_MESSAGE = 64 << 10
LINE = re.compile(rb"[\r\n]*[^\r\n]+[\r\n]")

arrivals: Callable[[], list[tuple[int, int]]] = list
"""The parts of the latest read: their lengths, and when they arrived. Only a component knows them, and sets this function."""


@dataclass(frozen=True, slots=True)
class Message:
    """A line or a frame that a device has sent."""

    data: bytes
    """Its bytes. A line has no ending."""
    time: datetime
    """When its last byte reached the host. Each message has a later time than the one before."""

    @property
    def text(self) -> str:
        return self.data.decode(errors="replace")


class Listener:
    """A connection to a device that sends by itself. Create it in `open`, and the host keeps what arrives between two rounds."""

    def __init__(self, address: str, timeout: float = 2.0) -> None:
        """`address` is `host:port` or the name of a serial port. `timeout` is in seconds."""
        host, _, port = (address if ":" in address else f"{address}:1").rpartition(":")
        self._socket = socket.create_connection((host.strip("[]"), int(port)), timeout)
        self._address = address
        self._timeout = timeout
        self._unread = b""
        # For each part of the unread bytes, where it ends and when it arrived.
        self._parts: deque[tuple[int, int]] = deque()
        self._latest = EPOCH
        self._end: str | None = None
        self._is_at_line_start = False
        # This read tells the host that the instrument listens.
        self._receive()

    def send(self, data: bytes) -> None:
        """Send all bytes, for example to start the stream."""
        self._socket.settimeout(self._timeout)
        self._socket.sendall(data)

    def close(self) -> None:
        self._socket.close()

    def lines(self) -> list[Message]:
        """As `messages`, for lines that CR or LF ends. Empty lines are skipped, and so is the first, which may lack its start."""
        lines = self.messages(lambda unread: line.end() if (line := LINE.match(unread)) else None)
        if lines and not self._is_at_line_start:
            self._is_at_line_start = True
            del lines[0]
            if not lines:
                return self.lines()
        return [Message(line.data.strip(b"\r\n"), line.time) for line in lines]

    def messages(self, length: Callable[[memoryview], int | None]) -> list[Message]:
        """All complete messages that have arrived. If there is none, wait for one. The list is empty if the timeout passes.

        `length` gets the unread bytes, which are at least one. It returns the length of the first message, once it can tell.
        """
        until = time.monotonic() + self._timeout
        while True:
            self._receive()
            if messages := self._split(length):
                return messages
            if self._end:
                raise Unavailable(self._end)
            if len(self._unread) > MAX_MESSAGE:
                raise ValueError(f"{self._address} sent more than {MAX_MESSAGE} bytes without a complete message")
            left = until - time.monotonic()
            if left <= 0:
                return []
            select.select([self._socket], [], [], left)

    def _receive(self) -> None:
        self._socket.setblocking(False)
        end = len(self._unread)
        try:
            self._unread += self._socket.recv(ALL)
            if len(self._unread) == end:
                self._end = f"{self._address} closed the connection"
        except BlockingIOError:
            pass
        except OSError as error:
            self._end = f"the connection to {self._address} was lost: {error}"
        for length, arrived in arrivals():
            end += length
            self._parts.append((end, arrived))
        if end < len(self._unread):
            self._parts.append((len(self._unread), time.time_ns()))

    def _split(self, length: Callable[[memoryview], int | None]) -> list[Message]:
        messages = []
        taken = 0
        while rest := memoryview(self._unread)[taken:]:
            count = length(rest)
            if count is None or not 0 < count <= len(rest):
                break
            taken += count
            while self._parts[0][0] < taken:
                self._parts.popleft()
            arrived = EPOCH + timedelta(microseconds=self._parts[0][1] // 1000)
            self._latest = max(arrived, self._latest + timedelta.resolution)
            messages.append(Message(bytes(rest[:count]), self._latest))
        self._unread = self._unread[taken:]
        self._parts = deque((end - taken, arrived) for end, arrived in self._parts)
        return messages
