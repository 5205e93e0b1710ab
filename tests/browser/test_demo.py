"""`inquisitor serve --demo`."""

from hosts import Host
from playwright.sync_api import expect


def test_the_demo_shows_values_and_an_alarm(visitor, tmp_path):
    with Host(tmp_path, "--demo") as host:
        page = visitor(host)
        page.goto("/")
        expect(page.locator(".tile").filter(has_text="Incubator").first.locator(".value")).to_contain_text("°C")
        page.locator(".matters").get_by_role("link", name="Vaccine fridge").click()
        expect(page.get_by_role("heading", level=1)).to_contain_text("above 8 °C")
        expect(page.get_by_role("button", name="Acknowledge")).to_be_visible()
