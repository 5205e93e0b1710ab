"""Runs a manifest with the `inquisitor` command, and returns its finding and readings."""

from ._binary import find_binary
from ._errors import ManifestError, RunError, RunTimeout
from ._result import Result, Verdict
from ._run import Runner, run

__all__ = ["ManifestError", "Result", "RunError", "RunTimeout", "Runner", "Verdict", "find_binary", "run"]
