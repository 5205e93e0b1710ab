"""Where a saved secret may go, and how it is stored."""

import base64
import json
import re
import secrets
import subprocess

import pytest
from browsing import follow, send
from hosts import BINARY, Host, until
from peers import devices

TOKEN = "made-up-token-of-the-sensor"


def as_admin(host):
    return {"authorization": f"Bearer {host.key}"}


def add_sensor(page, web):
    page.goto("/sensors/new?via=http")
    send(page, "Continue", {"Address": f"{web}/status.json?token={TOKEN}", "Read every": "1 s"})
    follow(page, "/humidity 41")
    send(page, "Start watching", {"Name": "Room", "Highest value": "60"})


@pytest.fixture
def web(tmp_path):
    (tmp_path / "status.json").write_text(json.dumps({"humidity": 41}))
    with devices(tmp_path) as (_, _, web):
        yield web


def test_a_saved_token_goes_only_to_its_own_server(visitor, tmp_path, web, other_site):
    with Host(tmp_path, key=secrets.token_hex(32)) as host:
        page = visitor(host, host.key)
        add_sensor(page, web)
        other = other_site.url.removeprefix("http://")
        policy = host.api("GET", "/v1/tenants/default")["policy"]
        host.api("PUT", "/v1/tenants/default", {"policy": policy | {"capabilities": {"http": [web, other]}}})
        text = page.request.get("/v1/inquiries/sensors/manifest").text()
        headers = as_admin(host) | {"content-type": "application/yaml"}
        for name, manifest, status in [("own", text, 201), ("other", text.replace(web, other), 403)]:
            manifest = re.sub("(?m)^id: .*", f"id: {name}", manifest)
            assert host.request("POST", "/v1/inquiries", manifest.encode(), headers)[0] == status


@pytest.mark.slow
def test_with_a_key_no_file_and_no_backup_holds_the_secret_and_the_key_can_be_rotated(visitor, tmp_path, web):
    old, new = (base64.b64encode(secrets.token_bytes(32)).decode() for _ in range(2))

    with Host(tmp_path, "--secrets-key", old, key=secrets.token_hex(32)) as host:
        page = visitor(host, host.key)
        page.goto("/receivers/edit?type=slack")
        send(page, "Save", {"Name": "Team", "Address": f"http://{web}/{TOKEN}"})
        add_sensor(page, web)
        (tmp_path / "backup.tar").write_bytes(host.request("POST", "/v1/backup", headers=as_admin(host))[1])
        subprocess.run([BINARY, "backup", "restore", "backup.tar", "--data-dir", "restored", "--resume"], cwd=tmp_path, check=True)
        for file in [*(tmp_path / "data").rglob("*"), *(tmp_path / "restored").rglob("*"), tmp_path / "backup.tar"]:
            assert file.is_dir() or TOKEN.encode() not in file.read_bytes(), file

        host.stop()
        host.options = ()
        with pytest.raises(RuntimeError, match="set SECRETS_KEY"):
            host.start()
        for keys, works in [(new, False), (f"{new},{old}", True), (new, True)]:
            host.stop()
            host.options = ("--secrets-key", keys)
            host.start()
            assert [one.get("locked", False) for one in host.api("GET", "/v1/receivers")["items"]] == [not works]
            assert ("SECRETS_KEY" in page.request.get("/host").text()) != works
            if "," in keys:
                until("the rotation", lambda: "saved secrets are encrypted" in (tmp_path / "log").read_text())


def test_a_receiver_whose_key_is_lost_is_entered_again_under_its_name(visitor, tmp_path, web):
    old, new = (base64.b64encode(secrets.token_bytes(32)).decode() for _ in range(2))

    with Host(tmp_path, "--secrets-key", old, key=secrets.token_hex(32)) as host:
        page = visitor(host, host.key)
        page.goto("/receivers/edit?type=slack")
        send(page, "Save", {"Name": "Team", "Address": f"http://{web}/{TOKEN}"})
        host.stop()
        host.options = ("--secrets-key", new)
        host.start()

        page.goto("/receivers")
        page.get_by_text("Enter again").click()
        page.get_by_role("link", name="Slack", exact=True).click()
        send(page, "Save", {"Address": f"http://{web}/{TOKEN}"})
        assert [(one["name"], one["type"]) for one in host.api("GET", "/v1/receivers")["items"]] == [("Team", "slack")]
