"""A sensor is one probe: the forms tell probes apart, watch contacts, and say what raises an alarm."""

import json
import time

import pytest
from browsing import follow, send
from hosts import until
from peers import PASSWORD, USER, broker, devices, publish
from playwright.sync_api import expect


class Gateway:
    """A webhook of the watch “Sensors”."""

    def __init__(self, host, tenant, page):
        self.host, self.key, self.page = host, tenant.key, page
        page.goto("/sensors/new?via=webhook")
        send(page, "Continue")

    def push(self, *messages):
        for message in messages:
            self.host.api("POST", "/v1/manifests/sensors/rows", message, key=self.key)

    def choose(self, link, *messages):
        self.push(*messages)
        self.page.reload()
        follow(self.page, link)

    def add_fridges(self, value, *messages):
        self.choose(f"All with {value}", *messages)
        send(self.page, "Start watching", {"Usual limits": "Fridge"})

    def alarms(self):
        found = until("an alarm", lambda: self.host.api("GET", "/v1/alarms", key=self.key)["items"])
        return [alarm["subject"] for alarm in found]


@pytest.fixture
def gateway(host, tenant, page):
    return Gateway(host, tenant, page)


def expect_values(page, values):
    page.goto("/sensors")
    expect(page.locator("#sensors tbody th")).to_have_count(len(values))
    for name, value in values.items():
        expect(page.get_by_role("row").filter(has=page.get_by_role("link", name=name, exact=True)).locator("b")).to_have_text(
            value
        )


def row(device, probe=None, degrees=4.5):
    return {"device": device, "temperature": degrees} | ({"probe": probe} if probe else {})


def test_the_form_asks_about_a_slow_clock_until_it_is_set(gateway, page):
    gateway.choose("temperature 4.5", row("L") | {"time": int(time.time()) - 3600})
    expect(page.get_by_text("the clock of the device is 1 h behind")).to_be_visible()
    form = page.url
    send(page, "Start watching", {"Name": "Fridge", "Usual limits": "Fridge"})
    expect(page.locator("#problem")).to_contain_text("choose “Time of a reading”")
    gateway.push(row("L") | {"time": int(time.time())})
    page.goto(form)
    expect(page.get_by_label("Time of a reading")).to_have_value("time")


def test_each_probe_gets_only_its_own_readings(gateway, page):
    probes = [("L", "1.1"), ("L", "1.10"), ("007", None), (7, None), (10**20 + 1, None), (10**20 + 2, None)]
    gateway.add_fridges("temperature", *(row(*probe) for probe in probes))
    gateway.push([row(*probe, number + 2.5) for number, probe in enumerate(probes)])
    names = ["L 1.1", "L 1.10", "007", "7", str(10**20 + 1), str(10**20 + 2)]
    expect_values(page, {name: f"{number + 2.5} °C" for number, name in enumerate(names)})


def test_an_entry_of_a_list_is_read_by_its_id_and_a_new_one_is_offered(gateway, page):
    def message(**probes):
        return {"loggers": [{"id": "L", "battery": 3, "probes": [{"id": name, "t": value} for name, value in probes.items()]}]}

    gateway.add_fridges("loggers.*.probes.*.t", message(A=4, B=4))
    gateway.push(message(B=3.5, A=5.5), message(C=9, B=6.5))
    expect_values(page, {"L A": "5.5 °C", "L B": "6.5 °C"})
    expect(page.get_by_role("main")).to_contain_text("not watched: “L C”.")
    send(page, "Add")
    gateway.add_fridges("loggers.*.probes.*.t 1")
    expect(page.locator("#sensors tbody th")).to_have_text(["L A", "L B", "L C"])
    expect(page.get_by_role("main")).not_to_contain_text("not watched")


