"""Reads the CSV file of `inquisitor run --readings`."""

import csv
from pathlib import Path
from typing import Any

# These cells stay texts even if they look like numbers, as the unit `1` or a firmware version `1.10` do.
TEXT_COLUMNS = {"inquiry", "phase", "step", "instrument", "quantity", "unit", "text", "equals", "matches", "requirement"}
BOOLEANS = {"true": True, "false": False}


def read_rows(path: Path, finding: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns the rows with Python's types. CSV has no types, so those of inputs and variables come from the finding."""
    inputs = [given["value"] for given in finding.get("inputs", [])]
    text_columns = set(TEXT_COLUMNS)
    for point in finding.get("points", []):
        for variable in point.get("texts", []):
            if isinstance(variable["value"], str):
                text_columns.add(variable["name"])

    rows = []
    with path.open(encoding="utf-8", newline="") as file:
        for cells in csv.DictReader(file):
            row = {column: _convert(column, cell, text_columns) for column, cell in cells.items()}
            # The inputs follow the first column. Their names may have a prefix, so they are found by position.
            row.update(zip(list(cells)[1:], inputs, strict=False))
            rows.append(row)
    return rows


def _convert(column: str, cell: str, text_columns: set[str]) -> str | float | bool | None:
    if not cell:
        return None
    if column in text_columns or column.endswith("_unit"):
        return cell
    if column == "point":
        return int(cell)
    try:
        return float(cell)
    except ValueError:
        return BOOLEANS.get(cell, cell)
