"""Probes are swapped, batteries are added beside their freezers, and a plugin's device is named once."""

import csv
import time
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
from appearance import expect_accessible
from browsing import follow, send
from hosts import Host, until
from peers import PASSWORD, USER, broker, devices, publish
from playwright.sync_api import Page, expect
from test_probes import Gateway, expect_values
from test_verify import verify

SENSORS = """name,device,min,max,accuracy,serial,offset,silence
Fridge,A,2,8,0.3,SN-A,0.5,10 min
Freezer,B,-25,-10,,SN-B,,2 h
"""
SWAP = "/sensors/sensors/swap?sensor=Fridge"


def message(device: str, degrees: float, battery: int = 90) -> dict[str, object]:
    return {"device": device, "temperature": degrees, "battery": battery, "time": time.time_ns() // 1_000_000}


@pytest.fixture
def gateway(host: Host, tenant: SimpleNamespace, page: Page) -> Gateway:
    """Probe A is in a fridge, and probe B in a freezer. The page offers their values."""
    gateway = Gateway(host, tenant, page)
    values = page.url
    gateway.choose("All with temperature", message("A", 4), message("B", -20))
    page.get_by_label("CSV file").set_input_files({"name": "a.csv", "mimeType": "text/csv", "buffer": SENSORS.encode()})
    send(page, "Start watching")
    page.goto(values)
    return gateway


def record(page: Page, sensor: str) -> list[float]:
    page.goto(f"/sensors/sensors?sensor={sensor}")
    address = page.get_by_role("link", name="Readings (CSV)").get_attribute("href")
    assert address
    return sorted(float(row["value"]) for row in csv.DictReader(page.request.get(address).text().splitlines()))


def test_a_place_keeps_its_limits_and_record_and_a_probe_takes_its_calibration_along(gateway: Gateway, page: Page) -> None:
    sent = [message("A", 4), message("B", -20.5)]
    gateway.push(sent)
    page.goto("/sensors/sensors?sensor=Fridge")
    follow(page, "Swap")
    buffered = [message("A", 3), message("B", -21.5)]
    send(page, "Swap", {"Swap with": "Freezer"})
    expect(page.locator("#calibration")).to_contain_text("SN-B")
    expect(page.locator("#rule")).to_contain_text("below 2 °C or above 8 °C, and after 2 h without")
    page.goto("/sensors/sensors/edit?sensor=Freezer")
    expect(page.get_by_label("Accuracy")).to_have_value("0.3")

    gateway.push([message("A", -19), message("B", 5.5)])
    expect_values(page, {"Fridge": "5.5 °C", "Freezer": "-18.5 °C"})
    # A first backlog raises no alarm anyway, so the old rows come only with the third delivery.
    gateway.push([message("A", -18), message("B", 6.5)])
    expect_values(page, {"Fridge": "6.5 °C", "Freezer": "-17.5 °C"})
    gateway.push([*sent, *buffered, message("A", -17), message("B", 9.5)])
    expect_values(page, {"Fridge": "9.5 °C", "Freezer": "-16.5 °C"})
    assert record(page, "Fridge") == [3, 4, 5.5, 6.5, 9.5]
    assert record(page, "Freezer") == [-21.5, -20.5, -19, -18, -17]
    assert gateway.alarms() == ["Fridge"]


def test_a_label_from_the_form_selects_a_sensor(gateway: Gateway, page: Page) -> None:
    gateway.push([message("A", 4), message("B", -20)])
    page.goto("/sensors/sensors/edit?sensor=Freezer")
    send(page, "Save", {"Labels of the sensor": "room=cellar", "Labels of its watch": "ward=north"})
    for selector, names in [("room=cellar", ["Freezer"]), ("ward=north,!room", ["Fridge"]), ("ward=south", [])]:
        page.goto(f"/sensors?labels={selector}")
        expect(page.locator("#sensors tbody th a")).to_have_text(names)
    page.goto("/?labels=room=cellar")
    expect(page.locator("main")).to_contain_text("Freezer")
    expect(page.locator("main")).not_to_contain_text("Fridge")
    expect_accessible(page)


@pytest.mark.parametrize("swaps", [1, 3])
def test_a_late_excursion_from_before_a_swap_raises_the_alarm_of_the_earlier_place(
    gateway: Gateway, page: Page, swaps: int
) -> None:
    gateway.push([message("A", 4), message("B", -20)])
    page.goto(SWAP)
    # This is too warm for the freezer, and would be fine in the fridge.
    thawed = message("B", 4.5)
    for _ in range(swaps):
        page.goto(SWAP)
        send(page, "Swap", {"Swap with": "Freezer"})
    gateway.push([message("A", -19), message("B", 5.5)])
    expect_values(page, {"Fridge": "5.5 °C", "Freezer": "-18.5 °C"})
    gateway.push([thawed])
    assert gateway.alarms() == ["Freezer"]


@pytest.mark.slow
def test_the_bundle_of_a_day_with_a_swap_and_late_rows_verifies(gateway: Gateway, page: Page) -> None:
    page.goto(SWAP)
    buffered = [message("A", 3), message("B", -21)]
    send(page, "Swap", {"Swap with": "Freezer"})
    gateway.push([*buffered, message("A", -19), message("B", 5.5)])
    expect_values(page, {"Fridge": "5.5 °C", "Freezer": "-18.5 °C"})
    gateway.host.api("POST", "/v1/inquiries/sensors/cancel", {}, key=gateway.key)
    address = f"/v1/inquiries/sensors/periods/{time.strftime('%Y-%m-%d', time.gmtime())}/bundle"
    until("the closed day", lambda: page.request.get(address).ok)
    bundle = {"name": "day.tar", "mimeType": "application/x-tar", "buffer": page.request.get(address).body()}
    result = verify(page, bundle)
    result.to_contain_text("AGREES: VERIFIED")
    result.not_to_contain_text("drawn without")


def test_batteries_stand_beside_their_freezers_and_move_with_their_devices(gateway: Gateway, page: Page) -> None:
    follow(page, "All with battery")
    send(page, "Start watching", {"Unit": "%", "Lowest value": "20"})
    expect(page.locator("#sensors tbody th")).to_have_text(["Freezer", "Freezer battery", "Fridge", "Fridge battery"])
    page.goto(SWAP)
    expect(page.get_by_label("Swap with").get_by_role("option")).to_have_text(["", "Freezer (SN-B)"])
    send(page, "Swap", {"Swap with": "Freezer"})
    gateway.push([message("A", -19, battery=11), message("B", 5.5, battery=88)])
    expect_values(page, {"Fridge": "5.5 °C", "Fridge battery": "88 %", "Freezer": "-18.5 °C", "Freezer battery": "11 %"})
    assert gateway.alarms() == ["Freezer battery"]


def test_a_battery_moves_to_the_device_that_replaces_its_own(gateway: Gateway, page: Page) -> None:
    follow(page, "All with battery")
    send(page, "Start watching", {"Unit": "%", "Lowest value": "20"})
    page.goto("/sensors/sensors?sensor=Fridge")
    follow(page, "Replace")
    follow(page, "Webhook")
    send(page, "Continue")
    gateway.choose("temperature 4.75", message("C", 4.75))
    send(page, "Start watching")
    gateway.push([message("B", -19), message("C", 5.5, battery=5)])
    expect_values(page, {"Fridge": "5.5 °C", "Fridge battery": "5 %", "Freezer": "-19 °C", "Freezer battery": "90 %"})
    assert gateway.alarms() == ["Fridge battery"]


@pytest.mark.usefixtures("gateway")
def test_a_swap_leaves_no_battery_behind_unasked_and_is_made_once(page: Page) -> None:
    follow(page, "All with battery")
    send(page, "Start watching", {"Unit": "%", "Lowest value": "20", "Name of A": ""})
    second = page.context.new_page()
    second.goto(SWAP)
    page.goto(SWAP)
    send(page, "Swap", {"Swap with": "Freezer", "Pause their alarms for": "20 min"})
    expect(page.locator("#problem")).to_contain_text("“Freezer battery” has no counterpart")
    expect_accessible(page)
    page.get_by_label("Also swap the other values").uncheck()
    send(page, "Swap")
    expect(page.locator("#pauses li")).to_contain_text("Probes swapped")
    send(second, "Swap", {"Swap with": "Freezer"})
    expect(second.locator("#problem")).to_contain_text("may already be swapped")


@pytest.mark.slow
def test_probes_of_a_broker_are_swapped(
    visitor: Callable[..., Page], host: Host, tenant: SimpleNamespace, page: Page, tmp_path: Path
) -> None:
    owner = visitor(host, host.key)
    with broker(tmp_path) as address:

        def shows(fridge: str, cellar: str) -> bool:
            publish(address, "Fridge/temperature", fridge)
            publish(address, "Cellar/temperature", cellar)
            text = page.get_by_role("main").inner_text()
            return fridge in text and cellar in text

        owner.goto(f"/sensors/new?via=mqtt&tenant={tenant.name}")
        send(owner, "Continue", {"Broker": address, "User name": USER, "Password": PASSWORD})
        page.goto(owner.url)
        until("both probes", lambda: shows("3.5", "4.5"))
        follow(page, "All with value")
        send(page, "Start watching", {"Usual limits": "Fridge"})
        until("both values", lambda: shows("3.5", "4.5"))
        page.goto(SWAP)
        send(page, "Swap", {"Swap with": "Cellar"})
        page.goto("/sensors")
        until("the new values", lambda: shows("5.5", "6.5"))
        expect_values(page, {"Fridge": "6.5 °C", "Cellar": "5.5 °C"})
        assert set(record(page, "Fridge")) == {3.5, 6.5}
        host.api("POST", "/v1/inquiries/sensors/cancel", {}, key=tenant.key)


def test_a_plugin_may_reach_the_address_in_its_parameter(
    visitor: Callable[..., Page], host: Host, tenant: SimpleNamespace, page: Page, tmp_path: Path
) -> None:
    form = f"/sensors/new?plugin=scpi&tenant={tenant.name}"
    volts = {"queries": '[{ ask: "MEAS:VOLT:DC?", quantity: voltage, unit: V }]'}
    with devices(tmp_path) as (_, meter, _):
        page.goto(form)
        expect(page.get_by_label("Device that it may reach")).to_be_hidden()
        send(page, "Continue", volts | {"address": "127.0.0.1"})
        expect(page.locator("#problem")).to_contain_text("“address” does not name one host and its port")
        send(page, "Continue", {"address": meter})
        expect(page.locator("#problem")).to_contain_text("policy")
        owner = visitor(host, host.key)
        owner.goto(form)
        send(owner, "Continue", volts | {"address": meter})
        expect(owner.get_by_role("link", name="voltage 4.998 V")).to_be_visible()


def test_an_author_sees_plugins_in_the_menu(visitor: Callable[..., Page], host: Host) -> None:
    page = visitor(host, host.create_key("author", None)["secret"])
    page.goto("/")
    expect(page.get_by_role("navigation", name="Pages")).to_have_text("Plugins")
