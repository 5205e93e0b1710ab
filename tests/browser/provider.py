"""Runs the OpenID provider of `provider.mjs`, and signs tokens with its keys."""

import base64
import json
import time
from contextlib import contextmanager
from pathlib import Path

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from hosts import TARGET
from peers import free_port, running

CLIENT, SECRET = "inquisitor", "a secret & more"


def encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Key:
    def __init__(self, name):
        self.name = name
        self.private = rsa.generate_private_key(65537, 2048)

    def jwk(self):
        own = self.private.private_numbers()
        public = own.public_numbers
        numbers = {"n": public.n, "e": public.e, "d": own.d, "p": own.p, "q": own.q, "dp": own.dmp1, "dq": own.dmq1, "qi": own.iqmp}
        texts = {name: encoded(number.to_bytes((number.bit_length() + 7) // 8)) for name, number in numbers.items()}
        return {"kty": "RSA", "kid": self.name} | texts

    def sign(self, claims, algorithm="RS256"):
        message = ".".join(encoded(json.dumps(part).encode()) for part in [{"alg": algorithm, "kid": self.name}, claims])
        signature = b"" if algorithm == "none" else self.private.sign(message.encode(), padding.PKCS1v15(), hashes.SHA256())
        return f"{message}.{encoded(signature)}"


class Provider:
    def __init__(self):
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.key = Key("first")

    def options(self, roles):
        """The options of a host that uses this provider."""
        return ["--oidc-issuer", self.url, "--oidc-client-id", CLIENT, "--oidc-client-secret", SECRET, "--oidc-roles", roles]

    def claims(self, *groups):
        return {"iss": self.url, "aud": CLIENT, "sub": "robot", "exp": int(time.time()) + 3600, "groups": groups}

    @contextmanager
    def serving(self, host, **groups):
        """Serves people whose logins are the names of the further arguments, and who are in these groups."""
        settings = {
            "library": (TARGET / "browser/node_modules/oidc-provider/lib/index.js").as_uri(),
            "port": self.port,
            "client": {"client_id": CLIENT, "client_secret": SECRET, "redirect_uris": [f"{host.url}/sign-in/callback"]},
            "keys": [self.key.jwk()],
            "people": {login: {"name": login.title(), "groups": own} for login, own in groups.items()},
        }
        with running(["node", Path(__file__).with_suffix(".mjs"), json.dumps(settings)], self.port):
            yield
