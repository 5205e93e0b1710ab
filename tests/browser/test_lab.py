"""A person with only a browser goes from an empty host to an e-mail about a warm fridge."""

import json
import re
import secrets

import pytest
from browsing import acknowledge, follow, markup, send, sign_in
from hosts import Host, until
from peers import CLIENT, CLIENT_SECRET, PASSWORD, USER, MailServer, broker, publish, token_issuer
from playwright.sync_api import expect

LOGIN = {"User name": USER, "Password": PASSWORD}


def mail_form(server):
    return {
        "Name": "Lab team",
        "Mail server": server.url,
        "From": "watch@lab.example",
        "To": "bo@lab.example",
        "Certificate": server.certificate,
    } | LOGIN


def test_from_an_empty_host_to_the_e_mail_the_acknowledgement_and_the_report(visitor, tmp_path):
    with Host(tmp_path, key=secrets.token_hex(32)) as host, MailServer(tmp_path) as server, broker(tmp_path) as address:

        def measure(degrees):
            publish(
                address, "tele/fridge2/SENSOR", json.dumps({"DS18B20": {"Id": "0B71", "Temperature": degrees}, "TempUnit": "C"})
            )

        page = visitor(host, timezone_id="Europe/Berlin")
        page.goto("/")
        sign_in(page, host.key)
        follow(page, "Add a sensor")
        follow(page, "MQTT")
        send(page, "Continue", {"Broker": address} | LOGIN | {"Password": "wrong"})
        expect(page.locator("#problem")).to_contain_text("could not be read")
        send(page, "Continue", LOGIN)
        measure(4.5)
        follow(page, "DS18B20.Temperature 4.5")

        follow(page, "Add a receiver first")
        follow(page, "E-mail")
        send(page, "Save", mail_form(server))
        send(page, "Send a test")
        assert server.next()["subject"] == "Test from Inquisitor"
        follow(page, "Go on with the sensor")
        send(
            page,
            "Start watching",
            {"Name": "Fridge 2", "Usual limits": "Fridge", "Accuracy": "0,5", "A door or a defrost may last": "2 s"},
        )
        sensor = page.url

        until("the alarm", lambda: measure(11.5) or server.mails)
        mail = server.next()
        assert re.fullmatch(r"Sensors, Fridge 2: 11\.5 °C, above 8 °C since .*\d\d:\d\d", mail["subject"])
        _, limits, peak, _, link = mail.get_content().splitlines()
        assert (limits, peak) == ("Limits: 2 to 8 °C", "Peak: 11.5 °C")

        page.goto("/people")
        send(page, "Create the link", {"Name": "Bo"})
        invitation, phone = page.locator("#invitation").inner_text(), visitor(host, viewport={"width": 390, "height": 844})
        phone.goto(invitation)
        send(phone, "Sign this browser in", {"Password": PASSWORD})
        assert page.request.post(invitation).status == 404, "it works once"
        phone.goto(link.removeprefix("Acknowledge: "))
        expect(phone.locator("#told")).to_contain_text("bo@lab.example")
        acknowledge(phone, "The door was open")
        expect(phone.locator("#alarms")).to_contain_text("Acknowledged by Bo")
        page.goto("/people")
        send(page, "Revoke for good")
        expect(phone).to_have_url(re.compile("/sign-in"))

        page.goto("/")
        page.locator(".tile a").click()
        expect(page.locator("#present b")).to_have_text(["11.5 °C"] * 3)
        follow(page, "Week")
        expect(page.locator("#chart[data-drawn]")).to_be_visible()
        report, readings = (
            page.request.get(page.get_by_role("link", name=name).get_attribute("href")).body() for name in ["PDF", "CSV"]
        )
        assert report.startswith(b"%PDF") and b'"Fridge 2","temperature",11.5' in readings

        page.goto(sensor)
        follow(page, "Retire")
        send(page, "Retire")
        until("the end", lambda: host.api("GET", "/v1/inquiries/sensors")["status"] == "concluded")
        for path in [
            "/v1/inquiries/sensors/manifest",
            "/v1/inquiries/sensors/bundle",
            "/v1/ledger/entries?limit=500",
            "/v1/receivers",
        ]:
            response = page.request.get(path)
            assert response.ok and b"sesame" not in response.body(), path
        assert "sesame" not in (tmp_path / "log").read_text()


@pytest.mark.parametrize("scheme", ["smtp", "smtps"])
def test_a_test_says_what_is_wrong_with_a_mail_server(visitor, host, tenant, tmp_path, scheme):
    page = visitor(host, host.create_key("admin", name=markup("Ada"))["secret"])
    with MailServer(tmp_path, scheme) as server:
        page.goto(f"/receivers/edit?type=email&tenant={tenant.name}")
        send(
            page, "Save", mail_form(server) | {"Certificate": "", "Password": "wrong", "To": "nobody@lab.example, bo@lab.example"}
        )
        for fault, remedy in [
            ("needs its certificate", {"Certificate": server.certificate}),
            ("refused the login", LOGIN),
            ("No such user", {"To": "bo@lab.example"}),
        ]:
            send(page, "Send a test")
            expect(page.get_by_role("main").get_by_role("alert").first).to_contain_text(fault)
            follow(page, "Change")
            assert "sesame" not in page.content()
            send(page, "Save", remedy)
        send(page, "Send a test")
        assert [(mail["to"], mail.get_content_type()) for mail in server.mails] == [("bo@lab.example", "text/plain")] * 2


def test_a_mailbox_without_a_password_logs_in_with_a_token(visitor, host, tenant, tmp_path):
    page = visitor(host, host.create_key("admin")["secret"])
    with MailServer(tmp_path) as server, token_issuer() as token_url:
        page.goto(f"/receivers/edit?type=email&tenant={tenant.name}")
        oauth = {"Password": "", "Token address": token_url, "Client id": CLIENT, "Client secret": "wrong"}
        send(page, "Save", mail_form(server) | oauth)
        send(page, "Send a test")
        expect(page.get_by_role("main").get_by_role("alert").first).to_contain_text("invalid_client")

        follow(page, "Change")
        send(page, "Save", {"Client secret": CLIENT_SECRET})
        send(page, "Send a test")
        assert server.next()["to"] == "bo@lab.example"
