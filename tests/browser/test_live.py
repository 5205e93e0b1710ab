"""Open pages follow the host without being loaded again."""

import secrets

import pytest
from fridge import Fridge
from hosts import Host
from playwright.sync_api import expect

pytestmark = pytest.mark.slow


def test_open_pages_follow_the_readings_across_a_restart_of_the_host(visitor, tmp_path):
    with Host(tmp_path, key=secrets.token_hex(32)) as host:
        fridge = Fridge(host)
        fridge.read(4.5)
        now = visitor(host, host.key)
        now.goto("/")
        inquiry = now.context.new_page()
        inquiry.goto(fridge.path)
        values = {now: now.locator(".tile .value"), inquiry: inquiry.locator("#instruments")}
        for page, value in values.items():
            expect(value).to_contain_text("4.5 °C")
            page.evaluate("window.isFirstLoad = true")

        fridge.read(5.5)
        for value in values.values():
            expect(value).to_contain_text("5.5 °C")

        host.stop()
        with host.reserve_port():
            for page, value in values.items():
                expect(page.locator("#offline")).to_be_visible()
                expect(value).to_contain_text("5.5 °C")
            host.start()

        fridge.read(6.5)
        for page, value in values.items():
            expect(value).to_contain_text("6.5 °C")
            expect(page.locator("#offline")).to_be_hidden()
            assert page.evaluate("window.isFirstLoad")
        expect(inquiry.locator("#chart")).to_have_attribute("data-drawn", "3")


def test_a_refresh_keeps_what_the_reader_is_typing(page, fridge):
    fridge.overheat()
    page.goto(fridge.path)
    reason = page.locator("#alarms").get_by_role("textbox")
    reason.press_sequentially("The door was")

    fridge.read(13.5)
    expect(page.locator("#instruments")).to_contain_text("13.5 °C")
    page.keyboard.type(" open")
    expect(reason).to_have_value("The door was open")
