"""Takes the picture of the page Now for the documentation. `cargo xtask screenshot` runs this script."""

import math
import sys
import tempfile
from pathlib import Path

from browsing import launch
from hosts import Host, until
from playwright.sync_api import Page, expect, sync_playwright

WIDTH = 1280
# The number of readings that makes a sparkline look like one.
POINTS = 40


def points(page: Page) -> int:
    """The number of points in the sparkline of the vaccine fridge. The other instruments are read about as often."""
    line = page.locator(".tile").filter(has_text="Vaccine fridge").locator("svg path:not(.limit)").first
    return len((line.get_attribute("d") or "").split()) // 2


def main(picture: Path) -> None:
    with (
        tempfile.TemporaryDirectory() as folder,
        Host(Path(folder), "--demo") as host,
        sync_playwright() as playwright,
        launch(playwright) as browser,
    ):
        page = browser.new_page(viewport={"width": WIDTH, "height": 800}, color_scheme="light", timezone_id="UTC")
        page.goto(host.url)
        expect(page.locator(".matters").first).to_contain_text("Vaccine fridge")
        until("the sparklines", lambda: points(page) >= POINTS, seconds=300)
        bottom = page.evaluate("document.querySelector('main').lastElementChild.getBoundingClientRect().bottom")
        page.screenshot(path=picture, full_page=True, clip={"x": 0, "y": 0, "width": WIDTH, "height": math.ceil(bottom) + 16})
    print(f"Wrote {picture}")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
