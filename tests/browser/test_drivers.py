"""A person picks a sensor from the list that its device gives."""

import re

import pytest
from browsing import follow, send
from hosts import until
from peers import bacnet_controller, opcua_server, snmp_agent
from playwright.sync_api import expect


@pytest.fixture
def page(visitor, host, tenant):
    """The page that asks for the way to a sensor. Its administrator may grant addresses."""
    assert until("the drivers", lambda: not {"snmp", "bacnet", "opcua"} & set(host.api("GET", "/v1/plugins").get("loading", [])))
    page = visitor(host, host.key)
    page.goto(f"/sensors/new?tenant={tenant.name}")
    yield page
    host.request("POST", "/v1/inquiries/sensors/cancel", headers={"authorization": f"Bearer {tenant.key}"})


def expect_value(page, shown):
    until("a value", lambda: "ago" in page.locator("#present").inner_text())
    expect(page.locator("#present b").first).to_have_text(shown)


def manifest(host, tenant):
    return host.request("GET", "/v1/inquiries/sensors/manifest", headers={"authorization": f"Bearer {tenant.key}"})[1].decode()


def test_a_number_of_an_snmp_agent_gets_its_unit_and_scale(page, host, tenant, tmp_path):
    with snmp_agent(tmp_path) as address:
        follow(page, "SNMP")
        login = {"User name": "ada", "Authentication password": "open sesame", "Privacy password": "close sesame"}
        send(page, "Continue", {"Address": address, "Read every": "1 s"} | login)
        expect(page.locator("#offers")).to_contain_text("Sensor 3 is broken")
        follow(page, "1.3.6.1.4.1.32473.1.0 82")
        send(page, "Start watching", {"Name": "Rack", "Unit": "°C", "Scale": "0.1", "Highest value": "27", "Accuracy": "0.5"})
        expect_value(page, "8.2 °C")
        assert "sesame" not in manifest(host, tenant)


@pytest.mark.slow
def test_an_object_behind_a_bacnet_router_brings_its_name_and_unit(page, tmp_path):
    with bacnet_controller(tmp_path) as address:
        follow(page, "BACnet")
        send(page, "Continue", {"Address": address, "Network number": "2001", "MAC address": "5", "Read every": "1 s"})
        follow(page, "Cold room 4.5 °C")
        send(page, "Start watching", {"Usual limits": "Fridge"})
        expect(page.get_by_role("heading", level=1)).to_contain_text("Cold room")
        expect_value(page, "4.5 °C")


@pytest.mark.slow
def test_an_opcua_server_is_pinned_before_it_is_read(page, host, tenant, tmp_path):
    with opcua_server(tmp_path) as url:
        follow(page, "OPC UA")
        key = {"Private key": (tmp_path / "client.key").read_text()}
        send(page, "Continue", {"Address": url, "Client certificate": (tmp_path / "client.pem").read_text()} | key)
        fingerprint = re.search("[0-9a-f]{64}", page.locator("#problem").inner_text())[0]
        send(page, "Continue", {"Server’s fingerprint": fingerprint, "Read every": "1 s"} | key)
        follow(page, "Oven/Live 8.1 °C")
        send(page, "Start watching", {"Name": "Oven", "Highest value": "200"})
        expect_value(page, "8.1 °C")
        assert "PRIVATE KEY" not in manifest(host, tenant)
