#!/usr/bin/env python3
"""A tank with 1.8 m of water, and three ways to ask how much it is: a controller with a pressure sensor at the ground (Modbus),
an ultrasonic sensor in the lid (MQTT), and the page of the pump (JSON over HTTP).

    python3 tank.py COMMAND…     run a command beside them, and end with it
    python3 tank.py              until Ctrl-C

They speak as much of their protocols as the example needs.
"""

import http.server
import json
import socketserver
import struct
import subprocess
import sys
import threading
import time

LEVEL = 1.8  # m


class Server(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True


class Controller(socketserver.StreamRequestHandler):
    """Modbus TCP: input registers 0 and 1 hold the level in millimetres and the temperature in tenths of a degree."""

    REGISTERS = [round(LEVEL * 1000) + 4, 178]

    def handle(self):
        while len(header := self.rfile.read(8)) == 8:
            transaction, _, length, device, function = struct.unpack(">HHHBB", header)
            first, count = struct.unpack(">HH", self.rfile.read(length - 2))
            values = self.REGISTERS[first : first + count]
            if function == 4 and len(values) == count:
                answer = struct.pack(f">BB{count}H", 4, 2 * count, *values)
            else:
                answer = struct.pack(">BB", function | 0x80, 2)  # illegal data address
            self.wfile.write(struct.pack(">HHHB", transaction, 0, len(answer) + 1, device) + answer)


class Broker(socketserver.StreamRequestHandler):
    """MQTT 3.1.1: the lid's sensor publishes five times a second on `tank/lid`."""

    def handle(self):
        while header := self.rfile.read(1):
            body = self.rfile.read(self.length())
            kind = header[0] >> 4
            if kind == 1:
                self.wfile.write(b"\x20\x02\0\0")
            elif kind == 8:
                self.wfile.write(b"\x90\x03" + body[:2] + b"\0")
                threading.Thread(target=self.publish, daemon=True).start()
            elif kind == 12:
                self.wfile.write(b"\xd0\0")
            elif kind == 14:
                return

    def length(self):
        length, shift = 0, 0
        while True:
            byte = self.rfile.read(1)[0]
            length |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return length

    def publish(self):
        topic = b"tank/lid"
        try:
            for tick in range(1 << 30):
                message = {"level": round(LEVEL + (-0.004, 0.003, 0.001)[tick % 3], 3), "at": time.time()}
                packet = struct.pack(">H", len(topic)) + topic + json.dumps(message).encode()
                self.wfile.write(bytes([0x30, len(packet)]) + packet)
                time.sleep(0.2)
        except (OSError, ValueError):
            pass  # nobody listens any more


class Pump(http.server.BaseHTTPRequestHandler):
    """The pump's own page."""

    def do_GET(self):
        page = {"pump": "off", "tank": {"level": {"value": round(LEVEL * 100) - 1, "unit": "cm"}}}
        body = json.dumps(page).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    for port, handler in [(15020, Controller), (15021, Broker), (15022, Pump)]:
        threading.Thread(target=Server(("127.0.0.1", port), handler).serve_forever, daemon=True).start()
    try:
        if sys.argv[1:]:
            sys.exit(subprocess.run(sys.argv[1:]).returncode)
        # On Windows, Ctrl-C ends a sleep, but not the wait for a thread or an event.
        while True:
            time.sleep(3600)
    except KeyboardInterrupt:
        pass
