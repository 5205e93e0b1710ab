"""Reads pages and sends their forms, as a browser without JavaScript does."""

import html
import re
from html.parser import HTMLParser
from urllib.parse import urlencode

from simulation import KEY


class _Fields(HTMLParser):
    """The answers that a page suggests."""

    def __init__(self, markup):
        super().__init__()
        self.answers = {}
        self.select = None
        self.feed(markup)

    def handle_starttag(self, tag, attributes):
        own = dict(attributes)
        if tag == "input" and "checked" in own:
            self.answers[own["name"]] = own.get("value", "on")
        elif tag == "input" and own.get("type") not in ("checkbox", "radio", "file"):
            self.answers[own["name"]] = own.get("value", "")
        elif tag == "select":
            self.select = own["name"]
        elif tag == "option" and ("selected" in own or self.select not in self.answers):
            self.answers[self.select] = own["value"]


def text_of(markup):
    return " ".join(html.unescape(re.sub(r"<[^>]+>", " ", markup)).split())


class Reader:
    def __init__(self, host):
        self.host = host
        self.cookie = ""
        self.open("/sign-in", {"key": KEY, "back": "/"})

    def open(self, path, form=None):
        headers = {"Origin": f"http://{self.host.address}", "Accept": "text/html", "Cookie": self.cookie}
        if form is None:
            response = self.host.request("GET", path, None, headers)
        else:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
            response = self.host.request("POST", path, urlencode(form), headers)
        self.cookie = response.headers.get("Set-Cookie", self.cookie).split(";")[0]
        if response.status == 303:
            return self.open(response.headers["Location"])
        self.path = path
        self.markup = response.text[response.text.find("<main") :]
        assert response.status == 200, f"{path}: {text_of(self.markup)}"
        return self

    def follow(self, pattern):
        """Opens the first link whose text matches."""
        for address, label in re.findall(r'(?s)<a [^>]*?href="([^"]*)"[^>]*>(.*?)</a>', self.markup):
            if re.search(pattern, text_of(label)):
                return self.open(html.unescape(address))
        raise AssertionError(f"the page has no link for “{pattern}”: {text_of(self.markup)}")

    def send(self, answers):
        """Sends the page's form, with the suggested answer for every other field."""
        return self.open(self.path, _Fields(self.markup).answers | answers)

    def tiles(self):
        """Returns the state of each sensor on the page Now."""
        tiles = re.findall(r'(?s)<li class="tile .*?class="name"[^>]*>(.*?)</b>.*?class="badge \w+">(.*?)<', self.markup)
        return dict(tiles)

    def problems(self):
        """Returns the text of each problem on the page Now."""
        lists = "".join(re.findall(r'(?s)<ul class="matters">(.*?)</ul>', self.markup))
        return [text_of(item) for item in re.findall(r"(?s)<li.*?</li>", lists)]
