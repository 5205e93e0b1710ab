"""The module and the fixture with the real binary, which INQUISITOR_BINARY names. These tests run on every system."""

import _thread
import signal
import socketserver
import subprocess
import threading
from pathlib import Path

import pytest
from inquisitor_cli import ManifestError, RunError, RunTimeout, find_binary, run

HERE = Path(__file__).parent


class Supply(socketserver.ThreadingTCPServer):
    """A power supply that speaks SCPI."""

    daemon_threads = True

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Connection)
        self.folder = folder
        self.volts = 5.0
        self.switched = []
        self.is_stuck = False
        self.on_switch = lambda: None

    def manifest(self, wait="1ms"):
        text = (HERE / "supply.yaml").read_text("utf-8")
        path = self.folder / "Prüfung 5 Ω.yaml"
        path.write_text(text.replace("PORT", str(self.server_address[1])).replace("WAIT", wait), "utf-8")
        return path


class Connection(socketserver.StreamRequestHandler):
    def handle(self):
        supply = self.server
        errors = []
        for line in self.rfile:
            match line.decode().split():
                case ["*IDN?"]:
                    self.wfile.write(b"EXAMPLE,SUPPLY,1,1.0\n")
                case ["SYST:ERR?"]:
                    self.wfile.write(errors.pop() if errors else b'+0,"No error"\n')
                case ["READ?"]:
                    self.wfile.write(b"%f\n" % supply.volts)
                case ["OUTP", "OFF"] if supply.is_stuck:
                    errors.append(b'-240,"Hardware error"\n')
                case ["OUTP", state]:
                    supply.switched.append(state)
                    supply.on_switch()


@pytest.fixture
def supply(tmp_path):
    with Supply(tmp_path) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.shutdown()


def test_the_fixture_runs_a_manifest_beside_the_test_and_its_bundle_verifies(run_inquiry, request, tmp_path):
    bundle = tmp_path / "run.tar"
    result = run_inquiry("fridge.yaml", inputs={"serial": "007"}, options=["--bundle", bundle, "--data-dir", tmp_path / "data"])
    assert [(row["serial"], row["value"], row["unit"]) for row in result.readings] == [("007", 4.6, "Cel"), ("007", 5.1, "Cel")]
    assert result.readings[0]["excluded"] is False
    assert result.readings[0]["text"] is None
    assert dict(request.node.user_properties) == {"serial": "007", "inquiry": result.inquiry, "verdict": "MEASURED"}
    verified = subprocess.run([find_binary(), "verify", bundle], capture_output=True, encoding="utf-8", check=False)
    assert "MEASURED follows" in verified.stdout


def test_a_refused_run_moves_the_earlier_bundle_aside(run_inquiry, supply, tmp_path):
    bundle = tmp_path / "run.tar"
    run_inquiry("fridge.yaml", inputs={"serial": "007"}, options=["--bundle", bundle])
    earlier = bundle.read_bytes()
    with pytest.raises(ManifestError):
        run_inquiry(supply.manifest(wait="soon"), options=["--bundle", bundle])
    assert not bundle.exists()
    assert [file.read_bytes() for file in tmp_path.glob("run.tar.*.earlier")] == [earlier]


@pytest.mark.parametrize(("volts", "verdict"), [(5.1, "INCONCLUSIVE"), (4.5, "FALSIFIED")])
def test_a_unit_that_does_not_pass_is_a_result(supply, volts, verdict):
    supply.volts = volts
    result = run(supply.manifest(), inputs={"serial": "Ω-13", "loaded": True})
    assert result.verdict == verdict
    [point] = result.readings
    assert (point["serial"], point["loaded"], point["channel"], point["voltage"]) == ("Ω-13", True, "01", volts)
    with pytest.raises(TypeError, match="compare its verdict"):
        bool(result)


def test_a_refused_manifest_shows_its_diagnostics(supply):
    with pytest.raises(ManifestError, match="wait: später") as refusal:
        run(supply.manifest(wait="später"))
    assert len(refusal.value.diagnostics) == 1
    assert supply.switched == []


def test_a_wrong_call_says_what_is_wrong(tmp_path):
    with pytest.raises(RunError, match=r"error: .*missing\.yaml"):
        run(tmp_path / "missing.yaml")
    with pytest.raises(TypeError, match="`serial` is None"):
        run(HERE / "fridge.yaml", inputs={"serial": None})


def test_a_failed_cleanup_is_an_error_even_for_a_good_unit(supply):
    supply.is_stuck = True
    with pytest.raises(RunError, match="may still be on") as failure:
        run(supply.manifest())
    assert len(failure.value.failed_cleanups) == 1
    assert failure.value.output["finding"]["verdict"] == "VERIFIED"


@pytest.fixture
def ctrl_c():
    """Lets Ctrl-C interrupt the test. Python ignores it if a script has started the tests in the background."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield _thread.interrupt_main
    signal.signal(signal.SIGINT, before)


def test_ctrl_c_waits_for_the_cleanup(supply, ctrl_c):
    # The second Ctrl-C arrives during the cleanup.
    supply.on_switch = ctrl_c
    with pytest.raises(KeyboardInterrupt, match="wait for the cleanup"):
        run(supply.manifest(wait="2m"))
    assert supply.switched == ["ON", "OFF"]


def test_a_timeout_waits_for_the_cleanup(supply, monkeypatch):
    # The time runs out when the supply is on, however slow this machine is.
    monkeypatch.setattr("inquisitor_cli._process.monotonic", lambda: 60 * len(supply.switched))
    with pytest.raises(RunTimeout, match="timeout of 30 s") as timeout:
        run(supply.manifest(wait="2m"), timeout=30)
    assert supply.switched == ["ON", "OFF"]
    assert timeout.value.output["status"] == "aborted"
