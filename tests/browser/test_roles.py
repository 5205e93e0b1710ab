"""What the pages offer to each key, and what they refuse."""

import pytest
from playwright.sync_api import expect

pytestmark = pytest.mark.slow

WATCH = {"/", "/sensors", "/alarms", "/reviews"}
READ = WATCH | {"/audit-trail", "/inquiries", "/verify", "/receivers", "/plugins"}
SUBMIT = READ | {"/procedures", "/check"}
# Everybody who may read inquiries can open these pages, even if their menu leaves them out.
UNLISTED = {"/procedures", "/inquiries"}

# The role, whether the key belongs to a tenant, its pages, and its other rights.
KEYS = [
    ("admin", False, SUBMIT | {"/people", "/host"}, {"acknowledge", "upload"}),
    ("operator", False, SUBMIT | {"/host"}, {"acknowledge", "upload"}),
    ("submitter", False, SUBMIT, {"acknowledge"}),
    ("author", False, {"/plugins"}, {"upload"}),
    ("auditor", False, READ | {"/people", "/host"}, set()),
    ("responder", True, WATCH, {"acknowledge"}),
    ("admin", True, SUBMIT | {"/people"}, {"acknowledge", "upload"}),
]


@pytest.mark.parametrize(
    ("role", "of_tenant", "pages", "rights"), KEYS, ids=[f"{role} of a tenant" if own else role for role, own, *_ in KEYS]
)
def test_a_key_is_offered_what_it_may_do_and_is_refused_the_rest(visitor, host, lab, role, of_tenant, pages, rights):
    page = visitor(host, host.create_key(role, lab.name if of_tenant else None)["secret"])
    reads_inquiries = "/" in pages

    page.goto("/")
    expect(page).to_have_url("/" if reads_inquiries else "/plugins")
    links = page.get_by_role("navigation", name="Pages", exact=True).get_by_role("link", include_hidden=True)
    assert {link.get_attribute("href") for link in links.all()} == pages
    permitted = pages | UNLISTED if reads_inquiries else pages
    for path in [*sorted((SUBMIT | {"/people", "/host"}) - {"/", "/verify", "/plugins"}), "/plugins"]:
        assert page.goto(path).status == (200 if path in permitted else 403), path
    expect(page.locator("#upload")).to_have_count(int("upload" in rights))

    assert page.goto("/plugins/table").status == (200 if "/plugins" in pages else 403)
    expect(page.get_by_role("link", name=lab.fridge.name).first).to_have_count(int(reads_inquiries and "/plugins" in pages))

    assert page.goto(lab.fridge.path).status == (200 if reads_inquiries else 403)
    expect(page.get_by_role("button", name="Acknowledge")).to_have_count(int("acknowledge" in rights))

    if "acknowledge" not in rights:
        assert page.request.post(f"/alarms/{lab.alarm}", form={"reason": "Seen"}).status == 403
    if "upload" not in rights:
        assert page.request.put("/plugins", data=b"\0asm", headers={"content-type": "application/wasm"}).status == 403
    if "/check" not in pages:
        assert page.request.post("/check", multipart={"max": "8"}).status == 403


def test_a_tenant_sees_nothing_of_another_tenant(visitor, host, lab, page, fridge):
    owner = visitor(host, lab.key)
    charts = [f"{lab.fridge.path}/chart.{ending}?quantity=temperature" for ending in ("json", "svg")]
    for path in [lab.fridge.path, f"{lab.fridge.path}?period=current", f"/alarms/{lab.alarm}", *charts]:
        assert (owner.request.get(path).status, page.request.get(path).status) == (200, 404), path
    assert page.request.post(f"/alarms/{lab.alarm}", form={"reason": "Not mine"}).status == 404
    assert lab.fridge.acknowledgement(lab.alarm) is None

    fridge.read(4.5)
    owner.goto("/")
    expect(owner.locator(".tile .value")).to_contain_text(["12.5"])
    page.goto("/")
    expect(page.locator(".tile .value")).to_contain_text(["4.5"])
    expect(page.locator(".tile")).to_have_count(1)
    expect(page.locator(f"[href='/alarms/{lab.alarm}']")).to_have_count(0)
    for path in ["/", "/inquiries", "/plugins/table"]:
        page.goto(path)
        assert fridge.id in page.content()
        assert lab.fridge.id not in page.content()


def test_each_form_refuses_the_lesser_roles(visitor, host, ward):
    roles = ["auditor", "responder", "submitter", "operator", "admin"]
    for position, role in enumerate(roles):
        page = visitor(host, host.create_key(role, ward.name)["secret"])
        for path in [path for path, least in ward.pages.items() if least in roles[position + 1 :]]:
            assert page.request.post(path, form={"reason": "Seen", "length": "1h"}).status == 403, (role, path)
    server = {"name": "Mine", "url": "http://127.0.0.1:9/hook", "grant": "on"}
    assert page.request.post("/receivers/edit?type=slack", form=server).status == 403, "a tenant's admin grants no address"


def test_no_form_reaches_into_another_tenant(visitor, host, ward, tenant):
    page = visitor(host, host.create_key("admin", tenant.name)["secret"])
    named = [f"{path}tenant={ward.name}" for path in ["/receivers?", "/receivers/edit?type=slack&", "/sensors/new?via=webhook&"]]
    for path in [*named, *(path for path in ward.pages if path.startswith(host.url))]:
        assert page.request.get(path).status == 404, path
        assert page.request.post(path, form={}).status in (404, 405), path
    for path in ["/", "/sensors", "/alarms", "/receivers", "/people"]:
        assert "data-injected" not in page.request.get(path).text(), path
