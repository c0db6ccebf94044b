"""The cells in which a trouble comes and goes, named recurring/PART/SECONDS. The part fails for so
many seconds, and then works for a few. They check `misses-page`."""

import asyncio

from ..history import FOREVER, History
from ..judge.facts import Violation
from ..judge.misses import OUTAGE_KINDS, check_misses_page
from ..judge.open_pages import find_end
from ..recurring import DOWNS_S, PARTS, fail_again_and_again
from .checks import NOISE, Findings
from .hosts import VARIED
from .troubles import TroubledHost

UP_S = 9
LASTS_S = 240
# The alert ends within this time: the pause before a node's next start, and a window of 20 blocks.
END_S = 210
# Repeated exits stay an error for so long. Only then does the alert begin to end.
FRESH_EXIT_S = 120


def list_recurring_cells() -> list[tuple[str, dict[str, str]]]:
    """Returns each name with its host. The drivers and chain.others take turns."""
    drivers = VARIED["driver"]
    return [
        (
            f"recurring/{part}/{down_s}",
            {
                "driver": drivers[(row + column // 2) % len(drivers)],
                "others": "yes" if part == "spare" or (row + column) % 2 else "none",
                "chain": "busy",
            },
        )
        for row, part in enumerate(PARTS)
        for column, down_s in enumerate(DOWNS_S)
    ]


async def tell_recurring_story(name: str, host: TroubledHost) -> None:
    _, part, down_s = name.split("/")
    await fail_again_and_again(host, part, int(down_s), UP_S, LASTS_S)
    await asyncio.sleep(END_S * (part != "spare"))  # which has had that time before its return
    await asyncio.sleep(FRESH_EXIT_S * (part == "crashes"))


def check_recurring_story(history: History) -> Findings:
    for violation in check_misses_page(history):
        yield "misses-page", violation
    if not history.recurrences:
        yield "converges", Violation(history.ended_at, "the story does not reach its trouble")
    for message in history.messages:
        is_alert = message.kind in OUTAGE_KINDS and message.level == "critical"
        if is_alert and find_end(history, message) == FOREVER:
            yield NOISE, Violation(history.ended_at, "the alert outlasts its outage", message.line)
