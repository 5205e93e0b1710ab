"""A thermometer with a small web server. The argument is its port, and the path of a request chooses its habit."""

import base64
import gzip
import hashlib
import itertools
import sys
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import parse_http_list, parse_keqv_list

USER = "admin"
PASSWORD = "open ${sesame"
BODY = b'{"level": 5.5}'
XML = '<?xml version="1.0" encoding="ISO-8859-1"?><root><sns id="1" val="5.5°C"/></root>'.encode("latin-1")
NONCES = itertools.count()
ISSUED = set()

SLOPPY = {
    "/gzip": (b"Content-Encoding: gzip\r\n", gzip.compress(BODY)),
    "/deflate": (b"Content-Encoding: deflate\r\n", zlib.compress(BODY)),
    "/bare-deflate": (b"Content-Encoding: deflate\r\n", zlib.compress(BODY, wbits=-15)),
    "/cut-gzip": (b"Content-Encoding: gzip\r\n", gzip.compress(BODY)[:-4]),
    "/huge-gzip": (b"Content-Encoding: gzip\r\n", gzip.compress(BODY + b" " * (20 << 20))),
    "/stray-line": (b"debug output\r\n", BODY),
    "/two-lengths": (b"Content-Length: 12\r\n", BODY),
}


class Thermometer(BaseHTTPRequestHandler):
    def do_GET(self):
        habit = self.path.partition("?")[0]
        given = self.headers.get("Authorization", "")
        if habit in SLOPPY:
            self.answer(200, *SLOPPY[habit])
        elif habit == "/token":
            self.refuse("Bearer")
        elif habit == "/basic":
            if given == "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode():
                self.answer(200, b"", BODY)
            else:
                self.refuse("Basic realm=Web Thermometer")
        else:
            self.behind_digest("MD5" if habit == "/md5" else "SHA-256", given, XML if habit == "/xml" else BODY)

    def behind_digest(self, algorithm, given, body):
        """Each nonce works once, so a client must answer a new challenge in a later poll."""

        def digest(*parts):
            return hashlib.new(algorithm.replace("-", ""), ":".join(parts).encode()).hexdigest()

        fields = parse_keqv_list(parse_http_list(given[7:])) if given.startswith("Digest ") else {}
        counted = [fields.get(name, "") for name in ("nonce", "nc", "cnonce")] + ["auth"]
        expected = digest(digest(USER, "lab", PASSWORD), *counted, digest("GET", self.path))
        if fields.get("response") == expected and fields["nonce"] in ISSUED:
            ISSUED.remove(fields["nonce"])
            self.answer(200, b"", body)
        else:
            nonce = str(next(NONCES))
            ISSUED.add(nonce)
            self.refuse(f'Digest qop="auth-int,auth", realm="lab", nonce="{nonce}", algorithm={algorithm}')

    def refuse(self, challenge):
        self.answer(401, f"WWW-Authenticate: {challenge}\r\n".encode(), b"")

    def answer(self, status, lines, body):
        self.wfile.write(b"HTTP/1.0 %d X\r\n%sContent-Length: %d\r\n\r\n%s" % (status, lines, len(body), body))


ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Thermometer).serve_forever()
