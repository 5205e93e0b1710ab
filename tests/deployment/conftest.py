"""What several files of checks share."""

import os
import subprocess
from functools import cache

import pytest

import chart

# Every file of values/ and the chart's defaults.
MATRIX = ["defaults", *sorted(path.stem for path in (chart.HERE / "values").glob("*.yaml"))]

# No package registry has the stack's chart, so these tests need a checkout of it.
collect_ignore = [] if "INQUISITOR_TEST_PROMETHEUS_STACK" in os.environ else ["test_prometheus_stack.py"]


@cache
def rendered(name: str) -> list[dict]:
    """The chart with one set of values; do not change what it returns."""
    return chart.render(chart.values(name))


@cache
def kustomized(overlay: str) -> list[dict]:
    """An overlay of the plain manifests, built by kubectl."""
    folder = chart.DEPLOYMENTS / "kubernetes" / "manifests" / "overlays" / overlay
    done = subprocess.run(["kubectl", "kustomize", folder], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return chart.load_all(done.stdout)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "long: takes a minute or more, and is left out of `cargo xtask test kubernetes --short`")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """A test that takes `objects` runs on every rendering; one that takes `releases`, on those of the chart."""
    if "objects" in metafunc.fixturenames:
        sources = [("chart", name) for name in MATRIX] + [("overlay", name) for name in ("single", "ha")]
        metafunc.parametrize("objects", sources, ids=[" ".join(source) for source in sources], indirect=True)
    if "releases" in metafunc.fixturenames:
        metafunc.parametrize("releases", MATRIX, indirect=True)


@pytest.fixture
def objects(request: pytest.FixtureRequest) -> list[dict]:
    """All objects of one rendering of the chart or of an overlay."""
    kind, name = request.param
    return rendered(name) if kind == "chart" else kustomized(name)


@pytest.fixture
def releases(request: pytest.FixtureRequest) -> list[dict]:
    """All objects of one rendering of the chart."""
    return rendered(request.param)
