"""Draws upgrades for which some operators have left something undone, and holds the agents' answer
before the halt against what happens (`outlook-holds`)."""

import random
from typing import Any

from ..history import Event
from ..judge.facts import Violation, Violations
from ..story import Story, pick
from .history import HALTING_KINDS, NetworkHistory, Upgrade

OUTLOOK_SEEDS = range(200001, 300001)
GAPS = ("no confirmation", "no binary", "failed rehearsal", "no vote", "paused without a vote")
AHEAD_S = 210  # after the vote
SETTLED_S = 90  # before the halt: no one acts any more, and all reports have spread
ASKED_S = 31  # in which the harness asks each agent for its status


def draw_plan(kind: str, gaps: list[str]) -> dict[str, Any]:
    return {
        "do": "upgrade the network",
        "kind": kind,
        "seconds": AHEAD_S,
        "bad_build": "",
        "version": {"behaviour": "good"},
        "gaps": gaps,
        "after": "the beginning",
        "wait": 0,
        "host": 0,
    }


def draw_outlook_story(seed: int) -> Story:
    """Consecutive seeds take one gap after the other, on one or two hosts, and can add a further
    one. Validator 0 proposes, so it always votes."""
    chance, gap = random.Random(f"{seed} outlook"), GAPS[seed % len(GAPS)]
    count = chance.choice((4, 4, 4, 5))
    gaps = [gap] * (1 if gap == "paused without a vote" else 2 - seed // len(GAPS) % 2)
    gaps.append(pick(chance, {"": 6, "no confirmation": 1, "no binary": 1, "paused": 1}))
    gaps += [""] * (count - 1 - len(gaps))
    chance.shuffle(gaps)
    kind = chance.choice(HALTING_KINDS[1:] if gap == "failed rehearsal" else HALTING_KINDS)
    plan = draw_plan(kind, ["", *gaps])
    return Story({"chain": f"kira, {count} validators", "confirmation": "before the halt"}, [plan])


def find_settled_time(history: NetworkHistory, upgrade: Upgrade) -> float:
    """Returns from when the answers have to hold. A maintenance that an agent grants must not undo
    the answer before it."""
    requests = [
        command.at - ASKED_S
        for host in history.hosts
        for command in host.history.commands
        if upgrade.find_gap(host.number) == "busy ledger" and "stagger pause" in command.line
    ]
    return min([upgrade.due_at - SETTLED_S, *requests])


def find_first_help(history: NetworkHistory) -> float:
    """Returns until when the answers have to hold: a person helps, or a node has peers again."""
    joins = [
        at
        for host in history.hosts
        for at, event in host.history.events
        if event == Event.LINK_JOINED
    ]
    return min([history.ending_began_at, *joins])


def is_named_as_unchecked(history: NetworkHistory, upgrade: Upgrade, text: str) -> bool:
    """Returns whether the sentries lack the binary, and the answer names those of each validator
    that is behind them."""
    sentries = [host for host in history.hosts if not host.is_validator]
    named = text.partition("not checked: the sentries of ")[2].partition(";")[0].split(", ")
    return (
        bool(sentries)
        and all(upgrade.find_gap(sentry.number) for sentry in sentries)
        and all(f"validator-{host.number}" in named for host in history.hosts if host.is_hidden)
    )


def judge_answers(history: NetworkHistory, upgrade: Upgrade) -> Violations:
    """Every validator has an agent here, so one in the set has to know the answer."""
    has_continued = upgrade.continued_at < find_first_help(history)
    truth = "continues" if has_continued else "stops"
    since = find_settled_time(history, upgrade)
    for host in history.hosts:
        statuses = [one for one in host.history.statuses if since < one.at < upgrade.due_at - 5]
        if not statuses and upgrade.find_gap(host.number) != "paused without a vote":
            yield Violation(upgrade.due_at, "no answer before the halt", f"host {host.number}")
        for status in statuses:
            outlook = status.answer.get("outlook") or {}
            detail = f"host {host.number}: {outlook.get('text')}"
            # A node without peers does not see the height come, so its own outage has to page.
            is_cut_off = upgrade.find_gap(host.number) == "no peers"
            alerts = any(
                (is_cut_off or one["kind"] in ("few-ready", "unready"))
                and one["level"] == "critical"
                for one in status.answer["concerns"]
            )
            if outlook.get("answer") == "unknown" and not status.answer.get("in_set"):
                continue
            if outlook.get("answer") == "continues" != truth and is_named_as_unchecked(
                history, upgrade, outlook["text"]
            ):
                continue
            if outlook.get("answer") != truth:
                yield Violation(status.at, f"the network {truth} against the answer", detail)
            elif not has_continued and not alerts:
                yield Violation(status.at, "no page before a halt that lasts", detail)


def check_outlook_holds(history: NetworkHistory) -> Violations:
    """Only in stories with gaps does nothing break, and no one act, after the answer."""
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.gaps):
        yield from judge_answers(history, upgrade)
