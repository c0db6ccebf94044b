"""What a story is: a host, and steps that happen to it. draw.py draws one from a seed."""

import hashlib
import json
import re
from dataclasses import dataclass
from typing import Any

from .needs import HEIGHT_CHAINS, VALIDATOR_CHAINS, Needs
from .network import LATE_JAIL, VOTING

Dimensions = dict[str, dict[str, int]]
TAKEN_OVER = "taken over"
SDKS = ("0.47", "0.50.9", "0.50.10")
# The values of each dimension with their weights. The first value is the plainest, to which a story
# is shrunk.
HOST_DIMENSIONS: Dimensions = {
    # what still runs the node, if `setup --start` is yet to come
    "old_unit": {
        TAKEN_OVER: 80,
        "cosmovisor": 2,
        "a link": 2,
        "its own binary": 2,
        "the driver's": 1,
    },
    # what the node does at its halt-height, if a height can be announced
    "sdk": {"": 24, "0.47": 2, "0.50.9": 1, "0.50.10": 1},
    "remote_signer": {"no": 7, "yes": 1},
    "container": {"plain": 16, "cosmovisor": 1, "always restarts": 1},
    "chain": {
        "kira": 8,
        VOTING: 2,
        "dcl": 8,
        "dcl-idle": 2,
        "cosmos": 20,
        LATE_JAIL: 3,
        "kira, sentry": 1,
        "dcl, sentry": 1,
        "cosmos, sentry": 2,
    },
    "driver": {"process": 4, "systemd": 2, "docker": 1, "command": 2},
    "configuration": {"as setup writes it": 9, "no home": 1},
    # "none" is the operator's word that he stops any spare himself; "no" lacks that too
    "others": {"none": 3, "yes": 5, "one that ails": 2, "no": 1},
    "group": {"none": 26, "keeps one": 2, "keeps two": 1, "tells versions": 1},
    "rpc": {"direct": 5, "behind a proxy": 1},
    "link": {"steady": 1, "can fail": 2},
    "catches_up": {"at once": 1, "quickly": 2, "slowly": 1},  # CATCH_UP_PACES
    "hooks": {"none": 4, "all": 1},
    "output": {"journal": 4, "terminal": 1},
    "data": {"plain": 3, "link": 1, "mount": 1},
    "database": {"plain": 5, "link": 1, "mount": 1, "db_dir": 1},
    "wasm": {"none": 3, "plain": 2, "link": 1},
    "state_file": {
        "data/priv_validator_state.json": 18,
        "state/signed.json": 1,
        "data/signed.json": 1,
    },
    "backups": {"next to the data": 6, "other disk": 3, "off": 1},
    "earlier_backup": {"no": 1, "yes": 1},
    "cosmovisor_backup": {"no": 3, "yes": 1},
    "operator_folders": {"no": 5, "yes": 1},
    "neighbour": {"no": 3, "yes": 1},
    "room": {"plenty": 14, "little": 1, "very little": 1},
    "agent_dir": {"own disk": 3, "main disk": 1},
    "node_user": {"root": 3, "its own": 1},
    "sidecar": {"no": 12, "in the data": 2, "in the home": 1},  # where it locks a database
    # what another user's process shows
    "stranger": {"no": 16, "the same command": 1, "a remote signer": 2, "a halt height": 1},
    "power_cut": {"keeps writes": 1, "loses writes": 2},  # that were not synced
}
OLD_UNITS = tuple(HOST_DIMENSIONS["old_unit"])[1:]
# What a value needs of the dimensions after its own.
BEFORE_HAND_OVER: Needs = {
    "chain": ("kira", "dcl", "cosmos"),
    "others": ("none", "yes"),
    **{
        name: list(HOST_DIMENSIONS[name])[:1]
        for name in (
            *("sdk", "remote_signer", "container", "configuration", "group", "rpc"),
            *("data", "database", "state_file", "node_user"),
        )
    },
}
VALUE_NEEDS: dict[tuple[str, str], Needs] = {
    **{("old_unit", unit): {**BEFORE_HAND_OVER, "driver": ("process",)} for unit in OLD_UNITS},
    ("old_unit", "the driver's"): {**BEFORE_HAND_OVER, "driver": ("systemd", "docker", "command")},
    **{
        ("sdk", sdk): {"chain": HEIGHT_CHAINS, "configuration": ("as setup writes it",)}
        for sdk in SDKS
    },
    ("remote_signer", "yes"): {"chain": VALIDATOR_CHAINS},
    ("container", "cosmovisor"): {"driver": ("docker",)},
    ("container", "always restarts"): {"driver": ("docker",)},
}
# When a step begins: so many seconds after the previous one began, or after the node's next stop or
# start.
WAITS = {
    "time": (0, 3, 20, 20, 60, 60, 150, 150, 420),
    "stop": (0, 0, 1, 2, 6, 15),
    "start": (0, 2, 10, 45, 120),
}
MOMENT_WORDS = {
    "time": "later",
    "the beginning": "after the beginning",
    "the upgrade's time": "from the upgrade's time",
    **{name: f"after the node's {name}" for name in ("stop", "start", "last blocks")},
}
# A drawn story is calm if its host has these values, and it has so few pieces of planned work that
# their missed blocks stay far from jail.
CALM_HOST = {
    "room": "plenty",
    "state_file": "data/priv_validator_state.json",
    "sidecar": "no",
    "stranger": "no",
    "hooks": "none",
    "catches_up": "at once",
}
CALM_STEPS_MAX = 2
CALM_BEHAVIOURS = ("good", "starts slowly", "migrates", "migrates in memory")
RETURN_S = 20  # that a node needs after its start


