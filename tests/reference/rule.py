"""The decision rule of docs/reference/decision-rule.md for one instrument, written from that page alone.

A requirement is one of the JSON compliance report. Times are in nanoseconds, values in the requirement's unit.
"""

from itertools import pairwise
from math import inf
from typing import Any, NamedTuple

Json = dict[str, Any]
Reading = tuple[int, float]
Stretch = list[tuple[int, float, float]]  # time, value and guard band of readings with no gap between them

SIDES = ((1, "max", "up_to"), (-1, "min", "down_to"))  # the sign turns the lower side into an upper one
SAME_VALUE, SAME_TIME = 1e-9, 1000  # smaller differences are rounding errors


class Result(NamedTuple):
    decision: str
    out_of_range: float
    unseen: int


def excursions(stretches: list[Stretch], sign: int, level: float, shift: int) -> list[float]:
    """How long each excursion beyond `level` lasts, with the readings moved outwards by `shift` guard bands."""
    durations = [0.0]
    for stretch in stretches:
        for (start, a), (end, b) in pairwise((t, sign * v + shift * w - level) for t, v, w in stretch):
            if max(a, b) > SAME_VALUE:
                durations[-1] += (end - start) * (max(a, 0) + max(b, 0)) / (abs(a) + abs(b))
            if b <= SAME_VALUE:
                durations.append(0.0)
        durations.append(0.0)
    return durations


def violated(requirement: Json, stretches: list[Stretch], shift: int, meaning_of_for: str) -> bool:
    """Whether the readings, moved outwards by `shift` guard bands, go further or stay longer than is allowed."""
    allowances = requirement.get("allowances", [])
    durations: list[list[float]] = [[] for _ in allowances]
    for sign, limit, bound in SIDES:
        if requirement[limit] is None:
            continue
        bounds = {i: sign * a[bound] for i, a in enumerate(allowances) if bound in a}
        bounds |= {i: inf for i, a in enumerate(allowances) if "up_to" not in a and "down_to" not in a}
        levels = [sign * requirement[limit], *bounds.values()]
        if any(sign * v + shift * w > max(levels) + SAME_VALUE for stretch in stretches for _, v, w in stretch):
            return True
        for i, own in bounds.items():
            milder = max(level for level in levels if level < own)
            durations[i] += excursions(stretches, sign, milder, shift)
    for allowance, spent in zip(allowances, durations, strict=True):
        used = {"per_excursion": max(spent, default=0), "in_total": sum(spent)}
        used["for"] = used[meaning_of_for]
        if any(time > allowance.get(name, inf) + SAME_TIME for name, time in used.items()):
            return True
    return False


def judge(requirement: Json, stretches: list[Stretch], unseen: int) -> Result:
    """Steps 3 to 5 of the rule. `for` must fail in its milder meaning, and conform in its stricter one."""
    limits = [(sign, sign * requirement[limit]) for sign, limit, _ in SIDES if requirement[limit] is not None]
    out_of_range = sum(sum(excursions(stretches, sign, level, 0)) for sign, level in limits)
    if violated(requirement, stretches, -1, "per_excursion"):
        return Result("does not conform", out_of_range, unseen)
    if unseen or not stretches or violated(requirement, stretches, 1, "in_total"):
        return Result("undecided", out_of_range, unseen)
    return Result("conforms", out_of_range, unseen)


def gaps(times: list[int], start: int, end: int, max_gap: int) -> list[tuple[int, int]]:
    """The unseen parts of the period from `start` to `end`, given the times of the readings within it."""
    return [(a, b) for a, b in pairwise([start, *times, end]) if b - a > max_gap or not times]


def decide(requirement: Json, instrument: str, readings: list[Reading], guard_band: float | None = None) -> Result:
    """Decide the record of one instrument. The guard band is by default the one that the report gives for it."""
    record = next(r for r in requirement["records"] if r["instrument"] == instrument)
    if guard_band is None:
        guard_band = next(s["guard_band"] or 0 for s in requirement["subjects"] if s["subject"] == instrument)
    start, end, max_gap = requirement["from"], requirement["until"], record["max_gap"]
    within = sorted((t, v) for t, v in readings if start <= t <= end)
    stretches: list[Stretch] = []
    for time, value in within:
        if not stretches or time - stretches[-1][-1][0] > max_gap:
            stretches.append([])
        stretches[-1].append((time, value, guard_band))
    unseen = sum(b - a for a, b in gaps([t for t, _ in within], start, end, max_gap))
    return judge(requirement, stretches, unseen)
