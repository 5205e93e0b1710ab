"""Raises an exception in the author's code when a call must end, so that its `finally` and `with` blocks clean up.

The sandbox has no signals, so waits and loops ask the host. When they ask depends only on the host's recorded answers, and
a replay therefore asks at the same places.
"""

import ast
import dis
import re
import sys
import time
import traceback
from collections.abc import Callable
from dataclasses import dataclass
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import Any

from .._errors import OWN_MODULES

INTERVAL = 0.1
"""Seconds between two questions to the host. At the time limit, the host ends a call that is in a much longer wait."""
PATIENCE = 1.0
"""Seconds for which cancelled code may try to end by itself. The host allows two."""
MOST_JUMPS = 4096
"""The most turns of a loop between two questions."""
TOOL = 4
"""An id of `sys.monitoring` that Python reserves for no other tool."""


class Interrupted(SystemExit):
    """The call was cancelled, or is out of time. `except Exception` does not catch this, so a loop of retries ends too."""


@dataclass
class _Call:
    is_cancelled: Callable[[], bool]
    time_limit_ns: int | None
    has_readings: Callable[[], bool]
    noticed_at: float | None = None
    jumps: int = 1
    counted_since: float = 0.0


_monitoring: Any = getattr(sys, "monitoring", None)
"""The SDK also runs in tests under Python 3.11, which lacks this module."""
_call: _Call | None = None
_jumps_left = 0
_finally_lines: dict[str, set[int]] = {}
"""The author's files that have `finally` or `with`."""


def arm(is_cancelled: Callable[[], bool], time_limit_ns: int | None, has_readings: Callable[[], bool] = bool) -> None:
    """Allows one interruption of the call that begins."""
    global _call, _jumps_left
    _call = _Call(is_cancelled, time_limit_ns, has_readings)
    _jumps_left = 0


def disarm() -> None:
    """Lets the rest of the call run without an interruption."""
    global _call
    _call = None


def are_wanted() -> bool:
    """Code without `finally` or `with` gains nothing from an interruption, unless it has readings to hand over."""
    return _call is not None and (bool(_finally_lines) or _call.has_readings())


def ask_host() -> None:
    """Notes whether the call must end."""
    global _jumps_left
    if _call and _call.noticed_at is None and _call.is_cancelled():
        _call.noticed_at = time.monotonic()
        _jumps_left = 0


def check(*, after_limit: float = 0.0, after_cancel: float = PATIENCE) -> None:
    """Raises Interrupted, if the time limit or a cancellation was noticed at least so many seconds ago."""
    ask_host()
    if _call is None or _call.noticed_at is None:
        return
    is_out_of_time = _call.time_limit_ns is not None and time.time_ns() >= _call.time_limit_ns
    if time.monotonic() - _call.noticed_at >= (after_limit if is_out_of_time else after_cancel) and not _is_cleaning_up():
        disarm()
        raise Interrupted


def _is_cleaning_up() -> bool:
    return any(
        frame.f_code.co_name in ("__exit__", "__aexit__") or line in _finally_lines.get(frame.f_code.co_filename, ())
        for frame, line in traceback.walk_stack(sys._getframe())
    )


def _on_jump(code: CodeType, source: int, target: int) -> Any:
    global _jumps_left
    if target > source:
        return _monitoring.DISABLE
    _jumps_left -= 1
    if _jumps_left > 0 or _call is None:
        return None
    now = time.monotonic()
    is_quick = now - _call.counted_since < INTERVAL
    _call.jumps = min(_call.jumps * 2, MOST_JUMPS) if is_quick else 1
    _call.counted_since = now
    _jumps_left = _call.jumps
    ask_host()
    if _call.noticed_at is not None:
        # An exception from the event of a jump would skip the handlers of its frame.
        _monitoring.set_local_events(TOOL, code, _monitoring.events.JUMP | _monitoring.events.INSTRUCTION)
    return None


def _on_instruction(code: CodeType, offset: int) -> None:
    bytecode: Any = dis.Bytecode(code)
    handlers = bytecode.exception_entries
    # The compiler leaves some instructions that cannot fail out of the ranges of their handlers.
    has_handler = any(entry.start <= offset < entry.end for entry in handlers)
    if has_handler or not handlers or dis.opname[code.co_code[offset]].startswith(("LOAD", "FOR")):
        _monitoring.set_local_events(TOOL, code, _monitoring.events.JUMP)
        check()


def _watch_loops(code: CodeType) -> None:
    if _monitoring and _monitoring.get_tool(TOOL) == __name__:
        _monitoring.set_local_events(TOOL, code, _monitoring.events.JUMP)
        for inner in code.co_consts:
            if isinstance(inner, CodeType):
                _watch_loops(inner)


def watch(code: CodeType, source: str) -> None:
    """Prepares a file of the author for interruptions, if it has something to clean up."""
    if not re.search(r"^\s*(finally|with|async with)\b", source, re.MULTILINE):
        return
    lines: set[int] = set()
    for node in ast.walk(ast.parse(source)):
        for statement in getattr(node, "finalbody", ()):
            lines.update(range(statement.lineno, statement.end_lineno + 1))
    _finally_lines[code.co_filename] = lines
    # Counting slows a tight loop down, and `with` alone is common in code that only calculates.
    if lines:
        _watch_loops(code)


def watch_project(folder: str) -> None:
    """Watches the modules that will be imported from a folder."""

    def get_code(loader: Any, name: str, plain: Any = SourceFileLoader.get_code) -> Any:
        code = plain(loader, name)
        if loader.path.startswith(f"{folder}/") and name not in OWN_MODULES:
            watch(code, loader.get_source(name))
        return code

    SourceFileLoader.get_code = get_code  # type: ignore[method-assign,assignment]


def install() -> None:
    _monitoring.use_tool_id(TOOL, __name__)
    _monitoring.register_callback(TOOL, _monitoring.events.JUMP, _on_jump)
    _monitoring.register_callback(TOOL, _monitoring.events.INSTRUCTION, _on_instruction)
