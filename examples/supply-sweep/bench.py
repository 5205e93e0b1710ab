#!/usr/bin/env python3
"""A power supply, and a voltmeter on its output. Both speak as much SCPI as the example needs.

    python3 bench.py COMMAND…            run a command beside them, and end with it
    python3 bench.py --faulty COMMAND…   the same, with a supply that gives at most 4.8 V
    python3 bench.py                     until Ctrl-C, to talk to: nc 127.0.0.1 15030
"""

import signal
import socketserver
import subprocess
import sys
import threading
from dataclasses import dataclass

NAMES = {15030: "EXAMPLE,SUPPLY,1,1.0", 15031: "EXAMPLE,METER,2,1.0"}


@dataclass
class Supply:
    setpoint: float = 0.0
    highest: float = 30.0
    is_on: bool = False

    def output(self) -> float:
        return min(self.setpoint * 1.002, self.highest) if self.is_on else 0.0


class Device(socketserver.ThreadingTCPServer):
    # Windows would let a second simulator take the same port.
    allow_reuse_address = sys.platform != "win32"
    daemon_threads = True


class Client(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        errors: list[str] = []
        for line in self.rfile:
            answer = None
            match line.decode("ascii", "replace").split():
                case ["*IDN?"]:
                    answer = NAMES[self.connection.getsockname()[1]]
                case ["SYST:ERR?"]:
                    answer = errors.pop(0) if errors else '+0,"No error"'
                case ["VOLT", volts] if volts.replace(".", "", 1).isdigit():
                    supply.setpoint = float(volts)
                case ["OUTP", "ON" | "OFF" as state]:
                    supply.is_on = state == "ON"
                case ["READ?"]:
                    answer = f"{supply.output():+.6E}"
                case _:
                    errors.append('-113,"Undefined header"')
            if answer is not None:
                self.wfile.write(answer.encode() + b"\n")


supply = Supply()

if __name__ == "__main__":
    command = sys.argv[1:]
    if command[:1] == ["--faulty"]:
        supply.highest = 4.8
        command = command[1:]
    for port in NAMES:
        threading.Thread(target=Device(("127.0.0.1", port), Client).serve_forever, daemon=True).start()
    if not command:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        threading.Event().wait()
    # The devices outlive Ctrl-C, as real ones do, so that the command can still switch the supply off.
    signal.signal(signal.SIGINT, lambda *_: None)
    code = subprocess.run(command, check=False).returncode
    print(f"simulator: the supply's output is {'ON' if supply.is_on else 'off'}", file=sys.stderr)
    sys.exit(code)
