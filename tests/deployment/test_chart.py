"""The chart: Helm's lint, what values do, what is refused and why, and what an upgrade keeps."""

import base64
import json
import os
import subprocess
import tarfile
from pathlib import Path

import pytest
import yaml

import chart
from conftest import MATRIX, rendered


@pytest.mark.parametrize("name", MATRIX)
def test_lint_finds_nothing(name: str) -> None:
    printed = chart.helm("lint", "--strict", chart.CHART, "--namespace", chart.NAMESPACE, given=chart.values(name))
    assert "[" not in printed and "1 chart(s) linted, 0 chart(s) failed" in printed


def test_it_packages_and_the_package_renders_the_same(tmp_path: Path) -> None:
    chart.helm("package", chart.CHART, "--destination", tmp_path)
    (archive,) = tmp_path.iterdir()
    assert chart.render(chart.values("ha"), of=archive) == rendered("ha")
    # Nothing that is no part of a chart.
    with tarfile.open(archive) as packed:
        files = {name.removeprefix("inquisitor/") for name in packed.getnames()}
    assert {name for name in files if not name.startswith("templates/")} == {
        ".helmignore",
        "Chart.yaml",
        "README.md",
        "values.schema.json",
        "values.yaml",
        "files/alerts.yaml",
        "files/dashboard.json",
        "files/icon.svg",
        "files/measurements.json",
        "files/test-inquiry.yaml",
        *(f"files/scripts/{name}.sh" for name in ("await-restore", "backup", "connect", "restore", "shrink")),
    }


def test_every_value_is_in_the_schema_and_has_a_default() -> None:
    schema = json.loads((chart.CHART / "values.schema.json").read_text())
    defaults = yaml.safe_load((chart.CHART / "values.yaml").read_text())

    def compare(properties: dict, given: dict, path: str) -> None:
        assert set(properties) == set(given), path
        for name, value in given.items():
            node = schema["$defs"].get(properties[name].get("$ref", "").rpartition("/")[2], properties[name])
            below = node.get("properties")
            if below and value and isinstance(value, dict) and "requests" not in below:
                assert name == "global" or node["additionalProperties"] is False, f"{path}.{name}"
                compare(below, value, f"{path}.{name}")

    compare(schema["properties"], defaults, "")


def test_the_values_of_the_guide_have_their_effect() -> None:
    objects = rendered("guide")
    member = chart.named(objects, "StatefulSet", "inquisitor")
    container = member["spec"]["template"]["spec"]["containers"][0]
    assert member["spec"]["replicas"] == 3
    assert container["image"] == "ghcr.io/wadelabs/apparatus-system-harness:v0.1.0"
    assert container["imagePullPolicy"] == "IfNotPresent"
    assert container["resources"]["limits"] == {"cpu": "1000m", "memory": "2Gi"}
    assert container["resources"]["requests"] == {"cpu": "500m", "memory": "1Gi"}
    for claim in member["spec"]["volumeClaimTemplates"]:
        assert claim["spec"]["storageClassName"] == "standard"
        assert claim["spec"]["resources"]["requests"]["storage"] == "10Gi"
    assert {"name": "LOG_LEVEL", "value": "INFO"} in container["env"]
    assert "LOG_LEVEL" not in chart.named(objects, "ConfigMap", "inquisitor-config")["data"]


def test_each_piece_can_be_left_out() -> None:
    kinds = {item["kind"] for item in rendered("everything-off") if not chart.is_hook(item)}
    assert kinds == {"ConfigMap", "Secret", "Service", "StatefulSet"}
    member = chart.named(rendered("everything-off"), "StatefulSet", "inquisitor")["spec"]
    assert "volumeClaimTemplates" not in member
    assert not {"runAsUser", "runAsGroup", "fsGroup"} & set(member["template"]["spec"]["securityContext"])


def test_everything_is_there_when_it_is_asked_for() -> None:
    kinds = {item["kind"] for item in rendered("everything-on")}
    assert kinds == {
        "ClusterRole",
        "ClusterRoleBinding",
        "ConfigMap",
        "CustomResourceDefinition",
        "Deployment",
        "Ingress",
        "Job",
        "NetworkPolicy",
        "Pod",
        "PodDisruptionBudget",
        "PrometheusRule",
        "Service",
        "ServiceAccount",
        "ServiceMonitor",
        "StatefulSet",
    }, "with Secrets of one's own the chart makes none"
    manifests = chart.named(rendered("everything-on"), "ConfigMap", "iq-manifests")["data"]
    assert yaml.safe_load(manifests["hello.yaml"]) == {"manifest": {"id": "hello"}}
    assert yaml.safe_load(manifests["other.json"]) == {"manifest": {"id": "other"}}


