"""The release workflow, as far as it can be checked without GitHub. Its scripts run with stand-ins for docker and gh."""

import os
import re
import subprocess
import tomllib
from pathlib import Path

import chart
import pytest
import yaml

WORKFLOWS = chart.REPOSITORY / ".github" / "workflows"
RELEASE = yaml.safe_load((WORKFLOWS / "release.yaml").read_text())
JOBS = RELEASE["jobs"]


def run(*command: str | Path, cwd: Path, env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=60, check=False)


def calls(job: str, name: str, ref: str, folder: Path, **variables: str) -> list[str]:
    """Run the script of a step for a branch or a tag, and return its calls of docker and gh."""
    (script,) = [step["run"] for step in JOBS[job]["steps"] if step.get("name") == name]
    env = RELEASE["env"] | {
        "PATH": os.environ["PATH"],
        "GITHUB_REF_TYPE": "branch" if ref == "main" else "tag",
        "GITHUB_REF_NAME": ref,
        "GITHUB_SHA": "0123456789" * 4,
        "GITHUB_ACTOR": "someone",
        "TOKEN": "token",
        **variables,
    }
    stand_ins = 'docker() { echo docker "$@"; }; gh() { echo gh "$@"; }\n'
    done = run("bash", "-euo", "pipefail", "-c", stand_ins + script, cwd=folder, env=env)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def check_tag(tag: str, folder: Path, cargo: str, version: str, app_version: str) -> subprocess.CompletedProcess[str]:
    """Check a tag in a repository that has these versions."""
    (folder / "Cargo.toml").write_text(f'[workspace.package]\nversion = "{cargo}"\n[dependencies.other]\nversion = "9.9.9"\n')
    chart_folder = folder / chart.CHART.relative_to(chart.REPOSITORY)
    chart_folder.mkdir(parents=True)
    (chart_folder / "Chart.yaml").write_text(f'version: {version}\nappVersion: "{app_version}"\n')
    return run(WORKFLOWS.parent / "check-tag", tag, cwd=folder)


def test_actionlint_finds_nothing() -> None:
    # Without the optional linters, the result does not depend on what else the machine has.
    done = run("actionlint", "-shellcheck=", "-pyflakes=", *WORKFLOWS.iterdir(), cwd=chart.REPOSITORY)
    assert done.returncode == 0, done.stdout + done.stderr


def test_only_the_jobs_that_publish_can_write() -> None:
    assert RELEASE["permissions"] == {}
    writes = {(name, scope) for name, job in JOBS.items() for scope, level in job["permissions"].items() if level == "write"}
    assert writes == {("image", "packages"), ("tags", "packages"), ("chart", "packages"), ("release", "contents")}


def test_the_repository_can_be_released_under_its_version() -> None:
    version = tomllib.loads((chart.REPOSITORY / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    done = run(WORKFLOWS.parent / "check-tag", f"v{version}", cwd=chart.REPOSITORY)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    ("versions", "wrong"),
    [
        (("1.2.3", "1.2.3", "1.2.3"), []),
        (("1.2.4", "1.2.3", "1.2.3"), ["version in Cargo.toml"]),
        (("1.2.3", "1.2.30", "1.2.3"), ["version in Chart.yaml"]),
        (("1.2.3-rc.1", "1.2.3", ""), ["version in Cargo.toml", "appVersion in Chart.yaml"]),
    ],
)
def test_a_tag_must_match_every_version(versions: tuple[str, str, str], wrong: list[str], tmp_path: Path) -> None:
    done = check_tag("v1.2.3", tmp_path, *versions)
    assert re.findall(r"but (.*?) is", done.stderr) == wrong
    assert done.returncode == (1 if wrong else 0)


@pytest.mark.parametrize(("version", "accepted"), [("1.2.3-rc.1", True), ("1.2", False), ("1.2.3+build", False)])
def test_a_tag_must_be_a_version_that_an_image_can_have(version: str, accepted: bool, tmp_path: Path) -> None:
    assert (check_tag(f"v{version}", tmp_path, version, version, version).returncode == 0) == accepted


@pytest.mark.parametrize(("ref", "tags"), [("main", ["sha-0123456", "latest"]), ("v1.2.3", ["v1.2.3"])])
def test_the_image_gets_the_name_and_the_tags_that_users_pull(ref: str, tags: list[str], tmp_path: Path) -> None:
    image = yaml.safe_load((chart.CHART / "values.yaml").read_text())["image"]["repository"]
    pushed = []
    for runner in JOBS["image"]["strategy"]["matrix"]["include"]:
        *_, push = calls("image", "Push the image", ref, tmp_path, ARCHITECTURE=runner["architecture"])
        pushed.append(push.removeprefix("docker push "))
    assert pushed == [f"{image}:sha-0123456-amd64", f"{image}:sha-0123456-arm64"]
    _login, *tagged = calls("tags", "Tag the images", ref, tmp_path)
    assert tagged == [f"docker buildx imagetools create --tag {image}:{tag} {' '.join(pushed)}" for tag in tags]


@pytest.mark.parametrize(("tag", "prerelease"), [("v1.2.3", False), ("v1.2.3-rc.1", True)])
def test_a_candidate_is_a_prerelease(tag: str, prerelease: bool, tmp_path: Path) -> None:
    (call,) = calls("release", "Create the release", tag, tmp_path)
    assert call.startswith(f"gh release create {tag} ")
    assert ("--prerelease" in call) == prerelease


def test_a_release_uses_the_tools_that_are_tested() -> None:
    arguments = dict(re.findall(r"^ARG (\w+)=(.*)", (chart.DEPLOYMENTS / "docker/Dockerfile").read_text(), re.MULTILINE))
    assert JOBS["archive"]["container"] == f"rust:{arguments['RUST']}-{arguments['DEBIAN']}"
    (helm,) = [step["with"]["version"] for step in JOBS["chart"]["steps"] if "setup-helm" in step.get("uses", "")]
    assert f"kubernetes-helm={helm.removeprefix('v')}" in (chart.HERE / "programs.txt").read_text().splitlines()


def test_nothing_is_published_before_the_tests_have_passed() -> None:
    assert JOBS["test"]["uses"] == "./.github/workflows/test.yaml"
    # A job with `!cancelled()` also runs after a failure, unless its condition says otherwise.
    for job, earlier in [("image", "test"), ("tags", "image"), ("chart", "tags"), ("release", "chart")]:
        assert earlier in JOBS[job]["needs"]
        condition = JOBS[job].get("if", "")
        assert "cancelled()" not in condition or f"&& needs.{earlier}.result == 'success'" in condition
