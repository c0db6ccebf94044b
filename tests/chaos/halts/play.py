"""Plays one cell in a sandbox of the chaos test."""

import asyncio
import gc
import traceback
from functools import partial

from ..history import FOREVER
from ..host.host import wait_until
from ..judge.facts import Violation
from ..machine.clock import Clock, now
from ..machine.processes import Processes
from ..machine.roots import RootLoop
from ..machine.sandbox import Sandbox
from ..network import COSMOS_NETWORK, KIRA_NETWORK, KIRA_PAIR, POOL, TEMPLATE
from ..networks.history import NetworkHistory
from ..play import NETWORK_GRID_S, measure_processor_time
from ..recorder import Recorder
from ..runner import Result, Runner
from ..story import Story
from ..table.troubles import Unreached
from .cells import HOUR_S, KIRA, ROWS, Cell, list_cells
from .checks import ALERT_S, LEVELS, LOOK_S, MEMORY_S, SLACK_S, Look, Record, check_record
from .operators import Operator
from .scenes import Scene
from .world import HaltCluster, HaltHost

ONSET_S = 10 * 60  # from the halt until the situation has come
STORY_S = 25 * 60  # no story takes so long, apart from the time that it only watches
STAY_S = 30  # for which the operator watches a situation that is named and paged
ADVICE_S = 3 * 60  # in which the advice has to lead out, in addition to the time of slow steps
ANNOUNCED_GRID_S = 2  # there the agent uses only answers of its node that are under 3 s old
CALM_LOOK_S = 30  # while a level has minutes to rise


def find_cell(story: Story) -> Cell:
    return next(cell for cell in list_cells() if cell.name == story.host["cell"])


def choose_chain(cell: Cell) -> str:
    if cell.kind in KIRA:
        return KIRA_PAIR if cell.cause.agents == 2 else KIRA_NETWORK
    return POOL if cell.kind == "pool" else COSMOS_NETWORK


def draw_network(cell: Cell) -> Story:
    own = {"driver": cell.driver, "others": "yes" if cell.sources == "others" else "none"}
    network = {"chain": choose_chain(cell)}
    if cell.cause.name == "no-confirmation":
        network["confirmation"] = "after the halt"
    for number in range(cell.cause.agents):
        network |= {f"{number} {name}": value for name, value in (own | cell.cause.host).items()}
    return Story(network, [])


async def watch(host: HaltHost, record: Record) -> None:
    while True:
        is_stalled = any(stall.until > now() for stall in host.history.stalls)
        status = None if is_stalled else await host.agent.ask_status()
        record.looks.append(Look(now(), host.list_truths(), status, host.takes_blocks()))
        if host.follows() and host.signs_steadily(2):
            record.followed_at = min(record.followed_at, now())
        is_long = record.cell.cause.is_long and now() > record.compute_due() + 2 * STAY_S
        every_s = CALM_LOOK_S if is_long and record.acted_at == FOREVER else LOOK_S
        await asyncio.sleep(every_s - now() % every_s)


def has_watched_enough(record: Record) -> bool:
    """Returns whether all that is due has come and stayed, or its time is over."""
    cell, watched = record.cell, record.list_watched()
    if not watched or record.followed_at < FOREVER:
        return record.followed_at < FOREVER
    if cell.cause.watch_s:
        since = record.looks[0].at if cell.cause.watch_s == HOUR_S else record.find_onset()
        return now() > since + cell.cause.watch_s + SLACK_S + ALERT_S + CALM_LOOK_S
    level = next((level for after_s, level in ROWS[cell.expected].levels if not after_s), "info")
    since = now() - STAY_S
    return now() > record.compute_due() + SLACK_S + ALERT_S or (
        watched[0].at <= since
        and all(
            record.is_named_rightly(look) and look.find_level() >= LEVELS.index(level)
            for look in watched
            if look.at >= since
        )
        and (level == "info" or record.has_alert(level, now()))
    )


