"""The deployment pages of the manual: their commands run or name what exists, their values are valid, their links lead somewhere."""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
import yaml

import chart
from conftest import rendered
from test_objects import FOREIGN, validate

DOCS = chart.REPOSITORY / "docs"
CHART_PAGE = DOCS / "reference/helm-chart.md"
OPERATE = ("cluster", "backup", "upgrade", "monitoring", "alerts", "security", "troubleshooting", "docker")
# The tutorial is first, because cluster/test_install.py begins with the first three commands.
PAGES = [DOCS / "tutorials/kubernetes.md", CHART_PAGE, *(DOCS / f"operate/{name}.md" for name in OPERATE)]
PAGES += [DOCS / "design/consensus.md", DOCS / "design/storage.md", chart.DEPLOYMENTS / "README.md"]
TEXT = "\n".join(page.read_text() for page in PAGES)
BLOCK = re.compile(r"^```([^\n]*)\n(.*?)^```$", re.M | re.S)
KINDS = {"sh runs", "sh cluster", "sh host", "sh docker", "yaml values", "yaml foreign", "text"}


def blocks(kind: str, pages: str = TEXT) -> list[str]:
    """The text of every code block of a kind."""
    return [text for word, text in BLOCK.findall(pages) if word == kind]


def commands(kind: str) -> list[str]:
    """Every line of the blocks of a kind."""
    return [line for text in blocks(kind) for line in text.splitlines() if line.strip()]


def objects() -> list[dict]:
    """What the guide's commands work on: the default release."""
    return rendered("defaults")


def test_every_block_says_how_it_is_checked() -> None:
    assert {word for word, _ in BLOCK.findall(TEXT)} == KINDS


@pytest.mark.parametrize("command", commands("sh runs"))
def test_a_command_that_needs_no_cluster_runs(command: str, tmp_path: Path) -> None:
    (tmp_path / "deployments").symlink_to(chart.DEPLOYMENTS)
    (tmp_path / "values.yaml").write_text(blocks("yaml values", CHART_PAGE.read_text())[0])
    done = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", command],
        cwd=tmp_path,
        env={"PATH": os.environ["PATH"], "HOME": str(tmp_path)},
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.strip()


@pytest.mark.parametrize("command", commands("sh cluster") + commands("sh host") + commands("sh docker"))
def test_a_command_that_needs_more_names_what_exists(command: str) -> None:
    words = shlex.split(command)
    pods = {f"inquisitor-{number}" for number in range(3)}
    for kind, name in re.findall(r"\b(statefulset|svc|pod|secret|configmap)[/ ]([a-z][a-z0-9-]*)", command):
        if kind == "pod":
            assert name in pods
        elif (kind, name) != ("secret", "generic"):
            chart.named(objects(), {"statefulset": "StatefulSet", "svc": "Service", "secret": "Secret"}[kind], name)
    for secret, key in re.findall(r"create secret generic (\S+).*--from-literal=([a-z-]+)=", command):
        assert key in chart.named(objects(), "Secret", secret)["data"]
    for service, port in re.findall(r"port-forward svc/(\S+) \d+:(\d+)", command):
        ports = chart.named(objects(), "Service", service)["spec"]["ports"]
        assert int(port) in [item["port"] for item in ports]
    for container in re.findall(r"set image statefulset/inquisitor (\w+)=", command):
        spec = chart.named(objects(), "StatefulSet", "inquisitor")["spec"]["template"]["spec"]
        assert container == spec["containers"][0]["name"]
    if words[0] == "kubectl" and words[1] not in ("apply", "create") or "helm" in words[:1] and words[1] != "package":
        assert chart.NAMESPACE in words, "a command without its namespace acts on another"
    for selector in re.findall(r" -l (\S+)", command):
        spec = chart.named(objects(), "StatefulSet", "inquisitor")["spec"]["template"]["metadata"]["labels"]
        assert dict(pair.split("=") for pair in selector.split(",")).items() <= spec.items()
    for entry in re.findall(r"jsonpath='\{\.data\.([a-z-]+)\}'", command):
        assert entry in chart.named(objects(), "Secret", "inquisitor-secrets")["data"]
    for word in words:
        if word.startswith(("deployments/", "examples/")):
            assert (chart.REPOSITORY / word).exists(), word
    services = yaml.safe_load((chart.DEPLOYMENTS / "docker" / "compose.yaml").read_text())["services"]
    for service in re.findall(r"\bcompose\b.* stop (\S+)", command):
        assert service in services
    # A shell takes it.
    checked = subprocess.run(["bash", "-n", "-c", command], capture_output=True, text=True, timeout=10)
    assert checked.returncode == 0, checked.stderr


def test_the_values_are_valid_and_have_valid_objects() -> None:
    for text in blocks("yaml values"):
        for item in chart.render(yaml.safe_load(text)):
            if item["kind"] not in FOREIGN:
                validate(json.dumps(item), "1.37.0")


def test_the_certificate_names_the_members() -> None:
    (certificate,) = [yaml.safe_load(text) for text in blocks("yaml foreign")]
    members = {f"inquisitor-{number}" for number in range(3)}
    assert set(certificate["spec"]["dnsNames"]) == members
    named = {yaml.safe_load(text).get("raft", {}).get("tls", {}).get("existingSecret") for text in blocks("yaml values")}
    assert certificate["spec"]["secretName"] in named


def anchors(page: Path) -> set[str]:
    """The anchors of a page's headings."""
    headings = re.findall(r"^#+ (.*)", BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).strip().replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_links_lead_somewhere(page: Path) -> None:
    for target in re.findall(r"\]\((?!https://)([^)]+)\)", page.read_text()):
        name, _, anchor = target.partition("#")
        linked = page.parent / name if name else page
        assert linked.exists(), target
        assert not anchor or anchor in anchors(linked), target


def test_values_that_the_text_names_exist() -> None:
    schema = json.loads((chart.CHART / "values.schema.json").read_text())
    for path in set(re.findall(r"`([a-z][A-Za-z]+(?:\.[a-z][A-Za-z]+)+)[:`]", TEXT)):
        node = schema
        if path.endswith((".yaml", ".yml", ".json", ".crt", ".key")) or path.split(".")[0] not in schema["properties"]:
            continue
        for part in path.split("."):
            assert part in node.get("properties", {}), f"no value {path}"
            node = node["properties"][part]
            node = schema["$defs"].get(node.get("$ref", "").rpartition("/")[2], node)


def test_variables_and_metrics_that_the_text_names_exist() -> None:
    from test_monitoring import metrics

    known = set(chart.environment()) | {"DATABASE_PASSWORD", "INQUISITOR_PORT"}
    assert set(re.findall(r"`([A-Z]+(?:_[A-Z]+)+)[`=]", TEXT)) <= known
    names = {re.sub("_(bucket|sum|count)$", "", name) for name in metrics()}
    assert set(re.findall(r"`(inquisitor_[a-z_]+)", TEXT)) <= names
