"""The contract's `session`, and the host as it is behind the contract."""

import json
import logging
import random
import sys
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any, Self

import inquisitor_about as about
from componentize_py_types import Err
from inquisitor import _listener
from inquisitor._errors import InvalidParameter, Unavailable, explain, is_transient
from inquisitor._host import Column, Facts
from inquisitor._reading import EPOCH, Reading, nanoseconds, sample_times
from inquisitor._sandbox import interrupts
from inquisitor._session import Session as Work
from wit_world.exports.inquisitor.instrument_v1 import instrument
from wit_world.imports.inquisitor.input_v1 import arrivals
from wit_world.imports.inquisitor.instrument_v1 import context, state, substrate, types

module = about.module
_listener.arrivals = arrivals.of_latest_read
BATCH = 8192
"""Rows asked for at once."""
LEVELS = {
    logging.ERROR: context.Level.ERROR,
    logging.WARNING: context.Level.WARN,
    logging.INFO: context.Level.INFO,
    logging.DEBUG: context.Level.DEBUG,
}


class Session(instrument.Session):
    """An opened instrument."""

    def __init__(self, parameters: dict[str, Any]) -> None:
        self.work = Work(module, parameters, Contract())

    @classmethod
    def open(cls, parameters: str) -> Self:
        # The generator's state is that of the build until the host's randomness takes its place.
        random.seed()
        # Each instance starts without arguments again, and a library may be imported only now.
        sys.argv = sys.argv or [""]
        return answered(cls, {**about.DEFAULTS, **json.loads(parameters)})

    def calibrate(self) -> instrument.Calibration:
        def calibration() -> instrument.Calibration:
            figures = self.work.calibrate()
            valid_until = figures.pop("valid_until", None)
            return instrument.Calibration(valid_until and nanoseconds(valid_until), attributes(figures))

        return answered(calibration)

    def observe(self, step: instrument.Step) -> types.Observation:
        try:
            return answered(
                lambda: observation(self.work.observe(step.name, json.loads(step.parameters))),
                has_readings=lambda: bool(self.work.taken),
            )
        except Err as error:
            if not self.work.taken:
                raise
            try:
                return with_error(self.work.taken, error.value)
            except Exception:  # The readings themselves may be the cause of the error.
                raise error from None
        finally:
            self.work.taken = []

    def checkpoint(self) -> bytes:
        raise Err(types.Error_Failed("state is kept between steps; there is no checkpoint"))

    def restore(self, checkpoint: bytes) -> None:
        self.checkpoint()


def answered(function: Any, *arguments: Any, has_readings: Callable[[], bool] = bool) -> Any:
    """Call the author's code, and make of what it raises what the contract has."""
    interrupts.arm(context.cancelled, context.current().deadline, has_readings)
    try:
        return function(*arguments)
    except interrupts.Interrupted:
        raise Err(types.Error_Failed("the call was cancelled, or ran out of time")) from None
    except InvalidParameter as error:
        raise Err(types.Error_InvalidParameters(types.ParameterError(error.pointer, str(error)))) from None
    except (Exception, SystemExit) as error:
        message = explain(error)
        if not is_transient(error):
            raise Err(types.Error_Failed(message)) from None
        retry_after = error.retry_after if isinstance(error, Unavailable) else None
        wait = None if retry_after is None else int(retry_after * 1e9)
        raise Err(types.Error_Unavailable(types.Unavailability(message, wait))) from None
    finally:
        sys.stdout.flush()


class Contract:
    """The host behind the contract; see `inquisitor._host.Host`."""

    def facts(self) -> Facts:
        facts = context.current()
        return Facts(facts.inquiry, facts.instrument, facts.attempt)

    def log(self, level: int, message: str, given: dict[str, Any]) -> None:
        near = max((known for known in LEVELS if known <= level), default=logging.DEBUG)
        context.log(LEVELS[near], message, attributes(given))

    def progress(self, fraction: float, message: str) -> None:
        context.progress(fraction, message)

    def cancelled(self) -> bool:
        is_cancelled = context.cancelled()
        if is_cancelled:
            # The author's code knows, and is about to clean up.
            interrupts.disarm()
        return is_cancelled

    def load_state(self) -> bytes | None:
        return state.load()

    def store_state(self, kept: bytes) -> None:
        try:
            state.store(kept)
        except Err as error:
            raise ValueError(f"`step.state` has {len(kept)} bytes as JSON, {error.value.value} are kept at most") from None

    def columns(self) -> list[Column]:
        return [Column(column.name, column.unit) for column in pulled(substrate.columns)]

    def batches(self, columns: list[str]) -> Iterator[list[list[Any]]]:
        with pulled(substrate.Rows.open, substrate.Selection(columns, [], 0)) as rows:
            while (batch := pulled(rows.next, BATCH)) is not None:
                yield [values(column) for column in batch.columns]


