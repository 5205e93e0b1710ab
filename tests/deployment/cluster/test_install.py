"""The chart with its default values, installed and monitored as the manual says."""

import json
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

import chart
import pytest
import yaml
from node import CUT, Failed, apply, apply_file, fetch, kubectl, until
from test_guide import commands

from .load import Load
from .namespace import address, control, member_pods, names, reset, settle, shell, uids, within
from .release import manual, upgrade

MEMBERS = names(3)
PROMETHEUS = "monitoring/prometheus"
CLIENT = "client"
STRANGER = "stranger"
# How much faster than in production time goes by for an alert: `for: 1m` becomes 5 s.
RATE = 12


@pytest.fixture(scope="module", autouse=True)
def release() -> Iterator[None]:
    """The release of the tutorial's first two commands, beside a client, an unrelated pod and Prometheus."""
    reset()
    apply_file(Path(__file__).with_name("neighbours.yaml"))
    apply(settings_of_prometheus())
    install, wait = commands("sh cluster")[:2]
    assert "helm install" in install and "rollout status" in wait
    shell(install)
    shell(wait)
    yield
    kubectl("delete", "namespace", "monitoring")


def settings_of_prometheus() -> dict:
    """The shipped configuration and alerts, with shorter times."""
    scraping = (chart.DEPLOYMENTS / "prometheus" / "prometheus-kubernetes.yaml").read_text()
    assert scraping.count("_interval: 30s") == 2
    alerts = yaml.safe_load((chart.DEPLOYMENTS / "prometheus" / "alerts.yaml").read_text())
    units = {"s": 1, "m": 60, "h": 3600, "d": 86400}
    for group in alerts["groups"]:
        for rule in group["rules"]:
            if "for" in rule:
                rule["for"] = f"{int(rule['for'][:-1]) * units[rule['for'][-1]] // RATE}s"
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "prometheus", "namespace": "monitoring"},
        "data": {
            "prometheus.yaml": scraping.replace("_interval: 30s", "_interval: 1s"),
            "alerts.yaml": json.dumps(alerts),
        },
    }


def query(text: str) -> list[tuple[dict, float]]:
    """What Prometheus answers: series with their values."""
    url = f"http://{address(PROMETHEUS)}:9090/api/v1/query?query={urllib.parse.quote(text)}"
    return [(series["metric"], float(series["value"][1])) for series in json.loads(fetch(url))["data"]["result"]]


def firing(alert: str) -> int:
    """How many instances of an alert fire."""
    return len(query(f'ALERTS{{alertname="{alert}",alertstate="firing"}}'))


def connects(pod: str, host: str, port: int) -> bool:
    """Whether a pod gets through to a port."""
    return within(pod, f"timeout 2 bash -c '</dev/tcp/{host}/{port}' 2>/dev/null && echo yes || echo no") == "yes"


def test_the_quick_start() -> None:
    assert "Phase:          Succeeded" in shell(commands("sh cluster")[2])
    settle(3)


def test_a_member_is_confined() -> None:
    assert within(MEMBERS[0], "id -u; id -g; id -G; hostname").split() == ["10001", "10001", "10001", "inquisitor-0"]
    rights = within(MEMBERS[0], "grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' /proc/1/status")
    assert rights.split() == ["CapEff:", "0" * 16, "CapBnd:", "0" * 16, "NoNewPrivs:", "1", "Seccomp:", "2"]
    folders = "/app/data /app/artifacts /var/cache/inquisitor /tmp"
    within(MEMBERS[0], f"for it in {folders}; do touch $it/it && rm $it/it || exit 1; done")
    closed = "/ /app /app/manifests /usr/local/bin /etc /var"
    assert within(MEMBERS[0], f"for it in {closed}; do touch $it/it 2>/dev/null && echo $it; done; true") == ""
    assert within(MEMBERS[0], "tr '\\0' ' ' < /proc/1/cmdline") == "/usr/local/bin/inquisitor serve"
    names = within(MEMBERS[0], "tr '\\0' '\\n' < /proc/1/environ | cut -d= -f1").split()
    assert not {"API_KEY", "CLUSTER_SECRET", "LEDGER_KEY"} & set(names), "no secret stays where other programs can read it"


