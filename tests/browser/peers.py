"""A real mail server, a real MQTT broker and real devices, all on loopback. The issuer of tokens is a mock."""

import base64
import email
import email.policy
import json
import os
import shutil
import socket
import ssl
import subprocess
import sys
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from hosts import PATIENCE, REPOSITORY, until

DEVICES = REPOSITORY / "tests/devices"
USER, PASSWORD = "lab", "open ${sesame "
CLIENT, CLIENT_SECRET, TOKEN = "watch", "a secret & more", "issued-token"


def free_port(kind=socket.SOCK_STREAM):
    with socket.socket(type=kind) as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


def answers(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def running(command, *ports):
    with subprocess.Popen(command) as process:
        try:
            until(command[0], lambda: all(map(answers, ports)))
            yield
        finally:
            process.kill()


class MailServer:
    """Takes mail only after TLS and a login. It knows no mailbox `nobody`."""

    def __init__(self, folder, scheme="smtp"):
        key, certificate, port = folder / "key.pem", folder / "certificate.pem", free_port()
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=mail"]
        subprocess.run([*request, "-keyout", key, "-out", certificate], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        options = (
            {"ssl_context": tls, "auth_require_tls": False}
            if scheme == "smtps"
            else {"tls_context": tls, "require_starttls": True}
        )
        self.controller = Controller(
            self, "127.0.0.1", port, server_hostname="mail", ready_timeout=PATIENCE, authenticator=self.log_in, **options
        )
        self.url, self.certificate, self.mails = f"{scheme}://127.0.0.1:{port}", certificate.read_text(), []

    def __enter__(self):
        self.controller.start()
        return self

    def __exit__(self, *_):
        self.controller.stop()

    def log_in(self, *arguments):
        return AuthResult(success=tuple(arguments[-1]) == (USER.encode(), PASSWORD.encode()), handled=False)

    async def auth_XOAUTH2(self, server, arguments):
        login = base64.b64decode(arguments[1]).decode()
        return AuthResult(success=login == f"user={USER}\x01auth=Bearer {TOKEN}\x01\x01", handled=False)

    async def handle_DATA(self, server, session, envelope):
        if not session.authenticated or envelope.rcpt_tos[0].startswith("nobody@"):
            return "550 No such user"
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.default))
        return "250 OK"

    def next(self):
        return until("an e-mail", lambda: self.mails).pop(0)


@contextmanager
def token_issuer():
    """Gives the URL of a mock that issues TOKEN for the client credentials of OAuth 2."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            form = dict(parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
            expected = {"grant_type": "client_credentials", "client_id": CLIENT, "client_secret": CLIENT_SECRET}
            is_known = expected.items() <= form.items()
            self.send_response(200 if is_known else 401)
            self.send_header("content-type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps({"access_token": TOKEN} if is_known else {"error": "invalid_client"}).encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/token"
        finally:
            server.shutdown()


@contextmanager
def broker(folder):
    """Gives the address of a Mosquitto that asks for a login."""
    if not shutil.which("mosquitto_passwd"):
        pytest.skip("Mosquitto is not installed")
    port, users, config = free_port(), folder / "users", folder / "mosquitto.conf"
    subprocess.run(["mosquitto_passwd", "-c", "-b", users, USER, PASSWORD], check=True)
    config.write_text(f"listener {port} 127.0.0.1\npassword_file {users}\nuser {folder.owner()}\n")
    with running([shutil.which("mosquitto") or "/usr/sbin/mosquitto", "-c", config], port):
        yield f"127.0.0.1:{port}"


def publish(address, topic, message):
    subprocess.run(
        ["curl", "-sS", "--noproxy", "*", "-u", f"{USER}:{PASSWORD}", f"mqtt://{address}/{topic}", "-d", message], check=True
    )


@contextmanager
def devices(folder):
    """Gives the addresses of a Modbus device, a meter, and a web server for `folder`."""
    ports = [free_port() for _ in range(3)]
    with running([sys.executable, "-B", DEVICES / "devices.py", *map(str, ports), folder], *ports):
        yield [f"127.0.0.1:{port}" for port in ports]


@contextmanager
def thermometer():
    """Gives the address of a web server that asks for the user admin and a password."""
    port = free_port()
    with running([sys.executable, "-B", DEVICES / "thermometer.py", str(port)], port):
        yield f"127.0.0.1:{port}"


@contextmanager
def registry(folder):
    """Gives the address of an OCI registry."""
    if not shutil.which("docker-registry"):
        pytest.skip("docker-registry is not installed")
    port, config = free_port(), folder / "registry.yaml"
    config.write_text(f"version: 0.1\nstorage: {{ inmemory: {{}} }}\nhttp: {{ addr: '127.0.0.1:{port}' }}")
    with running(["docker-registry", "serve", config], port):
        yield f"127.0.0.1:{port}"


@contextmanager
def started(command, folder, **environment):
    """Runs a program in `folder`. The program creates the file `ready` there."""
    with subprocess.Popen(command, cwd=folder, env=os.environ | environment) as process:
        try:
            until(command[0], (folder / "ready").exists)
            yield
        finally:
            process.kill()


@contextmanager
def snmp_agent(folder):
    """Gives the address of an agent of Net-SNMP."""
    if not shutil.which("/usr/sbin/snmpd"):
        pytest.skip("snmpd is not installed")
    address = f"127.0.0.1:{free_port(socket.SOCK_DGRAM)}"
    options = ["-f", "-Lo", "-C", "-c", DEVICES / "snmpd.conf", "-I", "-smux", "-p", "ready"]
    with started(["/usr/sbin/snmpd", *options, f"udp:{address}"], folder, MIBS="", SNMP_PERSISTENT_DIR=str(folder)):
        yield address


@contextmanager
def bacnet_controller(folder):
    """Gives the address of a controller of bacpypes3."""
    port = free_port(socket.SOCK_DGRAM)
    with started([sys.executable, "-B", DEVICES / "bacnet_device.py", str(port), "ready"], folder):
        yield f"127.0.0.1:{port}"


@contextmanager
def opcua_server(folder):
    """Gives the URL of a server of asyncua. `folder` then has the files `client.pem` and `client.key`."""
    for name in ["server", "client"]:
        request = f"req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -addext subjectAltName=URI:urn:{name}".split()
        files = ["-keyout", f"{name}.key", "-out", f"{name}.pem"]
        subprocess.run(["openssl", *request, *files], cwd=folder, check=True, capture_output=True)
    port = free_port()
    with started([sys.executable, "-B", DEVICES / "opcua_server.py", str(port), ".", "Basic256Sha256_SignAndEncrypt"], folder):
        yield f"opc.tcp://127.0.0.1:{port}/oven"