def test_folders_that_env_moves_take_their_mounts_with_them() -> None:
    spec = chart.named(rendered("everything-on"), "StatefulSet", "iq")["spec"]["template"]["spec"]
    mounts = {mount["name"]: mount["mountPath"] for mount in spec["containers"][0]["volumeMounts"]}
    assert mounts["data"] == "/data" and mounts["artifacts"] == "/app/artifacts"


REFUSED = [
    ({"replicaCount": 2}, ["replicaCount is 2", "majority", "write 1 or 3"]),
    ({"replicaCount": 4}, ["replicaCount is 4", "tolerate no more failures than 3", "write 3 or 5"]),
    ({"replicaCount": 0}, ["replicaCount"]),
    ({"replicaCount": 9}, ["replicaCount"]),
    ({"replicaCount": "3"}, ["replicaCount"]),
    ({"replicas": 3}, ["replicas"]),
    ({"persistence": {"storageclass": "fast"}}, ["persistence", "storageclass"]),
    ({"image": {"tagg": "v1"}}, ["image", "tagg"]),
    ({"image": {"digest": "latest"}}, ["digest"]),
    ({"resources": {"limits": {"memory": "2 Gb"}}}, ["memory"]),
    ({"resources": None}, ["resources"]),
    ({"logging": {"format": "xml"}}, ["format"]),
    ({"env": [{"name": "LOG_LEVEL", "value": 5}]}, ["env"]),
    ({"env": [{"name": "LOG LEVEL", "value": "x"}]}, ["env"]),
    ({"env": [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}]}, ["env names A twice"]),
    ({"env": [{"name": "HTTP_LISTEN", "value": "0.0.0.0:9000"}]}, ["HTTP_LISTEN must end in :8000", "service.port"]),
    ({"env": [{"name": "RAFT_LISTEN", "value": "0.0.0.0:1"}]}, ["RAFT_LISTEN must end in :4321"]),
    ({"env": [{"name": "DATA_DIR", "value": "data"}]}, ["DATA_DIR", "absolute"]),
    ({"env": [{"name": "DATA_DIR", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]}, ["DATA_DIR"]),
    ({"env": [{"name": "SHUTDOWN_TIMEOUT", "value": "1h"}]}, ["shutdown.timeoutSeconds"]),
    ({"env": [{"name": "HTTP_TLS_CERT", "value": "/x"}]}, ["http.tls.existingSecret"]),
    ({"podDisruptionBudget": {"maxUnavailable": 2}}, ["maxUnavailable is 2", "at most 1 away"]),
    ({"plugins": {"image": "a", "existingClaim": "b"}}, ["plugins.image and plugins.existingClaim", "one of them"]),
    ({"manifests": {"files": {"a.yaml": ""}, "existingClaim": "b"}}, ["manifests.files and manifests.existingClaim"]),
    ({"manifests": {"files": {"a.txt": ""}}}, ["a.txt"]),
    ({"secrets": {"allow": {"PASSWORD": "password"}}}, ["secrets.allow", "password", "does not hold"]),
    ({"secrets": {"existingSecret": "s", "allow": {"KEY": "api-key"}}}, ["api-key", "administrator"]),
    ({"secrets": {"existingSecret": "s", "apiKey": "0123456789abcdef"}}, ["go nowhere"]),
    ({"secrets": {"apiKey": "short"}}, ["apiKey"]),
    ({"ledger": {"key": "0123456789abcdef" * 4}}, ["ledger", "key"]),
    ({"ledger": {"existingSecret": "s", "key": "A" * 43 + "="}}, ["ledger.key would go nowhere"]),
    ({"ledger": {"existingSecret": "s"}, "secrets": {"existingSecret": "s", "allow": {"K": "ledger-key"}}}, ["names ledger-key"]),
    ({"api": {"enabled": True, "env": [{"name": "LEDGER_KEY", "value": "x"}]}}, ["LEDGER_KEY is for members only"]),
    ({"api": {"enabled": True, "envFrom": [{"secretRef": {"name": "inquisitor-ledger"}}]}}, ["members' keys"]),
    ({"oidc": {"issuer": "https://login.example.org", "clientId": "a", "roles": ["it=admin"]}}, ["externalUrl"]),
    ({"oidc": {"roles": ["it=root"]}}, ["roles"]),
    ({"api": {"enabled": True, "env": [{"name": "SECRETS_KEY", "value": "x"}]}}, ["SECRETS_KEY is for members only"]),
    ({"raft": {"clusterSecret": "short"}}, ["clusterSecret"]),
    ({"raft": {"existingSecret": "s", "tls": {"existingSecret": "t"}}}, ["one way"]),
    ({"ingress": {"enabled": True}}, ["ingress.hosts"]),
]


