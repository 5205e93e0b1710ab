#!/usr/bin/env python3
"""Simulates the Modbus meters in meters.csv until Ctrl-C. The first uses 100 W, the second 200 W, and so on."""

import csv
import pathlib
import socketserver
import struct
import sys
import threading
import time

BEGAN = time.monotonic()


class Meter(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True

    def __init__(self, address: str, watts: int) -> None:
        host, port = address.split(":")
        super().__init__((host, int(port)), Connection)
        self.watts = watts

    def registers(self) -> bytes:
        """Returns the energy in Wh and the power in W, in two registers each."""
        hours = (time.monotonic() - BEGAN) / 3600
        return struct.pack(">II", 1_000_000 + int(self.watts * hours), self.watts)


class Connection(socketserver.StreamRequestHandler):
    server: Meter

    def handle(self) -> None:
        while len(request := self.rfile.read(12)) == 12:
            transaction, _, _, unit, function, first, count = struct.unpack(">HHHBBHH", request)
            data = self.server.registers()[2 * first : 2 * (first + count)]
            self.wfile.write(struct.pack(">HHHBBB", transaction, 0, 3 + len(data), unit, function, len(data)) + data)


if __name__ == "__main__":
    with pathlib.Path(__file__).with_name("meters.csv").open() as file:
        for number, row in enumerate(csv.DictReader(file), start=1):
            threading.Thread(target=Meter(row["address"], 100 * number).serve_forever, daemon=True).start()
    try:
        while True:
            time.sleep(3600)
    except KeyboardInterrupt:
        pass
