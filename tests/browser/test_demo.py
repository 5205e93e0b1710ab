"""`inquisitor serve --demo`, and the pictures of the manual."""

from browsing import follow, send
from hosts import REPOSITORY, Host, until
from playwright.sync_api import expect
from screenshot import PICTURES


def test_the_demo_has_one_alarm_no_warning_and_a_procedure_that_passes(visitor, tmp_path):
    with Host(tmp_path, "--demo") as host:
        page = visitor(host)
        page.goto("/")
        expect(page.locator(".tile.good")).to_have_count(7)
        expect(page.locator(".tile", has_text="Simulated")).to_have_count(8)
        expect(page.locator(".matters li")).to_contain_text(["Vaccine fridge"])
        until("the notice", lambda: "the demo's receiver got a notice" in (tmp_path / "log").read_text())
        for path in ["/sensors", "/host", "/"]:
            page.goto(path)
            expect(page.locator("main .warn")).to_have_count(0)

        expect(page.locator(".matters li")).to_have_count(1)
        page.locator(".matters").get_by_role("link", name="Vaccine fridge").click()
        expect(page.get_by_role("heading", level=1)).to_contain_text("above 8 °C")
        expect(page.get_by_role("button", name="Acknowledge")).to_be_visible()

        page.goto("/procedures")
        follow(page, "Ice-point check of a thermometer")
        page.get_by_label("serial").fill("T-104")
        send(page, "Start")
        expect(page.locator(".question")).to_contain_text("Put T-104 into the ice bath")
        send(page, "Done")
        expect(page.locator("#outcome").get_by_role("status")).to_have_text("PASS")


def test_one_command_makes_every_picture_of_the_manual():
    assert {picture.name for picture in (REPOSITORY / "docs/images").iterdir()} == set(PICTURES)
