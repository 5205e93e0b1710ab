"""An author installs the two wheels in the folder INQUISITOR_TEST_WHEELS, and has no other program on the PATH."""

import contextlib
import os
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request
import venv
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

PATIENCE_SECONDS = 1800
API_KEY = "inq_key-of-the-tests-0123456789abcdef"

SCRIPT = """
name: A script
instruments:
  - type: python
    parameters:
      script: |
        def observe(step):
            yield "voltage", 2 * 2.625, "V", 0.01
"""

TEST_OF_SCRIPT = """
import inquisitor.testing

def test_script(run_inquiry):
    assert [row["value"] for row in run_inquiry("script.yaml").readings] == [5.25]
"""

WATCH = """
id: supply
instruments:
  - type: voltmeter
    probeInterval: 1s
    parameters: { address: "ADDRESS" }
    capabilities: { tcp: ["ADDRESS"] }
"""


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    """The folder of programs in a new virtual environment."""
    folder = tmp_path_factory.mktemp("venv")
    venv.create(folder, with_pip=True, symlinks=sys.platform != "win32")
    programs = folder / ("Scripts" if sys.platform == "win32" else "bin")
    install = [programs / "python", "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
    wheels = list(Path(os.environ["INQUISITOR_TEST_WHEELS"]).glob("*.whl"))
    # Without an index, a wheel that asks for another package by its name fails.
    subprocess.run([*install, "--no-index", *wheels], check=True)
    subprocess.run([*install, f"pytest=={pytest.__version__}"], check=True)
    return programs


@pytest.fixture(autouse=True)
def authors_shell(programs, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(programs))
    monkeypatch.setenv("INQUISITOR_CACHE_DIR", str(programs.parent / "cache"))
    for name in ["CARGO", "CARGO_TARGET_DIR", "PYTHONPATH", "INQUISITOR_BINARY"]:
        monkeypatch.delenv(name, raising=False)


def resolved(command):
    # Windows would prefer the Python that runs this test to the one on the PATH.
    program, *arguments = command.split()
    return [shutil.which(program), *arguments]


def call(command, env=None):
    subprocess.run(resolved(command), env=env, timeout=PATIENCE_SECONDS, check=True)


@contextlib.contextmanager
def running(command):
    with subprocess.Popen(resolved(command), stdout=subprocess.PIPE, encoding="utf-8") as process:
        try:
            yield process
        finally:
            process.kill()


def wait_for(find, host):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (found := find()):
        assert time.monotonic() < deadline
        with contextlib.suppress(subprocess.TimeoutExpired):
            pytest.fail(f"the host has ended with exit code {host.wait(0.1)}")
    return found


def get(url):
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {API_KEY}"})
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(request, timeout=PATIENCE_SECONDS) as response:
        return response.read().decode()


def is_ready(url):
    try:
        get(f"{url}/ready")
    except urllib.error.HTTPError:
        return False
    return True


def reading_metrics(url):
    return [line for line in get(f"{url}/v1/metrics").splitlines() if line.startswith("inquisitor_reading{")]


def test_pytest_finds_the_sdk_the_fixture_the_binary_and_the_python_plugin(tmp_path):
    Path("script.yaml").write_text(SCRIPT)
    Path("test_script.py").write_text(TEST_OF_SCRIPT)
    # An editor starts pytest without activating the environment.
    call("python -m pytest --junitxml=junit.xml", env=os.environ | {"PATH": str(tmp_path)})
    assert '<property name="verdict" value="MEASURED"' in Path("junit.xml").read_text()


def test_a_project_builds_again_after_it_was_moved():
    call("inquisitor plugin new voltmeter --language python")
    with contextlib.chdir("voltmeter"):
        call("inquisitor plugin build")
    Path("voltmeter").rename("moved")
    with contextlib.chdir("moved"):
        call("inquisitor plugin build")


def test_a_new_plugin_gives_a_metric(monkeypatch):
    call("inquisitor plugin new voltmeter --language python")
    with contextlib.chdir("voltmeter"):
        call("python -m pytest")
        call("inquisitor plugin build")

    monkeypatch.setenv("API_KEY", API_KEY)
    monkeypatch.setenv("INQUISITOR_KEY", API_KEY)
    with (
        running("python voltmeter/simulator.py 0") as simulator,
        running("inquisitor serve --http-listen 127.0.0.1:0 --address-file address --data-dir data") as host,
    ):
        meter = simulator.stdout.readline().split()[-1]
        wait_for(Path("address").exists, host)
        url = Path("address").read_text().strip()
        wait_for(lambda: is_ready(url), host)
        monkeypatch.setenv("INQUISITOR_SERVER", url)
        Path("supply.yaml").write_text(WATCH.replace("ADDRESS", meter))
        call("inquisitor plugin push voltmeter/target/voltmeter.wasm")
        call(f"inquisitor tenant set default --allow-tcp {meter} --add")
        call("inquisitor submit supply.yaml")
        [metric] = wait_for(lambda: reading_metrics(url), host)
    assert 'instrument="voltmeter"' in metric
    assert metric.endswith(" 4.998")
