"""Lets a host live through a world. People use only its pages and their mail."""

import csv
import json
import re
from contextlib import nullcontext
from datetime import datetime
from functools import partial

import gateway
from broker import Broker
from mail import MailServer
from reader import Reader
from simulation import SimulatedHost
from story import Alarm, Look, Reading, Sensor, Story
from stuck import StuckReaders
from world import END, MINUTE

WATCH = "lab"
WHO_IS_TOLD = {"tell.early": "now", "tell.late": "now", "tell.on-call": "15min"}


def play(world, folder):
    with StuckReaders() if world.seed % 3 == 1 else nullcontext() as stuck:
        host = SimulatedHost(folder, world.start, stuck=stuck)
        try:
            host.boot()
            with MailServer(host) as mail_server, Broker(host) if world.has_broker else nullcontext() as broker:
                return _Laboratory(world, host, mail_server, broker).live()
        finally:
            host.kill()


class _Laboratory:
    def __init__(self, world, host, mail_server, broker):
        self.broker = broker
        self.world = world
        self.host = host
        self.mail_server = mail_server
        self.reader = Reader(host)
        self.story = Story(mails=mail_server.mails)
        self.answered_mails = 0

    def live(self):
        self.add_receivers()
        added_later = [event.probe for event in self.world.events if event.kind == "add"]
        self.connect_gateway()
        for probe in self.world.probes:
            if probe not in added_later:
                self.add_sensor(probe)

        plan = [(time, partial(self.push, messages)) for time, messages in gateway.deliveries(self.world).items()]
        plan += [(event.time, partial(self.happen, event)) for event in self.world.events]
        plan += [(time, self.look) for time in range(3 * MINUTE, END, 2 * MINUTE)]
        plan += [(time, self.answer_mails) for time in range(30, END, MINUTE)]
        for time, action in sorted(plan, key=lambda entry: entry[0]):
            self.host.run_until(time)
            action()
        self.host.run_until(END)
        self.read_records()
        return self.story

    def add_receivers(self):
        change = self.world.date(self.world.shift_change)
        duties = {"early": f"06:00-{change:%H:%M}", "late": f"{change:%H:%M}-06:00", "on-call": ""}
        for name, duty in duties.items():
            answers = {"name": name, "to": f"{name}@example.org", "from": "lab@example.org", "duty": duty}
            self.reader.open("/receivers/edit?type=email").send(
                answers | {"url": f"127.0.0.1:{self.mail_server.server_address[1]}"}
            )

    def connect_gateway(self):
        if self.broker:
            self.reader.open("/sensors/new?via=mqtt").send({"watch": WATCH, "url": f"127.0.0.1:{self.broker.port}"})
        else:
            self.reader.open("/sensors/new?via=webhook").send({"watch": WATCH})
        samples_page = self.reader.path
        # The form has a link for each value. People who add a sensor later have kept its page open.
        for device in self.world.devices:
            for message in gateway.messages(self.world, device, self.host.now, lambda probe: probe.usual):
                self.push([message])
        # The host pauses after each message of a broker, which takes a whole step of the simulation.
        self.host.run_until(self.host.now + 30)
        self.forms = {}
        for device in self.world.devices:
            for probe in device.probes:
                shown = json.dumps(device.words[0]).strip('"') if probe.is_contact else probe.uncorrected(probe.usual)
                pattern = f"^door {shown}$" if probe.is_contact else f"temperature {shown}$"
                self.forms[probe.name] = self.reader.open(samples_page).follow(pattern).path

    def add_sensor(self, probe):
        answers = {"name": probe.name, "accuracy": probe.accuracy or "", "offset": probe.correction or ""}
        # The suggestion follows the messages so far, which an outage may have interrupted.
        answers["silence"] = f"{probe.silence} s"
        self.reader.open(self.forms[probe.name]).send(answers | probe.kind.answers | WHO_IS_TOLD)
        self.story.sensors[probe.name] = Sensor(probe, added=self.host.now)

    def push(self, messages):
        now = self.host.now
        if self.broker:
            for message in messages:
                self.broker.publish(message.body)
        else:
            self.host.api(f"/v1/manifests/{WATCH}/rows", [message.body for message in messages])
        for message in messages:
            date = now if message.date is None else message.date
            for name, value in message.values.items():
                sensor = self.story.sensors.get(name)
                if sensor and now < sensor.retired and all(known.date != date for known in sensor.readings):
                    sensor.readings.append(Reading(date, now, value))

    def happen(self, event):
        now = self.host.now
        if event.kind == "crash":
            self.host.kill()
            self.host.run_until(now + event.length)
            self.host.boot()
            self.story.downtimes.append((now, self.host.now))
            return
        if event.kind == "add":
            self.add_sensor(event.probe)
            return
        name = event.probe.name
        page = self.reader.open(f"/sensors?watch={WATCH}").follow(f"^{name}")
        if event.kind == "rename":
            page.follow("^Change").send({"name": f"{name} 2"})
        elif event.kind == "retire":
            page.follow("^Retire").send({})
            self.story.sensors[name].retired = now
        else:
            page.follow("^Pause").send({"length": f"{event.length} s", "reason": "Cleaning"})
            self.story.sensors[name].pauses.append((now, now + event.length))

    def look(self):
        page = self.reader.open("/")
        tiles = {name.split()[0]: state for name, state in page.tiles().items()}
        self.story.looks.append(Look(self.host.now, tiles, page.problems()))

    def answer_mails(self):
        wait = self.world.acknowledges_after
        for mail in self.story.mails[self.answered_mails :]:
            if wait is None or self.host.now < mail.time + wait:
                return
            self.answered_mails += 1
            for path in re.findall(r"Acknowledge[^:\n]*: http://[^/]+(/alarms/\S+)", mail.text):
                if 'name="reason"' in self.reader.open(path).markup:
                    self.reader.send({"reason": "Checked"})

    def seconds(self, text):
        return text and (datetime.fromisoformat(text) - self.world.start).total_seconds()

    def read_records(self):
        for alarm in reversed(self.host.api("/v1/alarms?all=true&limit=500")["items"]):
            times = [self.seconds(alarm[field]) for field in ("since", "opened", "until")]
            acknowledged = alarm["acknowledgement"] and self.seconds(alarm["acknowledgement"]["at"])
            self.story.sensors[alarm["subject"]].alarms.append(Alarm(alarm["cause"], *times, acknowledged, "renewals" in alarm))
        for name, sensor in self.story.sensors.items():
            path = f"/v1/inquiries/{WATCH}/periods/{self.world.start:%Y-%m-%dT%H:%M}..@{name}"
            [requirement] = self.host.api(path)["finding"]["requirements"]
            [subject] = requirement["subjects"]
            sensor.decision = subject["decision"]
            start = self.world.start.timestamp()
            sensor.excursions = [(one["from"] / 1e9 - start, one["until"] / 1e9 - start) for one in subject["excursions"]]
            rows = csv.DictReader(self.host.api(f"{path}/readings").splitlines())
            sensor.exported_values = [float(row["value"]) for row in rows]
