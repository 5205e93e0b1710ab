"""The accuracy of a data sheet as a standard uncertainty."""

import pytest
from inquisitor import uncertainty

METER = {"percent_of_reading": 0.0035, "percent_of_range": 0.0005, "range": 10}


def test_the_parts_add_up_to_the_half_width() -> None:
    assert uncertainty(-5.0, METER) == pytest.approx(0.000225 / 3**0.5)
    assert uncertainty(20.0, 0.3) == uncertainty(20.0, {"absolute": 0.3}) == pytest.approx(0.3 / 3**0.5)


def test_what_is_not_specified_is_unknown() -> None:
    assert uncertainty(13.0, METER) is None
    assert uncertainty(0.0, {"percent_of_reading": 1}) is None


def test_mistakes_are_named() -> None:
    with pytest.raises(ValueError, match="no `percent`"):
        uncertainty(1.0, {"percent": 1})
    with pytest.raises(ValueError, match="no `range`"):
        uncertainty(1.0, {"percent_of_range": 1})
    with pytest.raises(ValueError, match="zero or more"):
        uncertainty(1.0, -1)
    with pytest.raises(ValueError, match="leave it out"):
        uncertainty(1.0, 0)
