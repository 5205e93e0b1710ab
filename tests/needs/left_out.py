"""A pytest plugin that lists skipped tests for the summary of `cargo xtask test`. In any other run, a skipped test fails."""

import json
import os
from collections.abc import Generator

import pytest


def account_for(report: pytest.TestReport | pytest.CollectReport) -> None:
    # An expected failure also counts as skipped, but has no such tuple.
    if not report.skipped or not isinstance(report.longrepr, tuple):
        return
    reason = report.longrepr[2].removeprefix("Skipped: ")
    path = os.environ.get("INQUISITOR_LEFT_OUT")
    if path is None:
        report.outcome = "failed"
        report.longrepr = f"this test cannot run here: {reason}\n`cargo xtask test` leaves such tests out, and names them."
    else:
        with open(path, "a", encoding="utf-8") as file:
            print(json.dumps([report.nodeid, reason]), file=file)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    account_for(report)
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    account_for(report)
    return report
