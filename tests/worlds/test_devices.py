"""Freezers of two watches are added in the forms, and share one Modbus gateway that repeats, delays and drops answers.

Meanwhile probes are unplugged and reordered, and a unit dies. Odd seeds use RTU, which numbers nothing. Seeds that end in
0 or 5 have thirty sensors.
"""

import csv
import json
import random
from contextlib import closing
from dataclasses import dataclass
from datetime import UTC, datetime

import pytest
from mail import MailServer
from modbus_gateway import FAULTS, ModbusGateway
from reader import Reader
from seeds import seeds
from simulation import SHORT_STEP, SimulatedHost

# This unit has a table with an id, a status and a value in each row. The others have one register for each probe.
TABLE_UNIT = 1
UNITS = (TABLE_UNIT, 2, 3)


@dataclass
class Probe:
    number: int
    unit: int
    watch: str
    died: float | None = None

    @property
    def name(self):
        return f"Freezer-{self.number:02}"

    @property
    def tenths(self):
        return -200 - self.number


class Plant:
    def __init__(self, dice, count):
        self.probes = [Probe(number, UNITS[number % len(UNITS)], dice.choice(["north", "south"])) for number in range(count)]
        self.sockets = {unit: [probe for probe in self.probes if probe.unit == unit] for unit in UNITS}
        self.dead_unit = None

    def registers(self, unit):
        if unit == self.dead_unit:
            return None
        if unit == TABLE_UNIT:
            # An unplugged probe keeps its last value, so only its status tells.
            return [word for probe in self.sockets[unit] for word in (500 + probe.number, bool(probe.died), probe.tenths)]
        return [-1270 if probe.died else probe.tenths for probe in self.sockets[unit]]

    def answers_for(self, probe):
        """What a person types into the first form for this probe."""
        if probe.unit != TABLE_UNIT:
            return {"at": self.sockets[probe.unit].index(probe), "scale": 0.1}
        entry = {"at": 2, "type": "int16", "scale": 0.1, "quantity": "temperature", "unit": "Cel", "status": {"-1": [0]}}
        entry["rows"] = {"count": len(self.sockets[TABLE_UNIT]), "step": 3}
        return {"profile": json.dumps({"name": "Box", "values": [{"name": "Probe *", "id_at": ["-2"], "entry": entry}]})}


@pytest.fixture
def host(tmp_path):
    host = SimulatedHost(tmp_path, datetime(2026, 3, 2, 8, tzinfo=UTC), step=SHORT_STEP)
    try:
        host.boot()
        yield host
    finally:
        host.kill()


@pytest.mark.parametrize("seed", seeds("1"))
def test_no_sensor_gets_the_value_of_another_and_each_dead_probe_is_told(seed, host):
    dice = random.Random(seed)
    plant = Plant(dice, 30 if seed % 5 == 0 else 9)
    interval = len(plant.probes)
    silence = 8 * interval
    with MailServer(host) as mail, closing(ModbusGateway(host, dice, seed % 2 == 1, plant.registers)) as gateway:
        host.on_step.append(host.wake_plugins)
        reader = Reader(host)
        receiver = {"name": "ada", "to": "ada@example.org", "from": "lab@example.org"}
        reader.open("/receivers/edit?type=email").send(receiver | {"url": f"127.0.0.1:{mail.server_address[1]}"})
        line = {"url": gateway.address, "framing": "rtu" if gateway.is_rtu else "", "interval": f"{interval} s"}
        limits = {"unit": "°C", "max": -15, "silence": f"{silence} s", "tell.ada": "now"}
        for probe in plant.probes:
            own = {"watch": probe.watch, "device": probe.unit} | plant.answers_for(probe)
            reader.open("/sensors/new?via=modbus").send(line | own)
            reader.follow(rf"{-probe.tenths / 10:g}( °C)?$").send(limits | {"name": probe.name})
        host.run_until(host.now + 2 * interval)
        accepted = gateway.accepted_connections
        host.run_until(host.now + interval)
        assert gateway.accepted_connections == accepted, "healthy sensors pass one connection on"

        gateway.fault_rate = 0.1
        for event in dice.sample(["unplug", "unplug from table", "reorder", "reorder", "kill a unit"], 5):
            host.run_until(host.now + dice.randint(1, 2 * interval))
            dying = []
            if event == "reorder":
                plant.sockets[TABLE_UNIT].append(plant.sockets[TABLE_UNIT].pop(0))
            elif event == "kill a unit":
                plant.dead_unit = UNITS[2]
                dying = plant.sockets[plant.dead_unit]
            else:
                dying = [dice.choice(plant.sockets[UNITS[1] if event == "unplug" else TABLE_UNIT])]
            for probe in dying:
                probe.died = host.now
        longest_wait = silence + 75
        host.run_until(host.now + longest_wait)

        assert len(gateway.faults) >= len(FAULTS)
        assert gateway.most_connections == 1
        rows = []
        for watch in {probe.watch for probe in plant.probes}:
            rows += csv.DictReader(host.api(f"/v1/inquiries/{watch}/readings?format=csv").splitlines())
        for probe in plant.probes:
            values = {float(row["value"]) for row in rows if row["instrument"] == probe.name and row["value"]}
            assert values - ({-127} if probe.died else set()) == {probe.tenths / 10}, (probe, gateway.faults)
            told = [one.time for one in mail.mails if probe.name in one.subject + one.text]
            if probe.died:
                assert told and probe.died < told[0] <= probe.died + longest_wait, (probe, told)
        # The message of an outage may also name a sensor that was overdue at that moment, but only a dead one gets an alarm.
        alarms = host.api("/v1/alarms?all=true&limit=500")["items"]
        assert {alarm["subject"] for alarm in alarms} == {probe.name for probe in plant.probes if probe.died}, gateway.faults
        assert "-127 °C is excluded" in reader.open("/").markup
