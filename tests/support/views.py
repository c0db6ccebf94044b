"""Reads the four views of an agent's upgrade, and compares them: `upgrade status`, `status`, the
state of the live page, and the agent's row in the fleet."""

from __future__ import annotations

import json
import os
import re
import subprocess
import urllib.request
from dataclasses import dataclass
from typing import Any

from tests.support.agent_case import Agent
from tests.support.net import STAGGER, poll

Row = dict[str, Any]
PATIENCE_S = 360


def read_page_state(url: str) -> dict[str, Any]:
    """Returns the first event of the page's stream, which has its whole state."""
    with urllib.request.urlopen(f"{url}/events", timeout=60) as stream:
        line = next(line for line in stream if line.startswith(b"data: "))
    return dict(json.loads(line.removeprefix(b"data: ")))


def run_fleet(url: str, form: str) -> str:
    words = [STAGGER, "watch", form, "--agent", url]
    return subprocess.run(words, capture_output=True, text=True, check=False).stdout


def list_verdicts(checklist: dict[str, Any] | None) -> list[tuple[str, ...]]:
    """Returns what each row has decided. Reasons can have heights and times, which move."""
    rows = (checklist or {}).get("rows", [])
    return [(row["name"], row["state"], row["level"], row.get("command") or "") for row in rows]


@dataclass
class Views:
    checklist: dict[str, Any]
    upgrade_status: str
    status: str
    page: dict[str, Any]
    fleet: dict[str, Any]
    fleet_text: str
    concerns: list[dict[str, Any]]

    def get_row(self, name: str) -> Row:
        return next(row for row in self.checklist["rows"] if row["name"] == name)

    def list_calls(self) -> dict[str, str]:
        """Returns the readiness of each validator that needs a call. The page and `upgrade status`
        must agree on them."""
        rows = self.page["validators"]["rows"]
        calls = {row["moniker"]: row["readiness"] for row in rows if row["call"]}
        assert re.findall(r"(?m)^  ! (validator-\d+)", self.upgrade_status) == list(calls)
        return calls

    def is_task_told(self, row: str, state: str) -> bool:
        """Returns whether `status` has the task's name, or else the problem that its row names."""
        return f"{row} {state}" in self.status or any(
            concern["headline"].removeprefix("its ") in self.status
            for concern in self.concerns
            if concern["code"] == self.get_row(row).get("problem")
        )

    def check(self) -> None:
        """Asserts that all views show the checklist of the JSON status."""
        name, verdicts = self.checklist["name"], list_verdicts(self.checklist)
        assert list_verdicts(self.page.get("checklist")) == verdicts, self.page
        assert list_verdicts(self.fleet.get("checklist")) == verdicts, self.fleet
        assert self.fleet["upgrade"]["name"] == name, self.fleet
        ready = self.checklist["ready"]
        assert self.fleet["checklist"]["ready"] == ready, self.fleet
        in_vote = self.checklist["phase"] == "proposed"
        assert self.fleet["upgrade"].get("ready") == (bool(ready) if in_vote else ready), self.fleet
        assert self.upgrade_status.startswith(f"upgrade {name}"), self.upgrade_status
        assert name in self.status, self.status
        for text in (self.upgrade_status, self.fleet_text):
            for row, state, _, command in verdicts:
                assert re.search(rf"(?m)^ +{row} +{state}  +\S", text), (row, text)
                assert command in text, (command, text)
        assert not re.search(r"(?m)^upgrade .*\n +`", self.status), self.status
        for row, state, level, command in verdicts:
            if level == "task":
                assert command in self.status, (command, self.status)
                assert row == "progress" or self.is_task_told(row, state), self.status
        if self.checklist["ready"] is False:
            assert any(verdict[2] != "ok" for verdict in verdicts), verdicts


def expect_rows(agent: Agent, phase: str, **states: str | None) -> Views:
    """Waits until the checklist has this phase and these states, where None stands for no row.
    Checks that the four views agree, and returns them.

    With $SHOW_VIEWS it prints them, and the states from which a browser can draw the pages.
    """
    url = f"http://{agent.settings['web.listen']}"

    def read_if_steady() -> Views | None:
        before = agent.status()["checklist"] or {}
        found = {row["name"]: row["state"] for row in before.get("rows", [])}
        if before.get("phase") != phase or any(found.get(key) != states[key] for key in states):
            return None
        views = Views(
            before,
            agent.command("upgrade", "status")[1],
            agent.command("status")[1],
            read_page_state(url),
            json.loads(run_fleet(url, "--json"))["agents"][0],
            run_fleet(url, "--text"),
            agent.status()["concerns"],
        )
        return (
            views if list_verdicts(agent.status()["checklist"]) == list_verdicts(before) else None
        )

    try:
        views: Views = poll(read_if_steady, f"{phase}: {states}", PATIENCE_S, 1)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{agent.command('upgrade', 'status')[1]}") from None
    if os.environ.get("SHOW_VIEWS"):
        print(views.upgrade_status, views.status, views.fleet_text, sep="\n")
        print("STATES", json.dumps({"page": views.page, "fleet": {"agents": [views.fleet]}}))
    views.check()
    return views


def expect_proposal(agent: Agent, name: str) -> None:
    """Waits until the agent knows of a vote on this upgrade, and checks that all views name it."""
    url = f"http://{agent.settings['web.listen']}"
    poll(lambda: (agent.status()["proposed"] or {}).get("name") == name, name, PATIENCE_S, 1)
    page = read_page_state(url)
    assert name in json.dumps([page.get("plan"), page["concerns"]]), page
    assert json.loads(run_fleet(url, "--json"))["agents"][0]["proposed"] == name
    texts = agent.command("upgrade", "status")[1], agent.command("status")[1]
    for text in (*texts, run_fleet(url, "--text")):
        assert any(name in line and "being voted on" in line for line in text.splitlines()), text


def expect_no_checklist(agent: Agent) -> None:
    """Waits until the upgrade is over, and checks that no view shows it any more."""
    url = f"http://{agent.settings['web.listen']}"
    poll(lambda: agent.status()["checklist"] is None, "the upgrade is over", 2 * PATIENCE_S, 2)
    page, fleet = read_page_state(url), json.loads(run_fleet(url, "--json"))["agents"][0]
    if os.environ.get("SHOW_VIEWS"):
        print("STATES", json.dumps({"page": page, "fleet": {"agents": [fleet]}}))
    assert not page.get("checklist"), page
    assert not {"upgrade", "checklist"} & set(fleet), fleet
    assert agent.command("upgrade", "status")[1].startswith("no upgrade is scheduled")
