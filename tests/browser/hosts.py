"""Hosts that run as processes, and their API."""

import json
import os
import socket
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self, TypeVar
from urllib.parse import urlsplit

REPOSITORY = Path(__file__).resolve().parents[2]
TARGET = REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target")
BINARY = Path(os.environ.get("INQUISITOR_TEST_BINARY") or TARGET / "debug/inquisitor")

# The longest wait in seconds. The host compiles a plugin at low priority, which can take minutes beside the other tests.
PATIENCE = 300

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))

T = TypeVar("T")


def until(what: str, look: Callable[[], T | None], seconds: float = PATIENCE) -> T:
    """Calls `look` until it returns something, and returns that."""
    deadline = time.monotonic() + seconds
    while True:
        began = time.monotonic()
        if found := look():
            return found
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s for {what}")
        # A test that waits must leave the processors to those that compute.
        time.sleep(min(max(9 * (time.monotonic() - began), 0.05), 0.5))


class Host:
    """`inquisitor serve` on a free port, with its data and its log in `folder`."""

    def __init__(self, folder: Path, *options: str, key: str | None = None, environment: dict[str, str] | None = None) -> None:
        self.folder, self.options, self.key = folder, options, key
        self.environment = environment or {}
        self.url = "http://127.0.0.1:0"

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        """Starts the host and waits until it is ready. A second start uses the same port."""
        address, log, home = self.folder / "address", self.folder / "log", TARGET / "test-home"
        address.unlink(missing_ok=True)
        # The user's settings must not reach the host. The cache has the compiled plugins.
        environment = {
            "HOME": str(home),
            "XDG_CACHE_HOME": str(home / "cache"),
            "TMPDIR": str(self.folder),
            "DATA_DIR": str(self.folder / "data"),
            "API_KEY": self.key or "",
            "MAX_MEMORY": "2GiB",
            **self.environment,
        }
        command = [str(BINARY), "serve", "--http-listen", urlsplit(self.url).netloc, "--address-file", str(address)]
        with log.open("a") as output:
            self.process = subprocess.Popen([*command, *self.options], env=environment, stdout=output, stderr=output)

        def is_ready() -> bool:
            if self.process.poll() is not None:
                raise RuntimeError(f"the host has ended:\n{log.read_text()}")
            if not (address.exists() and (url := address.read_text().strip())):
                return False
            self.url = url
            return self.request("GET", "/ready")[0] == 200

        try:
            until("the host", is_ready, seconds=600)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(PATIENCE)
        finally:
            self.process.kill()

    def reserve_port(self) -> socket.socket:
        """Keeps other programs from getting the port of a stopped host. The host itself can still bind it."""
        reservation = socket.socket()
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", urlsplit(self.url).port))
        return reservation

    def request(
        self, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None
    ) -> tuple[int, bytes]:
        request = urllib.request.Request(self.url + path, body, headers or {}, method=method)
        try:
            with DIRECT.open(request, timeout=PATIENCE) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read()

    def api(self, method: str, path: str, body: object = None, *, key: str | None = None, kind: str = "application/json") -> Any:
        """Sends a request that must succeed, by default with the host's own key."""
        headers = {"content-type": kind}
        if key := key or self.key:
            headers["authorization"] = f"Bearer {key}"
        status, answer = self.request(method, path, None if body is None else json.dumps(body).encode(), headers)
        if status >= 300:
            raise RuntimeError(f"{method} {path}: {status} {answer.decode()}")
        return json.loads(answer) if answer else None

    def create_key(self, role: str, tenant: str | None = None, name: str = "Ada") -> Any:
        return self.api("POST", "/v1/keys", {"name": name, "role": role, "tenant": tenant, "all_tenants": tenant is None})
