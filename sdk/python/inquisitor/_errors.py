"""What an instrument raises, and what a host is told of everything else that it raises."""

import errno
import os
import traceback
from types import TracebackType

SCRIPT = "<script>"
"""The file name of a script that stands in a manifest. Its lines are known to the host."""

LONGEST_WAIT = 86_400.0 * 365
"""Seconds."""

OWN_MODULES = {"inquisitor", "instrument", "importlib", "contextlib", "manifest_script", "staged_project"}
"""Modules whose frames say nothing to an author: this package, and what the component begins with."""


class Unavailable(Exception):
    """What the instrument depends on is not there now. The host tries again, as the manifest's retry policy says."""

    def __init__(self, message: str, retry_after: float | None = None) -> None:
        """`retry_after`: seconds until it is worth another try."""
        super().__init__(message)
        self.retry_after = None if retry_after is None else min(max(float(retry_after), 0.0), LONGEST_WAIT)


class WrongReading(ValueError):
    """`observe` gave something that is no reading."""

    def __init__(self, message: str, given_at: tuple[str, int] | None = None) -> None:
        """`given_at`: file and line of the `yield`."""
        super().__init__(message)
        self.given_at = given_at


class InvalidParameter(Exception):
    """A parameter is wrong. The host underlines it in the manifest and does not try again."""

    def __init__(self, parameter: str, message: str) -> None:
        """`parameter`: its name, or a JSON Pointer (RFC 6901) to a value in it, as `/channels/0`."""
        super().__init__(message)
        self.pointer = parameter if parameter.startswith("/") else f"/{parameter}"


def is_transient(error: BaseException) -> bool:
    """Whether something outside was not there, so that another attempt may succeed."""
    of_drivers = any(kind.__name__ in ("VisaIOError", "ModbusException") for kind in type(error).__mro__)
    return of_drivers or isinstance(error, (Unavailable, OSError, EOFError))


def explain(error: BaseException) -> str:
    """One line for the finding. It begins with `line N:` where a line of the manifest's script is to blame, and else ends with
    the author's line."""
    own = isinstance(error, (Unavailable, InvalidParameter, WrongReading))
    text = " ".join(str(error).split())
    if isinstance(error, OSError) and error.errno in (errno.ENOTCONN, errno.ECONNREFUSED):
        # What a refused connection comes to in a sandbox says little.
        text += "; is the device on, and is the port right?"
    message = text if own and text else f"{type(error).__name__}: {text}".removesuffix(": ")
    if isinstance(error, SystemExit):
        message = "the instrument ended itself with `exit`; let `observe` return"
    if isinstance(error, WrongReading) and error.given_at:
        file, given = error.given_at
        return f"line {given}: {message}" if file == SCRIPT else f"{message} ({os.path.basename(file)}, line {given})"
    frames = traceback.extract_tb(authors_part(error.__traceback__))
    if not frames:
        return message
    # Of a script the line that was last at work, which is the author's own even where a library raised the error.
    line = [frame.lineno for frame in frames if frame.filename == SCRIPT]
    if line:
        return f"line {line[-1]}: {message}"
    return f"{message} ({os.path.basename(frames[0].filename)}, line {frames[0].lineno})"


def authors_part(trace: TracebackType | None) -> TracebackType | None:
    """The traceback from the script's first frame on, or from the first that is not of this package."""
    first = None
    while trace is not None:
        if trace.tb_frame.f_code.co_filename == SCRIPT:
            return trace
        if first is None and trace.tb_frame.f_globals.get("__name__", "").split(".")[0] not in OWN_MODULES:
            first = trace
        trace = trace.tb_next
    return first