@pytest.mark.parametrize("given, words", REFUSED, ids=[json.dumps(given) for given, _ in REFUSED])
def test_a_mistake_is_refused_by_name(given: dict, words: list[str]) -> None:
    message = chart.refusal(given)
    for word in words:
        assert word in message, message


def test_all_mistakes_are_told_at_once() -> None:
    message = chart.refusal({"replicaCount": 2, "ingress": {"enabled": True}})
    assert "replicaCount is 2" in message and "ingress.hosts" in message


def test_a_refusal_never_repeats_a_secret() -> None:
    message = chart.refusal({"secrets": {"existingSecret": "s", "apiKey": "do-not-print-this-key"}})
    assert "do-not-print" not in message


def test_notes_name_objects_that_exist() -> None:
    text = chart.notes()
    for command in (
        "kubectl rollout status statefulset/inquisitor -n inquisitor-system",
        "helm test inquisitor -n inquisitor-system",
        "kubectl port-forward svc/inquisitor 8000:80 -n inquisitor-system",
    ):
        assert command in text
    chart.named(rendered("defaults"), "Secret", "inquisitor-secrets")
    assert "WARNING" not in text
    assert "persistence is disabled" in chart.notes({"persistence": {"enabled": False}})
    assert "plain HTTP" in chart.notes({"service": {"type": "LoadBalancer"}})


def test_the_inquiry_of_helm_test_is_verified(tmp_path: Path) -> None:
    """By the host itself, where it is built: the command's exit code is 0 for that verdict alone."""
    target = chart.REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target")
    binary, plugins = target / "debug" / "inquisitor", target / "plugins"
    if not binary.is_file() or not plugins.is_dir():
        pytest.skip(f"{binary} or {plugins} is not built")
    inquiry = chart.CHART / "files" / "test-inquiry.yaml"
    # The cache of the other tests has the plugins compiled.
    folders = ["--plugin-dir", plugins, "--cache-dir", target / "test-home" / "cache" / "inquisitor"]
    done = subprocess.run([binary, "run", inquiry, "--output", "json", *folders], capture_output=True, text=True, cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr


def test_what_kubernetes_never_changes_does_not_change_with_the_chart(tmp_path: Path) -> None:
    """An upgrade that would change these fields of a StatefulSet is refused by the API server."""
    versions = ("--version", "7.7.7", "--app-version", "7.7.7")
    chart.helm("package", chart.CHART, "--destination", tmp_path, *versions)
    (archive,) = tmp_path.iterdir()
    after = chart.named(chart.render(of=archive), "StatefulSet", "inquisitor")["spec"]
    before = chart.named(rendered("defaults"), "StatefulSet", "inquisitor")["spec"]
    assert after["template"]["spec"]["containers"][0]["image"].endswith(":v7.7.7"), "the newer chart was rendered"
    for field in ("selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"):
        assert after[field] == before[field]


def test_a_change_of_settings_restarts_members_and_nothing_else_does() -> None:
    def stamps(given: dict) -> dict:
        member = chart.named(chart.render(given), "StatefulSet", "inquisitor")
        return member["spec"]["template"]["metadata"]["annotations"]

    first = stamps({})
    assert stamps({}) == first, "secrets that are drawn anew in each rendering must not restart anything"
    assert stamps({"service": {"port": 8080}}) == first
    assert stamps({"logging": {"level": "debug"}})["checksum/settings"] != first["checksum/settings"]
    assert stamps({"secrets": {"apiKey": "another-key-of-mine"}})["checksum/keys"] != first["checksum/keys"]


def test_an_installation_draws_keys_of_its_own() -> None:
    def drawn() -> dict[str, str]:
        secrets = chart.of_kind(chart.render(), "Secret")
        return {key: base64.b64decode(value).decode() for secret in secrets for key, value in secret["data"].items()}

    first, second = drawn(), drawn()
    assert {key: len(value) for key, value in first.items()} == {"api-key": 48, "cluster-secret": 64, "ledger-key": 44, "secrets-key": 44}
    assert len(base64.b64decode(first["ledger-key"], validate=True)) == 32
    assert not set(first.values()) & set(second.values())
