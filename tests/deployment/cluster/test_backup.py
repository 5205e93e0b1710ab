"""The chart's CronJob makes a backup, and its Job restores a cluster that has lost all its disks. One member is put back from a copy."""

import shlex
from pathlib import Path

import pytest

from .load import Load
from .namespace import control, member_pods, metric, raft_status, settle, shell
from .release import install, manual


@pytest.mark.long
def test_a_lost_cluster_is_restored() -> None:
    # The test starts the CronJob by hand. The schedule is February 29, so that no other backup is newer.
    install({"backup": {"enabled": True, "schedule": "0 0 29 2 *"}})
    with Load() as load:
        load.wait_for(20)
        backed_up = dict(load.acknowledged)
        shell(manual("--from=cronjob/inquisitor-backup"))
        control("wait", "--for=condition=complete", "job/first-backup", "--timeout=5m")
    ledger = load.check("backed up")
    old_members = {raft_status(name)["node_id"] for name in member_pods()}

    for words in ("delete statefulset", "delete pvc", "restore.enabled=true", "job/inquisitor-restore"):
        shell(manual(words))
    settle(3)
    assert not old_members & {raft_status(name)["node_id"] for name in member_pods()}

    # A backup promises only what was acknowledged before it began.
    load.acknowledged = backed_up
    with load:
        shell(manual("restore.enabled=false"))
        settle(3)
    restored = load.check("restored")
    end = max(entry["index"] for entry in ledger if entry["kind"] == "inquiry-submitted" and entry["inquiry"] in backed_up.values())
    assert restored[: end + 1] == ledger[: end + 1]


@pytest.mark.long
def test_a_member_catches_up_from_an_older_copy_of_its_volume(tmp_path: Path) -> None:
    install()
    volume = control("get", "pvc", "data-inquisitor-2", "-o", "jsonpath={.spec.volumeName}")
    disk = shlex.quote(control("get", "pv", volume, "-o", "jsonpath={.spec.local.path}"))
    copy = shlex.quote(str(tmp_path / "copy"))

    def while_stopped(command: str) -> None:
        control("scale", "statefulset/inquisitor", "--replicas=2")
        control("wait", "--for=delete", "pod/inquisitor-2", "--timeout=2m")
        shell(command)
        control("scale", "statefulset/inquisitor", "--replicas=3")
        settle(3)

    with Load() as load:
        load.wait_for(5)
        while_stopped(f"cp -a {disk} {copy}")
        load.wait_for(10)
        while_stopped(f"find {disk} -mindepth 1 -delete; cp -a {copy}/. {disk}")
        load.wait_for(5)
    load.check("an older copy")
    assert [metric(name, "inquisitor_ledger_forked") for name in member_pods()] == [0, 0, 0]
