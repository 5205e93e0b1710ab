"""Markup in the words of users and files stays text. The fixtures also fail a test on a dialog or a CSP violation."""

import pytest
from browsing import acknowledge, check, drop, markup
from fridge import Fridge
from playwright.sync_api import expect

pytestmark = pytest.mark.slow


def expect_as_text(part, *texts):
    for text in texts:
        expect(part).to_contain_text(text)
    assert part.page.locator("[data-injected]").count() == 0


def test_markup_in_a_manifest_a_key_and_a_reason(visitor, host, tenant):
    name, instrument, tag, reader, reason = map(markup, ["name", "instrument", "tag", "reader", "reason"])
    fridge = Fridge(host, tenant.key, name=name, instrument=instrument, metadata={"tags": [tag]})
    fridge.overheat()
    page = visitor(host, host.create_key("operator", tenant.name, reader)["secret"])

    page.goto("/")
    expect_as_text(page.get_by_role("banner"), reader)
    expect_as_text(page.locator(".matters"), name, instrument)
    expect_as_text(page.locator(".tile"), name)
    page.goto("/inquiries")
    expect_as_text(page.get_by_role("table"), name, tag)
    page.get_by_role("link", name=tag).click()
    expect(page.get_by_label("Tag")).to_have_value(tag)
    expect_as_text(page.get_by_role("table"), name)
    page.goto("/plugins/table")
    expect_as_text(page.get_by_role("main"), name)

    page.goto(fridge.path)
    acknowledge(page, reason)
    expect_as_text(page.locator("#alarms"), instrument, reason, reader)
    page.get_by_role("application").press("ArrowRight")
    expect_as_text(page.locator("#chart"), instrument)

    # A refresh puts the same texts into the page by a script.
    fridge.read(13.5)
    expect_as_text(page.locator("#instruments"), "13.5 °C", instrument)
    expect_as_text(page.get_by_role("heading", level=1), name)
    fridge.cancel()


def test_markup_in_the_name_the_columns_and_the_cells_of_a_file(page):
    # Browsers change quotation marks in the name of a file.
    file, column, cell = (f"<img data-injected src=x onerror=alert(1)>{name}" for name in ["file.csv", "column", "cell"])
    rows = [f"2026-03-02 08:{minute:02},{cell if minute == 2 else 4.5}" for minute in range(30)]
    page.goto("/check")
    drop(page, {file: "\n".join([f"Time (UTC),{column} Temp (°C)", *rows]).encode()})
    expect_as_text(page.locator("#result"), column, cell, "file.csv")

    page.get_by_label("Missing readings").evaluate("(field) => (field.closest('details').open = true)")
    page.get_by_label("Missing readings").fill(cell)
    check(page)
    expect(page.locator("#chart[data-drawn]")).to_be_visible()
    expect_as_text(page.get_by_role("main"), "file.csv", cell)


def test_markup_in_an_address(page):
    assert page.goto(f"/plugins/{markup('plugin')}").status in (400, 404)
    expect_as_text(page.locator("#problem"), "<img data-injected")


def test_markup_in_the_names_of_sensors_receivers_people_and_fields(visitor, host, ward):
    page = visitor(host, host.create_key("admin", ward.name)["secret"])
    for path in [*ward.pages, ward.invitation]:
        assert page.goto(path).ok, path
        expect_as_text(page.get_by_role("main"), markup("name"))
