"""Readings, and the short ways to write them."""

import math
import numbers
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, TypeAlias

from ._errors import WrongReading

OVERLOAD = 9.9e37
"""The number that tells a host of an overload."""

NOT_A_NUMBER = 9.905e37
"""Between the overload of SCPI devices, 9.9E37, which goes to the host, and their "no number", 9.91E37
(SCPI-1999, volume 1, 7.2.1)."""

YEARS = (1678, 2261)
"""What nanoseconds since 1970 reach in 64 bits."""

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)

Value: TypeAlias = float | int | str | bool | bytes
"""What a reading may say."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Reading:
    """One statement about one quantity. `observe` may yield these, or tuples `(quantity, value, unit, uncertainty)`."""

    quantity: str
    """What was measured: lower-case letters, digits and underscores."""
    value: Value | Sequence[float]
    """What the instrument found, or the samples of a waveform. Numbers are finite."""
    unit: str | None = None
    """UCUM code, as `V`, `Cel` or `%`. None: the unit that the plugin declares, else `1`."""
    uncertainty: float | None = None
    """Standard uncertainty (k = 1) in the reading's unit; None where it is unknown."""
    confidence: float = 1.0
    """How far the instrument trusts this reading, 0 to 1."""
    time: datetime | None = None
    """When the quantity had this value. One without a time zone is UTC. None: while the step ran."""
    attributes: Mapping[str, Value] = field(default_factory=dict)
    """What else belongs to it, such as a channel; at most 32."""
    sample_interval: float | None = None
    """The seconds between two samples, if the value is a waveform. `time` is then that of the first sample."""


def changed(how: str = "", *, gain: float = 1, offset: float = 0, simulated: bool = False) -> dict[str, Value]:
    """The attributes of a reading whose value is `gain * raw + offset`, made up, or changed as `how` says. Reports show this."""
    declared: dict[str, Value] = {"inquisitor:changed": how, "inquisitor:offset": offset, "simulated": simulated}
    return {name: value for name, value in declared.items() if value} | ({"inquisitor:gain": gain} if gain != 1 else {})


def channel(name: str | int, count: int) -> dict[str, Value]:
    """The attributes of a reading from one of `count` sensors of its quantity. The host judges each sensor on its own."""
    return {"inquisitor:channel": str(name), "inquisitor:channels": count}


def counter() -> dict[str, Value]:
    """The attributes of a reading that only counts up, apart from a reset. Prometheus gets it as a counter."""
    return {"inquisitor:counter": True}


def loss(quantity: str, since: datetime, until: datetime, why: str) -> Reading:
    """What `observe` yields to report that values of a quantity existed and were not read, as when a buffer overflowed.

    The host counts the span as unseen. A time without a time zone is UTC. An `until` before `since`, as after a step of the
    clock, counts as `since`. The result is the contract's form of a loss: a reading of text with two reserved attributes.

    Raises TypeError or ValueError for a time that a host cannot use.
    """
    first, last = (nanoseconds(checked_time(f"the loss of {quantity}", time)) for time in (since, until))
    attributes = {"inquisitor:lost-from": first, "inquisitor:lost-until": max(first, last)}
    return Reading(quantity=quantity, value=str(why), unit="1", attributes=attributes)


def nanoseconds(time: datetime) -> int:
    """Nanoseconds since the Unix epoch. A time without a time zone is UTC."""
    if time.tzinfo is None:
        time = time.replace(tzinfo=timezone.utc)
    return (time - EPOCH) // timedelta(microseconds=1) * 1000


def readings(observed: Any) -> Iterator[Reading]:
    """What `observe` gave, as readings.

    Raises WrongReading, or TypeError where `observe` gave something else.
    """
    if observed is None:
        return
    if isinstance(observed, Reading) or (isinstance(observed, tuple) and observed and isinstance(observed[0], str)):
        observed = [observed]
    if isinstance(observed, (str, bytes, Mapping)) or not isinstance(observed, Iterable):
        raise TypeError(f"`observe` gave {observed!r}; it yields readings, as `yield \"voltage\", 5.0, \"V\"`")
    for one in observed:
        try:
            reading = checked(one if isinstance(one, Reading) else from_tuple(one))
        except (TypeError, ValueError, OverflowError) as error:
            # The generator stands at the `yield` that gave it.
            frame = getattr(observed, "gi_frame", None)
            given_at = frame and (frame.f_code.co_filename, frame.f_lineno)
            if isinstance(observed, Generator):
                # Its `finally` must not wait for the garbage collector.
                observed.close()
            raise WrongReading(str(error), given_at) from None
        yield reading


