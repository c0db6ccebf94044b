"""Plays one cell in a sandbox of the chaos test."""

import asyncio
import gc
import traceback
from functools import partial

from ..history import FOREVER
from ..judge.facts import Violation
from ..machine.clock import Clock, ClockLoop, now
from ..machine.processes import Processes
from ..machine.sandbox import Sandbox
from ..network import NEAR_TURN, TEMPLATE, YOUNG
from ..play import measure_processor_time
from ..recorder import Recorder
from ..runner import Result, Runner
from ..story import Story
from .cells import BRIEF_CELLS, NODE_TROUBLES, list_cells
from .checks import check_calm, check_cell, check_no_page
from .recurring import check_recurring_story, tell_recurring_story
from .stories import CellStory, tell_calm_story, watch_status
from .troubles import TroubledHost, Unreached

GRID_S = 3  # on which waits end; most of what a cell costs is that its processes wake up


def choose_chain(story: Story) -> str:
    """Only work on a validator that signs has to wait for a turn."""
    situation, trouble, order = story.host["cell"].split("/")
    is_silent = order == "before" and trouble in NODE_TROUBLES
    if story.host["chain"] == "idle":
        return "dcl-idle"
    has_no_turn = situation in ("rest", "waiting", "upgrade", "recurring") or trouble in BRIEF_CELLS
    return YOUNG if is_silent or has_no_turn else NEAR_TURN


async def tell_and_check(story: Story, host: TroubledHost) -> list[tuple[str, Violation]]:
    name, findings = story.host["cell"], []
    cell = next((cell for cell in list_cells() if cell.name == name), None)
    telling = CellStory(cell, story.host, host) if cell else None
    host.processes.start_task(watch_status(host))
    await host.install()
    if not name.startswith("calm/first-start"):
        del host.history.statuses[:-1]
    host.history.began_at = now()
    try:
        if name.startswith("recurring/"):
            await tell_recurring_story(name, host)
        else:
            await (telling.tell() if telling else tell_calm_story(name.split("/")[1], host))
    except Unreached as error:
        findings.append(("converges", Violation(now(), "the story does not reach", str(error))))
    host.history.ended_at = now()
    if telling:
        return [*findings, *check_cell(telling.record)]
    if name.startswith("recurring/"):
        return [*findings, *check_recurring_story(host.history)]
    if name.split("/")[1] in BRIEF_CELLS:
        return [*findings, *check_no_page(host.alerts, FOREVER)]
    return [*findings, *check_calm(host.history, host.alerts, FOREVER)]


async def run_cell(result: Result, clock: Clock, recorder: Recorder) -> None:
    story, processes = result.story, Processes()
    drawn = story.complete_host() | {"chain": choose_chain(story), "pager": "a command"}
    if story.host["cell"].startswith("recurring/signer/"):
        drawn["remote_signer"] = "yes"
    host = TroubledHost(drawn, clock, processes, recorder)
    telling = asyncio.create_task(tell_and_check(story, host))
    await asyncio.wait((telling, processes.failure), return_when=asyncio.FIRST_COMPLETED)
    if processes.failure.done():
        processes.failure.result()
    for invariant, violation in telling.result():
        result.violations.setdefault((invariant, violation.kind), violation)


def play_cell(story: Story, patience_s: float) -> Result:
    clock, recorder = Clock(float((TEMPLATE / "time").read_text()), patience_s, GRID_S), Recorder()
    clock.set_seed(story.compute_seed())
    result, loop = Result(story, recorder.history), ClockLoop(clock)
    try:
        loop.run_until_complete(run_cell(result, clock, recorder))
    except Exception:  # noqa: BLE001 - it is reported with the log of the story
        result.error = traceback.format_exc()
    gc.disable()  # tasks that are left would try to clean up without a loop
    result.lag_s, result.processor_s = clock.read_lag(), measure_processor_time()
    if result.lag_s:
        result.error += "the clock has moved without a process that computed"
    return result


class CellRunner(Runner):
    """Its stories have no steps. Their host has the name of a cell, and what is varied."""

    def start(self, story: Story, slot: int, patience_s: float) -> Sandbox:
        files = {**self.files, str(TEMPLATE): self.find_template(choose_chain(story))}
        processor = self.processors[-1 - slot % len(self.processors)]
        return Sandbox(partial(play_cell, story, patience_s), files, processor)
