"""The fixture `run_inquiry`. pytest loads this module through the package's entry point."""

from collections.abc import Sequence

import pytest

from ._errors import RunError
from ._result import Result
from ._run import Inputs, Runner, StrPath, run


@pytest.fixture
def run_inquiry(request: pytest.FixtureRequest) -> Runner:
    """Runs a manifest, whose path is relative to the test's file. The JUnit report gets its inputs, id and verdict."""

    def run_for_test(
        manifest: StrPath, *, inputs: Inputs | None = None, options: Sequence[StrPath] = (), timeout: float | None = None
    ) -> Result:
        __tracebackhide__ = True
        properties = request.node.user_properties
        properties.extend((inputs or {}).items())
        try:
            result = run(request.path.parent / manifest, inputs=inputs, options=options, timeout=timeout)
        except RunError as error:
            # pytest would print this package's source above the command's message.
            raise error.with_traceback(None) from None
        properties.extend([("inquiry", result.inquiry), ("verdict", result.verdict)])
        return result

    return run_for_test
