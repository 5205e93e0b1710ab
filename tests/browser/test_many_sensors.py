"""Forty sensors on three sites: adding, finding and changing them, with reasons and an audit trail."""

import csv
import io
import re

import pytest
from browsing import follow, send
from hosts import until
from playwright.sync_api import expect


class Site:
    """A watch whose gateway sends to a webhook. Its page stays at the choice of values."""

    def __init__(self, host, tenant, page, name, devices):
        self.host, self.key, self.page = host, tenant.key, page
        page.goto("/sensors/new?via=webhook")
        send(page, "Continue", {"Name of the watch": name})
        self.address = page.locator("#address").inner_text().removeprefix(host.url)
        self.devices = [f"{name} {number + 1}" for number in range(devices)]
        self.push(dict.fromkeys(self.devices, 4.5))
        expect(page.locator("#several")).to_contain_text(f"All with temperature {devices}")

    def push(self, values):
        rows = [{"device": device, "temperature": degrees} for device, degrees in values.items()]
        self.host.api("POST", self.address, rows, key=self.key)

    def add_all(self, **answers):
        follow(self.page, "All with temperature")
        send(self.page, "Start watching", {"Usual limits": "Fridge", "Accuracy": "0.3"} | answers)
        return self

    def upload(self, text):
        self.page.get_by_label("CSV file").set_input_files({"name": "list.csv", "mimeType": "text/csv", "buffer": text.encode()})
        send(self.page, "Start watching", {"Usual limits": "Fridge"})


def names(page):
    return page.locator("#sensors tbody th")


@pytest.mark.slow
def test_forty_sensors_are_added_found_and_told_apart(host, tenant, page):
    sites = [Site(host, tenant, page, name, count).add_all() for name, count in [("North", 20), ("South", 12), ("East", 8)]]
    for site in sites:
        site.push(dict.fromkeys(site.devices, 5.0))
    sites[1].push({"South 7": 30})
    [alarm] = until("the alarm", lambda: host.api("GET", "/v1/alarms", key=tenant.key)["items"])
    assert alarm["subject"] == "South 7"

    page.goto("/sensors")
    expect(names(page)).to_have_count(40)
    follow(page, "State")
    expect(names(page).first).to_have_text("South 7")
    send(page, "Show", {"Search": "north 1", "Sort by": "name"})
    page.reload()
    expect(names(page)).to_have_text(["North 1", *(f"North {number}" for number in range(10, 20))])
    page.goto("/?watch=east")
    expect(page.locator(".tile")).to_have_count(8)

    page.goto("/sensors")
    follow(page, "South 7")
    for path in [page.url, "/", "/sensors", "/alarms", f"/alarms/{alarm['id']}", "/reviews", "/audit-trail", "/sensors/new"]:
        page.goto(path)
        assert not re.findall(r"(?i)\b(manifest|inquir|tenant|rounds?\b|bootstrap)", page.locator("body").inner_text()), path


@pytest.mark.slow
def test_a_file_adds_all_its_sensors_or_none(host, tenant, page):
    site = Site(host, tenant, page, "Depot", 60)
    follow(page, "All with temperature")
    page.get_by_label("Usual limits").select_option("Fridge")
    expect(page.get_by_label("Highest value")).to_have_value("8")
    rows = "".join(f"Shelf {number};Depot {number};;\n" for number in range(2, 201))
    site.upload(f"Name;Device;Min;Max\nFreezer;Depot 1;-25;cold\n{rows}")
    expect(page.locator("#problem")).to_contain_text("Line 2")
    site.upload(f"Name;Device;Min;Max\nFreezer;Depot 1;-25;-15,5\n{rows}")
    expect(names(page)).to_have_count(200)
    site.push({"Depot 1": 4.5, "Depot 200": 4.5})
    [alarm] = until("the alarm", lambda: host.api("GET", "/v1/alarms", key=tenant.key)["items"])
    assert alarm["subject"] == "Freezer"
    host.api("POST", "/v1/inquiries/depot/cancel", {}, key=tenant.key)


