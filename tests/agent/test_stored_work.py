"""Tests that an outage and a trial continue, which release 0.8.0 has begun and stored. It had no
vitals.json. StoredWork needs the virtual clock, on which nothing can be built, so Release runs
first."""

import json
import os
import signal
import time
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from tests.agent.test_halt_advice import Pager, add_to_start, type_line, wait_for_status
from tests.agent.test_trial_evidence import Case
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, poll
from tests.support.releases import build_release, need_commit

RELEASE = "2825d243"  # 0.8.0, even once a later one is the last


def find_released_program() -> str:
    need_commit(RELEASE)
    return str(build_release(Path(STAGGER).parent, RELEASE))


def find_outage(status: dict[str, Any]) -> dict[str, Any] | None:
    return next((one for one in status["concerns"] if one["level"] == "critical"), None)


def is_ok(status: dict[str, Any]) -> bool:
    return bool(status["verdict"]["word"] == "OK")


class Release(unittest.TestCase):
    def test_it_builds(self) -> None:
        self.assertTrue(os.access(find_released_program(), os.X_OK))


class StoredWork(Case):
    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "4000")
        self.pager = Pager(self.net.home)
        older = mock.patch("tests.support.agent_case.STAGGER", find_released_program())
        older.start()
        self.addCleanup(older.stop)
        self.update_program = older.stop

    def start_older_agent(self, more: dict[str, str | None]) -> Agent:
        agent = self.start_agent({"notify.command": self.pager.command, **more})
        wait_for_status(agent, is_ok, "it signs")
        self.net.next_blocks(20, 1)
        return agent

    def replace_agent(self, agent: Agent) -> None:
        agent.kill()
        self.assertFalse((agent.dir / "vitals.json").exists())
        self.update_program()
        agent.start()

    def check_outage_continues(self, more: dict[str, str | None]) -> None:
        broken = self.net.home / "broken"
        add_to_start(self.home / "cosmovisor/genesis/bin/node", f"[ ! -e {broken} ] || exit 1")
        agent = self.start_older_agent(more)
        broken.touch()
        broken_ms = time.time() * 1000
        os.kill(self.net.pid(0), signal.SIGKILL)
        time.sleep(150)
        before, pages = find_outage(agent.status()), self.pager.list_pages()
        assert before and pages

        self.replace_agent(agent)
        poll(agent.status, "the new agent answers")
        for _ in range(45):
            outage = find_outage(agent.status())
            self.assertEqual(outage and outage["since"], before["since"])
            time.sleep(2)
        stored = json.loads((agent.dir / "vitals.json").read_text())["outage"]
        self.assertTrue(stored["critical"])
        self.assertAlmostEqual(stored["since_ms"], broken_ms, delta=60_000)
        self.assertEqual((self.pager.list_pages(), self.pager.list_lines("over")), (pages, []))

        broken.unlink()
        wait_for_status(agent, is_ok, "it signs again", 400)
        poll(lambda: len(self.pager.list_lines("over")) == len(pages), "each page ends", 200, 2)

    def test_an_outage_keeps_its_beginning_and_its_page(self) -> None:
        self.check_outage_continues({})

    def test_it_does_so_without_other_nodes(self) -> None:
        self.check_outage_continues({"chain.others": None})

    def begin_trial(self) -> tuple[Agent, Path]:
        """Returns the new agent, and the program of the version that it has found on trial."""
        program = self.place_version("upgrades/v2", "1.5.3")
        agent = self.start_older_agent({})
        type_line(agent, "stagger reboot --now --to v2 --reason fix --wait")
        before = wait_for_status(agent, is_ok, "v2 signs")["trial"]
        self.replace_agent(agent)
        trial = wait_for_status(agent, is_ok, "the new agent sees that")["trial"]
        for key in ("version", "previous", "budget"):
            self.assertEqual(trial[key], before[key])
        self.assertGreaterEqual(trial["missed"], before["missed"])
        return agent, program

    def test_a_trial_ends_well(self) -> None:
        agent, _ = self.begin_trial()
        status = wait_for_status(agent, lambda status: not status["trial"], "its end", 400)
        self.assertEqual((status["runtime"]["installed"], self.pager.list_pages()), ("v2", []))

    def test_a_trial_still_brings_the_previous_version_back(self) -> None:
        agent, program = self.begin_trial()
        add_to_start(program, "exit 1")
        os.kill(self.net.pid(0), signal.SIGKILL)
        wait_for_status(
            agent,
            lambda status: status["runtime"]["installed"] == "genesis" and status.get("signing"),
            "the previous version signs",
        )
