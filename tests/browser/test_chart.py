"""The chart of the three example loggers."""

import re
from datetime import datetime, timedelta

import pytest
from playwright.sync_api import expect

NAMES = ["logger-a", "logger-b", "logger-c"]


class Chart:
    def __init__(self, page):
        self.page = page
        self.area = page.get_by_role("application")
        self.pointed = self.area.get_by_role("status")
        self.reset = page.get_by_role("button", name="Show everything")
        expect(page.locator("#chart[data-drawn]")).to_be_visible()

    def point_at(self, fraction):
        plot = self.area.locator(".u-over")
        plot.scroll_into_view_if_needed()
        box = plot.bounding_box()
        self.page.mouse.move(box["x"] + fraction * box["width"], box["y"] + box["height"] / 2, steps=2)

    def time(self):
        """The time of the values that are shown."""
        return datetime.strptime(self.pointed.locator("div").first.text_content() + " +0000", "%d %b %Y, %H:%M:%S UTC %z")

    def span(self):
        """The time between the left and the right edge."""
        self.point_at(0.005)
        first = self.time()
        self.point_at(0.995)
        return self.time() - first


@pytest.fixture
def chart(visitor, host, lab):
    page = visitor(host, lab.key)
    page.goto(lab.shipment)
    return Chart(page)


def test_pointing_shows_the_value_of_each_line(chart):
    chart.point_at(0.002)
    expect(chart.pointed.locator("div")).to_contain_text(["2 Mar 2026, 08:00:00", *NAMES])
    expect(chart.pointed.locator("b")).to_have_text(["4.8 °C", re.compile(r"5\.\d+ °C"), "4.7 °C"])


def test_dragging_zooms_and_a_button_shows_everything_again(chart):
    whole = chart.span()
    expect(chart.reset).to_be_hidden()
    chart.point_at(0.25)
    chart.page.mouse.down()
    chart.point_at(0.5)
    chart.page.mouse.up()
    expect(chart.reset).to_be_visible()
    assert timedelta(0) < chart.span() < whole / 2

    chart.reset.click()
    expect(chart.reset).to_be_hidden()
    assert chart.span() == whole


def test_a_button_of_the_legend_hides_its_line(chart):
    button = chart.page.locator("#chart").get_by_role("button", name="logger-b")
    picture = "(canvas) => canvas.toDataURL()"
    before = chart.area.locator("canvas").evaluate(picture)
    button.click()
    expect(button).to_have_attribute("aria-pressed", "false")
    chart.point_at(0.5)
    expect(chart.pointed).to_contain_text("logger-a")
    expect(chart.pointed).not_to_contain_text("logger-b")
    assert chart.area.locator("canvas").evaluate(picture) != before

    button.click()
    chart.point_at(0.5)
    expect(chart.pointed).to_contain_text("logger-b")


def test_the_keyboard_reads_values_and_zooms(chart):
    chart.area.press("ArrowRight")
    expect(chart.pointed.locator("div")).to_contain_text(NAMES)
    first = chart.time()
    chart.area.press("ArrowRight")
    assert chart.time() == first + timedelta(minutes=15)
    chart.area.press("ArrowLeft")
    assert chart.time() == first

    chart.area.press("+")
    expect(chart.reset).to_be_visible()
    chart.area.press("Escape")
    expect(chart.reset).to_be_hidden()
