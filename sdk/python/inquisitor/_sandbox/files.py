"""Read-only files inside the component. They keep the paths that they had while it was built.

Python's own import uses the same functions, so a module that is first imported during a call is found too.
"""

import builtins
import io
import os
import stat
import sys
import zlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, Self

UNUSED = {"__pycache__", "ensurepip", "examples", "idlelib", "pydoc_data", "test", "tests", "tkinter", "turtledemo", "tzdata"}
"""Folders of libraries that no instrument needs. Time zones are included in another way."""

_packed: dict[str, bytes] = {}
_folders: dict[str, set[str]] = {}
_project = "/project"
_open = io.open


def include_project(folder: str, names: Iterable[str]) -> None:
    """Includes files of the project. Relative paths begin in its folder."""
    global _project
    _project = folder
    for name in names:
        _include(f"{folder}/{name}")


def include_libraries(root: str) -> None:
    """Includes all files below a folder, except the modules that are imported already."""
    imported = {getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())}
    for folder, below, names in os.walk(root):
        below[:] = set(below) - UNUSED
        for name in names:
            if f"{folder}/{name}" not in imported and not name.endswith((".so", ".a", ".pyi")):
                _include(f"{folder}/{name}")


def _include(path: str) -> None:
    with _open(path, "rb") as file:
        _packed[path] = zlib.compress(file.read())
    while path.count("/") > 1:
        path, name = os.path.split(path)
        _folders.setdefault(path, set()).add(name)


def _key(path: Any) -> str:
    return "" if isinstance(path, int) or not path else os.path.normpath(os.path.join(_project, os.fsdecode(path)))


def _open_included(
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    errors: str | None = None,
    newline: str | None = None,
    *more: Any,
    **named: Any,
) -> Any:
    path, is_read = _key(file), set(mode) <= set("rbt")
    if is_read and path in _packed:
        content = io.BytesIO(zlib.decompress(_packed[path]))
        content.name = path
        return content if "b" in mode else io.TextIOWrapper(content, encoding or "utf-8", errors, newline)
    try:
        return _open(file, mode, buffering, encoding, errors, newline, *more, **named)
    except FileNotFoundError as error:
        if is_read and path.startswith(f"{_project}/"):
            error.strerror = "Not in the plugin (a project lists further files in `data` under [tool.inquisitor])"
        raise


def _stat(path: Any) -> os.stat_result:
    packed = _packed.get(_key(path))
    kind, size = (stat.S_IFDIR, 0) if packed is None else (stat.S_IFREG, len(zlib.decompress(packed)))
    return os.stat_result((kind | 0o555, hash(_key(path)), 0, 1, 0, 0, size, 0, 0, 0))


def _names(path: Any) -> list[str]:
    if _key(path) not in _folders:
        raise NotADirectoryError(path)
    return sorted(_folders[_key(path)])


class _Entry(Path):
    """A path has the methods of `os.DirEntry`."""

    @property
    def path(self) -> str:
        return str(self)


class _Entries(Iterator[_Entry]):
    def __init__(self, path: Any) -> None:
        self._rest = iter([_Entry(path, name) for name in _names(path)])

    def __next__(self) -> _Entry:
        return next(self._rest)

    def __enter__(self) -> Self:
        return self

    def close(self, *_: object) -> None:
        """Nothing is open."""

    __exit__ = close


def _or_included(real: Callable[..., Any], included: Callable[[Any], Any]) -> Callable[..., Any]:
    def either(path: Any = ".", **named: Any) -> Any:
        try:
            return real(path, **named)
        except OSError:
            if _key(path) not in _packed and _key(path) not in _folders:
                raise
        return included(path)

    # As an attribute of a class, it must not become a method. The built-in function does not either.
    return staticmethod(either)


def install() -> None:
    """Makes Python's functions for files find the included ones."""
    for module in (builtins, io, sys.modules["_io"]):
        vars(module)["open"] = staticmethod(_open_included)
    replacements: dict[str, Callable[[Any], Any]] = {"stat": _stat, "lstat": _stat, "listdir": _names, "scandir": _Entries}
    for name, included in replacements.items():
        vars(os)[name] = vars(sys.modules["posix"])[name] = _or_included(vars(os)[name], included)
