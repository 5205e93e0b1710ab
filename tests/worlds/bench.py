"""A SCPI device on loopback, and `inquisitor run` on a procedure that uses it."""

import json
import socketserver
import subprocess
import threading
from dataclasses import dataclass

from simulation import BINARY, TARGET, TIMEOUT

NOT_A_NUMBER = "9.91E37"
OVERLOAD = "9.9E37"
HANG_UP = object()
OFF = {"name": "off", "type": "cleanup", "instrument": "rack", "parameters": {"commands": ["OFF"]}}


class _Client(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        rack = self.server
        errors = []
        for line in self.rfile:
            command = line.decode().strip()
            if command == "SYST:ERR?":
                answer = errors.pop() if errors else '0,"No error"'
            elif command.startswith("*"):
                answer = {"*IDN?": "Example,Rack,1,1", "*OPC?": 1}.get(command)
            else:
                rack.heard.append(command)
                answer = rack.answers.get(command)
            if command in rack.rejects:
                errors.append('-222,"Data out of range"')
            if answer is HANG_UP:
                return
            if answer is not None:
                self.wfile.write(f"{answer}\n".encode())


@dataclass
class Result:
    finding: dict
    messages: str
    prompts: str

    @property
    def verdict(self):
        return self.finding.get("verdict")

    @property
    def decisions(self):
        return {check["step"]: check["decision"] for check in self.finding["checks"]}


class Rack(socketserver.ThreadingTCPServer):
    """`heard` has the commands and queries in order, without those about the device itself."""

    daemon_threads = True

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), _Client)
        self.folder = folder
        self.answers = {}
        self.rejects = set()
        self.heard = []
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def inquisitor(self, *arguments, typed=""):
        environment = {"HOME": str(self.folder), "XDG_CACHE_HOME": str(TARGET / "test-home/cache"), "MAX_MEMORY": "2GiB"}
        command = [BINARY, *arguments, "--output", "json"]
        return subprocess.run(
            command, env=environment, cwd=self.folder, input=typed, capture_output=True, text=True, timeout=TIMEOUT, check=False
        )

    def run(self, *phases, typed="", options=(), **fields):
        """A phase is a list of steps, or an object with `for_each` and `steps`."""
        address = f"127.0.0.1:{self.server_address[1]}"
        phases = [phase if isinstance(phase, dict) else {"steps": phase} for phase in phases]
        manifest = {
            "instruments": [{"id": "rack", "type": "scpi", "parameters": {"address": address, "timeout": 120}}],
            "capabilities": {"tcp": [address]},
            "limits": {"wall": "5min"},
            "execution": {"retry_policy": {"max_attempts": 1}},
            "protocol": {"type": "sequential", "phases": [phase | {"name": f"p{number}"} for number, phase in enumerate(phases)]},
        }
        (self.folder / "test.yaml").write_text(json.dumps(manifest | fields, indent=1))
        self.heard.clear()
        ended = self.inquisitor("run", "test.yaml", "--quiet", "--bundle", "test.tar", *options, typed=typed)
        assert "panicked" not in ended.stderr
        return Result(json.loads(ended.stdout or "{}").get("finding") or {}, ended.stderr + ended.stdout[:3000], ended.stderr)

    def assert_bundle_verifies(self):
        verification = self.inquisitor("verify", "test.tar")
        assert verification.returncode == 0, verification.stdout + verification.stderr


def query(ask, quantity="voltage", unit="V", **fields):
    return {"ask": ask, "quantity": quantity, "unit": unit} | fields


def read(name, *queries, **fields):
    return {"name": name, "type": "measurement", "instrument": "rack", "parameters": {"queries": queries}} | fields


def send(name, *commands, **fields):
    return {"name": name, "type": "diagnostic", "instrument": "rack", "parameters": {"commands": commands}} | fields


def ask(name, question, **fields):
    return {"name": name, "type": "operator", "ask": question} | fields
