"""Write an instrument for Inquisitor in Python.

An instrument is a module with a function `observe(step)` that yields its readings; `open(parameters)` and `calibrate()` are
optional. The same lines run as a script in a manifest, as a plugin of their own, and under pytest (`inquisitor.testing`).

    import inquisitor

    def observe(step):
        weather = inquisitor.http.get("https://api.example.com/now").json()
        yield "temperature", weather["celsius"], "Cel", 0.2       # quantity, value, unit, standard uncertainty
"""

from . import http, script
from ._accuracy import uncertainty
from ._errors import InvalidParameter, Unavailable
from ._listener import Listener, Message
from ._reading import Reading, Value, changed, channel, counter, loss
from ._step import Step

__all__ = [
    "InvalidParameter",
    "Listener",
    "Message",
    "Reading",
    "Step",
    "Unavailable",
    "Value",
    "changed",
    "channel",
    "counter",
    "http",
    "loss",
    "script",
    "uncertainty",
]