def from_tuple(given: Any) -> Reading:
    """A reading from `(quantity, value)` with a unit and an uncertainty after them, or without."""
    if not isinstance(given, (tuple, list)) or not 2 <= len(given) <= 4 or not isinstance(given[0], str):
        raise TypeError(f"{given!r} is no reading; one is (quantity, value, unit, standard uncertainty), the last two optional")
    unit, uncertainty = (*given[2:], None, None)[:2]
    return Reading(quantity=given[0], value=given[1], unit=unit, uncertainty=uncertainty)


def checked(reading: Reading) -> Reading:
    """The same reading, if it says something that a host can use.

    Raises TypeError or ValueError for what is wrong with it.
    """
    quantity, value, unit = reading.quantity, reading.value, reading.unit
    if not isinstance(quantity, str):
        raise TypeError(f"the quantity {quantity!r} is no text")
    if unit is not None and not isinstance(unit, str):
        raise TypeError(f"the unit of {quantity} is {unit!r}, and no text; a reading is (quantity, value, unit, standard uncertainty)")
    uncertainty, confidence = reading.uncertainty, reading.confidence
    if uncertainty is not None and not is_number(uncertainty):
        raise TypeError(f"the uncertainty of {quantity} is {uncertainty!r}, and no number")
    if not is_number(confidence):
        raise TypeError(f"the confidence in {quantity} is {confidence!r}, and no number from 0 to 1")
    if not isinstance(reading.attributes, Mapping) or not all(isinstance(name, str) for name in reading.attributes):
        raise TypeError(f"the attributes of {quantity} are {reading.attributes!r}, and no dictionary with texts for names")
    if reading.time is not None:
        checked_time(quantity, reading.time)
    if isinstance(value, str) and unit not in (None, "1"):
        raise TypeError(f"{quantity} is the text {value!r}, and no number in {unit}: write `float(…)` around what the device answered")
    if getattr(value, "shape", None) == () and hasattr(value, "item"):
        # A comparison of numpy's numbers gives a scalar that is no `bool`.
        value = value.item()
    if reading.sample_interval is not None:
        value = samples(quantity, value, reading.sample_interval)
    elif not isinstance(value, (str, bytes, bool)):
        value = number(quantity, value)
    return replace(
        reading, value=value, uncertainty=None if uncertainty is None else float(uncertainty), confidence=float(confidence)
    )


def samples(quantity: str, values: Any, interval: Any) -> list[float]:
    """The samples of a waveform as numbers that a host can use."""
    if not is_number(interval) or not 0 < interval < math.inf:
        raise ValueError(f"the sample interval of {quantity} is {interval!r}; write the seconds between two samples, as `1e-6`")
    if isinstance(values, (str, bytes, bytearray)) or not isinstance(values, Iterable):
        raise TypeError(f"{quantity} has a sample interval, so its value is a list of numbers, and no {type(values).__name__}")
    converted = list(map(float, values))
    if not converted:
        raise ValueError(f"the waveform of {quantity} has no samples")
    # One sum shows that all samples are ordinary numbers, far quicker than a check of each.
    if sum(map(abs, converted)) < OVERLOAD:
        return converted
    return [number(f"a sample of {quantity}", value) for value in converted]


def sample_times(count: int, interval: float, first: datetime | None, now: int) -> list[int]:
    """The times of a waveform's samples, in nanoseconds since the Unix epoch. Without a first time, the waveform ends `now`."""
    step = interval * 1e9
    start = now - round((count - 1) * step) if first is None else nanoseconds(first)
    if not -(2**63) <= start <= start + count * step < 2**63:
        raise ValueError(f"{count} samples at {interval} s reach beyond the years {YEARS[0]} to {YEARS[1]}")
    return [start + round(index * step) for index in range(count)]


def checked_time(subject: str, time: Any) -> datetime:
    """The same time, if a host can use it."""
    if not isinstance(time, datetime):
        raise TypeError(f"the time of {subject} is {time!r}; it is a datetime, as `datetime.now(timezone.utc)`")
    if not YEARS[0] <= time.year <= YEARS[1]:
        raise ValueError(f"the time of {subject} is {time}; a host knows the years {YEARS[0]} to {YEARS[1]}")
    return time


def number(quantity: str, value: Any) -> int | float:
    """A value as a number that a host can use."""
    if not is_number(value):
        raise TypeError(f"{quantity} is {value!r}; a value is a number, a text, a truth value or bytes")
    finite: int | float = int(value) if isinstance(value, numbers.Integral) else float(value)
    if math.isinf(finite):
        return math.copysign(OVERLOAD, finite)
    if math.isnan(finite):
        raise ValueError(f"{quantity} is {value}; leave a reading out where there is no number")
    if abs(finite) >= NOT_A_NUMBER:
        raise ValueError(f"{quantity} is {value}, by which SCPI devices mean that there is no number")
    return finite


def is_number(value: Any) -> bool:
    """Whether it is one, in whatever type."""
    return isinstance(value, (numbers.Real, Decimal)) and not isinstance(value, bool)
