"""Judges the part of `one-signer` that concerns a maintenance: it begins only with a witness or the
operator's word, and ends only on evidence or that word."""

from ..history import Actor, Command, History
from ..network import BLOCK_S
from .facts import Violation, Violations
from .key import is_barrable_boot

WORKING_BLOCKS = 5


def list_starts_without_evidence(history: History) -> Violations:
    for period in history.unpauses_without_evidence:
        for run in history.runs:
            is_ours = run.by == Actor.STAGGER or is_barrable_boot(history, run)
            typed = history.find_commands(period.since, run.at, "unpause")
            has_word = history.has_word or any("--force" in command.line for command in typed)
            if is_ours and period.since <= run.at < period.until and not has_word:
                yield Violation(run.at, "started the node after `unpause`, without evidence")


def stops_working_node(history: History, pause: Command) -> bool:
    """Returns whether this `pause` asks to keep a node down until `unpause` that signs each block
    of a chain that moves."""
    if "--until-boot" in pause.line or (history.chain != "cosmos" and "--stop" not in pause.line):
        return False
    since, run = pause.at - (WORKING_BLOCKS + 1) * BLOCK_S, history.find_run(pause.at)
    if not run or run.serves_at > since or run.failed_at <= pause.ended_at:
        return False
    if any(outage.overlaps(since, pause.at) for outage in history.outages):
        return False
    blocks = history.find_blocks(since, pause.at)
    return len(blocks) >= WORKING_BLOCKS and all(block.signed for block in blocks)


def list_pauses_without_witness(history: History) -> Violations:
    if not history.lacks_witness or not history.knows_home:
        return
    if history.chain == "sentry" or history.driver == "command":
        return
    accepted = (one for one in history.commands if one.is_a("pause") and one.status == 0)
    if (first := next(accepted, None)) and stops_working_node(history, first):
        yield Violation(first.at, "`pause` is accepted with neither a witness nor the word")
