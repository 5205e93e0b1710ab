"""What the chart's Secrets become in an upgrade, given what the cluster has."""

import base64
import re
import shutil

import chart
import pytest
from conftest import rendered

OLD, NEW, NEWER = "o" * 32, "n" * 32, "x" * 32
NOTHING = {
    "Secret": {"": {"items": []}} | {f"inquisitor-{name}": {} for name in ("secrets", "cluster", "worker", "ledger", "saved-secrets")},
    "StatefulSet": {"inquisitor": {}},
    "Deployment": {"inquisitor-api": {}},
}


@pytest.fixture(scope="module")
def upgrade(tmp_path_factory):
    """Renders a copy of the chart whose `lookup` reads a dictionary: kind, then name."""
    copy = shutil.copytree(chart.CHART, tmp_path_factory.mktemp("lookup") / "inquisitor")
    for path in (copy / "templates").rglob("*.*"):
        call = r'lookup "[^"]+" "(\w+)" (\S*)\.Release\.Namespace'
        path.write_text(re.sub(call, r"index \2.Values.global.cluster.\1", path.read_text()))

    def render(cluster, secret="", **more):
        given = {"raft": {"clusterSecret": secret}, "api": {"enabled": True, "workerSecret": secret.upper()}}
        return chart.render(given | more | {"global": {"cluster": cluster}}, of=copy)

    return render


@pytest.fixture(scope="module")
def first(upgrade):
    return upgrade(NOTHING, OLD)


@pytest.fixture(scope="module")
def rotated(upgrade, first):
    return upgrade(applied(first), NEW)


def applied(objects, behind=""):
    """The cluster with these objects. One pod of the kind `behind` has not been replaced yet."""
    cluster = {kind: dict(named) for kind, named in NOTHING.items()}
    for item in objects:
        if item["kind"] in cluster:
            status = {"observedGeneration": 2, "replicas": 3, "updatedReplicas": 2 if item["kind"] == behind else 3}
            cluster[item["kind"]][item["metadata"]["name"]] = item | {
                "metadata": item["metadata"] | {"generation": 2},
                "status": status,
            }
    return cluster


def entries(objects):
    return {key: base64.b64decode(value).decode() for it in chart.of_kind(objects, "Secret") for key, value in it["data"].items()}


def pods(objects):
    return [item["spec"]["template"] for item in objects if item["kind"] in ("StatefulSet", "Deployment")]


def test_generated_secrets_are_immutable_only_without_a_cluster(first):
    assert [secret.get("immutable") for secret in chart.of_kind(rendered("defaults"), "Secret")] == [True] * 4
    for secret in chart.of_kind(first, "Secret") + chart.of_kind(rendered("five"), "Secret"):
        assert "immutable" not in secret


def test_a_new_secret_keeps_the_old_one_and_restarts_the_pods(first, rotated):
    assert entries(rotated) == {
        "api-key": entries(first)["api-key"],
        "ledger-key": entries(first)["ledger-key"],
        "secrets-key": entries(first)["secrets-key"],
        "cluster-secret": NEW,
        "previous-cluster-secret": OLD,
        "worker-secret": NEW.upper(),
        "previous-worker-secret": OLD.upper(),
    }
    assert all(before != after for before, after in zip(pods(first), pods(rotated), strict=True))


def test_the_old_secret_stays_until_every_pod_has_the_new_one(upgrade, rotated):
    again = upgrade(applied(rotated, behind="StatefulSet"), NEW)
    assert entries(again) == entries(rotated) and pods(again) == pods(rotated)
    assert set(entries(upgrade(applied(rotated, behind="Deployment"), NEW))) == set(entries(rotated)) - {"previous-cluster-secret"}


def test_an_upgrade_that_changed_only_the_secrets_can_be_repeated(upgrade, first, rotated):
    assert entries(upgrade(applied(first) | {"Secret": applied(rotated)["Secret"]}, NEW)) == entries(rotated)


