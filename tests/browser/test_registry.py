"""Plugins from a registry, and the move to a new version."""

import os
import subprocess

import pytest
from browsing import follow, markup, send
from hosts import BINARY, TARGET
from peers import registry
from playwright.sync_api import expect


@pytest.mark.slow
def test_a_new_version_is_pulled_and_takes_over(visitor, host, tenant, tmp_path):
    page, file = visitor(host, host.key), tmp_path / "plugin.wasm"
    component = (TARGET / "plugins/rfid-reader.wasm").read_bytes().replace(b"rfid-reader", b"door-reader")
    with registry(tmp_path) as address:

        def install(version):
            file.write_bytes(component.replace(b"0.1.0", version.encode()))
            reference, own = f"oci://{address}/doors:{version}", {"DOCKER_CONFIG": tmp_path, "INQUISITOR_CACHE_DIR": tmp_path}
            subprocess.run([BINARY, "plugin", "publish", file, reference], check=True, env=os.environ | own)
            page.goto("/plugins")
            follow(page, "Install from a registry")
            send(page, "Install", {"Reference": reference, "For": tenant.name})
            expect(page.get_by_text(f"{reference}@sha256:")).to_be_visible()

        install("1.0.0")
        manifest = {"id": "doors", "name": markup("doors"), "instruments": [{"type": "door-reader", "probeInterval": "1s"}]}
        host.api("POST", "/v1/inquiries", manifest, key=tenant.key)
        install("1.1.0")
    auditor = visitor(host, host.create_key("auditor", tenant.name)["secret"])
    for path in ["/pull", page.url]:
        assert auditor.request.post(path).status == 403
        assert page.request.post(path, headers={"origin": "https://other.example", "sec-fetch-site": "cross-site"}).status == 403
    send(page, "Only replay their recent rounds")
    expect(page.locator("#rollout li")).to_contain_text("Still on 1.0.0")
    send(page, "Move them to 1.1.0")
    expect(page.locator("#rollout li")).to_contain_text(f"{markup('doors')} Moved from 1.0.0")
    follow(page, "1.0.0")
    send(page, "Move them to 1.0.0")
    expect(page.locator("#rollout li")).to_contain_text("Moved from 1.1.0")
    expect(page.get_by_role("row", name="1.1.0 withdrawn")).to_be_visible()
    host.api("POST", "/v1/inquiries/doors/cancel", {}, key=tenant.key)
