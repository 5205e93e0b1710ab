"""A rolling upgrade from the chart and the binary of an earlier commit. `old_release.sh` builds that commit."""

import os
from pathlib import Path

import chart
import pytest

from .load import Load
from .namespace import IMAGE, control, images, member_pods, raft_status, settle
from .release import SMALL, helm, install
from .test_controller import LIMITS, PROBE, apply, statuses

OLD_RELEASE = os.environ.get("OLD_RELEASE")
CONTROLLER = {"controller": {"enabled": True}}


def node_ids() -> dict[str, str]:
    return {name: raft_status(name)["node_id"] for name in member_pods()}


@pytest.mark.long
@pytest.mark.skipif(not OLD_RELEASE, reason="`isolated.sh --old-release` builds the earlier commit")
def test_an_upgrade_keeps_the_data() -> None:
    install(CONTROLLER | {"image": {"tag": "old"}}, of=Path(OLD_RELEASE or "") / chart.CHART.relative_to(chart.REPOSITORY))
    apply("room", {"instruments": [PROBE | {"probeInterval": "5s"}], "requirements": LIMITS, "alarms": {}})
    control("wait", "--for=condition=Ready", "inquiry/room", "--timeout=5m")
    members = node_ids()
    with Load() as load:
        load.wait_for(50)
    ledger = load.check("old release")

    with load:
        helm("upgrade", chart.RELEASE, chart.CHART, values=SMALL | CONTROLLER)
        settle(3)
        load.wait_for(10)
    assert images() == {IMAGE}
    assert node_ids() == members, "each member kept its data"
    assert load.check("upgraded")[: len(ledger)] == ledger
    assert "Succeeded" in helm("test", chart.RELEASE)

    control("rollout", "status", "deployment/inquisitor-controller")
    apply("upgraded", {"instruments": [PROBE], "requirements": LIMITS})
    control("wait", "--for=condition=Verified", "inquiry/upgraded", "--timeout=5m")
    assert statuses("room") == ["running"], "the controller has kept its watch"
    control("delete", "inquiries", "--all")
