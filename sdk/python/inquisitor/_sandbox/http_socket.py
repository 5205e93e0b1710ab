"""A socket for urllib3 that passes one request to the host. Retries, cookies and redirects stay the library's own."""

import io
import sys
import urllib.request
from http.client import parse_headers
from urllib.error import URLError


class HttpSocket:
    """Collects a request in HTTP/1.1, and sends it when the answer is asked for."""

    def __init__(self, origin: str) -> None:
        self._origin, self._sent = origin, io.BytesIO()
        self._timeout: float | None = None

    def settimeout(self, seconds: float | None) -> None:
        self._timeout = seconds

    def sendall(self, data: bytes) -> None:
        self._sent.write(data)

    def close(self) -> None:
        """The host has closed the connection."""

    def _request(self) -> urllib.request.Request:
        self._sent.seek(0)
        method, path, _ = self._sent.readline().decode("latin-1").split()
        headers, body = parse_headers(self._sent), b""
        if headers["transfer-encoding"]:
            while size := int(self._sent.readline(), 16):
                body += self._sent.read(size + 2)[:size]
        else:
            body = self._sent.read()
        request = urllib.request.Request(self._origin + path, body, dict(headers.items()), method=method)
        request.timeout = self._timeout
        return request

    def makefile(self, _mode: str) -> io.BufferedReader:
        try:
            answer = sys.modules["wasi_http"].send(self._request())
        except URLError as error:
            raise (TimeoutError if str(error.reason).endswith("timeout") else ConnectionError)(error.reason) from None
        headers = [f"{name}: {value}" for name, value in answer.headers.items() if name.lower() != "transfer-encoding"]
        head = "\r\n".join([f"HTTP/1.1 {answer.status} {answer.msg}", "Connection: close", *headers, "", ""])
        return io.BufferedReader(io.BytesIO(head.encode("latin-1") + answer.read()))
