"""Chooses a host for each cell, so that every two values that can meet do so in some cell."""

import random
from collections import Counter
from itertools import combinations, product

from .cells import Cell, explain_impossible, list_cells

VARIED = {
    "driver": ("process", "systemd", "docker", "command"),
    "others": ("yes", "none"),
    "boot": ("no", "yes"),  # between the trouble and the command
    "chain": ("busy", "idle"),
    # One types the command once, after the alert. The other does not wait for it, and repeats it.
    "operator": ("patient", "hasty"),
}
CALM_HOSTS = (
    ("process", "none", "busy"),
    ("process", "yes", "idle"),
    ("systemd", "yes", "busy"),
    ("docker", "none", "idle"),
    ("command", "none", "busy"),
)
ROUNDS_MAX = 50
Pair = tuple[tuple[str, str], tuple[str, str]]


def list_possible_hosts(cell: Cell) -> list[dict[str, str]]:
    hosts = (dict(zip(VARIED, values)) for values in product(*VARIED.values()))
    return [host for host in hosts if not explain_impossible(cell, host)]


def list_pairs(cell: Cell, host: dict[str, str]) -> set[Pair]:
    """A situation or a trouble counts twice, once for each order."""
    values = {
        "situation": f"{cell.situation} {cell.order}",
        "trouble": f"{cell.trouble} {cell.order}",
        **host,
    }
    return set(combinations(values.items(), 2))


def choose_hosts(draw: int) -> dict[Cell, dict[str, str]]:
    """Gives each cell the host that adds the most pairs to those of the others, until none is
    missing. The draw decides between equal hosts."""
    chance, chosen, met = random.Random(draw), dict[Cell, dict[str, str]](), Counter[Pair]()
    offers = {
        cell: [(host, list_pairs(cell, host)) for host in list_possible_hosts(cell)]
        for cell in list_cells()
    }
    possible = {pair for hosts in offers.values() for _, pairs in hosts for pair in pairs}
    for _ in range(ROUNDS_MAX):
        for cell, hosts in offers.items():
            if cell in chosen:
                met -= Counter(list_pairs(cell, chosen[cell]))
            chance.shuffle(hosts)
            missing = possible.difference(met)
            gains = [len(pairs & missing) for _, pairs in hosts]
            chosen[cell], pairs = hosts[gains.index(max(gains))]
            met.update(pairs)
        if possible.issubset(met):
            return chosen
    raise RuntimeError(f"no cell has these pairs: {possible.difference(met)}")


def choose_calm_hosts(name: str) -> list[dict[str, str]]:
    """Returns a host with each driver. A failover is planned only with chain.others."""
    return [
        {"driver": driver, "others": "yes" if name == "failover" else others, "chain": chain}
        for driver, others, chain in CALM_HOSTS
    ]
