"""One watch with every kind of source runs twice: on a host of its own, and at a site whose link and ends suffer faults."""

import csv
import json
import random
import shutil
from contextlib import ExitStack, closing
from datetime import UTC, datetime

import pytest
from link import Link
from rows import INTERVAL, KINDS, Rows
from seeds import seeds
from simulation import KEY, SimulatedHost

MINUTE = 60
START = datetime(2026, 3, 3, 8, tzinfo=UTC)
# Each fault has a slot of this length, and the seed chooses their order.
SLOT = 4 * MINUTE


class World:
    def __init__(self, seed, folder, stack):
        self.dice = random.Random(seed)
        self.events = []
        self.measured = 0
        for name in "centre", "site", "alone":
            (folder / name).mkdir()
        self.centre = SimulatedHost(folder / "centre", START)
        self.site = self.centre.beside(folder / "site")
        self.alone = self.centre.beside(folder / "alone")
        self.rows = Rows(self.centre, stack)
        self.link = stack.enter_context(closing(Link(self.centre)))
        for host in self.centre, self.site, self.alone:
            host.peers = self.centre.peers
            host.environment = {"SUBSTRATE_DIR": str(self.rows.folder)}
            stack.callback(host.kill)
        self.centre.boot()
        self.alone.boot()
        policy = {"capabilities": {"http": [self.rows.api], "tcp": ["127.0.0.1:*"]}, "substrate_files": ["."]}
        headers = {"Authorization": f"Bearer {KEY}", "Content-Type": "application/json"}
        assert self.alone.request("PUT", "/v1/tenants/default", json.dumps({"policy": policy}), headers).status == 200
        self.centre.api("/v1/sites", {"name": "north"})
        self.apply(limit=8)
        self.join()

    def apply(self, limit):
        manifest = self.rows.manifest(limit)
        self.centre.api("/v1/inquiries?replace=true", manifest | {"site": "north"})
        self.alone.api("/v1/inquiries?replace=true", manifest)

    def join(self):
        """The line grants the addresses of the watch by itself."""
        new = {"name": "north", "address": f"http://{self.link.address}", "grants": ["files=log.csv"]}
        self.site.options = ["--join", self.centre.api("/v1/sites", new)["join"]]
        self.site.boot()

    def at(self, moment, action):
        self.events.append((moment, action))

    def cut(self, start):
        state = self.dice.choice(["refusing", "silent", "deaf"])
        self.at(start, lambda: self.link.set(state))
        self.at(start + self.dice.uniform(1, 2.5) * MINUTE, lambda: self.link.set("up"))

    def foreign_answers(self, start):
        state = self.dice.choice(["portal", "blocking"])
        self.at(start, lambda: self.link.set(state))
        self.at(start + 2.5 * MINUTE, lambda: self.link.set("up"))

    def kills(self, start):
        self.cut(start)
        for host in self.site, self.centre:
            down = start + self.dice.uniform(0, 2) * MINUTE
            self.at(down, host.kill)
            self.at(down + 15, host.boot)

    def edit_during_cut(self, start):
        self.cut(start)
        self.at(start + 45, lambda: self.apply(limit=9))

    def restored_centre(self, start):
        self.at(start, lambda: self.copy(self.centre, "data", "backup", self.centre.boot))
        self.at(start + 2.5 * MINUTE, lambda: self.copy(self.centre, "backup", "data", self.centre.boot))

    def restored_site(self, start):
        def restore():
            # What the site has neither sent nor in its backup is gone, so it gets the time for a round and a delivery.
            self.centre.run_until(self.centre.now + INTERVAL + 10)
            self.copy(self.site, "backup", "data", self.join)

        self.at(start, lambda: self.copy(self.site, "data", "backup", self.site.boot))
        self.at(start + 2.5 * MINUTE + 11, restore)

    def copy(self, host, source, target, start):
        host.kill()
        shutil.rmtree(host.folder / target, ignore_errors=True)
        shutil.copytree(host.folder / source, host.folder / target)
        start()

    def play(self):
        faults = [self.cut, self.foreign_answers, self.kills, self.edit_during_cut, self.restored_centre, self.restored_site]
        self.dice.shuffle(faults)
        first = self.centre.now + MINUTE
        for number, fault in enumerate(faults):
            start = first + number * SLOT
            fault(start)
            warm = self.dice.sample([*KINDS, "device"], 2)
            print(f"{start:.0f}: {fault.__name__}, while {warm} get warm")
            self.at(start + 30, lambda warm=warm: self.rows.warm.update(warm))
            self.at(start + 100, self.rows.warm.clear)
        end = first + len(faults) * SLOT
        for moment in range(int(first) - 30, int(end), INTERVAL):
            self.at(moment, self.measure)
        for moment, action in sorted(self.events, key=lambda event: event[0]):
            self.centre.run_until(moment)
            action()
        self.centre.run_until(end + 90)

    def measure(self):
        # Events that were held up would give several rows one date.
        if self.centre.now < self.measured + 2:
            return
        self.measured = self.centre.now
        self.rows.measure()
        self.rows.push_to(self.alone)
        self.rows.push_to(self.site)


def readings(host):
    rows = csv.DictReader(host.api("/v1/inquiries/lab/periods/..0s/readings").splitlines())
    return sorted((row["instrument"], row["time"], row["value"]) for row in rows if row["instrument"] in KINDS and row["value"])


def alarms(host):
    """The silences of a cut link are the centre's own, and have ended. Each host polls the device at other moments."""
    listed = host.api("/v1/alarms?all=true&limit=500")["items"]
    shared = [one for one in listed if one["cause"] != "no_data" or not one["until"]]
    return sorted((one["subject"], one["cause"], one["until"] if one["subject"] in KINDS else "") for one in shared)


def verdicts(finding):
    """A host that was killed cannot know what its broker has dropped, and the polls of a device may fall before or after an
    edit. So for those two it only counts whether a limit was broken.
    """
    subjects = [subject for asked in finding["requirements"] for subject in asked["subjects"]]
    exact = [one for one in subjects if one["subject"] not in ("stream", "device")]
    broken = {one["subject"] for one in subjects if one["decision"] == "does not conform"}
    return finding["verdict"], broken, sorted((one["subject"], one["decision"], len(one["excursions"])) for one in exact)


@pytest.mark.parametrize("seed", seeds("0"))
def test_a_watch_gives_the_same_readings_alarms_and_verdicts_with_and_without_a_site(seed, tmp_path):
    with ExitStack() as stack:
        world = World(seed, tmp_path, stack)
        world.play()
        centre, alone = world.centre, world.alone
        assert len(readings(alone)) == sum(map(len, world.rows.of_kind.values()))
        assert readings(centre) == readings(alone)
        # Each fault has two excursions. The synthetic rows are older than the watch, so that sensor stays silent.
        assert [cause for _, cause, _ in alarms(alone)].count("above") == 12
        assert alarms(centre) == alarms(alone)
        for path in "periods/..0s", "findings":
            at_centre, by_itself = (verdicts(host.api(f"/v1/inquiries/lab/{path}")["finding"]) for host in (centre, alone))
            assert at_centre == by_itself
