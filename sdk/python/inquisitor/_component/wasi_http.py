"""`urllib.request` by way of the host, which makes the connections and checks certificates: Python has no TLS here."""

import io
import re
import urllib.request
from contextlib import suppress
from email.message import Message
from http.client import responses
from typing import Any
from urllib.error import URLError
from urllib.response import addinfourl

from componentize_py_types import Err, Ok
from inquisitor._sandbox import waits
from wit_world.imports.wasi.http_v0_2 import outgoing_handler, types
from wit_world.imports.wasi.io_v0_2 import streams

CHUNK = 64 << 10
"""Bytes that go between host and guest at once."""
WRITE = 4 << 10
"""Bytes that a stream of WASI takes in one blocking write."""
THE_HOSTS = {"connection", "host", "transfer-encoding"}
"""Headers that the host writes itself, and refuses to take."""


def install() -> None:
    """Make it what `urllib.request.urlopen` uses."""
    opener = urllib.request.build_opener(HostHandler)
    opener.addheaders = [("User-Agent", "inquisitor")]
    urllib.request.install_opener(opener)


class HostHandler(urllib.request.AbstractHTTPHandler):
    """Comes before the handlers that open sockets."""

    handler_order = 100

    def http_open(self, request: urllib.request.Request) -> addinfourl:
        return send(request)

    https_open = http_open
    http_request = https_request = urllib.request.AbstractHTTPHandler.do_request_


def send(request: urllib.request.Request) -> addinfourl:
    """One request and its whole answer."""
    try:
        return exchange(request)
    except Err as error:
        reason = type(error.value).__name__.removeprefix("ErrorCode_")
        words = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", reason).lower()
        detail = getattr(error.value, "value", None)
        detail = getattr(detail, "rcode", getattr(detail, "alert_message", detail))
        raise URLError(f"{request.type} to {request.host}: {words}{f' ({detail})' if detail else ''}") from None


def exchange(request: urllib.request.Request) -> addinfourl:
    headers = [(name, value.encode("latin-1")) for name, value in request.header_items() if name.lower() not in THE_HOSTS]
    asked = types.OutgoingRequest(types.Fields.from_list(headers))
    method = request.get_method()
    known = getattr(types, f"Method_{method.capitalize()}", None)
    asked.set_method(known() if known else types.Method_Other(method))
    asked.set_scheme(types.Scheme_Https() if request.type == "https" else types.Scheme_Http())
    asked.set_authority(request.host)
    asked.set_path_with_query(request.selector or "/")
    body = asked.body()
    with outgoing_handler.handle(asked, options(request.timeout)) as answering:
        # The answer tells better why the server took no body.
        with suppress(Err):
            write(body, request.data)
        with answering.subscribe() as answered:
            waits.until(answered.ready)
            answered.block()
        answer = unwrap(unwrap(answering.get()))
    with answer:
        message = Message()
        with answer.headers() as fields:
            for name, value in fields.entries():
                message[name] = value.decode("latin-1")
        status = answer.status()
        with answer.consume() as incoming, incoming.stream() as stream:
            content = read(stream)
    response = addinfourl(io.BytesIO(content), message, request.full_url, status)
    response.msg = responses.get(status, "")  # type: ignore[attr-defined]  What urllib's error handler reads.
    return response


def unwrap(result: Any) -> Any:
    if isinstance(result, Ok):
        return result.value
    raise result


def options(timeout: Any) -> types.RequestOptions | None:
    """urllib's own default, an object, leaves it to the host."""
    if not isinstance(timeout, (int, float)):
        return None
    wait = types.RequestOptions()
    for limit in (wait.set_connect_timeout, wait.set_first_byte_timeout, wait.set_between_bytes_timeout):
        limit(int(timeout * 1e9))
    return wait


def write(body: types.OutgoingBody, data: Any) -> None:
    if data:
        with body.write() as stream:
            for start in range(0, len(data), WRITE):
                stream.blocking_write_and_flush(data[start : start + WRITE])
    types.OutgoingBody.finish(body, None)


def read(stream: streams.InputStream) -> bytes:
    content = bytearray()
    while True:
        try:
            content += stream.blocking_read(CHUNK)
        except Err as end:
            if isinstance(end.value, streams.StreamError_Closed):
                return bytes(content)
            raise URLError(f"the answer broke off after {len(content)} bytes: {end.value.value.to_debug_string()}") from None
