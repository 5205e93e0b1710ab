"""Runs pip with the environment markers of Linux, so that a project gets the same packages on every system.

pip's `--platform` chooses only the wheels. On Windows, pip would still follow `pywin32; sys_platform == "win32"`, and leave out
what a library needs on POSIX, to which the sandbox belongs. pip has no option for the markers.
"""

import runpy
from importlib import import_module
from typing import Any

LINUX = {"os_name": "posix", "sys_platform": "linux", "platform_system": "Linux", "platform_machine": "x86_64"}

if __name__ == "__main__":
    markers: Any = import_module("pip._vendor.packaging.markers")
    environment = markers.default_environment() | LINUX
    markers.default_environment = environment.copy
    runpy.run_module("pip", run_name="__main__", alter_sys=True)
