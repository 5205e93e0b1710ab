"""The chart beside the real kube-prometheus-stack, whose folder INQUISITOR_TEST_PROMETHEUS_STACK names."""

import os
import re
import shutil
from pathlib import Path

import chart
import jsonschema
import pytest
import yaml

STACK = Path(os.environ["INQUISITOR_TEST_PROMETHEUS_STACK"])
VALUES = {"metrics": {"prometheusStack": "stack", "measurements": {"enabled": True, "existingSecret": "reader"}}}


@pytest.fixture(scope="module")
def stack(tmp_path_factory: pytest.TempPathFactory) -> list[dict]:
    """The stack's objects with its default values, and with those of its dependencies that are in the same checkout."""
    folder = tmp_path_factory.mktemp("stack") / "chart"
    shutil.copytree(STACK, folder, ignore=shutil.ignore_patterns("charts", "Chart.lock", "grafana"))
    about = yaml.safe_load((folder / "Chart.yaml").read_text())
    (folder / "Chart.yaml").write_text(yaml.safe_dump(about | {"dependencies": []}))
    for name in ("kube-state-metrics", "prometheus-node-exporter"):
        shutil.copytree(STACK.parent / name, folder / "charts" / name)
    return [item for item in yaml.safe_load_all(chart.helm("template", "stack", folder)) if item]


def closed(schema):
    """The schema, but it refuses the unknown fields that the API server would drop in silence."""
    if not isinstance(schema, dict):
        return schema
    result = {key: closed(value) for key, value in schema.items()}
    return {"additionalProperties": False} | result if schema.get("type") == "object" and "properties" in schema else result


@pytest.mark.parametrize("kind, selector", [("ServiceMonitor", "serviceMonitor"), ("PrometheusRule", "rule")])
def test_the_operator_accepts_the_objects_and_the_stack_selects_them(stack: list[dict], kind: str, selector: str) -> None:
    text = (STACK / "charts" / "crds" / "crds" / f"crd-{kind.lower()}s.yaml").read_text()
    # PyYAML cannot read a bare `=`.
    (version,) = yaml.safe_load(re.sub(r"- =$", "- '='", text, flags=re.MULTILINE))["spec"]["versions"]
    validator = jsonschema.Draft7Validator(closed(version["schema"]["openAPIV3Schema"]["properties"]["spec"]))
    (prometheus,) = chart.of_kind(stack, "Prometheus")
    assert prometheus["spec"][f"{selector}NamespaceSelector"] == {}
    objects = chart.of_kind(chart.render(VALUES), kind)
    assert objects
    for item in objects:
        validator.validate(item["spec"])
        assert prometheus["spec"][f"{selector}Selector"]["matchLabels"].items() <= item["metadata"]["labels"].items()


def test_the_stack_keeps_the_metrics_of_the_memory_alert(stack: list[dict]) -> None:
    for monitor in chart.of_kind(stack, "ServiceMonitor"):
        for endpoint in monitor["spec"]["endpoints"]:
            for rule in endpoint.get("metricRelabelings", []):
                if rule.get("action") == "drop" and rule["sourceLabels"] == ["__name__"]:
                    assert not re.fullmatch(rule["regex"], "container_memory_working_set_bytes")
                    assert not re.fullmatch(rule["regex"], "kube_pod_container_resource_limits")
