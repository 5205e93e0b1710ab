"""What an author's module sees and what becomes of what it gives, on the bench."""

from datetime import datetime
from types import ModuleType
from typing import Any

import pytest
from inquisitor import InvalidParameter, Reading, Step, Unavailable, script
from inquisitor._errors import explain, is_transient
from inquisitor.testing import Bench


def instrument(observe: Any, **more: Any) -> ModuleType:
    module = ModuleType("probe")
    vars(module).update(observe=observe, **more)
    return module


def test_tuples_and_readings_are_readings() -> None:
    time = datetime(2026, 1, 1)

    def observe(step: Step) -> Any:
        yield "count", 3
        yield "voltage", 5.0, "V"
        yield "voltage", 5.0, "V", 0.1
        yield Reading(quantity="voltage", value=5.1, unit="V", time=time, attributes={"channel": 2})

    readings = Bench(instrument(observe)).observe()
    assert [(one.quantity, one.value, one.unit, one.uncertainty) for one in readings] == [
        ("count", 3, "1", None),
        ("voltage", 5.0, "V", None),
        ("voltage", 5.0, "V", 0.1),
        ("voltage", 5.1, "V", None),
    ]
    assert readings[3].time == time


def test_one_reading_may_be_returned() -> None:
    assert Bench(instrument(lambda step: ("voltage", 5.0, "V"))).observe()[0].value == 5.0
    assert Bench(instrument(lambda step: None)).observe() == []


@pytest.mark.parametrize("wrong", [5.0, "voltage", [5.0], [("voltage",)], [("voltage", 1, "V", 0.1, 1)], [("voltage", [1])]])
def test_what_is_no_reading_is_named(wrong: Any) -> None:
    with pytest.raises((TypeError, ValueError), match="reading|value"):
        Bench(instrument(lambda step: wrong)).observe()


def test_a_number_that_is_none_is_left_out_by_the_author() -> None:
    with pytest.raises(ValueError, match="voltage is nan"):
        Bench(instrument(lambda step: ("voltage", float("nan"), "V"))).observe()


def test_data_come_by_the_row_and_by_the_column() -> None:
    def observe(step: Step) -> Any:
        yield "rows", sum(row["t"] for row in step.rows if row["t"] is not None), step.columns.unit("t")
        yield "columns", len(step.columns["t"])

    bench = Bench(instrument(observe), rows=[{"t": 1.5}, {"t": None}, {"t": 2.0}], units={"t": "Cel"})
    assert [(one.value, one.unit) for one in bench.observe()] == [(3.5, "Cel"), (3, "1")]


def test_a_column_that_is_not_there_is_named_with_those_that_are() -> None:
    with pytest.raises(KeyError, match="no column `temp`; there are t"):
        Bench(instrument(lambda step: step.columns["temp"]), rows=[{"t": 1}]).observe()


def test_state_lasts_from_step_to_step_and_a_failure_changes_nothing() -> None:
    def observe(step: Step) -> Any:
        step.state["seen"] = step.state.get("seen", 0) + 1
        if step.parameters.get("fail"):
            raise RuntimeError
        yield "seen", step.state["seen"]

    bench = Bench(instrument(observe))
    assert [bench.observe()[0].value for _ in range(2)] == [1, 2]
    with pytest.raises(RuntimeError):
        bench.observe({"fail": True})
    assert bench.state == {"seen": 2}


def test_opening_and_calibrating_come_once_before_the_first_observation() -> None:
    calls: list[str] = []
    module = instrument(
        lambda step: calls.append("observe"),
        open=lambda parameters: calls.append(f"open {parameters['port']}"),
        calibrate=lambda: calls.append("calibrate") or {"offset": 0.1},
    )
    bench = Bench(module, {"port": 5025})
    bench.observe()
    bench.observe()
    assert calls == ["open 5025", "calibrate", "observe", "observe"]
    assert bench.open() == {"offset": 0.1}


SCRIPT = """
import math

def observe(step):
    yield "voltage", math.sqrt(step.parameters["square"]), "V"
"""


def test_a_script_runs_as_a_module() -> None:
    bench = Bench(script.run(script.compiled("script", SCRIPT)), {"square": 4})
    assert bench.observe()[0].value == 2


def test_an_error_in_a_script_names_its_line() -> None:
    bench = Bench(script.run(script.compiled("script", SCRIPT)), {"square": -1})
    with pytest.raises(ValueError) as caught:
        bench.observe()
    assert explain(caught.value).startswith("line 5: ValueError: ")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("def observe(step):\n  yield 'a' 1", "line 2: "),
        ("def observe(step):\nyield 1", "line 2: expected an indented block"),
        ("def observed(step): pass", "line 1: the script has no function `observe"),
        ("a\0b", "line 1: "),
        ("(" * 10_000, "line 1: "),
    ],
)
def test_a_script_that_cannot_be_compiled_is_a_wrong_parameter(text: str, message: str) -> None:
    with pytest.raises(InvalidParameter, match=f"^{message}") as caught:
        script.compiled("script", text)
    assert caught.value.pointer == "/script"


def test_what_is_not_there_now_is_worth_another_attempt() -> None:
    assert is_transient(ConnectionRefusedError()) and is_transient(TimeoutError()) and is_transient(Unavailable("x"))
    assert not is_transient(ZeroDivisionError())


def test_an_error_of_a_module_ends_with_its_line() -> None:
    with pytest.raises(ZeroDivisionError) as caught:
        Bench(instrument(lambda step: 1 / 0)).observe()
    assert explain(caught.value).startswith("ZeroDivisionError: division by zero (test_session.py, line ")


def test_a_reading_outlives_a_later_error() -> None:
    def observe(step: Step) -> Any:
        yield "voltage", 9.2, "V"
        raise TimeoutError

    bench = Bench(instrument(observe))
    with pytest.raises(TimeoutError):
        bench.observe()
    assert [(reading.quantity, reading.value) for reading in bench.taken] == [("voltage", 9.2)]