def test_a_sensor_with_a_second_probe_keeps_all_values_and_can_be_split(gateway, host, tenant, page):
    gateway.add_fridges("temperature", row("L") | {"time": int(time.time())})

    def push(own, other):
        now = {"time": round(time.time() * 1000)}
        gateway.push([row("L", None, own) | now, row("L", "B", other) | now])

    push(3, 7)
    readings = until("readings", lambda: host.api("GET", "/v1/inquiries/sensors/readings", key=tenant.key)["items"])
    assert sorted(one["value"] for one in readings) == [3, 7]
    page.goto("/")
    page.get_by_role("link", name="Several probes").click()
    follow(page, "Split this sensor")
    send(page, "Split")
    push(4.5, 20.5)
    expect_values(page, {"L": "4.5 °C", "L B": "20.5 °C"})
    assert gateway.alarms() == ["L B"]
    page.goto("/sensors/sensors?sensor=L")
    expect(page.get_by_role("main")).not_to_contain_text("several probes")


@pytest.mark.slow
def test_a_sensor_that_reads_a_position_is_split_by_ids(gateway, page):
    gateway.add_fridges("all.0.t", {"device": "L", "all": [{"t": 4}]})
    entries = [{"id": "A", "t": 3.5}, {"id": "B", "t": 5.5}]
    gateway.push({"device": "L", "all": entries}, {"device": "L", "all": entries[::-1]})
    page.goto("/sensors/sensors/split?sensor=L")
    send(page, "Split")
    gateway.push({"device": "L", "all": entries})
    expect_values(page, {"L A": "3.5 °C", "L B": "5.5 °C"})


@pytest.mark.parametrize(
    ("field", "good", "bad"),
    [
        ("door", "closed", "OPEN"),
        pytest.param("contact", True, False, marks=pytest.mark.slow),
        pytest.param("input", 0, 1, marks=pytest.mark.slow),
    ],
)
def test_a_contact_is_watched_in_its_own_words(gateway, page, field, good, bad):
    word = str(bad).lower()
    gateway.choose(f"All with {field}", {"device": "Store", field: good})
    if word == "1":
        follow(page, "Watch it as a contact")
    send(page, "Start watching", {"Delay of the alarm": "2 min"})
    follow(page, "Store")
    expect(page.locator("#rule")).to_contain_text(f"when the contact has said “{word}” for 2 min")
    follow(page, "Change")
    send(page, "Save", {"Delay of the alarm": ""})
    gateway.push({"device": "Store", field: bad}, {"device": "Store", "battery": 3}, {"device": "Hall", field: good})
    assert gateway.alarms() == ["Store"]
    expect_values(page, {"Store": word})
    report = page.request.get("/v1/inquiries/sensors/periods/1d..").json()
    assert report["finding"]["requirements"][-1]["records"][0]["holds"]
    with pytest.raises(RuntimeError, match="neither"):
        gateway.push({"device": "Store", field: "unavailable"})
    gateway.push({"device": "Store", field: good})
    expect_values(page, {"Store": str(good).lower()})
    gateway.push({"device": "Store", field: "ajar"})
    expect_values(page, {"Store": word})


@pytest.mark.slow
def test_contacts_of_one_watch_keep_their_words(gateway, page):
    choice = page.url
    messages = {"door": {"device": "A", "door": "open"}, "leak": {"device": "B", "leak": "wet"}}
    for field, message in messages.items():
        page.goto(choice)
        gateway.choose(f"All with {field}", message)
        send(page, "Start watching")
    gateway.push(*messages.values())
    expect_values(page, {"A": "open", "B": "wet"})


def test_the_form_says_what_raises_an_alarm_and_typed_limits_get_no_door(gateway, page):
    gateway.choose("temperature 4.5", row("L"))
    rule = page.locator("#rule")
    page.get_by_label("Usual limits").select_option("Incubator")
    expect(rule).to_contain_text("at once below 30 °C or above 38 °C, after 10 min below 36 °C,")
    page.get_by_label("Highest value").fill("39")
    sentence = "An alarm is raised at once below 36 °C or above 39 °C, and after 30 min without a reading."
    expect(rule).to_have_text(sentence)
    send(page, "Start watching", {"Name": "Cells"})
    expect(page.locator("#alarms")).to_contain_text(sentence)


