"""Chooses the seeds of a test."""

import os


def seeds(usual):
    """Returns those of `INQUISITOR_SEEDS`, such as `7,100..200`, or else the usual ones."""
    chosen = []
    for part in os.environ.get("INQUISITOR_SEEDS", usual).split(","):
        first, _, end = part.partition("..")
        chosen += range(int(first), int(end or int(first) + 1))
    return chosen
