"""Offers the same dated rows to several hosts, through every kind of source."""

import http.server
import json
import socket
import subprocess
import time
from datetime import timedelta

from broker import Broker
from simulation import TIMEOUT

INTERVAL = 20
# The instruments whose readings are these rows. The others take their own.
KINDS = ("api", "database", "file", "push", "stream")


class _Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        rows = self.server.rows
        body = json.dumps(rows.of_kind["api"][-20:] if self.path == "/rows" else {"t": rows.value("device")}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Rows:
    def __init__(self, clock, stack):
        self.clock = clock
        self.warm = set()
        self.of_kind = {kind: [] for kind in KINDS}
        self.folder = clock.folder / "files"
        self.folder.mkdir()
        (self.folder / "log.csv").write_text("time,t\n")
        self.broker = stack.enter_context(Broker(clock))
        server = stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), _Api))
        server.rows = self
        clock.servers.append(server)
        self.api = f"127.0.0.1:{server.server_address[1]}"
        self._start_database(stack)
        self._pushed = {}

    def _start_database(self, stack):
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.database = f"127.0.0.1:{free.getsockname()[1]}"
        self._socket = f"--socket={self.clock.folder}/db.sock"
        data = self.clock.folder / "database"
        data.mkdir()
        options = ["--no-defaults", f"--datadir={data}", self._socket, "--bind-address=127.0.0.1", "--user=root"]
        options += [f"--port={self.database.split(':')[1]}", "--skip-grant-tables", "--skip-name-resolve"]
        process = subprocess.Popen(["/usr/sbin/mariadbd", *options], stderr=subprocess.DEVNULL)
        stack.callback(process.wait)
        stack.callback(process.kill)
        deadline = time.monotonic() + TIMEOUT
        while self._sql("CREATE DATABASE lab; CREATE TABLE lab.log (time TEXT, t DOUBLE)", check=False).returncode:
            assert process.poll() is None and time.monotonic() < deadline, "the database does not start"
            time.sleep(0.1)
        self.clock.peers.append(process)

    def _sql(self, statement, check=True):
        return subprocess.run(["mariadb", "--no-defaults", self._socket, "-e", statement], check=check, capture_output=True)

    def value(self, kind):
        return round((11 if kind in self.warm else 4) + self.clock.now / 10_000, 4)

    def measure(self):
        now = (self.clock.start + timedelta(seconds=round(self.clock.now))).isoformat()
        new = {kind: {"time": now, "t": self.value(kind)} for kind in KINDS}
        for kind, row in new.items():
            self.of_kind[kind].append(row)
        with (self.folder / "log.csv").open("a") as file:
            file.write(f"{now},{new['file']['t']}\n")
        self._sql(f"INSERT INTO lab.log VALUES ('{now}', {new['database']['t']})")
        self.broker.publish(new["stream"] | {"device": "a"})

    def push_to(self, host):
        """Like a gateway, this keeps the rows that it could not deliver."""
        new = self.of_kind["push"][self._pushed.get(host, 0) :]
        if new and host.process:
            host.api("/v1/manifests/lab/rows", new)
            self._pushed[host] = len(self.of_kind["push"])

    def manifest(self, limit):
        sources = {
            "api": {"type": "api", "url": f"http://{self.api}/rows"},
            "database": {"type": "database", "url": f"mysql://{self.database}/lab"},
            "file": {"type": "file", "path": "log.csv"},
            "push": {"type": "push"},
            "stream": {"type": "stream", "url": f"mqtt://127.0.0.1:{self.broker.port}", "parameters": {"topics": ["lab/a"]}},
        }
        query = {"query": "SELECT time, t FROM log ORDER BY time", "user": "root", "tls": False, "types": {"time": "timestamp"}}
        sources["database"]["parameters"] = query
        value = {"quantity": "temperature", "unit": "Cel", "accuracy": 0.2}
        table = {"type": "table", "parameters": value | {"value": "t", "time": "time"}}
        instruments = [table | {"id": kind, "source": source} for kind, source in sources.items()]
        device = {"url": f"http://{self.api}/device", "values": [value | {"value": "/t"}]}
        instruments.append({"id": "device", "type": "json", "parameters": device, "capabilities": {"http": [self.api]}})
        simulated = {"type": "synthetic", "generator": "temperature_simulator", "parameters": {"baseline": 5}}
        instruments.append({"id": "synthetic", "type": "thermal", "source": simulated, "parameters": {"accuracy": 0.2}})
        requirement = {"quantity": "temperature", "unit": "Cel", "max": limit, "max_gap": "3min", "of": "each_instrument"}
        instruments = [instrument | {"probeInterval": INTERVAL} for instrument in instruments]
        return {"id": "lab", "instruments": instruments, "requirements": [requirement], "alarms": {}}
