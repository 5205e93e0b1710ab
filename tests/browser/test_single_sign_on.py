"""People sign in through a real OpenID provider, and programs send its tokens."""

import json
import secrets
import time

import pytest
from browsing import follow, send
from fridge import Fridge
from hosts import Host, until
from playwright.sync_api import expect
from provider import Key, Provider

ROLES = "it=admin,quality=operator@lab-a,north=responder@lab-a/north"


@pytest.fixture(scope="module")
def provider():
    return Provider()


@pytest.fixture(scope="module")
def host(tmp_path_factory, provider):
    with Host(tmp_path_factory.mktemp("host"), *provider.options(ROLES), key=secrets.token_hex(32)) as host:
        host.api("POST", "/v1/tenants", {"name": "lab-a"})
        yield host


def sign_in(page, login, path="/sensors"):
    page.goto(path)
    follow(page, "Use your organisation’s account")
    send(page, "Go on", {"Login": login})


def me(host, token):
    status, body = host.request("GET", "/v1/me", headers={"authorization": f"Bearer {token}"})
    return status, json.loads(body)


def test_the_groups_give_the_role_at_each_sign_in(visitor, host, provider):
    with provider.serving(host, ada=["staff", "quality"], guest=["staff"]):
        page = visitor(host, also=provider.url)
        sign_in(page, "ada")
        expect(page).to_have_url("/sensors")
        expect(page.get_by_role("banner")).to_contain_text("Ada · operator")

        guest = visitor(host, also=provider.url)
        sign_in(guest, "guest")
        expect(guest.get_by_role("main")).to_contain_text("no group that has a role")
        assert guest.request.get("/v1/me").status == 401

    with provider.serving(host, ada=["north"]):
        sign_in(visitor(host, also=provider.url), "ada")
    person = page.request.get("/v1/me").json()
    assert (person["role"], person["tenant"], person["watches"]) == ("responder", "lab-a", ["north"])


def test_the_answer_of_the_provider_signs_in_only_the_browser_that_asked(visitor, host, provider):
    with provider.serving(host, ada=["quality"]):
        page = visitor(host, also=provider.url)
        with page.expect_request("**/sign-in/callback?*") as answer:
            sign_in(page, "ada")
        other = visitor(host, also=provider.url)
        other.goto("/sign-in/provider")
        assert other.goto(answer.value.url).status == 400
        assert other.request.get("/v1/me").status == 401


@pytest.mark.slow
def test_a_signature_needs_a_new_sign_in_of_the_same_person(visitor, host, provider):
    fridge = Fridge(host, host.create_key("operator", "lab-a")["secret"])
    fridge.read(4.5)
    with provider.serving(host, cleo=["quality"], bo=["quality"]):
        for login, signers in [("bo", []), ("cleo", ["Cleo"])]:
            page = visitor(host, also=provider.url)
            sign_in(page, "cleo", f"/sensors/{fridge.id}?sensor=shelf")
            send(page, "Sign this range")
            page.get_by_role("button", name="Sign as Cleo").click()
            expect(page.get_by_label("Login")).to_be_visible()
            send(page, "Go on", {"Login": login})
            page.wait_for_url(f"{host.url}/**")
            assert [one["name"] for one in host.api("GET", f"/v1{fridge.path}/signatures")["items"]] == signers


def test_only_a_sound_token_is_accepted(host, provider):
    good, key = provider.claims("quality"), provider.key
    with provider.serving(host):
        status, person = me(host, key.sign(good))
        assert (status, person["role"], person["tenant"]) == (200, "operator", "lab-a")
        assert me(host, key.sign(provider.claims("staff")))[0] == 403
        for token, why in [
            (key.sign(good | {"aud": "another"}), "`aud`"),
            (key.sign(good | {"iss": f"{provider.url}/another"}), "`iss`"),
            (key.sign(good | {"exp": int(time.time()) - 1}), "expired"),
            (key.sign(good | {"nbf": int(time.time()) + 3000}), "not valid yet"),
            (key.sign(good, "none"), "no signed"),
            (key.sign(good, "HS256"), "no key that fits"),
            (Key("unknown").sign(good), "no key that fits"),
            (Key(key.name).sign(good), "no key that fits"),
        ]:
            status, problem = me(host, token)
            assert status == 401 and why in problem["detail"], why


def test_a_rotated_key_is_picked_up(host, provider):
    old = provider.key.sign(provider.claims("quality"))
    with provider.serving(host):
        assert me(host, old)[0] == 200
    provider.key = Key("second")
    with provider.serving(host):
        until("the new key", lambda: me(host, provider.key.sign(provider.claims("quality")))[0] == 200)
        assert me(host, old)[0] == 401
