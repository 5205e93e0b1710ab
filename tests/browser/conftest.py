"""One browser and two hosts for all tests. A test that changes something has its own tenant."""

import itertools
import secrets
import socket
import threading
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from urllib.parse import quote

import pytest
from browsing import LOGGERS, check, contents, drop, follow, launch, markup, park, send
from fridge import Fridge
from hosts import PATIENCE, Host, until
from playwright.sync_api import expect, sync_playwright

TENANTS = (f"lab-{number}" for number in itertools.count(1))


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: runs only with `cargo xtask test --all` and `cargo xtask test pages`")


@pytest.fixture(scope="session")
def browser():
    with sync_playwright() as playwright, launch(playwright) as browser:
        yield browser


@pytest.fixture(scope="session")
def host(tmp_path_factory):
    """A host that asks for keys."""
    with Host(tmp_path_factory.mktemp("host"), key=secrets.token_hex(32)) as host:
        yield host


@pytest.fixture(scope="session")
def open_host(tmp_path_factory):
    """A host without API_KEY. It stays empty."""
    with Host(tmp_path_factory.mktemp("open")) as host:
        yield host


def new_tenant(host):
    name = host.api("POST", "/v1/tenants", {"name": next(TENANTS)})["name"]
    return SimpleNamespace(name=name, key=host.create_key("operator", name)["secret"])


@pytest.fixture
def tenant(host):
    """An empty tenant, and the key of its operator Ada. Its watches end with the test, or they would slow down all later ones."""
    tenant = new_tenant(host)
    yield tenant
    for inquiry in host.api("GET", f"/v1/inquiries?state=running&tenant={tenant.name}")["items"]:
        # The inquiry may end by itself in the meantime, so any answer will do.
        host.request("POST", f"/v1/inquiries/{inquiry['id']}/cancel", headers={"authorization": f"Bearer {host.key}"})


@pytest.fixture
def fridge(host, tenant):
    """A fridge of `tenant`, without readings."""
    fridge = Fridge(host, tenant.key)
    yield fridge
    fridge.cancel()


@pytest.fixture(scope="session")
def lab(browser, host):
    """A tenant with a fridge in alarm and a checked shipment. Tests only read it."""
    lab = new_tenant(host)
    lab.fridge = Fridge(host, lab.key)
    lab.alarm = lab.fridge.overheat()
    with watched_page(browser, host, lab.key) as page:
        page.goto("/check")
        drop(page, contents(*LOGGERS))
        check(page)
        expect(page.locator("#answer")).to_contain_text("Out of limits")
        lab.shipment = page.url.removeprefix(host.url)
    return lab


@pytest.fixture(scope="session")
def ward(browser, host):
    """A tenant that was set up in the forms, with markup in every name, and a sensor in alarm. Tests only read it.

    `pages` has the address of each page, and the least role that may send its form.
    """
    ward, name = new_tenant(host), markup("name")
    with watched_page(browser, host, host.key) as page, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        page.goto(f"/receivers/edit?type=slack&tenant={ward.name}")
        send(page, "Save", {"Name": name, "Address": f"http://127.0.0.1:{closed.getsockname()[1]}/hook"})
        page.goto("/people")
        send(page, "Create the link", {"Name": name, "Tenant": ward.name})
        ward.invitation = page.locator("#invitation").inner_text()
        page.goto(f"/sensors/new?via=webhook&tenant={ward.name}")
        send(page, "Continue", {"Name of the watch": name})
        pick, address = page.url, page.locator("#address").inner_text().removeprefix(host.url)
        host.api("POST", address, message := {"id": name, name: 20})
        follow(page, "name 20")
        limits = page.url
        send(page, "Start watching", {"Name": name, "Unit": "°C", "Highest value": "8", "Serial number": name})
        watch, query = page.url.split("?")
        host.api("POST", address, message)
        alarm = until(
            "a failed notice",
            lambda: [one for one in host.api("GET", "/v1/alarms", key=ward.key)["items"] if "undelivered" in one],
        )[0]
        follow(page, "Pause")
        send(page, "Pause", {"Reason": name})
        ward.pages = {
            **dict.fromkeys(["/", "/sensors", "/reviews", "/audit-trail", f"{watch}?{query}"]),
            **dict.fromkeys(["/alarms", f"/alarms/{alarm['id']}", f"{watch}/pause?{query}", f"{watch}/check"], "responder"),
            **dict.fromkeys([limits.replace("/limits", "/several")], "submitter"),
            **dict.fromkeys([limits, f"{watch}/edit?{query}", f"{watch}/retire?{query}", f"{watch}/manifest"], "submitter"),
            **dict.fromkeys([f"/sensors/new?via=mqtt&replaces={quote(name)}", "/receivers?test=x"], "submitter"),
            **dict.fromkeys([f"/receivers/edit?receiver={quote(name)}", "/receivers?remove=x"], "operator"),
            **dict.fromkeys([pick, "/people"], "admin"),
        }
        yield ward


@contextmanager
def watched_page(browser, host, key=None, also=None, **options):
    """A page with its own cookies. A script error, a dialog, a CSP violation or a request to another origin fails the test."""
    faults = []
    origins = tuple(f"{origin}/" for origin in (host.url, also) if origin)

    def on_dialog(dialog):
        faults.append(f"dialog: {dialog.message}")
        dialog.dismiss()

    with browser.new_context(base_url=host.url, **{"timezone_id": "UTC", "locale": "en-GB"} | options) as context:
        context.set_default_timeout(PATIENCE * 1000)
        context.on("dialog", on_dialog)
        context.on("weberror", lambda error: faults.append(f"script error: {error.error}"))
        context.on("console", lambda message: "Content Security Policy" in message.text and faults.append(message.text))
        context.on("request", lambda request: request.url.startswith(origins) or faults.append(f"request to {request.url}"))
        if key:
            assert context.request.post("/sign-in", form={"key": key}, max_redirects=0).status == 303
        try:
            yield context.new_page()
        finally:
            park(context)
    assert faults == []


@pytest.fixture
def visitor(browser):
    """`visitor(host, key)` gives a watched page, signed in if there is a key. Further options go to the browser context."""
    with ExitStack() as pages:
        yield lambda *arguments, **options: pages.enter_context(watched_page(browser, *arguments, **options))


@pytest.fixture
def page(visitor, host, tenant):
    """A page on which the operator of `tenant` is signed in."""
    return visitor(host, tenant.key)


@pytest.fixture
def other_site():
    """Serves `other_site.html` on another port of this machine. Its forms carry the host's cookie."""
    site = SimpleNamespace(html="")

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("content-type", "text/html")
            self.end_headers()
            self.wfile.write(f"<!doctype html><title>Another site</title>{site.html}".encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        site.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        yield site
        server.shutdown()


@pytest.fixture
def admin(visitor, host, tenant):
    """A page on which an administrator of `tenant` is signed in."""
    return visitor(host, host.create_key("admin", tenant.name)["secret"])
