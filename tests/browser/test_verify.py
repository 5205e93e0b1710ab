"""The page "Verify"."""

import json
import os
import subprocess

from browsing import markup
from hosts import BINARY, TARGET
from playwright.sync_api import expect


def proof(folder, *options):
    probe = {"type": "thermal", "id": "probe"}
    manifest = {
        "name": markup("proof"),
        "instruments": [probe],
        "reporting": {"artifacts": [{"type": "compliance_report", "format": "pdf"}]},
    }
    (folder / "inquiry.yaml").write_text(json.dumps(manifest))
    own = {"PATH": os.environ["PATH"], "HOME": folder}
    subprocess.run([BINARY, "run", "inquiry.yaml", "--bundle", "proof.pdf", *options], cwd=folder, env=own, check=True)
    return folder / "proof.pdf"


def verify(page, file):
    page.goto("/verify")
    page.set_input_files("input[type=file]", file)
    return expect(page.locator("#result"))


def test_an_auditor_drops_one_file(visitor, host, tenant, tmp_path):
    page, file = visitor(host, host.create_key("auditor", tenant.name)["secret"]), proof(tmp_path)
    result = verify(page, file)
    for text in ["AGREES: MEASURED", markup("proof"), "simulated, not measured", "This PDF is the compliance_report.pdf"]:
        result.to_contain_text(text)
    file.write_bytes(file.read_bytes() + b"more")
    verify(page, file).to_contain_text("DIFFERS")
    verify(page, tmp_path / "inquiry.yaml").to_contain_text("inquiry.yaml is not a bundle")
    assert page.request.post("/verify", headers={"origin": "https://other.example", "sec-fetch-site": "cross-site"}).status == 403


def test_a_strangers_plugin_runs_only_for_a_key_that_could_upload_it(visitor, host, tenant, tmp_path):
    (tmp_path / "own.wasm").write_bytes((TARGET / "plugins/thermal-probe.wasm").read_bytes() + b"\0\2\1x")
    file = proof(tmp_path, "--plugin", "own.wasm")
    verify(visitor(host, host.create_key("auditor", tenant.name)["secret"]), file).to_contain_text("your key may not run")
    verify(visitor(host, host.key), file).to_contain_text("the signer's own plugin")
