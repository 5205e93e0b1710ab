"""The instrument is a script that stands in the manifest: compiled when it is opened, run when it is first used.

What is imported here costs a script no time.
"""

import encodings
import logging
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib import import_module
from pkgutil import iter_modules
from types import CodeType, ModuleType
from typing import Any

import pymodbus.client
import pyvisa
import staged_project
from inquisitor import InvalidParameter, Reading, Step, Unavailable, script
from pymodbus.exceptions import ModbusException
from pyvisa.errors import VisaIOError

STANDARD_LIBRARY = """
argparse array ast asyncio base64 binascii bisect calendar cmath codecs collections concurrent.futures configparser contextlib copy csv
dataclasses datetime decimal difflib email.message email.mime.multipart email.mime.text email.utils enum errno fractions functools glob gzip hashlib heapq hmac html.parser http.client
http.cookiejar http.cookies imaplib importlib.resources inspect io ipaddress itertools json locale logging.handlers math mimetypes netrc numbers operator optparse os pathlib
pickle platform plistlib poplib pprint queue random re sched secrets select selectors shlex shutil smtplib socket socketserver sqlite3 stat
statistics string struct sys tarfile tempfile textwrap threading time timeit tomllib traceback types typing unicodedata urllib.error
urllib.parse urllib.request urllib.robotparser uuid warnings wave weakref xml.dom.minidom xml.etree.ElementTree xml.sax xmlrpc.client
zipfile zlib zoneinfo
"""
for name in STANDARD_LIBRARY.split():
    import_module(name)
for codec in iter_modules(encodings.__path__):
    # Some are of other systems.
    with suppress(ImportError):
        import_module(f"encodings.{codec.name}")

# Loads the only backend that there is here, which nothing imports by itself, and which scripts then need not name.
pyvisa.ResourceManager().close()

_text: str
_code: CodeType
_script: ModuleType
_parameters: dict[str, Any]


def open(parameters: dict[str, Any]) -> None:
    global _text, _code, _parameters
    _text = parameters["script"]
    _code = script.compiled("script", _text)
    _parameters = {name: value for name, value in parameters.items() if name != "script"}


def calibrate() -> Any:
    """Runs the script, and its own `open` and `calibrate` where it has them."""
    global _script
    with _explained():
        _script = script.run(_code)
        script.check_observe(_script)
        if "open" in vars(_script):
            _script.open(_parameters)
        return _script.calibrate() if "calibrate" in vars(_script) else None


def observe(step: Step) -> Iterator[Reading]:
    if step.parameters.pop("script") != _text:
        advice = "let the instrument's script choose by `step.name` or `step.parameters`, or declare another instrument"
        raise InvalidParameter("script", f"a step cannot have a script of its own; {advice}")
    with _explained():
        # A generator runs when it is read, which is here.
        observed = _script.observe(step)
        if observed is None:
            logging.warning('`observe` gave nothing; it yields readings, as `yield "voltage", 5.0, "V"`')
        yield from script.readings(observed)


@contextmanager
def _explained() -> Iterator[None]:
    """Instruments that do not answer are worth another attempt, and what cannot be imported is a matter of the sandbox."""
    try:
        yield
    except (VisaIOError, ModbusException) as error:
        raise Unavailable(str(error)).with_traceback(error.__traceback__) from None
    except ModuleNotFoundError as error:
        if ";" in str(error):
            raise
        hint = "a script has most of the standard library, requests, pyserial, minimalmodbus, pyvisa and pymodbus; a plugin has what you build into it"
        raise ModuleNotFoundError(f"{error}; {hint}").with_traceback(error.__traceback__) from None
