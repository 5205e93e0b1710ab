"""Turns a call into a command line of `inquisitor run`, and the command's output into a result or an error."""

import json
import os
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Protocol

from ._binary import find_binary
from ._errors import ManifestError, RunError, RunTimeout
from ._process import Completed, execute
from ._readings import read_rows
from ._result import Result

StrPath = str | os.PathLike[str]
Inputs = Mapping[str, str | float | bool]

# VERIFIED or MEASURED, INCONCLUSIVE, and FALSIFIED.
VERDICT_EXIT_CODES = (0, 3, 4)


class Runner(Protocol):
    """The type of `run`, and of the fixture `run_inquiry`."""

    def __call__(
        self, manifest: StrPath, *, inputs: Inputs | None = None, options: Sequence[StrPath] = (), timeout: float | None = None
    ) -> Result: ...


def run(
    manifest: StrPath, *, inputs: Inputs | None = None, options: Sequence[StrPath] = (), timeout: float | None = None
) -> Result:
    """Runs a manifest file, and returns its result, whatever the verdict is.

    `inputs` has the values of the manifest's inputs, and `options` has further arguments of `inquisitor run`.
    After `timeout` seconds or Ctrl-C, this function stops the run, and waits for its cleanup before it raises.

    Raises `ManifestError` if the manifest is refused, `RunTimeout` after the timeout, and `RunError` for other failures.
    """
    if isinstance(options, str):
        raise TypeError('options must be a list of arguments, such as ["--plugin", "meter.wasm"]')
    with tempfile.TemporaryDirectory(prefix="inquisitor-", ignore_cleanup_errors=True) as folder:
        readings = Path(folder) / "readings.csv"
        command = [str(find_binary()), "run", "--output=json", "--color=never", f"--readings={readings}"]
        for name, value in (inputs or {}).items():
            command.append(f"--set={name}={_input_text(name, value)}")
        command += [os.fspath(option) for option in options]
        command += ["--", os.fspath(manifest)]

        output = _checked_output(execute(command, Path(folder), timeout), os.fspath(manifest), timeout)
        finding = output["finding"]
        return Result(finding["verdict"], finding["reasons"], output["inquiry"], finding, read_rows(readings, finding))


def _input_text(name: str, value: object) -> str:
    # A missing serial number must not be recorded as "None".
    if value is None:
        raise TypeError(f"the input `{name}` is None; give it a value, or leave it out to use its default")
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


def _checked_output(completed: Completed, manifest: str, timeout: float | None) -> dict[str, Any]:
    """Returns the command's JSON, unless the command has failed."""
    try:
        output: dict[str, Any] = json.loads(completed.stdout)
    except json.JSONDecodeError:
        # The command ended before it had a result, and its standard error says why.
        output = {}
    details = "\n".join([*output.get("failed_cleanups", []), completed.stderr.strip()])
    if completed.timed_out:
        raise RunTimeout(f"the run of {manifest} was stopped after its timeout of {timeout} s\n{details}", output)
    if "diagnostics" in output:
        raise ManifestError(f"{manifest} was refused\n{details}", output)
    if completed.exit_code not in VERDICT_EXIT_CODES:
        raise RunError(f"the run of {manifest} failed with exit code {completed.exit_code}\n{details}", output)
    if "finding" not in output:
        raise RunError(f"the run of {manifest} gave no finding\n{details}", output)
    return output
