"""The host under a path of a web server, as behind a reverse proxy."""

import re
import secrets

import pytest
from browsing import LOGGERS, check, contents, drop, send, sign_in
from fridge import Fridge
from hosts import Host
from peers import free_port
from playwright.sync_api import expect


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    url = f"http://127.0.0.1:{free_port()}"
    host = Host(tmp_path_factory.mktemp("host"), "--external-url", f"{url}/lab/", key=secrets.token_hex(32))
    host.url = url
    with host:
        yield host


def test_no_link_form_or_script_leaves_the_path(visitor, host):
    fridge = Fridge(host, name='a href="/x"')
    alarm = fridge.overheat()
    page, requests = visitor(host), []
    page.on("request", lambda request: requests.append(request.url))
    page.goto("/lab/alarms")
    sign_in(page, host.key)
    expect(page).to_have_url("/lab/alarms")
    assert [one["path"] for one in page.context.cookies() if one["name"] == "inquisitor-session"] == ["/lab"]

    assert page.request.get("/lab/openapi.json").json()["servers"][0]["url"] == "/lab"
    menu = page.get_by_role("navigation", name="Pages").get_by_role("link", include_hidden=True)
    paths = [link.get_attribute("href") for link in menu.all()]
    for path in [*paths, "/lab/inquiries/none", f"/lab/alarms/{alarm}", f"/lab/sensors/{fridge.id}?sensor=shelf"]:
        assert not re.findall(r' (?!value)[a-z-]+="/(?!lab/)[^"]*', page.request.get(path).text()), path
    with page.expect_response("**/events?*"):
        page.goto(f"/lab{fridge.path}")
    expect(page.locator("#chart[data-drawn]")).to_be_visible()
    expect(page.get_by_role("heading", level=1)).to_contain_text(fridge.name)
    page.goto("/lab/check")
    drop(page, contents(*LOGGERS))
    check(page)
    page.goto("/lab/people")
    send(page, "Create the link", {"Name": "Bo"})
    expect(page.locator("#invitation")).to_contain_text(f"{host.url}/lab/join?")
    assert [url for url in requests if not url.startswith(f"{host.url}/lab/")] == []
