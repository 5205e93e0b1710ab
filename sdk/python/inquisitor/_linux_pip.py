"""Runs pip with the environment markers of Linux, so that a project gets the same packages on every system.

pip's `--platform` chooses only the wheels. On Windows, pip would still follow `pywin32; sys_platform == "win32"`, and leave out
what a library needs on POSIX, to which the sandbox belongs. pip has no option for the markers.

Many packages get compiled wheels only months after a release of Python. The sandbox leaves their compiled code out, so a wheel
for the release before does as well. pip has no option for that either.
"""

import runpy
from collections.abc import Iterator
from importlib import import_module
from typing import Any

LINUX = {"os_name": "posix", "sys_platform": "linux", "platform_system": "Linux", "platform_machine": "x86_64"}


def accept_wheels_of_the_release_before(tags: Any) -> None:
    of_release = tags.cpython_tags

    def cpython_tags(python_version: Any = None, abis: Any = None, platforms: Any = None) -> Iterator[Any]:
        yield from of_release(python_version, abis, platforms)
        if compiled := [platform for platform in platforms or [] if platform.startswith("manylinux")]:
            major, minor = python_version
            yield from of_release((major, minor - 1), abis, compiled)

    tags.cpython_tags = cpython_tags


if __name__ == "__main__":
    accept_wheels_of_the_release_before(import_module("pip._vendor.packaging.tags"))
    markers: Any = import_module("pip._vendor.packaging.markers")
    environment = markers.default_environment() | LINUX
    markers.default_environment = environment.copy
    runpy.run_module("pip", run_name="__main__", alter_sys=True)
