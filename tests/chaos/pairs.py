"""Names what is in progress on a host, so that a step can be aimed at it, and notes which step has
met which work."""

from typing import Any

NEAR = "a plan that is near"
WAIT = "the wait at the halt"
STOP = "the stop at the halt"
BUILD = "the build of an attempt"
AGREEMENT = "the agreement on a genesis"
BARRED = "the wait of a barred validator"
LAUNCH = "the launch of an attempt"
BLOCKS = "the first blocks of an attempt"
CERTIFICATE = "the wait for a certificate"
REOPENING = "the reopening of the mempool"
# by the state in `status`
HALT_PHASES = {
    "PREPARING": NEAR,
    "READY": NEAR,
    "HALTED": WAIT,
    "STOPPING": STOP,
    "BUILDING": BUILD,
    "AGREEING": AGREEMENT,
    "BARRED": BARRED,
    "LAUNCHED": LAUNCH,
    "ENROLLED": BLOCKS,
    "FAILED": CERTIFICATE,
}
ARMED_HEIGHT = "an armed height"
OWN_WORK = ("a queued request", "a turn", "a trial", "a maintenance", ARMED_HEIGHT, "a restore")
IN_PROGRESS = (*OWN_WORK, *dict.fromkeys(HALT_PHASES.values()), REOPENING)
HEIGHT = "an upgrade's height"
QUEUED_STATES = ("IDLE", "JOINING", "WAITING")


def list_work(status: dict[str, Any] | None) -> list[str]:
    """Returns what is in progress, as the agent's status has it."""
    if not status:
        return []
    upgrade, errand, is_queued = (
        status.get("upgrade") or {},
        status.get("errand"),
        status.get("state") in QUEUED_STATES,
    )
    is_true = {
        "a queued request": errand in ("reboot", "maintenance") and is_queued,
        "a turn": errand == "reboot" and not is_queued,
        "a trial": status.get("trial"),
        "a maintenance": errand == "maintenance" and not is_queued,
        ARMED_HEIGHT: (upgrade.get("agreed") or {}).get("armed"),
        "a restore": (status.get("runtime") or {}).get("step") == "restore",
    }
    return [name for name in OWN_WORK if is_true[name]] + (
        [HALT_PHASES[upgrade["state"]]] if upgrade.get("state") in HALT_PHASES else []
    )


def name_happening(step: dict[str, Any]) -> str:
    """A command counts without the options that only say how long it takes, or that it waits."""
    if "command" not in step:
        return str(step["do"])
    return (
        "`"
        + " ".join(
            word for word in step["command"].split() if word not in ("--wait", "--expected", "1m")
        )
        + "`"
    )


def format_pair(work: str, happening: str) -> str:
    return f"{work}: {happening}"
