"""The result of a run."""

from dataclasses import dataclass, field
from typing import Any, Literal

Verdict = Literal["VERIFIED", "MEASURED", "INCONCLUSIVE", "FALSIFIED"]


@dataclass(frozen=True)
class Result:
    """An inquiry that ended with a finding."""

    verdict: Verdict
    reasons: list[str]
    """The reasons for the verdict as sentences, most important first."""
    inquiry: str
    """The id of this run, which its reports and its bundle also have."""
    finding: dict[str, Any] = field(repr=False)
    """The whole finding, as in a JSON report."""
    readings: list[dict[str, Any]] = field(repr=False)
    """The rows of `inquisitor run --readings`: one for each check, or else for each point, or else for each reading."""

    def __bool__(self) -> bool:
        # Otherwise `assert run(...)` would pass a unit that is FALSIFIED.
        raise TypeError('a result is neither true nor false; compare its verdict, as in `result.verdict == "VERIFIED"`')
