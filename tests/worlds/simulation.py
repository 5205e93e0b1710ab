"""The real binary in simulated time.

libfaketime stops the host's clocks. They move on only while all of the host's threads sleep, so a slow machine changes
nothing but the duration of the test.
"""

import http.client
import json
import os
import select
import signal
import subprocess
import time
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from urllib.parse import urlsplit

REPOSITORY = Path(__file__).resolve().parents[2]
TARGET = REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target")
BINARY = Path(os.environ.get("INQUISITOR_TEST_BINARY") or TARGET / "debug/inquisitor")
KEY = "the-key-of-a-simulated-host-0123456789"

# The seconds by which the clocks move. The short step is used while somebody waits for the host.
STEP = 2.5
SHORT_STEP = 0.125
# The longest wait for the host, in real and in simulated seconds.
TIMEOUT = 600


@dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self):
        return self.body.decode()


class SimulatedHost:
    """`inquisitor serve`, with its data and its log in `folder`. `now` counts the seconds since `start`."""

    def __init__(self, folder, start, step=STEP, stuck=None):
        self.stuck = stuck
        self.step = step
        self.folder = folder
        self.start = start
        self.now = 0.0
        self.address = "127.0.0.1:0"
        self.process = None
        self.waker = None
        # The test's own servers, which answer the host while the clocks stand still.
        self.servers = []
        # Other processes that must sleep before the clocks move on.
        self.peers = []
        # Functions that are called whenever the clocks have moved on.
        self.on_step = []
        # The hosts whose clocks move together, including this one.
        self.hosts = [self]
        self.options = []
        self.environment = {}
        self._write_time()

    def beside(self, folder):
        """Returns another host in the same time, which the same servers answer."""
        other = SimulatedHost(folder, self.start, self.step)
        other.now = self.now
        other.servers = self.servers
        other.on_step = self.on_step
        other.hosts = self.hosts
        self.hosts.append(other)
        other._write_time()
        return other

    def boot(self):
        address_file = self.folder / "address"
        address_file.unlink(missing_ok=True)
        environment = {
            "HOME": str(TARGET / "test-home"),
            "XDG_CACHE_HOME": str(TARGET / "test-home/cache"),
            "TMPDIR": str(self.folder),
            "DATA_DIR": str(self.folder / "data"),
            "API_KEY": KEY,
            "MAX_MEMORY": "2GiB",
            "TZ": "UTC",
            "LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1",
            "FAKETIME_TIMESTAMP_FILE": str(self.folder / "time"),
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DISABLE_SHM": "1",
            "NO_FAKE_STAT": "1",
        } | self.environment
        command = [BINARY, "serve", "--http-listen", self.address, "--address-file", address_file, *self.options]
        with (self.folder / "log").open("a") as log:
            output = log
            if self.stuck:
                command += self.stuck.options
                output = self.stuck.log
            self.process = subprocess.Popen(command, env=environment, stdout=output, stderr=output)
        # Nothing can wake the host before it listens, so its timers take real time.
        self._wait_for(lambda: address_file.exists() and address_file.read_text(), real_seconds=SHORT_STEP)
        self.address = urlsplit(address_file.read_text().strip()).netloc
        self.waker = http.client.HTTPConnection(self.address, timeout=TIMEOUT)
        # A child process may have to compile the plugins.
        self._wait_for(lambda: self.request("GET", "/ready").status == 200, real_seconds=SHORT_STEP)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        if self.waker:
            self.waker.close()
        self.process = None
        self.waker = None

    def wake_plugins(self):
        """Makes the threads of plugins look at their timers. No request reaches them, but a stop ends their wait."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        self.process.send_signal(signal.SIGCONT)

    def run_until(self, moment):
        while self.now < moment:
            self.settle()
            self._advance(min(self.step, moment - self.now))

    def request(self, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection(self.address, timeout=TIMEOUT)
        try:
            connection.request(method, path, body, headers or {})
            self._wait_for(lambda: select.select([connection.sock], [], [], 0)[0])
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read())
        finally:
            connection.close()

    def api(self, path, body=None):
        """Sends a request that must succeed. Returns JSON as data, and anything else as text."""
        headers = {"Authorization": f"Bearer {KEY}", "Content-Type": "application/json"}
        response = self.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        assert response.status < 300, f"{path}: {response.text}"
        return json.loads(response.text) if "json" in response.headers.get("Content-Type", "") else response.text

    def _wait_for(self, condition, real_seconds=0):
        deadline = self.now + TIMEOUT
        self.settle()
        while not condition():
            assert self.now < deadline, "the host does not answer"
            self._advance(SHORT_STEP)
            time.sleep(real_seconds)
            self.settle()

    def _advance(self, seconds):
        for host in self.hosts:
            host.now += seconds
            host._write_time()
        for function in self.on_step:
            function()
        wakers = [host.waker for host in self.hosts if host.waker]
        # A host looks at its timers whenever a request wakes it.
        for waker in wakers:
            waker.request("GET", "/health")
        for waker in wakers:
            waker.getresponse().read()

    def _write_time(self):
        written = self.folder / "next-time"
        written.write_text(f"{self.start + timedelta(seconds=self.now):%Y-%m-%d %H:%M:%S.%f}")
        written.replace(self.folder / "time")

    def settle(self):
        """Waits until the host has nothing to do at the present time."""
        deadline = time.monotonic() + TIMEOUT
        # A thread may wake another one during a look, so one look is not enough.
        idle_looks = 0
        running = [host for host in self.hosts if host.process]
        while running and idle_looks < 2:
            for host in running:
                assert host.process.poll() is None, f"the host has ended:\n{(host.folder / 'log').read_text()}"
            assert time.monotonic() < deadline, "the host never rests"
            is_idle = all(_sleeps(process) for process in [*(host.process for host in running), *self.peers])
            called, _, _ = select.select(self.servers, [], [], 0 if is_idle else 0.002)
            for server in called:
                server.handle_request()
            idle_looks = idle_looks + 1 if is_idle and not called else 0


def _sleeps(process):
    try:
        for thread in os.listdir(f"/proc/{process.pid}/task"):
            with open(f"/proc/{process.pid}/task/{thread}/stat", "rb", buffering=0) as file:
                if b") S " not in file.read(64):
                    return False
    except (FileNotFoundError, ProcessLookupError):
        # A thread has just ended.
        return False
    return True
