"""The component's own description, from what the builder found in pyproject.toml. The builder names this module to
componentize-py, which runs it once and keeps a snapshot of its memory."""

import logging
import os
import sys
from importlib import import_module

import event_loop
import no_tls
import time_zones
import wasi_http
from inquisitor._sandbox import files, interrupts, libraries, offline, stand_ins, waits
from wit_world.exports.inquisitor import instrument_v1 as exports
from wit_world.exports.inquisitor.instrument_v1 import instrument, metadata

# Python imports these by itself, when it meets the first text in an encoding, a host's name, or a time to read.
for name in "idna punycode cp1252 cp437 cp850 latin_1 iso8859_15 utf_16 utf_16_be utf_16_le utf_32".split():
    import_module(f"encodings.{name}")
import_module("_strptime")

# Many packages ask who runs them. A sandbox has no users.
for name in ("getuid", "geteuid", "getgid", "getegid"):
    if not hasattr(os, name):
        setattr(os, name, lambda: 0)

# Libraries expect the name of a program.
sys.argv = sys.argv or [""]

event_loop.install()
interrupts.install()
waits.install()
time_zones.install()
wasi_http.install()
sys.modules["ssl"] = no_tls

import inquisitor_about as about  # noqa: E402  Written by the builder.

# componentize-py numbers the folders that the builder gives it.
PROJECT, PACKAGES = "/2", "/3"

files.install()
files.include_project(PROJECT, about.FILES)
interrupts.watch_project(PROJECT)
libraries.install()
offline.install()
stand_ins.install(PACKAGES, about.COMPILED)
with offline.importing():
    about.module = import_module(about.MODULE)
    for name in about.MODULES:
        try:
            import_module(name)
        except Exception as error:
            print(f"note: the component has no `{name}`, for it cannot be imported here: {error!r}", file=sys.stderr)

from instrument import HostLog, Session  # noqa: E402

for folder in (PACKAGES, os.path.dirname(logging.__path__[0])):
    files.include_libraries(folder)
sys.dont_write_bytecode = True

logging.basicConfig(level=logging.INFO, format="%(message)s", handlers=[HostLog()])


@instrument.guest
class Instrument(exports.Instrument):
    """Names the class of the contract's `session`."""

    session = Session


@metadata.guest
class Metadata(exports.Metadata):
    """What the instrument says of itself."""

    def describe(self) -> metadata.Description:
        return metadata.Description(
            name=about.NAME,
            version=about.VERSION,
            summary=about.SUMMARY,
            aliases=about.ALIASES,
            quantities=[metadata.Quantity(*quantity) for quantity in about.QUANTITIES],
            parameters_schema=about.PARAMETERS,
            step_parameters_schema=about.STEP_PARAMETERS,
            capabilities=[getattr(metadata, f"Capability_{kind}")(target) for kind, target in about.CAPABILITIES],
            lifecycle=metadata.Lifecycle.CALIBRATE if hasattr(about.module, "calibrate") else metadata.Lifecycle(0),
        )
