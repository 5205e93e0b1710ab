"""The chart in a real Kubernetes, installed, watched, changed and restored as the guide says.

The tests are one story, in this order. `cargo xtask test kubernetes` runs them; `--short` leaves the long ones out.
"""

import json
import os
import shutil
import urllib.parse
from collections import Counter
from pathlib import Path

import pytest
import yaml

import chart
from conftest import rendered
from node import Failed, Node, apply, fetch, kubectl, run, until
from test_guide import commands
from test_objects import members

MEMBERS = ["inquisitor-0", "inquisitor-1", "inquisitor-2"]
PROMETHEUS = "monitoring/prometheus"
CLIENT = f"{chart.NAMESPACE}/client"
STRANGER = f"{chart.NAMESPACE}/stranger"
TARGET = chart.REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target")
# How much faster than in production time goes by for an alert: `for: 1m` becomes 5 s.
RATE = 12


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Node:
    """The cluster, with a name server, a client, a stranger and Prometheus in it."""
    node = Node(tmp_path_factory.mktemp("node"), sorted((TARGET / "images").glob("*.tar")))
    apply(*objects("neighbours.yaml"), settings_of_prometheus())
    return node


def objects(name: str) -> list[dict]:
    """What one of the files beside this one describes."""
    text = (chart.HERE / name).read_text()
    programs = Path(shutil.which("coredns") or "").parent
    image = members(rendered("defaults"))["containers"][0]["image"]
    return chart.load_all(text.replace("PROGRAMS", str(programs)).replace("IMAGE", image))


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


def shell(command: str, seconds: float = 600) -> str:
    """Run a command as somebody types it who follows the guide. Returns what it printed."""
    return run("bash", "-euo", "pipefail", "-c", f"cd {chart.REPOSITORY}; {command}", seconds=seconds)


def guide(words: str) -> str:
    """The one command of the guide that contains these words."""
    found = {command for command in commands("sh cluster") if words in command}
    assert len(found) == 1, f"{words}: {found}"
    return found.pop()


def within(pod: str, script: str, seconds: float = 60) -> str:
    """What a script prints that runs in a pod, `namespace/name` or a member."""
    namespace, name = pod.split("/") if "/" in pod else (chart.NAMESPACE, pod)
    return kubectl("exec", name, "-n", namespace, "--", "/bin/bash", "-c", script, seconds=seconds).strip()


def address(pod: str) -> str:
    """Where a pod is reached."""
    namespace, name = pod.split("/") if "/" in pod else (chart.NAMESPACE, pod)
    return kubectl("get", "pod", name, "-n", namespace, "-o", "jsonpath={.status.podIP}")


def status(member: str) -> dict:
    """What a member says of the cluster."""
    return json.loads(fetch(f"http://{address(member)}:8000/raft/status"))


def voters() -> list[str]:
    """Names of the members that vote, as the first one knows them."""
    return [member["name"] for member in status(MEMBERS[0])["members"] if member["voter"]]


def query(text: str) -> list[tuple[dict, float]]:
    """What Prometheus answers: series with their values."""
    url = f"http://{address(PROMETHEUS)}:9090/api/v1/query?query={urllib.parse.quote(text)}"
    return [(series["metric"], float(series["value"][1])) for series in json.loads(fetch(url))["data"]["result"]]


def firing(alert: str) -> int:
    """How many instances of an alert fire."""
    return len(query(f'ALERTS{{alertname="{alert}",alertstate="firing"}}'))


class Load:
    """The client submits inquiries while the block runs, from one acknowledged before to one after."""

    def __enter__(self) -> None:
        self._go()

    def _go(self) -> None:
        within(CLIENT, "rm -f /load/done; touch /load/go")
        self._one_more()

    def _one_more(self) -> None:
        before = acknowledged()
        until("an inquiry of the client", lambda: acknowledged() > before)

    def __exit__(self, *_: object) -> None:
        self._one_more()
        within(CLIENT, "rm /load/go")
        until("the end of the client's work", lambda: within(CLIENT, "ls /load/done"))


def acknowledged() -> int:
    """How many inquiries the client knows to be taken."""
    return int(within(CLIENT, "wc -l < /load/acknowledged"))


def nothing_is_lost(members: list[str]) -> int:
    """Each member has what was acknowledged, once, with a finding. Returns how much that is."""
    assert within(CLIENT, "cat /load/refused") == ""
    wanted = set(within(CLIENT, "cat /load/acknowledged").split())
    assert wanted
    for member in members:

        def concluded(member: str = member) -> list[dict] | None:
            server = f"http://{member}.inquisitor-headless:8000"
            inquiries = json.loads(within(CLIENT, f"inquisitor --server {server} inquiry list --all -o json"))
            return inquiries if all(it["status"] == "concluded" for it in inquiries) else None

        there = Counter(inquiry["manifest_id"] for inquiry in until("findings of everything", concluded))
        assert not wanted - set(there), f"{member} lacks some"
        assert all(count == 1 for name, count in there.items() if name.startswith("load-"))
    return len(wanted)


def connects(pod: str, host: str, port: int) -> bool:
    """Whether a pod gets through to a port."""
    return within(pod, f"timeout 2 bash -c '</dev/tcp/{host}/{port}' 2>/dev/null && echo yes || echo no") == "yes"


