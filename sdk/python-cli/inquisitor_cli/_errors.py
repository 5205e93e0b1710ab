"""The ways in which a run can fail. A verdict is never one of them."""

from typing import Any


class RunError(Exception):
    """The command failed. The message has its standard error."""

    def __init__(self, message: str, output: dict[str, Any] | None = None) -> None:
        super().__init__(message)
        self.output = output or {}
        """The JSON that the command printed, if any. After a failed cleanup, it may still have a finding."""

    @property
    def failed_cleanups(self) -> list[str]:
        """A warning for each device that may still be on."""
        return list(self.output.get("failed_cleanups", []))


class ManifestError(RunError):
    """The command refused the manifest or its inputs, and ran no step."""

    @property
    def diagnostics(self) -> list[dict[str, Any]]:
        """The mistakes, as `inquisitor validate --output json` lists them."""
        return list(self.output["diagnostics"])


class RunTimeout(RunError):
    """The run was stopped because it took too long. Its cleanup has ended."""