def is_planned_work(step: dict[str, Any]) -> bool:
    """Returns whether the step is a good patch, a rollback or a maintenance that ends in its
    expected time."""
    if step["do"] == "install":
        minutes = (
            int(found[1]) if (found := re.search(r"--expected (\d+)m", step["options"])) else 5
        )
        version = step["version"]
        is_good = (
            version["behaviour"] in CALM_BEHAVIOURS
            and version.get("seconds", 0) + RETURN_S <= 60 * minutes
        )
        is_hasty = step["in_place"] or step["twice"] or "--now" in step["options"]
        return is_good and not is_hasty
    if step["do"] == "maintain":
        return bool(step["work"] == "nothing" and step["end"] != "forget" and step["seconds"] <= 90)
    return bool(step["do"] == "roll back")


@dataclass(frozen=True)
class Story:
    # Only what is not plain. Its "pager" is "for any story", or "a command" in a calm one. Older
    # stories can have none.
    host: dict[str, str]
    # "do": the kind; "after" and "wait": the moment; "kill"; the rest are its arguments
    steps: list[dict[str, Any]]

    def complete_host(self) -> dict[str, str]:
        plain = {name: next(iter(values)) for name, values in HOST_DIMENSIONS.items()}
        return plain | {"pager": "a command" if self.is_calm() else "none"} | self.host

    def is_calm(self) -> bool:
        """Returns whether a drawn story has only planned work. A step that is timed to fall into an
        earlier one is an accident."""
        return (
            0 < len(self.steps) <= CALM_STEPS_MAX
            and all(self.host.get(name, value) == value for name, value in CALM_HOST.items())
            and all(is_planned_work(step) and "kill" not in step for step in self.steps)
            and all(
                step["after"] == "time" and step["wait"] >= max(WAITS["time"])
                for step in self.steps[1:]
            )
        )

    def to_json(self) -> str:
        return json.dumps({"host": self.host, "steps": self.steps})

    def compute_seed(self) -> int:
        """Returns the number from which the order of processes and their random bytes are drawn. So
        the story alone is enough to repeat a run."""
        return int.from_bytes(hashlib.sha256(self.to_json().encode()).digest()[:8], "big") | 1

    def describe(self) -> str:
        lines = [
            "host: "
            + (", ".join(f"{name} {value}" for name, value in self.host.items()) or "plain")
        ]
        for step in self.steps:
            arguments = ", ".join(
                f"{name} {value}"
                for name, value in step.items()
                if name not in ("do", "after", "wait") and value is not False
            )
            moment = MOMENT_WORDS.get(step["after"], f"into {step['after']}")
            lines.append(
                f"{step['wait']} s {moment}: {step['do']}"
                + (f" ({arguments})" if arguments else "")
            )
        return "\n".join(lines)
