#!/usr/bin/env python3
"""A bath with a reference and a thermometer in it. The thermometer shows 0.1 K and 0.2 % too much.

    python3 bath.py COMMAND…     run a command beside them, and end with it
"""

import math
import signal
import socketserver
import subprocess
import sys
import threading
import time

BATH, STANDARD, THERMOMETER = 15032, 15033, 15034
# The time constant of the bath, in seconds.
LAG = 0.05


class Bath:
    def __init__(self) -> None:
        self.start = self.setpoint = 23.0
        self.since = time.monotonic()

    def set(self, setpoint: float) -> None:
        self.start = self.temperature()
        self.setpoint = setpoint
        self.since = time.monotonic()

    def temperature(self) -> float:
        return self.setpoint + (self.start - self.setpoint) * math.exp((self.since - time.monotonic()) / LAG)


class Device(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True


class Client(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        port = self.connection.getsockname()[1]
        errors: list[str] = []
        for line in self.rfile:
            answer = None
            match line.decode("ascii", "replace").split():
                case ["*IDN?"]:
                    answer = f"EXAMPLE,DEVICE,{port},1.0"
                case ["SYST:ERR?"]:
                    answer = errors.pop(0) if errors else '+0,"No error"'
                case ["TEMP", degrees] if degrees.removeprefix("-").replace(".", "", 1).isdigit():
                    bath.set(float(degrees))
                case ["HEAT", "ON" | "OFF"]:
                    pass
                case ["READ?"] if port == STANDARD:
                    answer = f"{bath.temperature() * 1.00016 - 0.004:.3f}"
                case ["READ?"] if port == THERMOMETER:
                    answer = f"{bath.temperature() * 1.002 + 0.1:.2f}"
                case _:
                    errors.append('-113,"Undefined header"')
            if answer is not None:
                self.wfile.write(answer.encode() + b"\n")


bath = Bath()

if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for port in (BATH, STANDARD, THERMOMETER):
        threading.Thread(target=Device(("127.0.0.1", port), Client).serve_forever, daemon=True).start()
    # The devices outlive Ctrl-C, as real ones do, so that the command can still switch the bath off.
    signal.signal(signal.SIGINT, lambda *_: None)
    sys.exit(subprocess.run(sys.argv[1:], check=False).returncode)