def test_the_quick_start(node: Node) -> None:
    for command in ("helm install", "rollout status", "helm test"):
        lines = [line for line in commands("sh cluster")[:3] if command in line]
        assert len(lines) == 1, "the guide begins with these three"
        printed = shell(lines[0])
    assert "Phase:          Succeeded" in printed, printed
    restarts = kubectl("get", "pods", "-n", chart.NAMESPACE, "-o", "jsonpath={.items[*].status.containerStatuses[0].restartCount}")
    assert set(restarts.split()) == {"0"}
    assert voters() == MEMBERS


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
    assert not {"API_KEY", "CLUSTER_SECRET"} & set(names), "no secret stays where other programs can read it"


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
        names = ("inquisitor-secrets", "inquisitor-cluster")
        return [kubectl("get", "secret", name, "-n", chart.NAMESPACE, "-o", "jsonpath={.data}") for name in names]

    before, pods = keys(), [address(member) for member in MEMBERS]
    # What the guide says under monitoring, and a setting that members read at their start.
    monitoring = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}
    given = {"networkPolicy": {"metricsFrom": [monitoring]}, "logging": {"level": "debug"}}
    with Load():
        chart.helm("upgrade", chart.RELEASE, chart.CHART, "-n", chart.NAMESPACE, given=given)
        shell(guide("rollout status"))
    assert keys() == before
    assert not set(pods) & {address(member) for member in MEMBERS}, "every member was replaced"
    assert nothing_is_lost(MEMBERS)
    assert "Succeeded" in shell(guide("helm test"))


def test_prometheus_finds_the_members() -> None:
    up = until("three members that answer", lambda: up if len(up := query('up{job="inquisitor"} == 1')) == 3 else None)
    assert sorted(labels["instance"] for labels, _ in up) == MEMBERS, "the dashboard shows members by the names of their pods"
    assert {labels["namespace"] for labels, _ in up} == {chart.NAMESPACE}
    until("one leader", lambda: [value for _, value in query("sum(inquisitor_raft_leader)")] == [1.0])
    rules = json.loads(fetch(f"http://{address(PROMETHEUS)}:9090/api/v1/rules"))["data"]["groups"]
    assert {rule["health"] for group in rules for rule in group["rules"]} == {"ok"}


@pytest.mark.long
def test_a_lost_majority_is_told_and_comes_back(node: Node) -> None:
    assert not firing("InquisitorNoLeader")
    node.cut = {address(member) for member in (MEMBERS[0], MEMBERS[2])}
    until("the alert", lambda: firing("InquisitorNoLeader"))
    until("an alert for each member that does not answer", lambda: firing("InquisitorMemberDown") == 2)
    until("a service that leads to nobody", lambda: not connects(CLIENT, "inquisitor", 80))
    with pytest.raises(Failed):
        shell(guide("helm test"))
    node.cut = set()
    until("no alert", lambda: not firing("InquisitorNoLeader"))
    shell(guide("rollout status"))
    assert "Succeeded" in shell(guide("helm test"))
    assert nothing_is_lost(MEMBERS)


@pytest.mark.long
def test_it_grows_to_five_members_and_shrinks_again() -> None:
    # Five members of the usual size have no room on this node.
    five = ("--reuse-values", "--set=replicaCount=5", "--set=resources.requests.cpu=100m")
    with Load():
        chart.helm("upgrade", chart.RELEASE, chart.CHART, "-n", chart.NAMESPACE, *five)
        shell(guide("rollout status"))
    members = [f"inquisitor-{number}" for number in range(5)]
    assert voters() == members
    assert nothing_is_lost(members)
    with Load():
        for words in ("--replicas=3", "raft remove", "--set replicaCount=3"):
            shell(guide(words))
        shell(guide("rollout status"))
    assert voters() == MEMBERS
    assert nothing_is_lost(MEMBERS)


@pytest.mark.long
def test_a_lost_cluster_is_restored(node: Node) -> None:
    with Load():
        pass
    before = nothing_is_lost(MEMBERS)
    within(CLIENT, "inquisitor backup create /load/monday.tar && inquisitor backup verify /load/monday.tar")
    scale(0)
    kubectl("wait", "--for=delete", "pod", "-n", chart.NAMESPACE, "-l", "app.kubernetes.io/component=member", "--timeout=120s")
    kubectl("delete", "pvc", "-n", chart.NAMESPACE, *(f"data-{member}" for member in MEMBERS))
    restore()
    scale(1)
    until("a member that leads alone", lambda: voters() == MEMBERS[:1])
    scale(3)
    shell(guide("rollout status"))
    assert voters() == MEMBERS
    assert nothing_is_lost(MEMBERS) == before


def scale(members: int) -> None:
    """Change the number of members and nothing else."""
    kubectl("scale", "statefulset/inquisitor", f"--replicas={members}", "-n", chart.NAMESPACE)


def restore() -> None:
    """What the guide has somebody do for a cluster that was lost: write a backup into the first member's claim."""
    apply(*objects("restore.yaml"))
    phase = ("get", "pod", "restore", "-n", chart.NAMESPACE, "-o", "jsonpath={.status.phase}")
    until("the restored data", lambda: kubectl(*phase) == "Succeeded")
