"""`python -m inquisitor.build`: an instrument's folder to a component. `inquisitor plugin build` runs it with all that it needs."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from dataclasses import asdict
from pathlib import Path

from . import _packages, _sources
from ._about import About, read

OWN = Path(__file__).parent
KEPT_VARIABLES = ("PATH", "SYSTEMROOT", "TEMP", "TMP", "TMPDIR")
"""All that componentize-py gets of the environment. On Windows, it needs them for the system's libraries and a writable folder."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m inquisitor.build", description=__doc__)
    parser.add_argument("folder", type=Path, help="has pyproject.toml")
    parser.add_argument("--wit", type=Path, required=True, help="the contract's folder")
    parser.add_argument("--work", type=Path, required=True, help="for what is made on the way")
    parser.add_argument("--out", type=Path, help="the component; without it, the project is staged for the plugin `python`")
    given = parser.parse_args()
    try:
        about = read(given.folder)
        if given.out is None:
            stage(given.folder.resolve(), about, given.work.resolve())
            return 0
        build(given.folder.resolve(), about, given.wit.resolve(), given.work.resolve(), given.out.resolve())
    except subprocess.CalledProcessError:
        return 1
    except (OSError, ValueError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    return 0


def build(folder: Path, about: About, wit: Path, work: Path, out: Path) -> None:
    """Build it. `work` is the builder's own."""
    compiled, files = _packages.install(about.dependencies, folder, work / "packages"), _sources.included(folder, about.data)
    if data := [name for name in files if not name.endswith(".py")]:
        print(f"note: the plugin includes {', '.join(data)}", file=sys.stderr)
    # componentize-py searches its folders for compiled modules, so it must not see the project's `target`.
    _sources.copy(folder, sorted({*_sources.listed(folder), *files}), work / "project")
    shutil.copytree(OWN, work / "app/inquisitor", dirs_exist_ok=True)
    contents = {"MODULES": _packages.modules(about.dependencies, work / "packages"), "COMPILED": compiled, "FILES": files}
    (work / "app/inquisitor_about.py").write_text(described(about, contents), encoding="utf-8")
    world = worlds(wit, work)
    out.parent.mkdir(parents=True, exist_ok=True)
    command = [str(Path(sys.executable).with_name("componentize-py")), "--quiet", "--wit-path", str(world), "--world", "python"]
    # The default name `wit` could be that of a folder in the project.
    command += ["--bindings-module", "wit_world", "componentize", "inquisitor_component", "--output", str(out)]
    for path in (work / "app", OWN / "_component", work / "project", work / "packages"):
        command += ["--python-path", str(path)]
    # Without an environment, componentize-py adds this machine's packages, and its numpy would hide the stand-in.
    (work / "empty/lib/site-packages").mkdir(parents=True, exist_ok=True)
    environment = {name: os.environ[name] for name in KEPT_VARIABLES if name in os.environ}
    subprocess.run(command, check=True, env={**environment, "VIRTUAL_ENV": str(work / "empty")})


def stage(folder: Path, about: About, work: Path) -> None:
    """Puts the same files as a component would have into `work`, with their description."""
    compiled, files = _packages.install(about.dependencies, folder, work / "packages"), _sources.included(folder, about.data)
    _sources.copy(folder, files, work / "staged")
    schemas = [about.schema(about.parameters), about.schema(about.step_parameters)]
    # A portable wheel may carry a helper that was compiled for another system.
    needs_build = any(file.read_bytes().startswith(b"\0asm") for file in (work / "packages").rglob("*.so"))
    staged = {"about": asdict(about), "compiled": compiled, "files": files, "schemas": schemas, "needs_build": needs_build}
    (work / "staged.json").write_text(json.dumps(staged), encoding="utf-8")


def worlds(wit: Path, work: Path) -> Path:
    """The contract with what a request over HTTP takes, as one folder of WIT."""
    folder = work / "wit"
    for name, sources in {
        "": [OWN / "_component/wit/world.wit"],
        "deps/http": [OWN / "_component/wit/http.wit"],
        "deps/input": [OWN / "_component/wit/input.wit"],
        "deps/io": [OWN / "_component/wit/io.wit"],
        "deps/instrument": sorted(wit.glob("*.wit")),
    }.items():
        (folder / name).mkdir(parents=True, exist_ok=True)
        for source in sources:
            (folder / name / source.name).write_bytes(source.read_bytes())
    return folder


def described(about: About, contents: dict[str, list[str]]) -> str:
    """The description as a module, for the component has no file to read it from."""
    kinds = {"http": "Http", "tcp": "Tcp", "read-files": "ReadFiles", "write-files": "WriteFiles"}
    values = {
        **contents,
        "MODULE": about.module,
        "NAME": about.name,
        "VERSION": about.version,
        "SUMMARY": about.summary,
        "ALIASES": about.aliases,
        "QUANTITIES": [(name, one["unit"], one["description"]) for name, one in about.quantities.items()],
        "UNITS": {name: one["unit"] for name, one in about.quantities.items()},
        "PARAMETERS": json.dumps(about.schema(about.parameters)),
        "STEP_PARAMETERS": json.dumps(about.schema(about.step_parameters)),
        "DEFAULTS": about.defaults(),
        "CAPABILITIES": [(kinds[kind], target) for kind, targets in about.capabilities.items() for target in targets],
    }
    lines = [f"{name} = {value!r}" for name, value in values.items()]
    return "\n".join([*lines, ""])


if __name__ == "__main__":
    sys.exit(main())
