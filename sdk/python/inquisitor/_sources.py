"""Chooses the files of a project that go into its component."""

import ast
import os
import shutil
import zlib
from contextlib import suppress
from pathlib import Path, PurePosixPath

NO_SOURCES = {"__pycache__", "inquisitor", "target", "tests", "venv", "wheels"}


def listed(folder: Path) -> list[str]:
    """The paths of all files that are not hidden, relative to the folder."""
    found: list[str] = []
    for inner, below, names in os.walk(folder, followlinks=True):
        below[:] = [name for name in below if name not in NO_SOURCES and not name.startswith(".")]
        paths = (Path(inner, name) for name in names if not name.startswith("."))
        found += [path.relative_to(folder).as_posix() for path in paths if path.is_file()]
    return sorted(found)


def included(folder: Path, patterns: list[str]) -> list[str]:
    """The modules, the files and folders that a text in a module names, and the files that match a pattern.

    Other files stay out, because a component is handed on, and keys and manifests lie in the same folder.
    """
    files, named = listed(folder), set[str]()
    for module in (name for name in files if name.endswith(".py")):
        # A mistake is reported when the module is imported.
        with suppress(SyntaxError, ValueError):
            for node in ast.walk(ast.parse((folder / module).read_bytes())):
                if isinstance(node, ast.Constant) and isinstance(node.value, str):
                    named.add(PurePosixPath(node.value).name)
    chosen = {name for name in files if name.endswith(".py") or named.intersection(name.split("/"))}
    for pattern in patterns:
        is_inside = not Path(pattern).anchor and ".." not in pattern
        matching = [path for path in folder.glob(pattern) if path.is_file()] if is_inside else []
        if not matching:
            raise ValueError(f"pyproject.toml: no file in the project matches `{pattern}` of `data`")
        chosen.update(path.relative_to(folder).as_posix() for path in matching)
    return sorted(chosen)


def copy(folder: Path, names: list[str], target: Path) -> None:
    """Replaces the folder `target` with a copy of these files."""
    shutil.rmtree(target, ignore_errors=True)
    for name in names:
        content = (folder / name).read_bytes()
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).write_bytes(content)
        # Python tells by the time whether compiled code is stale, and would miss two edits in one second.
        os.utime(target / name, (0, zlib.crc32(content) >> 1))
