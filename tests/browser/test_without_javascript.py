"""The pages work in a browser that runs no scripts."""

import pytest
from browsing import LOGGERS, acknowledge, check, sign_in
from playwright.sync_api import expect

pytestmark = pytest.mark.slow


@pytest.fixture
def page(visitor, host):
    return visitor(host, java_script_enabled=False)


def test_a_reader_signs_in_sees_the_values_and_acknowledges_an_alarm(page, tenant, fridge):
    alarm = fridge.overheat()
    page.goto("/")
    sign_in(page, tenant.key)
    expect(page.locator(".tile .value")).to_contain_text("12.5")

    page.locator(".tile").get_by_role("link").click()
    picture = page.locator("#chart").get_by_role("img")
    expect(picture).to_have_js_property("complete", True)
    expect(picture).not_to_have_js_property("naturalWidth", 0)

    acknowledge(page, "The door was open")
    assert fridge.acknowledgement(alarm)["reason"] == "The door was open"


def test_a_reader_checks_files(page, tenant):
    page.goto("/check")
    sign_in(page, tenant.key)
    page.locator("[type=file]").set_input_files(LOGGERS)
    page.locator("button[value=read]").click()
    expect(page.locator("#result .file")).to_have_count(len(LOGGERS))

    page.locator("[type=file]").set_input_files(LOGGERS)
    check(page)
    expect(page.locator("#answer")).to_contain_text("Out of limits")
