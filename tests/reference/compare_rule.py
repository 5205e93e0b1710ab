"""Compare the decisions of an inquisitor binary with those of rule.py and consensus.py on seeded records.

Usage: compare_rule.py BINARY [SEED [RUNS]]
"""

import json
import math
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import pairwise
from pathlib import Path
from random import Random
from statistics import NormalDist, median_low

from consensus import decide_consensus
from rule import Json, Reading, Result, decide

RUNS, REQUIREMENTS, RECORDS = 5, 50, 8  # runs, requirements of a run, and records of a requirement
CONSENSUS_RUNS = ((0, (2, 3)), (0, (2, 3)), (1, (3, 4)), (1, (3, 5)))  # max_faulty, and numbers of instruments
START, SECOND = 1_767_225_600, 10**9
UNITS = {"Cel": (1.0, 0.0), "K": (1.0, 273.15), "[degF]": (1.8, 32.0)}  # factor and offset from Cel
LOW, HIGH = 2.0, 8.0
# How far a course goes from the middle of the limits. Calm cases leave whole requirements undecided.
CALM, WILD = [1.5, 2.5, 2.8, 2.9, 3.0], [2.5, 3.0, 3.1, 3.3, 3.6, 4.5, 5.8, 6.0, 7.0, 9.0, 13.0]


@dataclass
class Record:
    name: str
    accuracy: float
    rows: list[tuple[int, float]]  # seconds since 1970, and Cel


@dataclass
class Case:
    requirement: Json  # as the manifest has it
    records: list[Record]


def convert(celsius: float, unit: str) -> float:
    factor, offset = UNITS[unit]
    return round(celsius * factor + offset, 9)