def test_the_network_policy_holds() -> None:
    first, second = MEMBERS[:2]
    for source, target, port, passes in [
        # Members among each other: consensus and nothing else.
        (first, second, 4321, True),
        (first, second, 8000, False),
        # Nobody else reaches the members' port; the API is for the namespace.
        (CLIENT, first, 4321, False),
        (STRANGER, first, 4321, False),
        (CLIENT, first, 8000, True),
        (PROMETHEUS, first, 4321, False),
        (PROMETHEUS, first, 8000, False),
        # The way out: names, and nobody who is there and listens.
        (first, "kube-system/coredns", 53, True),
        (CLIENT, STRANGER, 5432, True),
        (first, STRANGER, 5432, False),
    ]:
        assert connects(source, address(target), port) is passes, f"{source} → {target}:{port}"
    assert connects(CLIENT, "inquisitor", 80)
    assert not connects(PROMETHEUS, "inquisitor.inquisitor-system", 80), "the service is no way around"


def test_an_upgrade_under_load_loses_nothing_and_keeps_the_keys() -> None:
    def keys() -> list[str]:
        names = ("inquisitor-secrets", "inquisitor-cluster", "inquisitor-ledger", "inquisitor-saved-secrets")
        return [control("get", "secret", name, "-o", "jsonpath={.data}") for name in names]

    before, pods = keys(), uids(member_pods())
    with Load() as load:
        # Members read this setting when they start.
        upgrade(values={"logging": {"level": "debug"}})
        shell(manual("rollout status"))
    assert keys() == before
    assert not pods & uids(member_pods()), "every member was replaced"
    load.check("setting changed")
    assert "Succeeded" in shell(manual("helm test"))


@pytest.fixture(scope="module")
def monitored() -> None:
    """Let Prometheus through the network policy, as the manual says."""
    monitoring = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}
    upgrade(values={"networkPolicy": {"metricsFrom": [monitoring]}})
    until("three members that answer", lambda: len(query('up{job="inquisitor"} == 1')) == 3)


@pytest.mark.usefixtures("monitored")
def test_prometheus_finds_the_members() -> None:
    up = until("three members that answer", lambda: up if len(up := query('up{job="inquisitor"} == 1')) == 3 else None)
    assert sorted(labels["instance"] for labels, _ in up) == MEMBERS, "the dashboard shows members by the names of their pods"
    assert {labels["namespace"] for labels, _ in up} == {chart.NAMESPACE}
    until("one leader", lambda: [value for _, value in query("sum(inquisitor_raft_leader)")] == [1.0])
    rules = json.loads(fetch(f"http://{address(PROMETHEUS)}:9090/api/v1/rules"))["data"]["groups"]
    assert {rule["health"] for group in rules for rule in group["rules"]} == {"ok"}


@pytest.mark.long
@pytest.mark.usefixtures("monitored")
def test_a_lost_majority_is_told_and_comes_back() -> None:
    with Load() as load:
        load.wait_for(5)
    assert not firing("InquisitorNoLeader")
    control("annotate", "pod", MEMBERS[0], MEMBERS[2], f"{CUT}=true")
    until("the alert", lambda: firing("InquisitorNoLeader"))
    until("an alert for each member that does not answer", lambda: firing("InquisitorMemberDown") == 2)
    until("a service that leads to nobody", lambda: not connects(CLIENT, "inquisitor", 80))
    with pytest.raises(Failed):
        shell(manual("helm test"))
    control("annotate", "pod", MEMBERS[0], MEMBERS[2], f"{CUT}-")
    until("no alert", lambda: not firing("InquisitorNoLeader"))
    shell(manual("rollout status"))
    assert "Succeeded" in shell(manual("helm test"))
    load.check("majority lost")