async def operate(scene: Scene, host: HaltHost, record: Record) -> None:
    """The operator watches until the situation is judged, and then does what status says."""
    await wait_until(lambda: record.find_onset() < FOREVER, ONSET_S, LOOK_S)
    if record.find_onset() == FOREVER:
        raise Unreached(f"the situation {record.cell.expected}")
    await wait_until(lambda: has_watched_enough(record), FOREVER, LOOK_S)
    if record.cell.cause.situation == "skipped":  # he must not mend what the others are to skip
        await wait_until(scene.cluster.is_continuing, ONSET_S, LOOK_S)
    record.acted_at, operator = now(), Operator(scene, host, record)
    host.recorder.log("story", "the operator begins to follow status")
    if record.looks[-1].named == "unmanaged":
        await scene.upgrade_by_hand()
    end = now() + ADVICE_S + 3 * record.cell.slow_s
    while record.followed_at == FOREVER and now() < end:
        if not scene.is_done_by_hand:
            await operator.follow_advice()
        await asyncio.sleep(LOOK_S)
    if record.followed_at < FOREVER:
        await wait_until(lambda: not record.looks[-1].named, MEMORY_S, LOOK_S)


async def tell_and_check(cell: Cell, cluster: HaltCluster) -> list[tuple[str, Violation]]:
    await cluster.install()
    scene = Scene(cell, cluster)
    records = [Record(cell, host.history) for host in cluster.hosts]
    try:
        await scene.reach_halt()
        cluster.history.began_at = cluster.upgrade.halted_at
        await asyncio.sleep(0.001)
        operators = []
        for host, record in zip(cluster.hosts, records, strict=True):
            cluster.start_on(host, watch(host, record))
            with host.root.enter():
                operators.append(asyncio.create_task(operate(scene, host, record)))
        await asyncio.gather(*operators)
    except Unreached as error:
        return [("converges", Violation(now(), "the story does not reach", str(error)))]
    found = [finding for record in records for finding in check_record(record)]
    return found + [
        ("one-chain", Violation(vote.at, "a validator has signed twice"))
        for vote in cluster.history.double_votes
    ]


async def run_cell(result: Result, clock: Clock, recorder: Recorder) -> None:
    assert isinstance(recorder.history, NetworkHistory)
    cell, processes = find_cell(result.story), Processes()
    cluster = HaltCluster(draw_network(cell), clock, processes, recorder, recorder.history)
    telling = asyncio.create_task(tell_and_check(cell, cluster))
    await asyncio.wait(
        (telling, processes.failure),
        timeout=STORY_S + cell.cause.watch_s,
        return_when=asyncio.FIRST_COMPLETED,
    )
    if processes.failure.done():
        processes.failure.result()
    if not telling.done():
        raise RuntimeError("the story does not end")
    for invariant, violation in telling.result():
        result.violations.setdefault((invariant, violation.kind), violation)


def play_cell(story: Story, patience_s: float) -> Result:
    grid_s = ANNOUNCED_GRID_S if find_cell(story).kind == "announced" else NETWORK_GRID_S
    clock = Clock(float((TEMPLATE / "time").read_text()), patience_s, grid_s)
    clock.set_seed(story.compute_seed())
    recorder = Recorder()
    recorder.history = NetworkHistory()
    result, loop = Result(story, recorder.history), RootLoop(clock)
    try:
        loop.run_until_complete(run_cell(result, clock, recorder))
    except Exception:  # noqa: BLE001 - it is reported with the log of the story
        result.error = traceback.format_exc()
    gc.disable()  # tasks that are left would try to clean up without a loop
    result.lag_s, result.processor_s = clock.read_lag(), measure_processor_time()
    if result.lag_s:
        result.error += "the clock has moved without a process that computed"
    return result


class HaltRunner(Runner):
    """Its stories have no steps, and their host has only the name of a cell."""

    def start(self, story: Story, slot: int, patience_s: float) -> Sandbox:
        files = {**self.files, str(TEMPLATE): self.find_template(choose_chain(find_cell(story)))}
        processor = self.processors[-1 - slot % len(self.processors)]
        return Sandbox(partial(play_cell, story, patience_s), files, processor)
