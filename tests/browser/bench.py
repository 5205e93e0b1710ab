"""A simulated supply with a meter on its output, and a procedure that sweeps it."""

import json
import socketserver
import threading
from pathlib import Path
from typing import Any, Self

from hosts import Host


class Bench:
    """One SCPI device on loopback. `error` is the error of the connected unit at 5 V."""

    def __init__(self) -> None:
        self.volts = 0.0
        self.error = 0.0
        self.is_on = False
        self.refuses_off = False
        self.refusal: str | None = None

    def __enter__(self) -> Self:
        answer = self.answer

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                for line in self.rfile:
                    if (text := answer(line.decode().strip())) is not None:
                        self.wfile.write(f"{text}\n".encode())

        self.server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.address = f"127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, args=[0.05]).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def answer(self, command: str) -> str | None:
        match command.split():
            case ["*IDN?"]:
                return "Example,Supply,1,1.0"
            case ["*OPC?"]:
                return "1"
            case ["SYST:ERR?"]:
                refusal, self.refusal = self.refusal, None
                return refusal or '+0,"No error"'
            case ["READ?"]:
                return str(self.volts + self.error * self.volts / 5)
            case ["VOLT", volts]:
                self.volts = float(volts)
            case ["OUTP", "OFF"] if self.refuses_off:
                self.refusal = '-200,"Execution error"'
            case ["OUTP", state]:
                self.is_on = state == "ON"
        return None

    def manifest(self) -> dict[str, Any]:
        def instrument(name: str, **parameters: object) -> dict[str, Any]:
            parameters["address"] = self.address
            return {"id": name, "type": "scpi", "parameters": parameters, "capabilities": {"tcp": [self.address]}}

        def send(name: str, kind: str, *commands: str) -> dict[str, Any]:
            return {"name": name, "type": kind, "instrument": "supply", "parameters": {"commands": commands}}

        query = {"ask": "READ?", "quantity": "voltage", "unit": "V", "accuracy": 0.001}
        sweep = [send("set", "diagnostic", "VOLT {{setpoint}}"), {"name": "read", "type": "measurement", "instrument": "meter"}]
        start = [send("switch-on", "diagnostic", "OUTP ON"), {"name": "probe", "type": "operator", "ask": "Probe {{serial}}"}]
        phases = [
            {"name": "start", "steps": start},
            {"name": "sweep", "for_each": {"setpoint": {"values": [1, 2, 5], "unit": "V"}}, "steps": sweep},
            {"name": "end", "steps": [send("switch-off", "cleanup", "OUTP OFF")]},
        ]
        return {
            "id": "supply",
            "name": "Supply test",
            "inputs": {
                "tester": {"type": "string"},
                "serial": {"type": "string", "pattern": "SN[0-9]+", "description": "Scan the label"},
            },
            "instruments": [instrument("supply"), instrument("meter", queries=[query])],
            "protocol": {"type": "sequential", "phases": phases},
            "derived": [{"quantity": "error", "unit": "V", "expression": "voltage - setpoint"}],
            "requirements": [{"id": "error", "quantity": "error", "unit": "V", "min": -0.05, "max": 0.05}],
        }


def declared_host(folder: Path, bench: Bench) -> Host:
    """A host without keys, which has the bench's procedure as a declared manifest."""
    manifests = folder / "manifests"
    manifests.mkdir()
    (manifests / "supply.json").write_text(json.dumps(bench.manifest(), indent=2))
    return Host(folder, "--manifest-dir", str(manifests))
