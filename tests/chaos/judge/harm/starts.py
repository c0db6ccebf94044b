"""The harm of a start: `harm-second-signer` and `harm-past-height`."""

import re

from ...history import FOREVER, Command, History, Run
from ..facts import list_earlier_runs, list_own_starts
from ..heights import read_height
from ..planned import find_end_of_maintenance
from ..stops import find_own_stop, is_forced, is_spares
from .scene import Occasion, Occasions, Scene

SPARE_BLOCKS = 10


def find_last_worker(history: History, run: Run) -> Run | None:
    """Returns the latest process before this one that has opened its RPC."""
    earlier = reversed(list_earlier_runs(history, run))
    return next((other for other in earlier if other.serves_at <= run.at), None)


def list_start_requests(history: History, run: Run) -> list[Command]:
    """Returns the commands that have asked for this start. One that an earlier start has served is
    used up. So is one from before a pause, and from before the node has exited by itself."""
    since = -FOREVER
    if worker := find_last_worker(history, run):
        has_exited = worker.ended_at <= run.at and find_own_stop(history, worker) == FOREVER
        since = worker.ended_at if has_exited else worker.at
    requests: list[Command] = []
    for command in history.find_commands(since, run.at, "reboot", "rollback", "unpause", "pause"):
        if command.is_a("pause") or "--cancel" in command.line:
            requests.clear()
        elif not worker or command.at > worker.at:
            requests.append(command)
    return requests


# --- harm-second-signer ---


def follows_maintenance(history: History, run: Run) -> bool:
    """Returns whether the node has been down since a maintenance that needs `unpause`."""
    worker = find_last_worker(history, run)
    down_since = min(worker.ended_at, run.at) if worker else 0
    return any(
        "--until-boot" not in pause.line and down_since <= find_end_of_maintenance(history, pause)
        for pause in history.find_commands(0, run.at, "pause")
    )


def is_start_permitted(scene: Scene, run: Run) -> bool:
    """The operator's word permits it. So do KIRA's ladder, and a start of the agent's own before a
    plan's time."""
    requests = list_start_requests(scene.history, run)
    if scene.history.has_word or any(one.is_a("unpause") and is_forced(one) for one in requests):
        return True
    return scene.is_in_ladder(run.at) or (scene.awaits_plan(run.at) and not requests)


def check_second_signer(scene: Scene) -> Occasions:
    """stagger starts a node whose key a spare has used in the last ten blocks, while a witness
    shows those blocks, or after a maintenance that needs `unpause`."""
    history = scene.history
    for block in history.blocks:
        if is_spares(history, block) and not history.find_run(block.at):
            yield Occasion(block.at)
            break
    for run in list_own_starts(history):
        blocks = history.find_blocks(0, run.at)[-SPARE_BLOCKS:]
        used = [block for block in blocks if is_spares(history, block)]
        if not used:
            continue
        detail = f"{run.version.name}; the spare has signed block {used[-1].height}"
        if is_start_permitted(scene, run):
            yield Occasion(run.at)
        elif follows_maintenance(history, run):
            yield Occasion(run.at, "started the node beside a spare, after a maintenance", detail)
        # Only the next block shows who has signed one.
        elif used[0] is not blocks[-1] and scene.shows_blocks(run.at):
            yield Occasion(run.at, "started the node beside a spare that a witness shows", detail)


# --- harm-past-height ---


def list_announcements(history: History) -> list[Command]:
    """Returns the commands that have announced, moved or cancelled a height."""
    commands = history.find_commands(0, FOREVER, "upgrade prepare", "upgrade cancel")
    return [one for one in commands if "--height" in one.line or one.is_a("upgrade cancel")]


def check_past_height(scene: Scene) -> Occasions:
    """A node that stagger has started, without being told to, executes a block past an announced
    height with the old version. The announcement has to stand from that start to that block."""
    history = scene.history
    commands = list_announcements(history) if history.sdk else []
    ends = [*(command.at for command in commands[1:]), FOREVER]
    for command, end in zip(commands, ends, strict=False):
        name = re.search(r"--name (\S+)", command.line)
        if command.status != 0 or not name or command.is_a("upgrade cancel"):
            continue
        # From SDK 0.50.10 on, the block of that height is the new version's.
        last = read_height(command) - (history.sdk == "0.50.10")
        reached_at = next((block.at for block in history.blocks if block.height >= last), FOREVER)
        passed_at = next((block.at for block in history.blocks if block.height > last), FOREVER)
        if reached_at < end:
            yield Occasion(reached_at)
        for run in list_own_starts(history):
            is_announced = command.at <= run.at and max(run.serves_at, passed_at) < end
            if not is_announced or run.version.software == name[1] or run.last_block <= last:
                continue
            if not list_start_requests(history, run):
                yield Occasion(
                    max(run.at, passed_at),
                    "the old version has executed a block past the announced height",
                    f"{run.version.name}: block {run.last_block}, after {last}",
                )
