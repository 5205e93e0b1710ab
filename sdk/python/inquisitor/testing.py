"""A host that does what a test says, for plain pytest.

    from inquisitor.testing import Bench

    def test_it_doubles():
        [reading] = Bench(my_instrument, {"factor": 2}, rows=[{"value": 21.0}]).observe()
        assert reading.value == 42

What the instrument prints and logs is in pytest's `capsys` and `caplog`. Sockets and HTTP are real: give it a server on
127.0.0.1, or put an opener in place with `urllib.request.install_opener`.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any

from ._about import About, read
from ._host import Column, Facts
from ._reading import Reading
from ._session import Session


class Bench:
    """One session of an instrument: opened and calibrated at the first `observe`, and observed as often as a test likes."""

    def __init__(
        self,
        module: ModuleType,
        parameters: Mapping[str, Any] | None = None,
        *,
        rows: Iterable[Mapping[str, Any]] | None = None,
        units: Mapping[str, str] | None = None,
        state: Mapping[str, Any] | None = None,
    ) -> None:
        """`rows` are the data under inquiry, `units` UCUM codes of their columns, `state` what an earlier step left.

        Defaults of parameters and units of quantities are those of the pyproject.toml beside the module.
        """
        self._about = about_of(module)
        defaults = self._about.defaults() if self._about else {}
        self._module = module
        self._parameters = {**defaults, **(parameters or {})}
        self._rows = None if rows is None else [dict(row) for row in rows]
        self._units = dict(units or {})
        self._session: Session | None = None
        self._state = json.dumps(state).encode() if state else None
        self.progress_seen: list[tuple[float, str]] = []
        """What the instrument said of its progress."""
        self.is_cancelled = False
        """Whether the inquiry no longer wants the answer."""

    @property
    def state(self) -> dict[str, Any]:
        """What the next step would find in `step.state`."""
        return json.loads(self._state) if self._state else {}

    @property
    def taken(self) -> list[Reading]:
        """The readings of the latest `observe`, even if it has raised an error after them. A host keeps them too."""
        return [self._declared(reading) for reading in self._session.taken] if self._session else []

    def open(self) -> dict[str, Any]:
        """Open and calibrate, and say what the calibration gave."""
        self._session = Session(self._module, self._parameters, self)
        return self._session.calibrate()

    def observe(self, parameters: Mapping[str, Any] | None = None) -> list[Reading]:
        """Take readings. `parameters` are those of the step. Errors come as the instrument raises them."""
        if self._session is None:
            self.open()
        assert self._session is not None
        defaults = {name: one["default"] for name, one in self._step_schema().items() if "default" in one}
        readings = self._session.observe("test", {**defaults, **(parameters or {})})
        return [self._declared(reading) for reading in readings]

    def _step_schema(self) -> dict[str, Any]:
        return self._about.step_parameters if self._about else {}

    def _declared(self, reading: Reading) -> Reading:
        """With the declared unit, as the host sees it."""
        return self._about.declared(reading) if self._about else replace(reading, unit=reading.unit or "1")

    # What `inquisitor._host.Host` asks for.

    def facts(self) -> Facts:
        return Facts(inquiry="test", instrument="instrument", attempt=1)

    def log(self, level: int, message: str, attributes: dict[str, Any]) -> None:
        """Only tracebacks come here, and pytest shows those itself."""

    def progress(self, fraction: float, message: str) -> None:
        self.progress_seen.append((fraction, message))

    def cancelled(self) -> bool:
        return self.is_cancelled

    def load_state(self) -> bytes | None:
        return self._state

    def store_state(self, state: bytes) -> None:
        self._state = state

    def columns(self) -> list[Column]:
        if self._rows is None:
            raise LookupError("the bench has no data; give it `rows`")
        names = dict.fromkeys(name for row in self._rows for name in row)
        return [Column(name, self._units.get(name)) for name in names]

    def batches(self, columns: list[str]) -> Iterator[list[list[Any]]]:
        if self._rows:
            yield [[row.get(name) for row in self._rows] for name in columns]


def about_of(module: ModuleType) -> About | None:
    """What the pyproject.toml beside a module says; none where there is none, as for a script."""
    file = getattr(module, "__file__", None)
    if file is None or not (folder := Path(file).parent).joinpath("pyproject.toml").is_file():
        return None
    return read(folder)