def test_the_next_upgrade_revokes_the_old_secret(upgrade, rotated):
    later = upgrade(applied(rotated), NEW)
    assert set(entries(later)) == {"api-key", "cluster-secret", "worker-secret", "ledger-key", "secrets-key"}
    assert all(before != after for before, after in zip(pods(rotated), pods(later), strict=True)), "pods read it at their start"


def test_an_unfinished_rotation_can_be_undone_but_not_overtaken(upgrade, rotated):
    unfinished = applied(rotated, behind="StatefulSet")
    assert entries(upgrade(unfinished, OLD))["previous-cluster-secret"] == NEW
    with pytest.raises(chart.Refused, match="Finish that rollout first"):
        upgrade(unfinished, NEWER)


def test_former_secrets_can_be_given():
    given = {"secrets": {"previousApiKey": NEWER}, "raft": {"clusterSecret": NEW, "previousClusterSecret": OLD}}
    there = entries(chart.render(given))
    assert (there["previous-api-key"], there["previous-cluster-secret"]) == (NEWER, OLD)


def test_the_keys_of_the_data_outlive_the_release_and_the_next_one_uses_them(upgrade, first):
    kept = [item for item in first if item["metadata"].get("annotations", {}).get("helm.sh/resource-policy") == "keep"]
    assert set(entries(kept)) == {"ledger-key", "secrets-key"}
    assert entries(upgrade(applied(kept), OLD)).items() >= entries(kept).items()
    assert len(base64.b64decode(entries(kept)["secrets-key"])) == 32


def test_a_generated_key_for_saved_secrets_never_hides_the_operators(upgrade, first):
    env_from = [{"secretRef": {"name": "mine"}}]
    assert "secrets-key" not in entries(upgrade(NOTHING, envFrom=env_from))
    assert entries(upgrade(applied(first), OLD, envFrom=env_from))["secrets-key"] == entries(first)["secrets-key"]
    objects = upgrade(NOTHING, env=[{"name": "SECRETS_KEY_FILE", "value": "/mine"}])
    assert "SECRETS_KEY" not in [entry["name"] for pod in pods(objects) for entry in pod["spec"]["containers"][0]["env"]]


def ledger_source(objects):
    (container,) = chart.named(objects, "StatefulSet", "inquisitor")["spec"]["template"]["spec"]["containers"]
    return next(entry["valueFrom"]["secretKeyRef"] for entry in container["env"] if entry["name"] == "LEDGER_KEY")


@pytest.mark.parametrize("raft", [{"existingSecret": "mine"}, {"tls": {"existingSecret": "mine"}}, {"clusterSecret": OLD}])
def test_a_release_with_its_own_secrets_gains_a_ledger_key_only_if_the_chart_can_keep_it(upgrade, raft):
    own = {"secrets": {"existingSecret": "mine"}, "raft": raft}
    gained = upgrade(NOTHING, **own)
    assert entries(upgrade(applied(gained), **own))["ledger-key"] == entries(gained)["ledger-key"]
    without_cluster = chart.render(own)
    assert "ledger-key" not in entries(without_cluster)
    assert ledger_source(without_cluster) == {"name": "inquisitor-ledger", "key": "ledger-key", "optional": True}


def test_a_given_ledger_key_restarts_only_the_members(upgrade, first):
    both = f"{'A' * 43}=, {entries(first)['ledger-key']}"
    later = upgrade(applied(first), OLD, ledger={"key": both})
    assert entries(later) == entries(first) | {"ledger-key": both}
    changed = [after for before, after in zip(pods(first), pods(later), strict=True) if before != after]
    assert changed == [chart.named(later, "StatefulSet", "inquisitor")["spec"]["template"]]


def test_a_named_ledger_secret_is_required(upgrade):
    objects = upgrade(NOTHING, ledger={"existingSecret": "mine"})
    assert "ledger-key" not in entries(objects)
    assert ledger_source(objects) == {"name": "mine", "key": "ledger-key"}
