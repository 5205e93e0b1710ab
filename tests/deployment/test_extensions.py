"""The chart within other people's setups: as a subchart, with additions, and with the values of an older release."""

import base64
import shutil
import subprocess
import sys

import chart
import pytest
import yaml
from conftest import rendered
from test_objects import members, workloads

# What values.yaml has gained since the first release of the chart.
RESTORE = {"enabled": True, "purpose": "resume"}
NEWER = ["envFrom", "probes", "sidecars", "initContainers", "shrinkHook", "api", "backup", "restore", "jobs", "httpRoute"]
NEWER += ["commonLabels", "extraObjects", "enabled", "global", "manifests.data", "manifests.binaryData"]
NEWER += ["secrets.previousApiKey", "raft.previousClusterSecret", "ledger", "plugins.references", "plugins.pullSecret"]
NEWER += ["oidc", "savedSecrets", "controller", "certificateAuthorities"]


def test_the_readme_has_every_value():
    subprocess.run([sys.executable, chart.CHART.parent / "values_table.py", "--check"], check=True, timeout=60)


def test_as_a_subchart(tmp_path):
    shutil.copytree(chart.CHART, tmp_path / "charts/inquisitor")
    dependency = {"name": "inquisitor", "version": "*", "condition": "inquisitor.enabled"}
    parent = {"apiVersion": "v2", "name": "lab", "version": "1.0.0", "dependencies": [dependency]}
    (tmp_path / "Chart.yaml").write_text(yaml.safe_dump(parent))
    shared = {"imageRegistry": "mirror.example.org:5000", "imagePullSecrets": ["a", {"name": "b"}], "ofAnotherChart": 1}
    own = {"enabled": True, "api": {"enabled": True}, "backup": {"enabled": True}, "imagePullSecrets": [{"name": "a"}]}
    pods = workloads(chart.render({"global": shared, "inquisitor": own}, of=tmp_path))
    assert len(pods) == 5
    for _, spec in pods:
        assert spec["containers"][0]["image"].startswith("mirror.example.org:5000/wadelabs/inquisitor:")
        assert spec["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}]
    assert chart.render({"inquisitor": {"enabled": False}}, of=tmp_path) == []


@pytest.mark.parametrize("given", [{}, {"api": {"enabled": True}, "backup": {"enabled": True}, "restore": RESTORE}])
def test_reuse_values_from_the_first_release(given, tmp_path):
    """`--reuse-values` takes the defaults from the installed chart."""
    defaults = yaml.safe_load((chart.CHART / "values.yaml").read_text())
    for path in NEWER:
        section, _, name = path.rpartition(".")
        del (defaults[section] if section else defaults)[name]
    copy = shutil.copytree(chart.CHART, tmp_path / "inquisitor")
    (copy / "values.yaml").write_text(yaml.safe_dump(defaults))

    def lasting(objects):
        return [item for item in objects if item["kind"] != "Secret"]

    assert lasting(chart.render(given, of=copy)) == lasting(chart.render(given) if given else rendered("defaults"))


def test_members_and_workers_get_the_certificate_authorities_of_a_company() -> None:
    objects = chart.render(
        {"api": {"enabled": True}, "certificateAuthorities": {"existingConfigMap": "company", "key": "all.pem"}}
    )
    for kind, name in [("StatefulSet", "inquisitor"), ("Deployment", "inquisitor-api")]:
        pod = chart.named(objects, kind, name)["spec"]["template"]["spec"]
        container = pod["containers"][0]
        settings = chart.named(objects, "ConfigMap", container["envFrom"][0]["configMapRef"]["name"])["data"]
        folder, _, file = settings["SSL_CERT_FILE"].rpartition("/")
        [mount] = [one["name"] for one in container["volumeMounts"] if one["mountPath"] == folder]
        assert {"name": mount, "configMap": {"name": "company", "items": [{"key": "all.pem", "path": file}]}} in pod["volumes"]


def test_a_release_without_rights_to_the_cluster_gets_a_role_in_each_namespace() -> None:
    def roles(**given: bool) -> set[tuple[str, str | None]]:
        objects = chart.render({"controller": {"enabled": True, "namespaces": {"north": "lab", "south": "lab"}} | given})
        return {(one["kind"], one["metadata"].get("namespace")) for one in objects if "Role" in one["kind"]}

    in_each = {(kind, namespace) for kind in ("Role", "RoleBinding") for namespace in ("north", "south")}
    assert roles(existingDefinitions=True) == roles(clusterRoles=False) == in_each
    assert roles(existingDefinitions=True, clusterRoles=True) == {("ClusterRole", None), ("ClusterRoleBinding", None)}


def test_common_labels_are_everywhere_but_in_what_cannot_change():
    objects = rendered("workers")
    for metadata in [item["metadata"] for item in objects] + [metadata for metadata, _ in workloads(objects)]:
        assert metadata["labels"]["team"] in ("lab", "monitoring")
    after, before = (chart.named(it, "StatefulSet", "inquisitor")["spec"] for it in (objects, rendered("defaults")))
    for field in ("selector", "volumeClaimTemplates"):
        assert after[field] == before[field]


def test_data_files_lie_beside_the_manifests_byte_for_byte():
    objects = rendered("workers")
    (volume,) = [volume for volume in members(objects)["volumes"] if volume["name"] == "manifests"]
    manifests, files = (source["configMap"] for source in volume["projected"]["sources"])
    assert manifests == {"name": "inquisitor-manifests"}, "a new manifest must not restart the pods"
    stored = chart.named(objects, "ConfigMap", files["name"])["binaryData"]
    assert {item["path"]: base64.b64decode(stored[item["key"]]) for item in files["items"]} == {
        "data/room.csv": b"time,value\r\n",
        "room.parquet": b"PAR1\x00\xff",
    }


def test_the_route_leads_to_the_service():
    assert chart.named(rendered("workers"), "HTTPRoute", "inquisitor")["spec"] == {
        "parentRefs": [{"name": "public"}],
        "hostnames": ["example.org"],
        "rules": [{"backendRefs": [{"name": "inquisitor", "port": 80}], "timeouts": {"request": "0s"}}],
    }


def test_additions_reach_their_pods_and_objects():
    def additions(name):
        return {
            "sidecars": [{"name": f"{name}-sidecar", "image": "a"}],
            "initContainers": [{"name": f"{name}-init", "image": "a"}],
            "envFrom": [{"secretRef": {"name": name}}],
            "probes": {"liveness": {"periodSeconds": len(name)}, "readiness": {"tcpSocket": {"port": "http"}}},
        }

    metric = {"type": "Pods", "pods": {"metric": {"name": "steps"}, "target": {"type": "AverageValue", "averageValue": "50"}}}
    scaling = {"targetCPUUtilizationPercentage": 0, "extraMetrics": [metric], "behavior": {"scaleDown": {"selectPolicy": "Min"}}}
    extra = [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{{ .Release.Name }}-one"}},
        "kind: ConfigMap\nmetadata: {name: two}\n---\nkind: ConfigMap\nmetadata: {name: three}\n",
    ]
    api = additions("api") | {"enabled": True, "autoscaling": scaling}
    objects = chart.render(additions("member") | {"api": api, "extraObjects": extra, "commonLabels": {"team": "lab"}})
    specs = {metadata["labels"]["app.kubernetes.io/component"]: spec for metadata, spec in workloads(objects)}
    for name in ("member", "api"):
        host, sidecar = specs[name]["containers"]
        assert ([sidecar], specs[name]["initContainers"]) == (additions(name)["sidecars"], additions(name)["initContainers"])
        assert host["envFrom"][1:] == additions(name)["envFrom"]
        assert host["livenessProbe"]["periodSeconds"] == len(name) and host["livenessProbe"]["httpGet"]["path"] == "/health"
        assert "tcpSocket" in host["readinessProbe"] and "httpGet" not in host["readinessProbe"]
    autoscaler = chart.named(objects, "HorizontalPodAutoscaler", "inquisitor-hpa")["spec"]
    assert (autoscaler["metrics"], autoscaler["behavior"]) == ([metric], scaling["behavior"])
    for name in ("inquisitor-one", "two", "three"):
        assert chart.named(objects, "ConfigMap", name)["metadata"]["labels"]["team"] == "lab"


def test_contradictions_are_refused_with_the_remedy():
    message = chart.refusal(
        {
            "enabled": False,
            "commonLabels": {"app": "mine"},
            "api": {
                "enabled": True,
                "replicaCount": 3,
                "autoscaling": {"minReplicas": 11, "targetCPUUtilizationPercentage": 0},
                "existingSecret": "mine",
                "workerSecret": "s" * 32,
                "env": [{"name": "CLUSTER_SECRET", "value": "x"}, {"name": "MANIFEST_DIR", "value": "/x"}],
                "envFrom": [{"secretRef": {"name": "inquisitor-cluster"}}],
            },
            "raft": {"clusterSecret": "s" * 32},
            "secrets": {"existingSecret": "all", "allow": {"A": "cluster-secret", "B": "previous-api-key"}},
            "extraVolumes": [{"name": "keys", "secret": {"secretName": "all"}}],
            "manifests": {"data": {"rows.json": "", "a": ""}, "binaryData": {"a": ""}, "existingClaim": "mine"},
            "substrate": {"existingClaim": "mine"},
            "httpRoute": {"enabled": True},
            "restore": {"enabled": True},
            "persistence": {"enabled": False},
        }
    )
    for words in (
        "a `condition`",
        "commonLabels: the chart sets app",
        "api.replicaCount is given",
        "minReplicas is greater",
        "has no metric",
        "api.existingSecret is given",
        "api.workerSecret must differ",
        "CLUSTER_SECRET is for members only",
        "set MANIFEST_DIR in env",
        "api.envFrom: the Secret inquisitor-cluster",
        "secrets.allow names cluster-secret",
        "previous-api-key",
        "workers mount keys too",
        "as in data/rows.json",
        "name the same file",
        "put the files on the claim",
        "from substrate",
        "httpRoute.parentRefs",
        "restore.enabled needs persistence.enabled",
        "restore.enabled needs restore.purpose",
        "restore.existingClaim",
    ):
        assert words in message, message


def test_members_pull_plugins_with_the_logins_of_a_secret():
    objects = rendered("everything-on")
    [container, *_], volumes = members(objects)["containers"], members(objects)["volumes"]
    assert container["args"] == ["--plugin=oci://registry.example.org/meter:1"]
    [folder] = {item["data"].get("DOCKER_CONFIG") for item in chart.of_kind(objects, "ConfigMap")} - {None}
    [name] = [mount["name"] for mount in container["volumeMounts"] if mount["mountPath"] == folder]
    [secret] = [volume["secret"] for volume in volumes if volume["name"] == name]
    assert (secret["secretName"], secret["items"]) == ("logins", [{"key": ".dockerconfigjson", "path": "config.json"}])
