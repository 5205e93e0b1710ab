#!/usr/bin/env python3
"""Three voltmeters on the output of a 5 V supply. The third was dropped last week, and shows 2 % too much.

    python3 meters.py COMMAND…     run a command beside them, and end with it
    python3 meters.py              until Ctrl-C, to talk to: nc 127.0.0.1 15025

They speak as much SCPI as the example needs, in the way of a common bench meter.
"""

import random
import socketserver
import subprocess
import sys
import threading
import time

TRUE_VOLTAGE = 4.9982
# Port, serial number, error in parts of the reading.
METERS = [(15025, "MY53001", 8e-6), (15026, "MY53002", -1.2e-5), (15027, "MY53003", 2e-2)]


class Meter(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True

    def __init__(self, port, serial, error):
        super().__init__(("127.0.0.1", port), Client)
        self.serial, self.error = serial, error
        self.noise = random.Random(serial)

    def reading(self):
        return TRUE_VOLTAGE * (1 + self.error) + self.noise.gauss(0, 20e-6)


class Client(socketserver.StreamRequestHandler):
    def handle(self):
        errors, samples = [], 1
        for line in self.rfile:
            command, _, argument = line.decode("ascii", "replace").strip().partition(" ")
            answer = None
            if command == "*IDN?":
                answer = f"EXAMPLE,DMM6500,{self.server.serial},1.0"
            elif command == "SYST:ERR?":
                answer = errors.pop(0) if errors else '+0,"No error"'
            elif command == "CONF:VOLT:DC":
                pass
            elif command == "SAMP:COUN" and argument.isdigit():
                samples = int(argument)
            elif command == "READ?":
                answer = ",".join(f"{self.server.reading():+.8E}" for _ in range(samples))
            else:
                errors.append('-113,"Undefined header"')
            if answer is not None:
                self.wfile.write(answer.encode() + b"\n")


if __name__ == "__main__":
    for meter in METERS:
        threading.Thread(target=Meter(*meter).serve_forever, daemon=True).start()
    try:
        if sys.argv[1:]:
            sys.exit(subprocess.run(sys.argv[1:]).returncode)
        # On Windows, Ctrl-C ends a sleep, but not the wait for a thread or an event.
        while True:
            time.sleep(3600)
    except KeyboardInterrupt:
        pass
