"""The pages of another origin cannot use a host through the reader's browser."""

import pytest
from browsing import LOGGERS
from playwright.sync_api import expect

pytestmark = pytest.mark.slow


def submit(page, address):
    with page.expect_response(address) as sent:
        page.get_by_role("button", name="Send").click()
    return sent.value


def test_a_form_of_another_site_cannot_acknowledge_an_alarm(visitor, host, lab, other_site):
    address = f"{host.url}/alarms/{lab.alarm}"
    other_site.html = f'<form method="post" action="{address}"><input name="reason" value="Forged"><button>Send</button></form>'
    page = visitor(host, lab.key, also=other_site.url)
    page.goto(other_site.url)
    response = submit(page, address)
    assert "inquisitor-session=" in response.request.header_value("cookie")
    assert response.status == 403
    assert lab.fridge.acknowledgement(lab.alarm) is None


def test_a_host_without_a_key_opens_at_once_even_by_a_link_of_another_site(visitor, open_host, other_site):
    other_site.html = f'<a href="{open_host.url}/">Open</a>'
    page = visitor(open_host, also=other_site.url)
    page.goto(other_site.url)
    page.get_by_role("link").click()
    expect(page.get_by_role("navigation", name="Pages").get_by_role("link", include_hidden=True)).to_have_count(13)
    expect(page).to_have_url("/")
    expect(page.get_by_role("button", name="Sign out")).to_have_count(0)


@pytest.mark.parametrize("path", ["/", "/v1/inquiries"])
def test_a_host_without_a_key_refuses_a_foreign_host_name(open_host, path):
    assert open_host.request("GET", path, headers={"host": "localhost"})[0] == 200
    assert open_host.request("GET", path, headers={"host": "other.example"})[0] in (401, 403)


def test_a_host_without_a_key_refuses_the_scripts_and_forms_of_another_site(visitor, open_host, other_site):
    address = f"{open_host.url}/check"
    other_site.html = f"""<form method="post" action="{address}" enctype="multipart/form-data">
        <input type="file" name="file"><input name="max" value="8"><button name="action" value="check">Send</button></form>"""
    page = visitor(open_host, also=other_site.url)
    page.goto(other_site.url)
    page.locator("[type=file]").set_input_files(LOGGERS[0])

    read = "(address) => fetch(address).then((response) => response.text(), () => null)"
    assert page.evaluate(read, f"{open_host.url}/v1/inquiries") is None
    # The browser sends this request without asking the host first, and only hides the response.
    send = (
        "(address) => fetch(address, { method: 'POST', mode: 'no-cors', body: new FormData(document.forms[0]) }).catch(() => {})"
    )
    page.evaluate(send, address)
    assert submit(page, address).status == 403
    assert open_host.api("GET", "/v1/inquiries")["items"] == []


def test_no_form_takes_the_request_of_another_site(visitor, host, ward):
    page = visitor(host, host.key)
    for path in [*filter(ward.pages.get, ward.pages), ward.invitation]:
        response = page.request.post(path, form={"reason": "Forged"}, headers={"origin": "http://other.example"})
        assert (response.status, "sent by another site" in response.text()) == (403, True), path
