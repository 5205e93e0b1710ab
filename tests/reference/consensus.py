"""The section "Consensus" of docs/reference/decision-rule.md, for weighted means and independent errors."""

from bisect import bisect_left
from itertools import pairwise
from statistics import NormalDist

from rule import SAME_VALUE, SIDES, Json, Reading, Result, Stretch, decide, gaps, judge

Value = tuple[float, float]  # with its standard uncertainty


def value_at(readings: list[Reading], time: int) -> float:
    """The value on the straight line. Before the first reading and after the last, it is that of the reading."""
    after = bisect_left(readings, time, key=lambda reading: reading[0])
    (start, a), (end, b) = readings[max(after - 1, 0)], readings[min(after, len(readings) - 1)]
    return b if end in (start, time) else a + (b - a) * (time - start) / (end - start)


def combine(values: list[Value], drop: int) -> Value:
    """The weighted mean without the `drop` greatest and least values."""
    kept = sorted(values)[drop : len(values) - drop]
    weight = sum(u**-2 for _, u in kept)
    return sum(v * u**-2 for v, u in kept) / weight, weight**-0.5


def contradicts(requirement: Json, combined: float, value: float, uncertainty: float) -> bool:
    """Whether the value is on the other side of a limit than the combined one, by more than 2 u."""
    for sign, limit, _ in SIDES:
        if requirement[limit] is not None:
            beyond = sign * (value - requirement[limit])
            combined_is_beyond = sign * (combined - requirement[limit]) > SAME_VALUE
            if (-beyond if combined_is_beyond else beyond) > 2 * uncertainty:
                return True
    return False


def decide_consensus(requirement: Json, readings: dict[str, list[Reading]], uncertainty: dict[str, float]) -> Result:
    """Decide the consensus of instruments with these readings and standard uncertainties."""
    start, end, max_faulty = requirement["from"], requirement["until"], requirement["combination"]["max_faulty"]
    z = NormalDist().inv_cdf(1 - requirement["risk"]) if requirement.get("risk") else 0.0
    within = {name: [(t, v) for t, v in record if start <= t <= end] for name, record in readings.items()}
    times = {name: [t for t, _ in record] for name, record in within.items()}
    max_gap = {record["instrument"]: record["max_gap"] for record in requirement["records"]}
    holes = {name: gaps(times[name], start, end, max_gap[name]) for name in within}

    moments = sorted({t for own in times.values() for t in own})
    unseen = {
        b: b - a
        for a, b in pairwise([start, *moments, end])
        if a < b and sum(any(x <= a and b <= y for x, y in own) for own in holes.values()) > max_faulty
    }
    stretches: list[Stretch] = [[]]
    disputed = False
    for time in moments:
        present = [n for n in within if time in times[n] or not any(a <= time <= b for a, b in holes[n])]
        missing = len(within) - len(present)
        if time in unseen:
            stretches.append([])
        if missing <= max_faulty:
            values = [(value_at(within[name], time), uncertainty[name]) for name in present]
            value, u = combine(values, max_faulty - missing)
            if missing + sum(contradicts(requirement, value, *own) for own in values) > max_faulty:
                disputed = True
                stretches.append([])
            else:
                stretches[-1].append((time, value, z * u))
    result = judge(requirement, [stretch for stretch in stretches if stretch], sum(unseen.values()))

    alone = [decide(requirement, name, readings[name], z * uncertainty[name]).decision for name in readings]
    for decision in ("conforms", "does not conform"):
        if alone.count(decision) >= len(alone) - max_faulty:
            return result._replace(decision=decision)
    return result._replace(decision="undecided") if disputed and result.decision == "conforms" else result
