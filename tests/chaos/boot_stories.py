"""Draws stories in which the host boots while systemd or Docker must leave the node down: in a
maintenance, next to a spare, or between an announced halt and its switch."""

from typing import Any

from .story import Story

BOOT_SEEDS = range(5201, 5207)
Steps = list[dict[str, Any]]


def make_crash(after: str, wait: int) -> dict[str, Any]:
    return {"do": "crash the host", "after": after, "wait": wait, "seconds": 20}


def list_maintenance_steps() -> Steps:
    work = {"work": "nothing", "choice": 0, "seconds": 120, "end": "unpause"}
    return [{"do": "maintain", "after": "time", "wait": 0, **work}, make_crash("stop", 15)]


def list_spare_steps() -> Steps:
    """No one has stopped the node, so only the spare's signatures keep it down at the second
    boot. The spare's first shift can end with the first boot, so it has two."""
    spare = {"cause": "crash", "seconds": 300, "restarts": True}
    return [
        {"do": "let a spare sign", "after": "time", "wait": 0, **spare},
        make_crash("time", 260),
    ]


def list_halt_steps() -> Steps:
    """The power fails while the operator's script installs the new version."""
    plan = {"blocks": 70, "prepared": True, "halt_s": 0, "version": {"behaviour": "good"}}
    return [
        {"do": "agree on a height", "after": "time", "wait": 0, **plan},
        {"do": "slow down the script", "after": "last blocks", "wait": 0, "seconds": 40},
        make_crash("stop", 20),
    ]


def draw_boot_story(seed: int) -> Story:
    occasion, driver = divmod(seed - BOOT_SEEDS.start, 2)
    host = {"chain": "cosmos", "driver": ("systemd", "docker")[driver]}
    host |= {"container": "always restarts"} if driver else {}
    if occasion == 0:
        return Story(host, list_maintenance_steps())
    if occasion == 1:
        return Story(host | {"others": "yes"}, list_spare_steps())
    return Story(host | {"sdk": "0.47"}, list_halt_steps())
