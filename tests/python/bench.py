"""A bench for plugins. It writes its addresses to `bench.json` in the current folder, which has `cert.pem` and `key.pem`.

A meter answers over TCP and on a serial port, pymodbus speaks RTU on another serial port, and a web service speaks HTTPS.
"""

import gzip
import json
import os
import socket
import socketserver
import ssl
import threading
import time
import tty
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from pymodbus.server import StartTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice


def background(work, *arguments, **named):
    threading.Thread(target=work, args=arguments, kwargs=named, daemon=True).start()


class Meter(socketserver.StreamRequestHandler):
    def handle(self):
        for line in map(bytes.strip, self.rfile):
            if line == b"BYE":
                return
            if b"ERR" in line:
                self.wfile.write(b'+0,"No error"\n')
            elif line not in (b"HUSH?", b"*CLS"):
                self.wfile.write(b"+4.9980E+00\n" if line.endswith(b"?") else line + b"\n")


class Service(BaseHTTPRequestHandler):
    def answer(self, status, document=None, **headers):
        body = json.dumps(document).encode()
        if "gzip" in self.headers.get("Accept-Encoding", ""):
            body, headers["Content-Encoding"] = gzip.compress(body), "gzip"
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        if json.loads(self.rfile.read(int(self.headers["Content-Length"]))) != {"password": "open sesame"}:
            return self.answer(403)
        self.answer(200, {"access_token": "t0ken-of-bench"}, **{"Set-Cookie": "session=c00kie"})

    def do_GET(self):
        if self.path == "/moved":
            self.answer(302, Location="/now")
        else:
            is_known = "t0ken-of-bench" in self.path or self.headers["Cookie"] == "session=c00kie"
            self.answer(200 if is_known else 403, {"celsius": 21.5})

    def log_message(self, *_): ...


def serial_port(address):
    """A pseudo-terminal that leads to a TCP server."""
    while (server := socket.socket()).connect_ex(address):
        time.sleep(0.01)
    ours, theirs = os.openpty()
    tty.setraw(theirs)

    def copy(read, write):
        while data := read(1000):
            write(data)

    background(copy, lambda size: os.read(ours, size), server.sendall)
    background(copy, server.recv, lambda data: os.write(ours, data))
    return os.ttyname(theirs)


meter, web = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Meter), ThreadingHTTPServer(("127.0.0.1", 0), Service)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("cert.pem", "key.pem")
web.socket = tls.wrap_socket(web.socket, server_side=True)
with socket.create_server(("127.0.0.1", 0)) as probe:
    plc = probe.getsockname()
registers = SimDevice(1, simdata=[SimData(0, values=[2150], datatype=DataType.REGISTERS)])
background(StartTcpServer, registers, address=plc, framer="rtu")
background(meter.serve_forever)
addresses = {"meter": f"localhost:{meter.server_address[1]}", "web": f"localhost:{web.server_port}"}
Path("bench.json").write_text(json.dumps(addresses | {"line": serial_port(meter.server_address), "bus": serial_port(plc)}))
web.serve_forever()
