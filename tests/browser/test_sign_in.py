"""Signing in and out, and what the cookie is good for."""

import re
import time

import pytest
from browsing import sign_in
from playwright.sync_api import expect

pytestmark = pytest.mark.slow

SIGN_IN = re.compile(r"/sign-in(\?|$)")


def session_cookies(page):
    return [cookie for cookie in page.context.cookies() if cookie["name"] == "inquisitor-session"]


def test_a_wrong_key_is_refused_and_the_right_one_leads_to_the_wanted_page(visitor, host, tenant):
    page = visitor(host)
    page.goto("/inquiries?tag=check")
    expect(page).to_have_url(SIGN_IN)

    sign_in(page, "not a key")
    expect(page.get_by_role("main").get_by_role("alert")).to_be_visible()
    assert session_cookies(page) == []

    sign_in(page, tenant.key)
    expect(page).to_have_url("/inquiries?tag=check")
    expect(page.get_by_role("banner")).to_contain_text("Ada")


def test_the_cookie_is_not_the_key_is_hidden_from_scripts_and_ends_with_the_browser(visitor, host, tenant):
    page = visitor(host)
    page.goto("/")
    sign_in(page, tenant.key)
    [cookie] = session_cookies(page)
    assert (cookie["httpOnly"], cookie["sameSite"], cookie["path"], cookie["expires"]) == (True, "Lax", "/", -1)
    assert cookie["value"] not in page.evaluate("document.cookie")
    assert tenant.key[-16:] not in cookie["value"]
    assert host.request("GET", "/v1/me", headers={"authorization": f"Bearer {cookie['value']}"})[0] == 401


def test_staying_signed_in_lasts_a_year(visitor, host, tenant):
    page = visitor(host)
    page.goto("/")
    page.get_by_role("checkbox").check()
    sign_in(page, tenant.key)
    [cookie] = session_cookies(page)
    assert round((cookie["expires"] - time.time()) / 86400) == 365


def test_signing_out_removes_the_cookie(page):
    page.goto("/inquiries")
    page.get_by_role("button", name="Sign out").click()
    expect(page).to_have_url(SIGN_IN)
    assert session_cookies(page) == []
    page.goto("/inquiries")
    expect(page).to_have_url(SIGN_IN)


def test_revoking_a_key_sends_its_open_pages_to_the_sign_in_form(visitor, host, lab):
    key = host.create_key("auditor", lab.name)
    now = visitor(host, key["secret"])
    now.goto("/")
    inquiry = now.context.new_page()
    with inquiry.expect_response("**/events?*"):
        inquiry.goto(lab.fridge.path)

    host.api("DELETE", f"/v1/keys/{key['id']}")
    expect(now).to_have_url(SIGN_IN)
    expect(inquiry).to_have_url(SIGN_IN)


def test_the_cookie_reads_the_api_but_changes_nothing_through_it(visitor, host):
    page = visitor(host, host.key)
    page.goto("/plugins")
    status = "async ([path, options]) => (await fetch(path, options)).status"
    assert page.evaluate(status, ["/v1/tenants", {}]) == 200
    assert page.request.get("/v1/tenants").headers["cache-control"] == "private"
    creation = {"method": "POST", "headers": {"content-type": "application/json"}, "body": '{"name": "by-cookie"}'}
    assert page.evaluate(status, ["/v1/tenants", creation]) == 401
    assert "by-cookie" not in [tenant["name"] for tenant in host.api("GET", "/v1/tenants")["items"]]
