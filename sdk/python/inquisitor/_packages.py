"""Installs a project's dependencies for the Python in a component, which runs no code that was compiled for this machine."""

import json
import os
import re
import shutil
import subprocess
import sys
from importlib.metadata import distributions
from pathlib import Path
from typing import Any

PYTHON = "3.15"
"""The Python that componentize-py 0.26.0 puts into components."""
WITH_COMPILED = ["manylinux_2_28_x86_64", "manylinux2014_x86_64"]
"""Platforms for which nearly every compiled package has a wheel. They serve only to find out what depends on what."""


def install(dependencies: list[str], folder: Path, target: Path) -> list[str]:
    """Fills `target`, with the versions of requirements.txt if there is one. Returns the compiled packages that were left out."""
    pinned, wheels, done = folder / "requirements.txt", sorted(folder.glob("wheels/*.whl")), target / "installed.json"
    # Only pip decodes the file. `pip freeze > requirements.txt` writes UTF-16 in Windows PowerShell.
    pins = pinned.read_bytes().hex() if pinned.is_file() else ""
    key = [dependencies, pins, [f"{wheel.name} {wheel.stat().st_mtime_ns}" for wheel in wheels]]
    if done.is_file() and (before := json.loads(done.read_text()))[0] == key:
        return list(before[1])
    if target.exists():
        done.unlink(missing_ok=True)
        shutil.rmtree(target)
    target.mkdir(parents=True)
    wanted = [*(["--no-deps", "--requirement", str(pinned)] if pins else dependencies), *map(str, wheels)]
    platforms = ["any", *map(_platform, wheels)]
    compiled: dict[str, str] = {}
    if wanted:
        print("note: installing the dependencies with pip", file=sys.stderr)
    if wanted and (not pins or _pip(target, platforms, wanted).returncode):
        compiled = _install_without_compiled(target, platforms, wanted)
    named = [name for name in compiled if _names([name]) <= _names(dependencies)]
    if direct := [name for name in named if not _install_python_part(target, name, compiled[name])]:
        raise ValueError(
            f"{', '.join(direct)}: compiled code cannot run in the sandbox. Remove it from `dependencies` if only a library "
            f"imports it. Otherwise do without it, or put a wheel for WASI and Python {PYTHON} into the folder `wheels`"
        )
    if compiled:
        print(f"note: left out the compiled code of {', '.join(compiled)}; using it raises an error", file=sys.stderr)
    # On Windows, pip makes a program for each command of a package. They would only enlarge the component.
    for launcher in list(target.glob("bin/*.exe")):
        launcher.unlink()
    done.write_text(json.dumps([key, sorted(compiled)]))
    return sorted(compiled)


def _platform(wheel: Path) -> str:
    platform = wheel.stem.rpartition("-")[2]
    if platform != "any" and "wasi" not in platform:
        raise ValueError(f"wheels/{wheel.name} is compiled for {platform}; the sandbox needs a wheel for WASI")
    return platform


def _install_without_compiled(target: Path, platforms: list[str], wanted: list[str]) -> dict[str, str]:
    """Returns the exact requirement of each compiled package, by its name."""
    resolved = _output(_pip(target, platforms + WITH_COMPILED, ["--dry-run", "--report", "-", *wanted]))
    portable: list[str] = []
    compiled: dict[str, str] = {}
    for package in json.loads(resolved)["install"]:
        if "manylinux" not in package["download_info"]["url"].rpartition("/")[2]:
            portable.append(_exactly(package))
        # Some packages have a slower wheel without compiled code.
        elif _pip(target, platforms, ["--no-deps", _exactly(package)]).returncode:
            compiled[package["metadata"]["name"]] = _exactly(package)
    if portable:
        _output(_pip(target, platforms, ["--no-deps", *portable]))
    return compiled


def _install_python_part(target: Path, name: str, requirement: str) -> bool:
    """Returns whether the package can be imported without its compiled modules, as PyYAML can."""
    for_wasi = set(target.rglob("*.so*"))
    _output(_pip(target, WITH_COMPILED, ["--no-deps", requirement]))
    for file in set(target.rglob("*.so*")) - for_wasi:
        file.unlink()
    trial = [sys.executable, "-BES", "-c", f"import {', '.join(modules([name], target))}"]
    return not subprocess.run(trial, cwd=target, capture_output=True, check=False).returncode


def _exactly(package: Any) -> str:
    return str(package["download_info"]["url"]) if package["is_direct"] else "{name}=={version}".format(**package["metadata"])


def _pip(target: Path, platforms: list[str], arguments: list[str]) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-P", str(Path(__file__).with_name("_linux_pip.py"))]
    command += ["install", "--quiet", "--disable-pip-version-check", "--no-input", "--no-compile"]
    command += ["--target", str(target), "--only-binary=:all:", "--python-version", PYTHON, "--ignore-requires-python"]
    command += [f"--platform={platform}" for platform in platforms]
    command += arguments
    # The report has each package's description, which the code page of Windows may not be able to encode.
    environment = os.environ | {"PYTHONIOENCODING": "utf-8"}
    return subprocess.run(command, env=environment, capture_output=True, encoding="utf-8", errors="replace", check=False)


def _output(ended: subprocess.CompletedProcess[str]) -> str:
    if not ended.returncode:
        return ended.stdout
    if (missing := re.search(r"No matching distribution found for (.+)", ended.stderr)) and "Retrying" not in ended.stderr:
        raise ValueError(
            f"there is no wheel of {missing[1]} for Python {PYTHON}. Check its name and version. If it has only sources, "
            f'and no compiled code, run: pip wheel --no-deps --wheel-dir wheels "{missing[1]}"'
        )
    raise ValueError(f"pip cannot install the dependencies:\n{ended.stderr.strip()}")


def _names(requirements: list[str]) -> set[str]:
    """The names of packages, as an index compares them (PEP 503)."""
    return {re.sub(r"[-_.]+", "-", re.split(r"[^\w.-]", one.strip())[0]).lower() for one in requirements}


def modules(dependencies: list[str], packages: Path) -> list[str]:
    """The modules of the packages that the project names. Importing them in advance saves time in each call."""
    found = {
        file.parts[0].removesuffix(".py")
        for distribution in distributions(path=[str(packages)])
        if _names([distribution.name]) <= _names(dependencies)
        for file in distribution.files or []
        if file.suffix == ".py" and len(file.parts) <= 2
    }
    return sorted(module for module in found if module.isidentifier() and not module.startswith("_"))
