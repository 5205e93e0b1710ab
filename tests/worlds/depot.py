"""A building with a site, its thermometers, and a link to the centre."""

import http.server
import json
import struct
import subprocess
from dataclasses import dataclass
from pathlib import Path

from link import Link
from simulation import KEY

PROBES = ("fridge", "vaccines")
INTERVAL = 20
MAX_GAP = 120
LIMIT = 8


@dataclass
class Reading:
    time: float
    probe: str
    value: float


def calendar_library(folder):
    library = folder / "calendar.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("calendar.c")], check=True)
    return library


class _Thermometer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps({"t": self.server.depot.measure(self.path[1:])}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Depot:
    """No two readings of a world have the same value, so each stored value tells when and where it was taken."""

    def __init__(self, centre, folder, number, library):
        self.name = folder.name
        self.number = number
        self.readings = []
        self.warm = set()
        self.link = Link(centre)
        folder.mkdir()
        self.host = centre.beside(folder)
        self.calendar = folder / "calendar"
        self.calendar.touch()
        self.set_calendar(0)
        self.host.environment = {
            "LD_PRELOAD": f"{library} /usr/$LIB/faketime/libfaketimeMT.so.1",
            "CALENDAR_FILE": str(self.calendar),
            "MAX_MEMORY": "256MiB",
        }
        self.server = http.server.HTTPServer(("127.0.0.1", 0), _Thermometer)
        self.server.depot = self
        self.address = f"127.0.0.1:{self.server.server_address[1]}"
        centre.servers.append(self.server)

    def measure(self, probe):
        value = round((11 if probe in self.warm else 3) + self.number + len(self.readings) / 10_000, 4)
        self.readings.append(Reading(self.host.now, probe, value))
        return value

    def set_calendar(self, seconds_ahead):
        with self.calendar.open("r+b") as file:
            file.write(struct.pack("q", seconds_ahead))

    def lose_power(self):
        """Waits until the host has recorded what it has read, so that the oracle knows each reading that it must have."""
        # A poll may be on its way. It would be answered after the kill, and count as a reading that the host has lost.
        self.host.settle()
        while self.host.now - self.readings[-1].time < 5:
            self.host.run_until(self.host.now + 2.5)
            self.host.settle()
        self.host.kill()

    def allow(self, addresses):
        headers = {"Authorization": f"Bearer {KEY}", "Content-Type": "application/json"}
        policy = self.host.api("/v1/tenants/default")["policy"] | {"capabilities": addresses}
        response = self.host.request("PUT", "/v1/tenants/default", json.dumps({"policy": policy}), headers)
        assert response.status == 200, response.text

    def manifest(self, is_twin=False):
        """The twin gets the same readings pushed at the centre, as if no link were in between."""
        instruments = []
        for probe in PROBES:
            value = {"quantity": "temperature", "unit": "Cel", "accuracy": 0.2}
            own = {
                "type": "json",
                "parameters": {"url": f"http://{self.address}/{probe}", "values": [value | {"value": "/t"}]},
                "capabilities": {"http": [self.address]},
            }
            if is_twin:
                own = {"type": "table", "source": {"type": "push"}, "parameters": value | {"value": "t", "time": "time"}}
                own["parameters"]["where"] = {"probe": probe}
            instruments.append(own | {"id": probe, "probeInterval": INTERVAL})
        requirement = {"quantity": "temperature", "unit": "Cel", "max": LIMIT, "max_gap": MAX_GAP}
        manifest = {
            "id": f"twin-{self.name}" if is_twin else self.name,
            "period": "day",
            "time_zone": "UTC",
            "instruments": instruments,
            "requirements": [requirement | {"of": "each_instrument", "instruments": PROBES}],
        }
        if not is_twin:
            manifest |= {"site": self.name, "alarms": {"notify": [{"receiver": "ada"}]}}
        return manifest

    def close(self):
        self.host.kill()
        self.link.close()
        self.server.server_close()
