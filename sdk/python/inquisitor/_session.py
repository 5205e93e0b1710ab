"""An author's module at work, from `open` to the last `observe`. Knows its host only as `Host`."""

import json
import logging
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ._errors import InvalidParameter, authors_part
from ._host import Host
from ._reading import Reading, readings
from ._step import Step


def _check_keys(value: Any, path: str) -> None:
    """JSON would turn other keys into texts, and the next round would not find them."""
    if isinstance(value, dict):
        for key, inner in value.items():
            if not isinstance(key, str):
                raise TypeError(f"step.state is kept as JSON, so its keys are texts: write `{path}[{str(key)!r}]`")
            _check_keys(inner, f"{path}[{key!r}]")
    elif isinstance(value, list | tuple):
        for index, inner in enumerate(value):
            _check_keys(inner, f"{path}[{index}]")


class Session:
    """One opened instrument. Errors of the author's code come out as they were raised."""

    def __init__(self, module: Any, parameters: dict[str, Any], host: Host) -> None:
        self._module = module
        self._parameters = parameters
        self._host = host
        self.taken: list[Reading] = []
        """The readings of the latest `observe`. After an error, they are those from before it."""
        with self._traced():
            self._call("open", parameters)

    def calibrate(self) -> dict[str, Any]:
        """Figures for the record."""
        with self._traced():
            return dict(self._call("calibrate") or {})

    def observe(self, name: str, parameters: dict[str, Any]) -> list[Reading]:
        """Take readings, and keep the state where it changed."""
        self.taken = []
        kept = self._host.load_state()
        step = Step(self._host, name, {**self._parameters, **parameters}, json.loads(kept) if kept else {})
        with self._traced():
            # Unlike `list`, this keeps what a generator has yielded before it raises.
            self.taken.extend(readings(self._module.observe(step)))
        state = json.dumps(step.state, separators=(",", ":")).encode()
        _check_keys(step.state, "step.state")
        if state != (kept or b"{}"):
            self._host.store_state(state)
        return self.taken

    def _call(self, function: str, *arguments: Any) -> Any:
        called = getattr(self._module, function, None)
        return called(*arguments) if called else None

    @contextmanager
    def _traced(self) -> Iterator[None]:
        """Write the way to an error into the log, where it is longer than the message tells."""
        try:
            yield
        except InvalidParameter:
            raise  # Is at its place in the manifest.
        except Exception as error:
            trace = authors_part(error.__traceback__)
            if trace is not None and trace.tb_next is not None:
                for line in "".join(traceback.format_exception(type(error), error, trace)).splitlines():
                    self._host.log(logging.INFO, line, {})
            raise
