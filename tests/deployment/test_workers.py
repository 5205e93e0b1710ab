"""The workers of the chart: the guide's autoscaler, what a worker gets and what it must not get."""

import chart
import policies
from conftest import rendered
from test_network import MEMBER, STRANGER, allowed, pod
from test_objects import environment, members

WORKER = MEMBER | {"app.kubernetes.io/component": "api"}


def worker(objects):
    return chart.named(objects, "Deployment", "inquisitor-api")["spec"]["template"]["spec"]


def policy(name):
    return [chart.named(rendered("workers"), "NetworkPolicy", name)]


def test_the_autoscaler_is_that_of_the_guide():
    objects = rendered("workers")
    assert chart.named(objects, "HorizontalPodAutoscaler", "inquisitor-hpa")["spec"] == {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "inquisitor-api"},
        "minReplicas": 2,
        "maxReplicas": 10,
        "metrics": [
            {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}}
        ],
    }
    assert "replicas" not in chart.named(objects, "Deployment", "inquisitor-api")["spec"], "an upgrade would reset the count"


def test_a_fixed_number_of_workers_and_members_that_run_no_steps():
    objects = chart.render({"api": {"enabled": True, "replicaCount": 4, "autoscaling": {"enabled": False}}})
    assert chart.named(objects, "Deployment", "inquisitor-api")["spec"]["replicas"] == 4
    assert not chart.of_kind(objects, "HorizontalPodAutoscaler")
    assert environment(objects)["MAX_STEPS"] == "0"
    assert "MAX_STEPS" not in environment(objects, worker(objects)) | environment(rendered("defaults"))


def test_a_worker_has_what_instruments_need_and_no_key_of_the_members():
    objects = rendered("workers")
    spec = worker(objects)
    own, theirs = environment(objects, spec), environment(objects)
    assert spec["containers"][0]["command"][1:] == ["serve", "--role", "worker"]
    for name in ("RAFT_PEERS", "WORKER_SECRET", "ALLOW_NETWORK", "ALLOW_SECRETS", "MANIFEST_DIR", "HTTP_TLS_CERT", "OWN_NAMES"):
        assert own[name] == theirs[name]
    assert (own["MAX_STEPS"], theirs["MAX_STEPS"]) == ("400", "2")
    assert not [name for name in own if "API_KEY" in name or "CLUSTER_SECRET" in name or name.startswith("RAFT_TLS")]
    assert "LEDGER_KEY" in theirs and "LEDGER_KEY" not in own
    volumes = {volume["name"]: volume for volume in spec["volumes"]}
    assert set(volumes) == {"manifests", "cache", "tmp", "secrets", "http-tls"}
    assert [item["key"] for item in volumes["secrets"]["secret"]["items"]] == ["database-password"]
    assert (spec["nodeSelector"], members(objects)["nodeSelector"]) == ({"pool": "workers"}, {"pool": "members"})


def test_clients_reach_workers_and_backups_reach_members():
    services = chart.of_kind(rendered("workers"), "Service")
    chosen = {it["metadata"]["name"]: it["spec"]["selector"]["app.kubernetes.io/component"] for it in services}
    assert chosen == {
        "inquisitor": "api",
        "inquisitor-api-metrics": "api",
        "inquisitor-headless": "member",
        "inquisitor-members": "member",
        "inquisitor-metrics": "member",
    }
    for monitor, service in (("inquisitor", "inquisitor-metrics"), ("inquisitor-api", "inquisitor-api-metrics")):
        selector = chart.named(rendered("workers"), "ServiceMonitor", monitor)["spec"]["selector"]
        assert [it["metadata"]["name"] for it in services if policies.selects(selector, it["metadata"]["labels"])] == [service]


def test_the_network_policies_let_workers_and_jobs_through():
    of_members, of_workers = policy("inquisitor"), policy("inquisitor-api")
    assert allowed(of_workers, "egress", 4321, pod(MEMBER)) and allowed(of_members, "ingress", 4321, pod(WORKER))
    assert allowed(of_workers, "egress", 443, {"ip": "192.0.2.7"}) and not allowed(of_workers, "egress", 443, {"ip": "192.0.2.8"})
    assert allowed(of_workers, "ingress", 8000, pod(STRANGER, {"kubernetes.io/metadata.name": "gateways"}))
    assert not allowed(of_workers, "ingress", 8000, pod(STRANGER))
    hook = chart.named(rendered("workers"), "Job", "inquisitor-shrink")["spec"]
    backup = chart.named(rendered("workers"), "CronJob", "inquisitor-backup")["spec"]["jobTemplate"]["spec"]
    for job in (hook, backup):
        assert allowed(of_members, "ingress", 8000, pod(job["template"]["metadata"]["labels"]))
    assert hook["template"]["metadata"]["labels"]["app.kubernetes.io/component"] == "test", "what older charts let in"
