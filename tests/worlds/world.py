"""A laboratory that a seed makes up: its devices and probes, what they read, and what happens to them.

All times are seconds since the start of the world.
"""

import random
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

MINUTE = 60
END = 100 * MINUTE
# The silence that is entered in the form, and the wait before the person on call is told.
SILENCE = 30 * MINUTE
ESCALATION = 15 * MINUTE


@dataclass(frozen=True)
class Kind:
    """What a person types into the form, and the rule that the person then expects."""

    answers: dict
    low: float | None
    high: float
    usual: float
    # A value up to `reach` is permitted for `delay`.
    reach: float | None = None
    delay: int = 0


FRIDGE = Kind({"preset": "Fridge", "door": "15 min"}, 2, 8, 5, reach=15, delay=15 * MINUTE)
FREEZER = Kind({"preset": "Ultra-low freezer", "door": "5 min", "reach": "-50"}, -90, -60, -80, reach=-50, delay=5 * MINUTE)
INCUBATOR = Kind({"min": "36", "max": "38"}, 36, 38, 37)
BATH = Kind({"min": "36.5", "max": "37.5", "door": "4 min", "reach": "30"}, 36.5, 37.5, 37.1, reach=30, delay=4 * MINUTE)
DOOR = Kind(
    {"unit": "1", "max": "0.5", "reach": "1", "door": "3 min", "silence": "24 h"}, None, 0.5, 0, reach=1, delay=3 * MINUTE
)

NAMES = ["Alder", "Birch", "Cedar", "Elm", "Fir", "Hazel", "Larch", "Maple", "Oak", "Pine", "Rowan", "Spruce"]
# Ids that are equal as numbers, and different as text.
IDS = [["1.1", "1.10", "1.100", "1.2"], ["7", "07", "007", "7e0"], ["a1", "a2", "b1", "b2"]]


@dataclass
class Probe:
    name: str
    kind: Kind
    accuracy: float | None
    # No other probe has this value, so a person can pick the probe by it.
    usual: float
    # What its certificate adds to each value that it sends.
    correction: float = 0
    # The start, the end and the value of each time with another value.
    spells: list = field(default_factory=list)

    @property
    def is_contact(self):
        return self.kind == DOOR

    @property
    def silence(self):
        return 24 * 60 * MINUTE if self.is_contact else SILENCE

    def uncorrected(self, value):
        return round(value - self.correction, 2)

    def value(self, time):
        return next((value for start, end, value in self.spells if start <= time < end), self.usual)


@dataclass
class Device:
    id: str
    probes: list
    # "single", "in turn" (a message for each probe), "list" (one message with all probes) or "contact".
    shape: str
    is_dated: bool
    times: list
    # How a contact says closed and open.
    words: tuple = (0, 1)


@dataclass
class Event:
    time: int
    # "add", "rename", "retire", "pause" or "crash".
    kind: str
    probe: Probe | None = None
    length: int = 0


