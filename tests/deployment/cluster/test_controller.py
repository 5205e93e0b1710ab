"""The chart's controller runs in its pod, with its own service account and behind the members' network policy."""

import json

from node import until

from .namespace import api_key, control, read, restarts, service_url
from .release import install

PROBE = {"id": "probe", "type": "thermal", "parameters": {"baseline": 20, "noise": 0, "accuracy": 0.1}}
LIMITS = [{"quantity": "temperature", "unit": "Cel", "max": 25}]


def apply(name, spec):
    resource = {"apiVersion": "apparatus.wadelabs.io/v1", "kind": "InquiryManifest", "metadata": {"name": name}, "spec": spec}
    control("apply", "-f", "-", text=json.dumps(resource))


def statuses(name):
    return [one["status"] for one in json.loads(read(f"{service_url()}/v1/inquiries?manifest={name}", api_key()))["items"]]


def test_resources_run_once_and_end_when_they_are_deleted():
    nobody = [{"podSelector": {"matchLabels": {"app": "nobody"}}}]
    install({"controller": {"enabled": True}, "networkPolicy": {"enabled": True, "from": nobody}})
    control("rollout", "status", "deployment/inquisitor-controller")
    apply("gate", {"instruments": [PROBE], "requirements": LIMITS})
    apply("room", {"instruments": [PROBE | {"probeInterval": "1s"}], "requirements": LIMITS, "alarms": {}})
    control("wait", "--for=condition=Verified", "inquiry/gate", "--timeout=5m")
    control("wait", "--for=condition=Ready", "inquiry/room", "--timeout=5m")
    assert not restarts()

    control("delete", "pods", "-l", "app.kubernetes.io/component=controller")
    control("delete", "inquiries", "--all")
    until("the end of the watch", lambda: statuses("room") == ["concluded"])
    assert statuses("gate") == ["concluded"]
