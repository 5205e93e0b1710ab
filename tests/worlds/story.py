"""What happened in a world: what the host was given, and what it showed."""

from dataclasses import dataclass, field

from world import END, Probe, clock


@dataclass
class Reading:
    date: float
    arrived: float
    value: float


@dataclass
class Alarm:
    cause: str
    since: float
    opened: float
    until: float | None
    acknowledged: float | None
    is_renewed: bool


@dataclass
class Sensor:
    probe: Probe
    added: float
    retired: float = END
    # The start and the end of each pause.
    pauses: list = field(default_factory=list)
    # Without repeated ones.
    readings: list = field(default_factory=list)

    alarms: list = field(default_factory=list)
    # The sensor's report: its decision, and the start and the end of each excursion.
    decision: str = ""
    excursions: list = field(default_factory=list)
    exported_values: list = field(default_factory=list)


@dataclass
class Look:
    """The page Now at one time."""

    time: float
    tiles: dict
    problems: list


@dataclass
class Story:
    # By the first name of the probe. Each later name begins with that name.
    sensors: dict = field(default_factory=dict)
    # The start and the end of each time without a host.
    downtimes: list = field(default_factory=list)
    looks: list = field(default_factory=list)
    mails: list = field(default_factory=list)

    def __str__(self):
        lines = []
        for name, sensor in self.sensors.items():
            readings = []
            for one in sensor.readings:
                arrival = f" (at {clock(one.arrived)})" if one.arrived > one.date + 30 else ""
                readings.append(f"{clock(one.date)} {one.value}{arrival}")
            lines.append(f"{name} read: {', '.join(readings)}")
            for alarm in sensor.alarms:
                end = "is open" if alarm.until is None else f"until {clock(alarm.until)}"
                lines.append(f"  {name}: {alarm.cause} since {clock(alarm.since)}, opened at {clock(alarm.opened)}, {end}")
        lines += [f"{clock(mail.time)} to {mail.person}: {mail.subject}" for mail in self.mails]
        return "\n".join(lines)
