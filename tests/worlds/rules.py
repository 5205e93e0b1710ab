"""The manual's rules for one sensor, worked out from its readings alone."""

import math
from dataclasses import dataclass, field
from itertools import pairwise

# A time that is this close to a deadline may count either way.
SLACK = 15


@dataclass
class Side:
    """One limit of a sensor."""

    cause: str
    limit: float
    outwards: int
    # How far beyond the limit a value may be, and for how long.
    reach: float = 0
    delay: int = 0

    def depth(self, value):
        return self.outwards * (value - self.limit)


@dataclass
class Episode:
    """An excursion as alarms count it."""

    side: Side
    start: float
    readings: list = field(default_factory=list)
    # The reading that has ended it.
    end: object = None


def sides(probe):
    kind = probe.kind
    found = [Side("above", kind.high, 1)] + ([] if kind.low is None else [Side("below", kind.low, -1)])
    for side in found:
        if kind.reach is not None and side.depth(kind.reach) > 0:
            side.reach = side.depth(kind.reach)
            side.delay = kind.delay
    return found


def guard_band(probe):
    return 1.645 * (probe.accuracy or 0) / math.sqrt(3)


def hysteresis(probe):
    return 0 if probe.is_contact else min(guard_band(probe), (probe.kind.high - probe.kind.low) / 4)


def known(sensor, time):
    """Returns the readings of the sensor's own time that have arrived, in the order of their dates."""
    arrived = [one for one in sensor.readings if one.arrived <= time and one.date >= sensor.added]
    return sorted(arrived, key=lambda one: one.date)


def crossing(probe, side, before, after, level=0):
    """Returns when the value passed a level between two readings."""
    if probe.is_contact or after.date - before.date > probe.silence:
        return after.date
    share = (level - side.depth(before.value)) / (side.depth(after.value) - side.depth(before.value))
    return before.date + share * (after.date - before.date)


def episodes(sensor, time):
    found = []
    readings = known(sensor, time)
    for side in sides(sensor.probe):
        running = None
        for before, reading in pairwise([None, *readings]):
            if not running and side.depth(reading.value) > 0:
                running = Episode(side, crossing(sensor.probe, side, before, reading) if before else reading.date)
                found.append(running)
            if running and side.depth(reading.value) <= -hysteresis(sensor.probe):
                running.end = reading
                running = None
            if running:
                running.readings.append(reading)
    return found


def deadline(sensor, start, delay):
    """A pause makes a delay begin again."""
    for begin, end in sensor.pauses:
        if begin <= start + delay:
            start = max(start, end)
    return start + delay


def is_overdue(sensor, episode, time, slack):
    """Returns whether the episode's delay has run out. The last reading stands from its arrival on."""
    side = episode.side
    for reading, following in pairwise([*episode.readings, episode.end]):
        depth = side.depth(reading.value)
        if depth <= 0:
            continue
        if following is None:
            until = reading.date + time - reading.arrived
        elif side.depth(following.value) > 0:
            until = following.date
        else:
            until = crossing(sensor.probe, side, reading, following)
        delay = side.delay if depth <= side.reach else 0
        due = max(deadline(sensor, episode.start, delay + (slack if delay else 0)), reading.date)
        if deadline(sensor, due, max(slack, 0) if sensor.pauses else 0) <= until or (slack < 0 and _is_near_pause(sensor, due)):
            return True
    return False


def _is_near_pause(sensor, time):
    return any(abs(time - begin) <= SLACK for begin, _ in sensor.pauses)


def silent_since(sensor, time):
    return max((one.date for one in known(sensor, time)), default=sensor.added)


def longest_beyond(sensor, side, level, last_stands):
    """Returns the longest unbroken time beyond a level."""
    probe = sensor.probe
    readings = known(sensor, math.inf)
    longest = 0
    start = None
    for before, reading in pairwise([None, *readings]):
        is_seen = before and reading.date - before.date <= probe.silence
        if side.depth(reading.value) > level:
            if not is_seen:
                start = reading.date
            elif start is None:
                start = crossing(probe, side, before, reading, level)
            longest = max(longest, reading.date - start)
            continue
        if is_seen and start is not None:
            longest = max(longest, crossing(probe, side, before, reading, level) - start)
        start = None
    if last_stands and start is not None and side.depth(readings[-1].value) > 0:
        longest = max(longest, sensor.retired - start)
    return longest


def decision(sensor, slack):
    band = guard_band(sensor.probe)
    readings = known(sensor, math.inf)

    def is_broken(margin, last_stands):
        for side in sides(sensor.probe):
            if any(side.depth(one.value) > side.reach + margin for one in readings):
                return True
            if side.delay and longest_beyond(sensor, side, margin, last_stands) > side.delay + slack:
                return True
        return False

    if is_broken(band, last_stands=sensor.probe.is_contact):
        return "does not conform"
    times = [sensor.added, *(one.date for one in readings), sensor.retired]
    has_gap = any(later - earlier > sensor.probe.silence + slack for earlier, later in pairwise(times))
    return "undecided" if has_gap or not readings or is_broken(-band, last_stands=True) else "conforms"