class World:
    def __init__(self, seed):
        self.seed = seed
        self.random = random.Random(seed)
        # Every other world closes a day.
        self.start = datetime(2030, 3, 4, self.random.choice([10, 23]), tzinfo=UTC)
        self._names = iter(NAMES)
        shapes = [self.random.choice(["in turn", "list"]), "single", self.random.choice(["single", "in turn", "list"]), "contact"]
        self.devices = [self._device(id, shape) for id, shape in zip(self.random.choice(IDS), shapes, strict=True)]
        self.probes = [probe for device in self.devices for probe in device.probes]

        self.outage = range(0)
        trouble = self.random.choice(["none", "outage", "outage", "battery"])
        start = self._minutes(15, 35)
        silent = range(start, start + self.random.choice([12, 42, 48]) * MINUTE)
        if trouble == "outage":
            self.outage = silent
        elif trouble == "battery":
            device = self.random.choice(self.devices[:-1])
            device.times = [time for time in device.times if time not in silent]
        # How long after an outage the gateway sends the dated messages that it has kept, if it keeps any.
        self.buffer_wait = self.random.choice([None, 0, 4 * MINUTE])
        self.repeats_messages = self.random.random() < 0.3

        self.shift_change = self.random.randint(20, 80) * MINUTE
        self.acknowledges_after = self.random.choice([None, 3 * MINUTE, 20 * MINUTE])
        self.events = self._events()
        self.has_broker = self.random.random() < 0.25

    def date(self, time):
        return self.start + timedelta(seconds=time)

    def _minutes(self, least, most):
        return self.random.randint(least * MINUTE, most * MINUTE)

    def _device(self, id, shape):
        is_dated = self.random.random() < 0.6
        if shape == "contact":
            door = Probe(next(self._names), DOOR, None, 0)
            for start in [self._minutes(5, 35), self._minutes(55, 90)]:
                door.spells.append((start, start + self.random.choice([20, 100, 5 * MINUTE, 16 * MINUTE]), 1))
            changes = [time for start, end, _ in door.spells for time in (start, end)]
            words = self.random.choice([(0, 1), (False, True), ("closed", "open")])
            return Device(id, [door], shape, is_dated, [2 * MINUTE, *changes], words)
        interval = self.random.choice([2, 5, 9]) * MINUTE
        times = range(2 * MINUTE + self.random.randrange(interval), END, interval)
        probes = [self._probe() for _ in range(1 if shape == "single" else 2)]
        return Device(id, probes, shape, is_dated, list(times))

    def _probe(self):
        name = next(self._names)
        kind = self.random.choice([FRIDGE, FRIDGE, FREEZER, INCUBATOR, BATH])
        probe = Probe(name, kind, self.random.choice([None, 0.2, 0.5]), round(kind.usual + 0.01 * (1 + NAMES.index(name)), 2))
        probe.correction = self.random.choice([0, 0, -0.4])
        for start in self.random.sample([self._minutes(8, 20), self._minutes(60, 75)], self.random.randint(0, 2)):
            limit, outwards = self.random.choice([(kind.high, 1), (kind.high, 1), (kind.low, -1)])
            for _ in range(self.random.randint(1, 3)):
                end = start + self._minutes(3, 12)
                distance = self.random.choice([-0.1, 0.1, 2, 2, 5, 5, 12])
                probe.spells.append((start, end, round(limit + outwards * distance, 2)))
                start = end
        return probe

    def _events(self):
        kinds = self.random.sample(["add", "rename", "retire", "pause", "crash"], self.random.randint(1, 4))
        # The times are far enough apart for the host to be back from a crash.
        times = self.random.sample(range(10 * MINUTE + 17, 85 * MINUTE, 6 * MINUTE), len(kinds))
        probes = self.random.sample(self.probes[:-1], len(kinds))
        events = []
        for kind, time in zip(kinds, times, strict=True):
            if kind == "crash":
                events.append(Event(time, kind, length=self.random.choice([5, 3 * MINUTE])))
            else:
                events.append(Event(time, kind, probes.pop(), 20 * MINUTE if kind == "pause" else 0))
        return sorted(events, key=lambda event: event.time)

    def __str__(self):
        lines = [f"World {self.seed} begins at {self.start:%H:%M}, and the shift changes at {clock(self.shift_change)}."]
        if self.has_broker:
            lines.append("The gateway publishes to a broker.")
        if self.outage:
            lines.append(f"The gateway is out from {clock(self.outage.start)} to {clock(self.outage.stop)}.")
        for device in self.devices:
            lines.append(f"Device {device.id}: {device.shape}, {'dated' if device.is_dated else 'undated'}")
            lines += [f"  {probe.name}: {probe.kind.answers}, accuracy {probe.accuracy}" for probe in device.probes]
        for event in self.events:
            lines.append(f"{clock(event.time)} {event.kind} {event.probe.name if event.probe else f'for {event.length} s'}")
        return "\n".join(lines)


def clock(time):
    """Shows a time as minutes and seconds."""
    return f"{int(time) // MINUTE}:{int(time) % MINUTE:02}"