@pytest.mark.slow
def test_the_sentence_needs_no_javascript(visitor, host, tenant):
    page = visitor(host, tenant.key, java_script_enabled=False)
    Gateway(host, tenant, page).choose("All with temperature", row("L"))
    send(page, "Update this sentence from my answers", {"Usual limits": "Fridge", "A door or a defrost may last": "5 min"})
    expect(page.locator("#rule")).to_contain_text("at once below 2 °C or above 15 °C, after 5 min above 8 °C,")
    assert host.api("GET", "/v1/inquiries", key=tenant.key)["items"] == []


def test_a_list_is_read_as_excel_saves_it(gateway, page):
    def upload(*rows):
        text = "\r\n".join(["Our sensors;;;;", "Name;Device;Probe;Max;Due", *rows, ";;;;", ""])
        page.get_by_label("CSV file").set_input_files({"name": "a.csv", "mimeType": "text/csv", "buffer": text.encode("cp1252")})
        send(page, "Start watching", {"Usual limits": "Fridge"})

    gateway.choose("All with temperature", row("007", "A"), row("007", "B"))
    for wrong, why in [
        ("One;8,67531E+14;A", "has lost digits"),
        ("One;7;A", "is probably “007”"),
        ("One;007", "several probes"),
        ("One;007;A;;6/7/2035", "may be 2035-06-07 or 2035-07-06"),
    ]:
        upload(wrong)
        expect(page.locator("#problem")).to_contain_text("Line 3")
        expect(page.locator("#problem")).to_contain_text(why)
    upload("Kühl;007;A;8,0;6/7/2035", "Max;008;B;7,5;6/30/2035")
    expect(page.locator("#sensors tbody tr")).to_contain_text(["2035-06-07", "2035-06-30"])
    follow(page, "Max")
    expect(page.locator("#rule")).to_contain_text("at once below 2 °C or above 7.5 °C, and")
    page.goto("/sensors")
    follow(page, "Kühl")
    expect(page.locator("#rule")).to_contain_text("after 15 min above 8 °C")


@pytest.mark.slow
def test_a_polled_list_is_read_by_id(visitor, host, tenant, tmp_path):
    page = visitor(host, host.key)
    doors = [{"id": 1, "state": "closed"}, {"id": 2, "state": "open"}]
    (document := tmp_path / "status.json").write_text(json.dumps({"doors": doors}))
    with devices(tmp_path) as (_, _, web):
        page.goto(f"/sensors/new?via=http&tenant={tenant.name}")
        send(page, "Continue", {"Address": f"{web}/status.json", "Read every": "1 s"})
        follow(page, "/doors/*/state open")
        document.write_text(json.dumps({"doors": doors[::-1]}))
        send(page, "Start watching", {"Name": "Store"})
        until("a value", lambda: document.touch() or "ago" in page.locator("#present").inner_text())
        expect(page.locator("#present b")).to_have_text("open")
        host.api("POST", "/v1/inquiries/sensors/cancel", {}, key=tenant.key)


@pytest.mark.slow
def test_probes_and_contacts_of_a_broker(visitor, host, tenant, page, tmp_path):
    owner = visitor(host, host.key)
    with broker(tmp_path) as address:

        def shows(text):
            for channel, state in [(1, "OFF"), (2, "ON")]:
                publish(address, "radio/events", json.dumps({"id": 5, "channel": channel, "state": state}))
            return text in page.get_by_role("main").inner_text()

        owner.goto(f"/sensors/new?via=mqtt&tenant={tenant.name}")
        send(owner, "Continue", {"Broker": address, "User name": USER, "Password": PASSWORD})
        page.goto(owner.url)
        until("both probes", lambda: shows("5 2"))
        follow(page, "All with state")
        send(page, "Start watching", {"Name of 5 2": ""})
        until("the other probe", lambda: shows("not watched: “5 2”."))
        send(page, "Add")
        follow(page, "All with state")
        send(page, "Start watching")
        until("both values", lambda: shows("5 2") and page.locator("#sensors b").count() == 2)
        expect_values(page, {"5 1": "off", "5 2": "on"})
        host.api("POST", "/v1/inquiries/sensors/cancel", {}, key=tenant.key)