@pytest.mark.slow
def test_a_new_watch_asks_whom_to_tell(visitor, host, tenant, page):
    owner = visitor(host, host.key)
    for name in ["North team", "South team"]:
        owner.goto(f"/receivers/edit?type=slack&tenant={tenant.name}")
        send(owner, "Save", {"Name": name, "Address": f"{host.url}/hook"})
    Site(host, tenant, page, "North", 2).add_all()
    expect(page.locator("#problem")).to_contain_text("choose who is told", ignore_case=True)
    send(page, "Start watching", {"North team": "now"})
    expect(page.get_by_role("main")).to_contain_text("North team")
    expect(page.get_by_role("main")).not_to_contain_text("South team")


def test_changes_have_reasons_and_stand_in_the_audit_trail(visitor, host, tenant, page):
    site = Site(host, tenant, page, "Ward", 3).add_all()
    site.push({"Ward 1": 3.5})
    owner = visitor(host, host.key)
    owner.goto(f"/audit-trail?tenant={tenant.name}")
    send(owner, "Make it required")

    page.goto("/sensors")
    for name in ["Ward 1", "Ward 2"]:
        page.get_by_label(f"Tick {name}").check()
    send(page, "Change the ticked sensors")
    page.locator("form[method=post]").evaluate_all("(all) => all.forEach((form) => (form.noValidate = true))")
    send(page, "Save", {"Highest value": "7"})
    expect(page.locator("#problem")).to_contain_text("reason", ignore_case=True)
    send(page, "Save", {"Reason for the change": "=New SOP"})
    expect(page.locator("#sensors tbody tr")).to_contain_text(["2 to 7 °C", "2 to 7 °C", "2 to 8 °C"])
    with pytest.raises(RuntimeError, match="needs a `reason`"):
        host.api("POST", "/v1/inquiries/ward/cancel", {}, key=tenant.key)

    follow(page, "Ward 1")
    follow(page, "Change")
    send(page, "Save", {"Name": "Insulin", "Reason for the change": "Moved"})
    site.push({"Ward 1": 5.5})
    expect(page.get_by_role("heading", level=1)).to_have_text("Insulin")
    expect(page.locator("#present b")).to_have_text(["5.5 °C", "3.5 °C", "5.5 °C"])

    page.goto("/sensors?search=insulin")
    expect(page.locator("#sensors tbody tr")).to_contain_text(["5.5 °C"])
    follow(page, "Daily check")
    expect(page.get_by_role("row", name="Insulin").locator("td")).to_contain_text(["3.5 °C", "5.5 °C", "2 to 7 °C"])
    page.goto("/sensors/ward?sensor=Ward 1")
    follow(page, "Audit trail")
    export = page.request.get(page.get_by_role("link", name="Export").get_attribute("href")).text()
    rows = [[row[name] for name in ["who", "what", "sensor", "from", "to", "why"]] for row in csv.DictReader(io.StringIO(export))]
    assert rows == [
        ["Ada", "Changed the name", "Insulin", "Ward 1", "Insulin", "Moved"],
        ["Ada", "Changed the highest value", "Insulin", "8", "7", "'=New SOP"],
        ["Ada", "Added the sensor", "Insulin", "", "2 to 8 °C", ""],
        ["Ada", "Began the watch", "", "", "", ""],
    ]
    page.goto("/inquiries")
    expect(page.get_by_role("main").get_by_role("link", name="Ward")).to_have_count(1)


@pytest.mark.slow
def test_devices_are_named_as_their_gateway_knows_them_and_found_in_either_case(host, tenant, page):
    site = Site(host, tenant, page, "Yard", 1)

    def uplinks(degrees):
        devices = [{"devEui": f"a84{number}", "deviceName": f"Fridge {number}"} for number in [1, 2]]
        host.api("POST", site.address, [{"deviceInfo": one, "object": {"TempC": degrees}} for one in devices], key=tenant.key)

    uplinks(4.1)
    follow(page, "All with object.TempC")
    expect(page.get_by_label("Name of a842")).to_have_value("Fridge 2")
    site.upload("name;device;due\nVaccines;A842;06/07/2027")
    expect(page.locator("#problem")).to_contain_text("Line 2")
    site.upload("name;device;due\nVaccines;A842;30.06.2027")
    uplinks(5.5)
    expect(page.locator("#sensors tbody tr")).to_contain_text([re.compile("5.5 °C.*2027-06-30", re.DOTALL)])
