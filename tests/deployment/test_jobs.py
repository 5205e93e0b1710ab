"""The scripts of the chart's Jobs, as rendered, with a stand-in for `inquisitor` that records its calls."""

import os
import subprocess

import chart
import pytest
from conftest import rendered
from test_objects import members, workloads

STAND_IN = """#!/bin/sh
echo "${INQUISITOR_KEY:-} ${INQUISITOR_SERVER:-} $*" >> "$TMPDIR/calls"
[ "${INQUISITOR_KEY:-}" = "${ACCEPTED:-}" ] || exit 1
case "$2" in
  create) echo backup > "$3"; exit "${BACKUP_STATUS:-0}" ;;
  restore) mkdir "$5" && cp "$3" "$5/state" ;;
esac
"""


@pytest.fixture
def run(tmp_path):
    """Runs a container's command. Returns the exit code and the calls of `inquisitor`."""
    for folder in ("bin", "data", "backups"):
        (tmp_path / folder).mkdir()
    (tmp_path / "bin/inquisitor").write_text(STAND_IN)
    (tmp_path / "bin/inquisitor").chmod(0o755)
    specs = [spec for _, spec in workloads(rendered("workers"))]
    containers = {it["name"]: it for spec in specs for it in spec["containers"] + spec.get("initContainers", [])}

    def run(name, **given):
        env = {entry["name"]: entry["value"] for entry in containers[name]["env"] if "value" in entry}
        env |= {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "TMPDIR": tmp_path}
        env |= {"DATA_DIR": tmp_path / "data", "BACKUP_DIR": tmp_path / "backups"}
        (tmp_path / "calls").write_text("")
        command = [word.replace("$$", "$") for word in containers[name]["command"]]
        done = subprocess.run(command, env=env | given, timeout=10, check=False)
        return done.returncode, (tmp_path / "calls").read_text().splitlines()

    return run


def peers(count):
    return ",".join(f"inquisitor-{number}.inquisitor-headless:4321" for number in range(count))


def test_the_hook_asks_the_first_member_to_keep_those_that_stay(run):
    call = "key http://inquisitor-0.inquisitor-headless:8000 raft keep inquisitor-0 inquisitor-1 inquisitor-2 --yes"
    assert run("shrink", INSTALLED_RAFT_PEERS=peers(5), API_KEY="key", ACCEPTED="key") == (0, [call])


@pytest.mark.parametrize("installed, code", [(1, 0), (3, 0), (5, 1)])
def test_a_failure_stops_only_an_upgrade_that_shrinks(run, installed, code):
    assert run("shrink", INSTALLED_RAFT_PEERS=peers(installed), API_KEY="key")[0] == code


def test_the_hook_needs_nothing_before_the_first_installation(run):
    assert run("shrink") == (0, [])
    spec = chart.named(rendered("workers"), "Job", "inquisitor-shrink")["spec"]["template"]["spec"]
    assert "serviceAccountName" not in spec
    sources = [source for entry in spec["containers"][0]["env"] for source in entry.get("valueFrom", {}).values()]
    assert all(source["optional"] for source in sources + [it["secret"] for it in spec["volumes"] if "secret" in it])


def test_the_hook_tries_each_key_once(run):
    keys = {"INSTALLED_API_KEY": "new", "API_KEY": "new", "PREVIOUS_API_KEY": "old", "ACCEPTED": "old"}
    code, calls = run("shrink", INSTALLED_RAFT_PEERS=peers(5), **keys)
    assert (code, [call.split()[0] for call in calls]) == (0, ["new", "old"])


def test_with_tls_the_hook_uses_the_name_in_the_certificate(run, tmp_path):
    _, (call,) = run("shrink", INSTALLED_RAFT_PEERS=peers(5), INSTALLED_HTTP_TLS_CERT="tls.crt", API_KEY="key")
    assert "https://inquisitor:8000" in call
    assert (tmp_path / "host-aliases").read_text() == "inquisitor inquisitor-0.inquisitor-headless\n"


def test_old_backups_are_deleted_only_after_a_new_one(run, tmp_path):
    before = {"inquisitor-20200101T000000Z.tar", "inquisitor-20200102T000000Z.tar", "inquisitor-b-20190101T000000Z.tar"}
    for name in before:
        (tmp_path / "backups" / name).touch()
    assert run("backup", KEEP="2", INQUISITOR_KEY="wrong")[0] == 1
    assert set(os.listdir(tmp_path / "backups")) == before
    assert run("backup", KEEP="2")[0] == 0
    after = set(os.listdir(tmp_path / "backups"))
    assert before - after == {"inquisitor-20200101T000000Z.tar"} and len(after - before) == 1


def test_incomplete_backups_fail_and_do_not_displace_the_last_complete_one(run, tmp_path):
    for name in ("01T000000Z", "02T000000Z", "03T000000Z-incomplete"):
        (tmp_path / f"backups/inquisitor-202001{name}.tar").touch()
    assert run("backup", KEEP="1", BACKUP_STATUS="5")[0] == 5
    complete, newest = sorted(os.listdir(tmp_path / "backups"))
    assert complete == "inquisitor-20200102T000000Z.tar" and newest.endswith("Z-incomplete.tar")
    assert newest in run("restore")[1][0]


def test_backups_from_a_wrong_clock_displace_no_real_one(run, tmp_path):
    for year in (2019, 2020, 2198, 2199):
        (tmp_path / f"backups/inquisitor-{year}0101T000000Z.tar").touch()
    assert run("backup", KEEP="2")[0] == 0
    years = [name[11:15] for name in sorted(os.listdir(tmp_path / "backups"))]
    assert (years[0], years[2:]) == ("2020", ["2198", "2199"])


def test_the_newest_backup_is_restored_once(run, tmp_path):
    (tmp_path / "data/lost+found").mkdir()
    assert run("restore") == (1, []), "there is no backup"
    for day in "12":
        (tmp_path / f"backups/inquisitor-2020010{day}T000000Z.tar").write_text(day)
    status, [call] = run("restore")
    assert status == 0 and call.endswith(" --rehearsal")
    assert run("await-restore", POD_NAME="inquisitor-0")[0] == 0
    assert sorted(os.listdir(tmp_path / "data")) == ["lost+found", "state"]
    assert (tmp_path / "data/state").read_text() == "2"
    assert run("restore") == (1, []), "data are never overwritten"
    for name in ("inquisitor-0", "inquisitor-1"):
        assert run("await-restore", POD_NAME=name)[0] == 0, "a member with data waits for nobody"
    assert "initContainers" not in members(rendered("defaults"))
