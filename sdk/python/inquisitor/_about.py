"""What pyproject.toml says of an instrument: the part of the contract that needs no code."""

import re
import tomllib
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ._reading import Reading


@dataclass(frozen=True, slots=True)
class About:
    """An instrument's description."""

    name: str
    version: str
    summary: str
    module: str
    """The module that has `observe`."""
    dependencies: list[str]
    aliases: list[str] = field(default_factory=list)
    quantities: dict[str, dict[str, str]] = field(default_factory=dict)
    """By name, each with `unit` and `description`."""
    parameters: dict[str, Any] = field(default_factory=dict)
    """JSON Schema of each parameter by name. One without a `default` is required."""
    step_parameters: dict[str, Any] = field(default_factory=dict)
    """The same for the parameters of a step."""
    capabilities: dict[str, list[str]] = field(default_factory=dict)
    """Access that it would like: `http` and `tcp`, each a list of `host:port`; `*` where the parameters decide."""
    more_parameters: bool = False
    """Whether it takes parameters that are not listed."""
    data: list[str] = field(default_factory=list)
    """Patterns of further files that go into the component."""

    def declared(self, reading: Reading) -> Reading:
        """The reading with its declared unit, as the host sees it."""
        if reading.quantity not in self.quantities and "*" not in self.quantities:
            raise ValueError(f"pyproject.toml declares no quantity `{reading.quantity}`; a host refuses the reading")
        return replace(reading, unit=reading.unit or self.quantities.get(reading.quantity, {"unit": "1"})["unit"])

    def defaults(self) -> dict[str, Any]:
        """Values of parameters that a manifest may leave out."""
        return {name: schema["default"] for name, schema in self.parameters.items() if "default" in schema}

    def schema(self, parameters: dict[str, Any]) -> dict[str, Any]:
        """The JSON Schema of an object of parameters."""
        return {
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "type": "object",
            "properties": parameters,
            "required": [name for name, schema in parameters.items() if "default" not in schema],
            "additionalProperties": self.more_parameters,
        }


def read(folder: Path) -> About:
    """What the pyproject.toml of a folder says. Raises ValueError with what is missing or not known."""
    file = folder / "pyproject.toml"
    document = tomllib.loads(file.read_text(encoding="utf-8-sig"))
    project, own = document.get("project", {}), dict(document.get("tool", {}).get("inquisitor", {}))
    for name in ("name", "version", "description"):
        if not isinstance(project.get(name), str):
            raise ValueError(f"{file}: `{name}` is missing under [project]")
    given = {name.replace("-", "_"): value for name, value in own.items()}
    quantities = {
        name: {"unit": one, "description": ""} if isinstance(one, str) else {"description": "", **one}
        for name, one in given.pop("quantities", {}).items()
    }
    if not quantities:
        raise ValueError(f'{file}: name what it measures under [tool.inquisitor.quantities], as `voltage = "V"`')
    module = given.pop("module", re.sub(r"[-.]+", "_", project["name"]))
    known = {"aliases", "parameters", "step_parameters", "capabilities", "more_parameters", "data"}
    if unknown := given.keys() - known:
        raise ValueError(f"{file}: [tool.inquisitor] has no {', '.join(sorted(unknown))}; it has {', '.join(sorted(known))}")
    return About(
        name=project["name"],
        version=project["version"],
        summary=project["description"],
        module=module,
        dependencies=project.get("dependencies", []),
        quantities=quantities,
        **given,
    )
