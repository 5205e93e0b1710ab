"""The HorizontalPodAutoscaler adds and removes workers while the workers run steps."""

import json
import time
from collections import Counter

import pytest
from node import get, until

from .load import Load
from .namespace import NAMESPACE, api_key, control, is_ready, leader, metric, pod_url, pods, read, restarts
from .release import install

# The autoscaler that the chart must install by default.
AUTOSCALER = {
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "inquisitor-api"},
    "minReplicas": 2,
    "maxReplicas": 10,
    "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}}],
}
# The autoscaler compares usage with this request. Two busy cores can overload three such workers, and an idle one uses 15m.
CPU_REQUEST = "75m"


def workers() -> dict[str, dict]:
    return pods("app.kubernetes.io/component=api")


def ready_workers() -> set[str]:
    return {name for name, pod in workers().items() if is_ready(pod)}


def connected_workers() -> int:
    """The number of workers that the leader can give steps to."""
    return int(metric(leader(), "inquisitor_workers"))


def has_run_a_step(candidates: set[str], load: Load) -> bool:
    """Whether one of these workers ran the step of a recent inquiry."""
    url = pod_url(leader())
    recent = [json.loads(read(f"{url}/v1/inquiries/{it}", api_key())) for it in list(load.acknowledged.values())[-5:]]
    return any(step.get("executor") == f"worker/{name}" for it in recent for step in it["step_details"] for name in candidates)


@pytest.mark.long
def test_workers_follow_the_load() -> None:
    install({"api": {"enabled": True, "resources": {"requests": {"cpu": CPU_REQUEST, "memory": "128Mi"}}}})
    assert get(f"/apis/autoscaling/v2/namespaces/{NAMESPACE}/horizontalpodautoscalers/inquisitor-hpa")["spec"] == AUTOSCALER
    control("rollout", "status", "deployment/inquisitor-api")
    until("two idle workers", lambda: len(workers()) == len(ready_workers()) == connected_workers() == 2, seconds=300)
    first = ready_workers()

    with Load(clients=4, pause=1, step_ms=500) as load:

        def has_grown() -> bool:
            # The load rises until it is enough, because a request costs less CPU time on a faster machine.
            if len(workers()) < 4:
                load.pause *= 0.97
            return len(ready_workers()) >= 4 and connected_workers() >= 4

        start = time.monotonic()
        until("four workers", has_grown, seconds=300)
        until("a step on a new worker", lambda: has_run_a_step(ready_workers() - first, load))
        most, grown = len(workers()), time.monotonic()
        # Few but long steps use little CPU, and keep the workers busy that the autoscaler stops.
        load.pause, load.step_ms = 12, 15_000

        def has_shrunk() -> bool:
            # The load falls until it is low enough, because a step costs more CPU time on a slower machine.
            load.pause = min(load.pause * 1.01, 120)
            return len(workers()) == 2

        until("two workers again", has_shrunk, seconds=400)
        shrunk = time.monotonic()
        load.step_ms = 200
        load.wait_for(2)

    until("a leader that knows two workers", lambda: connected_workers() == 2)
    assert not restarts()
    ledger = load.check(f"2 to {most} workers in {grown - start:.0f} s, and back in {shrunk - grown:.0f} s")
    executors = Counter(entry["body"]["executor"] for entry in ledger if entry["kind"] == "step-leased")
    print(f"{executors.total()} leases on {len(executors)} workers")
    assert all(name.startswith("worker/inquisitor-api-") for name in executors), "members run no steps"
    assert len(executors) > 2
    assert metric(leader(), 'inquisitor_step_leases_total{member="workers"}') > 0
    assert "inquisitor-api-" not in read(f"{pod_url(leader())}/metrics"), "no label has the name of a worker's pod"
