"""Finds the `inquisitor` command."""

import os
import shutil
from importlib import metadata
from pathlib import Path


def find_binary() -> Path:
    """Returns the file that INQUISITOR_BINARY names, or else the binary of this package's wheel, or else the one on the PATH."""
    if chosen := os.environ.get("INQUISITOR_BINARY"):
        if not Path(chosen).is_file():
            raise FileNotFoundError(f"INQUISITOR_BINARY names {chosen}, which is not a file; correct or unset the variable")
        return Path(chosen).absolute()

    # The installer has recorded where it put the binary, so the environment need not be activated.
    for distribution in metadata.distributions(name="inquisitor-cli"):
        for file in distribution.files or []:
            if file.name in ("inquisitor", "inquisitor.exe") and Path(file.locate()).is_file():
                return Path(file.locate()).resolve()

    if on_path := shutil.which("inquisitor"):
        return Path(on_path)
    raise FileNotFoundError("the inquisitor command is not on the PATH; install its wheel, or name it in INQUISITOR_BINARY")
