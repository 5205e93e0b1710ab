"""Simulates three WebSockets that quote one share.

Once all three have a client, the feed `east` is one dollar off from second 1 to second 3, and the feed `west` repeats an
old quote from second 4 on.
"""

import base64
import hashlib
import json
import math
import os
import select
import socketserver
import sys
import time
from contextlib import suppress
from datetime import UTC, datetime

ADDRESS = ("127.0.0.1", int(os.environ.get("PORT", "15030")))
QUOTE_EVERY = 0.2
# From RFC 6455.
HANDSHAKE_SUFFIX = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
TEXT, CLOSE, PING, PONG = 1, 8, 9, 10

# When each feed got its first client.
opened: dict[str, float] = {}


def quote(feed: str) -> bytes:
    now = time.time()
    opened.setdefault(feed, now)
    began = max(opened.values()) if len(opened) == 3 else now
    if feed == "west":
        now = min(now, began + 4)
    price = 101.25 + 0.02 * math.sin(now / 5)
    if feed == "east" and 1 <= now - began < 3:
        price += 1
    return json.dumps({"time": datetime.fromtimestamp(now, UTC).isoformat(), "price": round(price, 2)}).encode()


class Feed(socketserver.StreamRequestHandler):
    """As much of a WebSocket server as the example needs: all its frames are shorter than 126 bytes."""

    rbufsize = 0

    def handle(self) -> None:
        with suppress(OSError, ValueError):
            feed = self.shake_hands()
            self.receive()
            while self.answer_pings():
                self.send(TEXT, quote(feed))

    def shake_hands(self) -> str:
        """Returns the name of the feed."""
        _, path, _ = self.rfile.readline().split()
        while line := self.rfile.readline().strip():
            name, key = line.split(b":", 1)
            if name.lower() == b"sec-websocket-key":
                accept = base64.b64encode(hashlib.sha1(key.strip() + HANDSHAKE_SUFFIX).digest())
        headers = b"Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: " + accept
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\n" + headers + b"\r\n\r\n")
        return path.decode().strip("/")

    def answer_pings(self) -> bool:
        """Waits until the next quote is due. Returns whether the client is still there."""
        if not select.select([self.connection], [], [], QUOTE_EVERY)[0]:
            return True
        kind, payload = self.receive()
        if kind == PING:
            self.send(PONG, payload)
        return kind != CLOSE

    def receive(self) -> tuple[int, bytes]:
        kind, length, *mask = self.rfile.read(6)
        masked = self.rfile.read(length & 0x7F)
        return kind & 0x0F, bytes(byte ^ mask[index % 4] for index, byte in enumerate(masked))

    def send(self, kind: int, payload: bytes) -> None:
        self.wfile.write(bytes([0x80 | kind, len(payload)]) + payload)


class Server(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        Server(ADDRESS, Feed).serve_forever()