def timestamp(seconds: int) -> str:
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def make_times(rng: Random, count: int, step: int) -> list[int]:
    """Times that may be irregular, have a gap, start late or end early."""
    jitter = rng.choice([0, 0, step // 3])
    times = [START + i * step + rng.randint(-jitter, jitter) for i in range(count)]
    if rng.random() < 0.25:
        first = rng.randrange(1, count - 7)
        del times[first : first + rng.randint(1, 6)]
    if rng.random() < 0.12:
        del times[: rng.randint(1, 5)]
    if rng.random() < 0.08:
        del times[-rng.randint(1, 5) :]
    return times


def make_course(rng: Random, count: int, reaches: list[float]) -> list[float]:
    """A course that cycles, drifts, spikes or freezes, and often comes close to a limit or a bound."""
    middle = (LOW + HIGH) / 2
    reach = rng.choice([1, 1, -1]) * rng.choice(reaches)
    shape = rng.choice(["cycle", "drift", "spike", "spike", "freeze"])
    if shape == "cycle":
        period = rng.uniform(6, 50)
        return [middle + reach * math.sin(2 * math.pi * i / period) for i in range(count)]
    if shape == "drift":
        return [middle + reach * i / (count - 1) for i in range(count)]
    values = [middle + rng.uniform(-1, 1) for _ in range(count)]
    for _ in range(rng.randint(1, 4) if shape == "spike" else 1):
        first, length = rng.randrange(count), rng.randint(1, 3) if shape == "spike" else rng.randint(4, 15)
        for i in range(first, min(first + length, count)):
            values[i] = middle + reach
        reach *= rng.choice([1, 1, 0.7, -1])
    return values


def make_record(rng: Random, name: str, course: list[float], step: int, error: float) -> Record:
    digits = rng.choice([1, 1, 2])
    rows = [(t, round(course[round((t - START) / step)] + error, digits)) for t in make_times(rng, len(course), step)]
    return Record(name, rng.choice([0.05, 0.1, 0.3, 0.5, 1.0]), rows)


def make_allowances(rng: Random, requirement: Json, step: int) -> list[Json]:
    """Up to three tiers, in any order. Only the widest may be without bounds, and `for` needs one."""
    allowances = []
    tiers = rng.choice([0, 0, 1, 1, 1, 2, 2, 3])
    for tier in range(1, tiers + 1):
        kinds = rng.choice([["per_excursion"], ["in_total"], ["for"], ["per_excursion", "in_total"]])
        steps = sorted(rng.choice([1, 2, 3, 5, 8, 20]) for _ in kinds)
        allowance: Json = {kind: f"{n * step}s" for kind, n in zip(kinds, steps, strict=True)}
        if tier < tiers or "for" in allowance or rng.random() < 0.55:
            sides = [("max", "up_to", HIGH + 3 * tier), ("min", "down_to", LOW - 3 * tier)]
            sides = [side for side in sides if side[0] in requirement]
            for _, bound, value in rng.sample(sides, rng.randint(1, len(sides))):
                allowance[bound] = convert(value, requirement["unit"])
        allowances.append(allowance)
    rng.shuffle(allowances)
    return allowances


def make_case(rng: Random, name: str, instruments: int, of: str) -> Case:
    count, step = rng.choice([36, 36, 40, 40, 50, 60, 120]), rng.choice([10, 60, 300, 900])
    unit = rng.choice(["Cel", "Cel", "K", "[degF]"])
    requirement: Json = {"id": name, "quantity": name, "unit": unit, "of": of}
    for limit in rng.choice([["min", "max"], ["min", "max"], ["min", "max"], ["min"], ["max"]]):
        requirement[limit] = convert(LOW if limit == "min" else HIGH, unit)
    if rng.random() < 0.25:
        requirement["decision"] = {"rule": "simple_acceptance"}
    elif rng.random() < 0.6:
        requirement["decision"] = {"rule": "guard_band", "risk": rng.choice([0.001, 0.01, 0.025, 0.1, 0.3])}
    if rng.random() < 0.4:
        requirement["max_gap"] = f"{round(step * rng.choice([1, 1.5, 2, 4, 8]))}s"
    if rng.random() < 0.25:
        requirement["from"] = timestamp(START + rng.randint(-8, 20) * step // 2)
    if rng.random() < 0.25:
        requirement["until"] = timestamp(START + count * step - rng.randint(-6, 20) * step // 2)
    if allowances := make_allowances(rng, requirement, step):
        requirement["allow"] = allowances
    requirement["instruments"] = [f"{name}-{i}" for i in range(instruments)]
    reaches = CALM if rng.random() < 0.25 else WILD
    common = make_course(rng, count, reaches)
    records: list[Record] = []
    for instrument in requirement["instruments"]:
        agrees = of == "consensus" and rng.random() < 0.8
        course, error = (common, rng.gauss(0, 0.3)) if agrees else (make_course(rng, count, reaches), 0.0)
        record = make_record(rng, instrument, course, step, error)
        if of == "consensus":  # Rounding errors would decide which of two equal values is dropped.
            record.rows = [(t, round(v + 0.00013 * len(records), 5)) for t, v in record.rows]
        records.append(record)
    return Case(requirement, records)


def run(binary: Path, cases: list[Case], max_faulty: int) -> Json:
    """Run one manifest with all the cases, and return its compliance report."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        instruments = []
        for case in cases:
            for record in case.records:
                source = f"{record.name}.csv"
                (folder / source).write_text("time,v\n" + "".join(f"{timestamp(t)},{v}\n" for t, v in record.rows))
                quantity = case.requirement["quantity"]
                parameters = {"value": "v", "quantity": quantity, "unit": "Cel", "accuracy": record.accuracy}
                instruments.append({"id": record.name, "type": "table", "source": source, "parameters": parameters})
        manifest = {
            "instruments": instruments,
            "requirements": [case.requirement for case in cases],
            "arbitration": {"max_faulty": max_faulty},
            "reporting": {
                "artifacts": [{"type": "compliance_report", "format": "json"}],
                "destinations": [{"type": "file", "path": "out"}],
            },
        }
        (folder / "inquiry.yaml").write_text(json.dumps(manifest, indent=1))
        command = [str(binary), "run", "--quiet", "inquiry.yaml"]
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode not in (0, 3, 4):
            sys.exit(f"inquisitor exited with {done.returncode}:\n{done.stderr[:4000]}")
        report: Json = json.loads((folder / "out" / "compliance_report.json").read_text())
        return report


def check_numbers(case: Case, reported: Json) -> Iterator[str]:
    """The numbers of the rule in the report must follow from the manifest and the times of the readings."""
    asked = case.requirement
    times = [t for record in case.records for t, _ in record.rows]
    expected = {limit: asked.get(limit) for limit in ("min", "max")}
    for end, default in (("from", min(times)), ("until", max(times))):
        expected[end] = SECOND * (int(datetime.fromisoformat(asked[end]).timestamp()) if end in asked else default)
    for field, value in expected.items():
        if reported[field] != value:
            yield f"{field} is {reported[field]}, expected {value}"

    for written, printed in zip(asked.get("allow", []), reported.get("allowances", []), strict=True):
        numbers = {key: int(v[:-1]) * SECOND if isinstance(v, str) else v for key, v in written.items()}
        if numbers != {key: v for key, v in printed.items() if key not in ("above", "below")}:
            yield f"an allowance is {printed}, expected {numbers}"

    max_gaps = {record["instrument"]: record["max_gap"] for record in reported["records"]}
    guard_bands = {subject["subject"]: subject["guard_band"] or 0.0 for subject in reported["subjects"]}
    decision = asked.get("decision", {})
    z = 0.0 if decision.get("rule") == "simple_acceptance" else NormalDist().inv_cdf(1 - decision.get("risk", 0.05))
    for record in case.records:
        usual = median_low(b - a for (a, _), (b, _) in pairwise(record.rows))
        max_gap = int(asked["max_gap"][:-1]) if "max_gap" in asked else 3 * usual
        if max_gaps[record.name] != max_gap * SECOND:
            yield f"max_gap of {record.name} is {max_gaps[record.name] / SECOND} s, expected {max_gap} s"
        guard_band = z * record.accuracy * UNITS[asked["unit"]][0] / math.sqrt(3)
        if asked["of"] != "consensus" and not math.isclose(guard_bands[record.name], guard_band, rel_tol=1e-6):
            yield f"guard band of {record.name} is {guard_bands[record.name]}, expected {guard_band}"


def recompute(case: Case, reported: Json) -> dict[str, Result]:
    """The result of each subject by the printed rule."""
    readings: dict[str, list[Reading]] = {
        record.name: [(t * SECOND, convert(v, reported["unit"])) for t, v in record.rows] for record in case.records
    }
    if case.requirement["of"] != "consensus":
        return {name: decide(reported, name, own) for name, own in readings.items()}
    uncertainty = {record["instrument"]: record["standard_uncertainty"] for record in reported["records"]}
    return {"consensus": decide_consensus(reported, readings, uncertainty)}


def check_subject(reported: Json, name: str, expected: Result) -> Iterator[str]:
    subject = next(s for s in reported["subjects"] if s["subject"] == name)
    actual = Result(subject["decision"], subject["out_of_range"], subject["unassessed"])
    same_time = abs(actual.out_of_range - expected.out_of_range) < SECOND / 1000
    if (actual.decision, actual.unseen) != (expected.decision, expected.unseen) or not same_time:
        yield f"{name} is {actual}, expected {expected}"
    if actual.decision == "undecided" and not subject.get("reasons"):
        yield f"{name} is undecided without a reason"
    if actual.decision == reported["decision"] == "undecided" and not reported.get("advice"):
        yield f"{name} is undecided without advice"


def make_runs(rng: Random, runs: int) -> Iterator[tuple[list[Case], int]]:
    for n in range(runs):
        yield [make_case(rng, f"each{n}_{i}", RECORDS, "each_instrument") for i in range(REQUIREMENTS)], 0
    for n, (max_faulty, sizes) in enumerate(CONSENSUS_RUNS[:runs]):
        yield [make_case(rng, f"all{n}_{i}", rng.choice(sizes), "consensus") for i in range(REQUIREMENTS)], max_faulty


def main() -> int:
    if len(sys.argv) not in (2, 3, 4):
        sys.exit(__doc__)
    binary, seed = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 1
    runs = int(sys.argv[3]) if len(sys.argv) > 3 else RUNS
    counts: dict[str, Counter[str]] = {"each_instrument": Counter(), "consensus": Counter()}
    differences = []
    for cases, max_faulty in make_runs(Random(seed), runs):
        report = run(binary, cases, max_faulty)
        for case, reported in zip(cases, report["requirements"], strict=True):
            found = list(check_numbers(case, reported))
            for name, expected in recompute(case, reported).items():
                counts[case.requirement["of"]][expected.decision] += 1
                found += check_subject(reported, name, expected)
            differences += [f"{text}\n  {json.dumps(case.requirement)}" for text in found]
    for difference in differences[:10]:
        print(difference)
    for of, count in counts.items():
        print(f"{of}: {count.total()} ({', '.join(f'{n} {name}' for name, n in sorted(count.items()))})", end="; ")
    print(f"{len(differences)} differences")
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
