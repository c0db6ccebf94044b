"""Reads the text of /metrics."""

import re

SAMPLE = re.compile(r"(?m)^([a-z_]+)(?:\{(.*)\})? (\S+)$")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')


def parse_samples(text: str) -> list[tuple[str, dict[str, str], float]]:
    """Returns the name, the labels and the value of each sample."""
    return [
        (name, dict(LABEL.findall(labels)), float(value))
        for name, labels, value in SAMPLE.findall(text)
    ]


def find_value(text: str, name: str, **labels: str) -> float | None:
    """Returns the value of the first sample with this name and these labels, or None."""
    values = (
        value
        for found, its_labels, value in parse_samples(text)
        if found == name and labels.items() <= its_labels.items()
    )
    return next(values, None)
