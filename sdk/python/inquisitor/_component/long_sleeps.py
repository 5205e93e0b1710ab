"""Ends a long `time.sleep` when the step is cancelled, so that `finally` runs before the host ends the call."""

import time

from wit_world.imports import context  # type: ignore[import-not-found]

INTERVAL = 1.0
"""Seconds between two checks. A sleep of up to this length is never interrupted."""

_sleep = time.sleep
_is_interruptible = False


class Cancelled(SystemExit):
    """The step was cancelled. `except Exception` does not catch this, so a loop of retries ends too."""


def install() -> None:
    """Replace `time.sleep`, before the author's code imports it."""
    time.sleep = sleep  # type: ignore[assignment]


def arm() -> None:
    """Begin to check for a cancellation. During the build, there is no host to ask."""
    global _is_interruptible
    _is_interruptible = True


def sleep(seconds: float, /) -> None:
    global _is_interruptible
    while _is_interruptible and seconds > INTERVAL:
        _sleep(INTERVAL)
        seconds -= INTERVAL
        if context.cancelled():
            # The code that cleans up may sleep too.
            _is_interruptible = False
            raise Cancelled
    _sleep(seconds)
