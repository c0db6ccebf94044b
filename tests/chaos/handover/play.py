"""Plays a story on a host that stagger has not taken over yet, one step after the other."""

import asyncio

from ..machine.clock import now
from ..step_table import find_kind
from ..story import OLD_UNITS, Story
from .host import HandOverHost
from .steps import SIGNATURE_S, type_option


def is_hand_over(story: Story) -> bool:
    has_step = any(step["do"].startswith("hand over") for step in story.steps)
    return has_step or story.host.get("old_unit") in OLD_UNITS


async def tell_hand_over_story(story: Story, host: HandOverHost) -> None:
    await host.install()
    host.history.began_at = now()
    for step in story.steps:
        await asyncio.sleep(step["wait"])
        arguments = {
            key: value for key, value in step.items() if key not in ("do", "after", "wait")
        }
        host.recorder.log("story", f"step: {step['do']} {arguments}")
        await find_kind(step).run(host, **arguments)
    if not host.history.handovers:  # the steps were all accidents
        await host.wait_for_signature(SIGNATURE_S)
        await asyncio.sleep(SIGNATURE_S)
        await type_option(host, "--start", "done")
