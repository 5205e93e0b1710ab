"""People with passwords, and their sessions."""

import re
import secrets
from datetime import UTC, datetime, timedelta

import pytest
from browsing import PASSWORD, follow, invite, join, send
from hosts import Host, until
from playwright.sync_api import expect


def sign_in(page, name, password=PASSWORD):
    return page.request.post("/sign-in", form={"name": name, "password": password}, max_redirects=0).status


def is_signed_in(page):
    return page.request.get("/v1/me").status == 200


def test_a_person_outlives_signing_out_and_a_new_key_of_the_host(visitor, tmp_path):
    with Host(tmp_path, key=secrets.token_hex(32)) as host:
        link = invite(visitor(host, host.key), "Bo Night", "responder")
        phone = visitor(host)
        assert phone.request.post(link, form={"password": "short"}).status == 400
        join(phone, link)
        host.stop()
        host.key = secrets.token_hex(32)
        host.start()
        assert is_signed_in(phone)

        phone.goto("/alarms")
        cookies = phone.context.cookies()
        send(phone, "Sign out")
        phone.context.add_cookies(cookies)
        assert not is_signed_in(phone), "a copy of the cookie has ended too"
        send(phone, "Sign in", {"Name": "bo night", "Password": PASSWORD})
        expect(phone.get_by_role("banner")).to_contain_text("Bo Night · responder")


@pytest.mark.slow
def test_sessions_are_listed_and_ended(visitor, host, admin):
    phone, desk = join(visitor(host), invite(admin, "Cleo", "responder")), visitor(host, user_agent="The desk")
    assert sign_in(desk, "Cleo") == 303
    admin.goto("/people")
    follow(admin, "Cleo")
    expect(admin.locator("#sessions li")).to_have_count(2)
    admin.locator("#sessions li", has_text="The desk").get_by_role("button", name="End").click()
    expect(admin.locator("#sessions li")).to_have_count(1)
    assert (is_signed_in(phone), is_signed_in(desk)) == (True, False)


def test_a_new_link_replaces_the_password_and_ends_the_sessions(visitor, host, admin):
    old = join(visitor(host), invite(admin, "Dana", "responder"))
    admin.goto("/people")
    follow(admin, "Dana")
    send(admin, "Create a new link")
    link = admin.locator("#invitation").inner_text()
    new = join(visitor(host), link, "another long password")
    assert (is_signed_in(old), is_signed_in(new)) == (False, True)
    assert (sign_in(old, "Dana"), sign_in(old, "Dana", "another long password")) == (403, 303)
    assert old.request.post(link, form={"password": PASSWORD}).status == 404


def test_wrong_passwords_are_slowed_and_recorded(visitor, host, admin):
    page = join(visitor(host), invite(admin, "Eli", "responder"))
    for name in ["Eli", "Nobody of that name"]:
        statuses = [sign_in(page, name, "a wrong guess") for _ in range(12)]
        assert statuses[:5] == [403] * 5 and 429 in statuses, name
    admin.goto("/audit-trail?person=Eli")
    expect(admin.get_by_role("row", name=re.compile("Failed to sign in")).first).to_contain_text("wrong password")


@pytest.mark.slow
def test_an_invitation_ends_with_the_key_of_its_inviter_but_an_account_stays(visitor, host, tenant):
    # A machine that is too slow for a short life of the key gets a longer one.
    for seconds in [4, 20, 100]:
        expires = datetime.now(UTC) + timedelta(seconds=seconds)
        new = {"name": "Temp", "role": "admin", "tenant": tenant.name, "expires": expires.isoformat()}
        inviter = visitor(host, host.api("POST", "/v1/keys", new)["secret"])
        answers = [inviter.request.post("/people", form={"name": f"{name} {seconds}", "role": "auditor"}) for name in "AB"]
        links = [link for answer in answers for link in re.findall(r"/join\?code=[\w-]+", answer.text())]
        person = visitor(host)
        if len(links) == 2 and person.request.post(links[0], form={"password": PASSWORD}).ok:
            break
    until("the expiry", lambda: not is_signed_in(inviter), seconds=200)
    assert is_signed_in(person)
    assert person.request.post(links[1], form={"password": PASSWORD}).status == 404
