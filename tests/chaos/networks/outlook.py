"""Holds the agents' answer before a halt against what happens, if some operators have left
something undone (`outlook-holds`)."""

from ..history import Event
from ..judge.facts import Violation, Violations
from .history import NetworkHistory, Upgrade

SETTLED_S = 90  # before the halt: no one acts any more, and all reports have spread
ASKED_S = 31  # in which the harness asks each agent for its status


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
    """An answer holds only if nothing else breaks, and no one acts, until the halt is decided."""
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.gaps):
        decided_at = min(upgrade.continued_at, history.ending_began_at)
        if upgrade.is_scheduled and history.disturbed_at > decided_at:
            yield from judge_answers(history, upgrade)
