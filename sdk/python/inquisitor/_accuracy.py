"""Converts the accuracy of a data sheet into a standard uncertainty."""

import math
from collections.abc import Mapping

PARTS = ("percent_of_reading", "percent_of_range", "range", "absolute")

OVERRANGE = 1.2
"""Meters also read and are specified up to this multiple of their range."""


def uncertainty(reading: float, accuracy: float | Mapping[str, float]) -> float | None:
    """The standard uncertainty of a reading whose true value lies within ± `accuracy` (GUM, JCGM 100:2008, 4.3.7).

    The accuracy is written as in a manifest: `0.3`, or `{"percent_of_reading": 0.5, "absolute": 0.02}`. The result is None
    beyond 120 % of `range`, and for a reading of zero if everything is a percentage of the reading.

    Raises ValueError if the accuracy has an unknown or a negative part, is zero, or lacks the range of its percentage.
    """
    parts = accuracy if isinstance(accuracy, Mapping) else {"absolute": accuracy}
    for name, part in parts.items():
        if name not in PARTS:
            raise ValueError(f"an accuracy has no `{name}`; its parts are {', '.join(PARTS)}")
        if not 0 <= part < math.inf:
            raise ValueError(f"`{name}` of the accuracy is {part}; it must be zero or more")
    of_reading, of_range, end, absolute = (parts.get(name, 0.0) for name in PARTS)
    if of_range and not end:
        raise ValueError("the accuracy has `percent_of_range` and no `range`")
    if not (of_reading or of_range or absolute):
        raise ValueError("the accuracy is zero, and nothing is that accurate; leave it out where it is not known")
    size = abs(float(reading))
    if math.isinf(size) or ("range" in parts and size > OVERRANGE * end):
        return None
    return (of_reading / 100 * size + of_range / 100 * end + absolute) / math.sqrt(3) or None