def pulled(function: Any, *arguments: Any) -> Any:
    """Call the substrate, and say in words why it gives nothing."""
    try:
        return function(*arguments)
    except Err as error:
        match error.value:
            case substrate.SubstrateError_None_():
                raise LookupError("the inquiry has no data; name a source under `substrate`") from None
            case substrate.SubstrateError_Unavailable(message):
                raise Unavailable(f"the data cannot be read now: {message}") from None
            case other:
                raise LookupError(f"the data cannot be read: {other.value}") from None


def values(column: substrate.Column) -> list[Any]:
    given: list[Any] = column.values.value
    if isinstance(column.values, substrate.ColumnValues_Timestamp):
        given = [EPOCH + timedelta(microseconds=since / 1000) for since in given]
    present = column.present
    if present is None:
        return given
    return [value if present[row // 8] >> row % 8 & 1 else None for row, value in enumerate(given)]


def observation(readings: list[Reading]) -> types.Observation:
    single = [reading(one) for one in readings if one.sample_interval is None]
    if len(single) == len(readings):
        return types.Observation(single, [])
    # All waveforms end at the same time, so that the samples of two channels have the same times.
    now = time.time_ns()
    return types.Observation(single, [series(one, float(one.sample_interval), now) for one in readings if one.sample_interval])


def with_error(readings: list[Reading], error: Any) -> types.Observation:
    """Contract 1.0 has no result with both readings and an error, so the error travels as a last reading of text."""
    marks: dict[str, Any]
    match error:
        case types.Error_InvalidParameters(wrong):
            message = wrong.message
            marks = {"inquisitor:error": "invalid-parameters", "inquisitor:pointer": wrong.pointer}
        case types.Error_Unavailable(absence):
            message = absence.message
            marks = {"inquisitor:error": "unavailable"}
            if absence.retry_after is not None:
                marks["inquisitor:retry-after"] = absence.retry_after
        case _:
            message = error.value
            marks = {"inquisitor:error": "failed"}
    return observation([*readings, Reading(quantity=readings[0].quantity, value=message, unit="1", attributes=marks)])


def series(given: Reading, interval: float, now: int) -> types.Series:
    assert isinstance(given.value, list)
    return types.Series(
        given.quantity,
        given.unit or about.UNITS.get(given.quantity, "1"),
        sample_times(len(given.value), interval, given.time, now),
        given.value,
        [] if given.uncertainty is None else [given.uncertainty],
        given.confidence,
        attributes({**given.attributes, "sample_interval": interval}),
    )


def reading(given: Reading) -> types.Reading:
    return types.Reading(
        given.quantity,
        variant(given.value),
        given.unit or about.UNITS.get(given.quantity, "1"),
        given.uncertainty,
        given.confidence,
        given.time and nanoseconds(given.time),
        attributes(given.attributes),
    )


def variant(value: Any) -> Any:
    match value:
        case bool():
            return types.Value_Boolean(value)
        case int() if -(2**63) <= value < 2**63:
            return types.Value_Integer(value)
        case str():
            return types.Value_Text(value)
        case bytes():
            return types.Value_Bytes(value)
        case _:
            return types.Value_Number(float(value))


def attributes(given: Any) -> list[types.Attribute]:
    plain = (bool, int, float, str, bytes)
    return [types.Attribute(str(name), variant(value if isinstance(value, plain) else str(value))) for name, value in given.items()]


class HostLog(logging.Handler):
    """What `logging` is told goes to the log of the inquiry."""

    def emit(self, record: logging.LogRecord) -> None:
        for line in self.format(record).splitlines():
            Contract().log(record.levelno, line, {})
