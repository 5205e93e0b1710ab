"""How a script or a plugin returns a waveform."""

import math
from array import array
from datetime import UTC, datetime
from typing import Any

import pytest
from inquisitor import Reading, script
from inquisitor._errors import WrongReading
from inquisitor._reading import sample_times


def waveform(value: Any, interval: Any = 1e-6) -> Any:
    [reading] = script.readings(Reading(quantity="voltage", value=value, unit="V", sample_interval=interval))
    return reading.value


def test_any_numbers_are_samples_and_infinity_is_an_overload() -> None:
    assert waveform(array("h", [1, -2])) == [1.0, -2.0]
    assert waveform(value / 2 for value in range(2)) == [0.0, 0.5]
    assert waveform([1, -math.inf]) == [1.0, -9.9e37]


@pytest.mark.parametrize(
    ("value", "interval", "why"),
    [
        ([1.0], 0, "the sample interval"),
        ([1.0], "1e-6", "the sample interval"),
        (b"12", 1, "a list of numbers"),
        (1.0, 1, "a list of numbers"),
        ([], 1, "no samples"),
        ([1.0, math.nan], 1, "a sample of voltage is nan"),
    ],
)
def test_a_wrong_waveform_is_named(value: Any, interval: Any, why: str) -> None:
    with pytest.raises(WrongReading, match=why):
        waveform(value, interval)


def test_a_waveform_begins_at_its_time_or_ends_now() -> None:
    assert sample_times(3, 1e-6, datetime(1970, 1, 1, tzinfo=UTC), 9000) == [0, 1000, 2000]
    assert sample_times(6, 4e-10, None, 9000) == [8998, 8998, 8999, 8999, 9000, 9000]
