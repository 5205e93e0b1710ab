"""The page of a continuous inquiry: its alarms, its periods and its times."""

from datetime import datetime
from zoneinfo import ZoneInfo

from browsing import acknowledge
from playwright.sync_api import expect


def test_an_alarm_on_now_leads_to_its_acknowledgement(page, fridge):
    alarm = fridge.overheat()
    page.goto("/")
    page.locator(".matters").locator(f"[href='/alarms/{alarm}']").click()
    acknowledge(page, "The door was open")

    expect(page.locator("#alarms")).to_contain_text("The door was open")
    expect(page.get_by_role("button", name="Acknowledge")).to_have_count(0)
    signature = fridge.acknowledgement(alarm)
    assert (signature["name"], signature["reason"]) == ("Ada", "The door was open")


def test_the_link_of_a_notice_leads_to_its_alarm(visitor, host, lab):
    page = visitor(host, lab.key)
    page.goto(f"/alarms/{lab.alarm}")
    expect(page).to_have_url(f"/alarms/{lab.alarm}")
    expect(page.get_by_role("heading", level=1)).to_contain_text("12.5 °C")


def test_the_running_period_has_its_own_finding_chart_and_report(page, fridge):
    fridge.overheat()
    page.goto(fridge.path)
    page.locator("#periods").get_by_role("link", name="running period").click()
    expect(page).to_have_url(f"{fridge.path}?period=current")
    expect(page.locator("#answer")).to_contain_text("Out of limits")
    expect(page.locator("#chart")).to_have_attribute("data-drawn", "2")
    with page.expect_download() as download:
        page.get_by_role("link", name="PDF").click()
    assert "/periods/current/" in download.value.url
    assert download.value.path().read_bytes().startswith(b"%PDF-")


def test_times_are_in_the_zone_of_the_reader(visitor, host, lab):
    submitted = datetime.fromisoformat(lab.fridge.details()["submitted"])
    for zone in ["Asia/Kathmandu", "America/New_York"]:
        page = visitor(host, lab.key, timezone_id=zone)
        page.goto("/inquiries")
        row = page.get_by_role("row").filter(has_text=lab.fridge.name)
        expect(row).to_contain_text(f"{submitted.astimezone(ZoneInfo(zone)):%H:%M}")
