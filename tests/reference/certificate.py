"""Calculates the results of calibration certificates with GTC, and writes them to certificate.json.

GTC gets the raw readings, and the figures that a manifest would state. The script uses nothing of the product.
"""

import json
import math
from dataclasses import asdict, dataclass, field
from pathlib import Path

from GTC import reporting, type_a, type_b, ureal
from GTC.lib import UncertainReal


@dataclass
class Point:
    item: list[float]
    reference: list[float]


@dataclass
class Case:
    """A comparison of two thermometers. The reference reads degrees Celsius, and the item reads `unit`."""

    about: str
    points: list[Point]
    resolution: float
    # The reference's certificate states the same correction and expanded uncertainty (k = 2) over its range.
    correction: float
    certified: float
    unit: str = "Cel"
    # The half-width of the rectangular distribution from the reference's data sheet.
    accuracy: float | None = None
    repeatability: float | None = None
    contributions: dict[str, float] = field(default_factory=dict)


CASES = [
    Case(
        "five readings of both, and a bath",
        [
            Point([0.21, 0.19, 0.22, 0.20, 0.23], [0.012, 0.015, 0.011, 0.014, 0.013]),
            Point([50.33, 50.31, 50.36, 50.30, 50.34], [50.021, 50.026, 50.019, 50.024, 50.022]),
            Point([99.62, 99.70, 99.58, 99.66, 99.73], [99.968, 99.979, 99.961, 99.974, 99.982]),
        ],
        resolution=0.01,
        correction=-0.008,
        certified=0.02,
        accuracy=0.005,
        contributions={"Stability of the bath": 0.004, "Uniformity of the bath": 0.006},
    ),
    Case(
        "two readings that scatter, which gives few degrees of freedom",
        [Point([20.1, 20.5], [20.002]), Point([40.2, 40.3], [39.998, 40.004])],
        resolution=0.1,
        correction=0.011,
        certified=0.03,
    ),
    Case(
        "a coarse display that does not move",
        [Point([25.0, 25.0, 25.0], [24.61, 24.62, 24.60])],
        resolution=1.0,
        correction=0.0,
        certified=0.05,
    ),
    Case(
        "a stated repeatability, for one reading and as a lower bound",
        [Point([10.12], [10.0]), Point([20.13, 20.14], [20.0]), Point([30.0, 30.2, 30.4], [30.0])],
        resolution=0.01,
        correction=0.02,
        certified=0.04,
        repeatability=0.03,
    ),
    Case(
        "an item in degrees Fahrenheit",
        [Point([32.4, 32.5, 32.3, 32.4], [0.01, 0.02, 0.00]), Point([176.9, 177.1, 177.0], [80.03, 80.05, 80.02])],
        resolution=0.1,
        correction=0.015,
        certified=0.02,
        unit="[degF]",
        accuracy=0.01,
    ),
]


def mean(readings: list[float]) -> UncertainReal:
    return type_a.estimate(readings) if len(readings) > 1 else ureal(readings[0], 0)


def error(case: Case, point: Point) -> UncertainReal:
    reference = mean(point.reference) + ureal(case.correction, case.certified / 2)
    if case.accuracy is not None:
        reference += ureal(0, type_b.uniform(case.accuracy))
    if case.unit == "[degF]":
        reference = 1.8 * reference + 32
    indication = mean(point.item)
    if case.repeatability is not None:
        known = case.repeatability / math.sqrt(len(point.item))
        if known >= indication.u:
            indication = ureal(indication.x, known)
    indication += ureal(0, type_b.uniform(case.resolution / 2))
    return indication - reference + sum(ureal(0, standard) for standard in case.contributions.values())


def expected(case: Case, point: Point) -> dict[str, float | None]:
    result = error(case, point)
    factor = reporting.k_factor(result.df, 95)
    return {
        "error": result.x,
        "standard_uncertainty": result.u,
        "degrees_of_freedom": result.df if math.isfinite(result.df) else None,
        "coverage_factor": factor,
        "expanded_uncertainty": factor * result.u,
    }


def main() -> None:
    cases = [asdict(case) | {"expected": [expected(case, point) for point in case.points]} for case in CASES]
    lines = ",\n".join(json.dumps(case) for case in cases)
    Path(__file__).with_name("certificate.json").write_text(f"[\n{lines}\n]\n")


if __name__ == "__main__":
    main()
