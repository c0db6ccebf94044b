"""Tests an agent's roll call on a DCL devnet, in `status`, the metrics and the live page, and who
is ready before the height.

The page is checked if there is a Chromium. Pictures are left in $PAGE_PICTURES, if that names a
folder.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import time
import unittest
from pathlib import Path
from typing import Any

from tests.devnet.upgrade import Homes
from tests.support.agent_case import CLEAN, Agent, Proxy
from tests.support.browser import Browser, find_chromium
from tests.support.metrics import parse_samples
from tests.support.net import STAGGER, claim_ports, fetch, poll
from tests.support.roll_call import Status, get_state, list_missing
from tests.support.rpc_server import Reply
from tests.support.views import read_page_state
from tests.support.wire import Account, upgrade

OLD, NEW, NAME = "1.5.2", "1.6.0", "v1.6.0"
AHEAD_BLOCKS = 200  # agents look at the plan every 30 s


class Night(unittest.TestCase):
    def setUp(self) -> None:
        self.net = self.enterContext(Homes("dcl", "--empty-blocks", "250ms"))
        self.port = claim_ports()
        self.web = f"http://127.0.0.1:{self.port}"
        self.browser = self.enterContext(Browser()) if find_chromium() else None

    def add_agent(self, number: int, seeds: list[str], *versions: str, **settings: Any) -> Agent:
        """Returns an agent, not yet started, that runs its node and has these versions. Its entry
        is added to `seeds`."""
        home, listen = self.net.home_of(number), f"tcp://127.0.0.1:{self.port + 1 + number}"
        for folder, version in (
            ("genesis", OLD),
            *((f"upgrades/{NAME}", version) for version in versions),
        ):
            self.install_binary(number, folder, version)
        agent: Agent = self.enterContext(
            Agent(
                self.net,
                number,
                {
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.restart": "200ms",
                    "process.backups": "0",
                    "gossip.off": None,
                    "gossip.listen": listen,
                    "gossip.advertise": listen,
                    "gossip.seeds": "\n    ".join(seeds) or None,
                    **{name.replace("__", "."): value for name, value in settings.items()},
                },
            )
        )
        seeds.append(
            subprocess.run(
                [STAGGER, "gossip-key", "--config", agent.conf],
                capture_output=True,
                text=True,
                env=CLEAN,
                check=True,
            ).stdout.strip()
        )
        return agent

    def install_binary(self, number: int, folder: str, version: str) -> None:
        path = self.net.home_of(number) / "cosmovisor" / folder / "bin" / "node"
        path.parent.mkdir(parents=True)
        self.net.hand("program", str(path), "--software", version)

    def read_page(self, selector: str, pattern: str, picture: str) -> str:
        """Waits until the element's text matches, and returns all visible text. Nothing may be
        wider than a phone."""
        if not self.browser:
            return ""
        try:
            self.browser.until(
                f"!!document.querySelector({json.dumps(selector)})?.innerText.match("
                f"{json.dumps(pattern)})"
            )
        except AssertionError as error:
            error.add_note(self.browser.evaluate("document.body.innerText"))
            raise
        self.browser.shape(390)
        self.assertLessEqual(self.browser.evaluate("document.documentElement.scrollWidth"), 390)
        for width in (390, 1280) if os.environ.get("PAGE_PICTURES") else ():
            self.browser.picture(
                Path(os.environ["PAGE_PICTURES"]) / f"{picture}-{width}.png", width
            )
        self.assertEqual(self.browser.complaints, [])
        return str(self.browser.evaluate("document.body.innerText"))

    def open_page(self, url: str) -> None:
        poll(lambda: fetch(f"{url}/")[0] == 200, "the page is served")
        if self.browser:
            self.browser.open(f"{url}/")

    def read_metrics(self) -> dict[str, str]:
        """Returns the values by name. That of a missing validator ends with its labels."""
        return {
            name
            + (
                f" {labels['moniker']} {labels['address']}" if "address" in labels else ""
            ): f"{value:g}"
            for name, labels, value in parse_samples(fetch(f"{self.web}/metrics")[1])
        }

    def schedule_upgrade(self) -> int:
        height: int = self.net.height(3) + AHEAD_BLOCKS
        for number, what in ((1, "submit"), (2, "approve")):
            account = Account(self.net, number)
            self.assertEqual(
                account.run(upgrade(account, what, NAME, height), node=3)["tx_result"]["code"], 0
            )
        return height

    def check_readiness(self, agent: Agent) -> None:
        """Validator 0 is ready, 1 lacks the binary, and the other two have no agent."""

        def get_sums(status: Status) -> list[int | None]:
            sums = (status["upgrade"] or {}).get("readiness", {})
            return [sums.get(key) for key in ("ready", "not_ready", "unknown")]

        status = agent.until(
            lambda status: get_sums(status) == [10, 10, 20], "it has the three sums"
        )
        self.assertEqual(
            [who["moniker"] for who in status["upgrade"]["readiness"]["not_ready_validators"]],
            ["validator-1"],
        )
        self.assertEqual(
            [(one["count"], one["ours"]) for one in status["upgrade"]["programs"]], [(1, True)]
        )
        self.assertRegex(
            agent.command("upgrade", "status")[1],
            r"network +not known +1 of 4 validators is ready.*\n +binary or host not ready: "
            r"1 validator\n +no report from an agent: 2 validators\n(.*\n)*  ! validator-1 .* not ready\n"
            r"(  ! validator-[23] .* not known\n){2}",
        )
        metrics = self.read_metrics()
        self.assertEqual(
            [
                metrics[f"stagger_upgrade_{name}_power"]
                for name in ("ready", "not_ready", "unknown")
            ],
            ["10", "10", "20"],
        )
        self.assertEqual(metrics["stagger_upgrade_power"], "40")
        self.read_page("body", r"1 of 4 validators[^]*validator-1\s.*\s*not ready", "before")

    def test_an_upgrade_from_readiness_to_the_first_block(self) -> None:
        seeds: list[str] = []
        unready = self.add_agent(1, seeds)
        agent = self.add_agent(0, seeds, NEW, web__listen=f"127.0.0.1:{self.port}")
        for number in (2, 3):
            self.net.start_node(number, OLD)
        unready.start()
        agent.start()
        self.net.wait_for_blocks(3, 2)
        agent.runs()
        height = self.schedule_upgrade()
        self.open_page(self.web)
        self.check_readiness(agent)

        poll(lambda: self.net.height(3) >= height - 1, "the chain nears the height", AHEAD_BLOCKS)
        unready.until(
            lambda status: get_state(status) == "not_executed",
            "a node without the new version says so",
        )
        status = agent.until(
            lambda status: len(list_missing(status) or ()) == 3, "three are missing"
        )
        self.assertEqual(
            (status["roll_call"]["height"], status["roll_call"]["own_vote"]), (height + 1, True)
        )
        self.install_binary(1, f"upgrades/{NAME}", NEW)
        status = agent.until(
            lambda status: set(list_missing(status) or ()) == {"validator-2", "validator-3"},
            "two are missing",
        )
        self.assertEqual(status["headline"], f"upgrade {NAME} waits for more validators")
        text = agent.command("status")[1]
        for words in ("50 % of the voting power is back", "is lacking", "validator-2"):
            self.assertEqual(text.count(words), 1, text)
        self.assertRegex(agent.command("status", "--details")[1], r"(?m)^roll call  .*\b50 %")
        metrics = self.read_metrics()
        self.assertEqual(
            [metrics[f"stagger_roll_call_{name}_power"] for name in ("back", "needed", "lacking")],
            ["20", "27", "7"],
        )
        self.assertEqual(metrics["stagger_roll_call_own_vote"], "1")
        self.assertEqual(
            metrics[f"stagger_roll_call_missing_power validator-2 {self.net.address(2)}"],
            "10",
        )
        text += self.read_page("#call", "50 %[^]*its vote counts[^]*validator-[23]", "halt")
        self.assertNotRegex(text, "as planned|100 % live")

        self.net.stop_nodes(2)
        self.net.start_node(2, NEW)
        agent.until(
            lambda status: status["roll_call"] is None and status["head"] > height, "blocks resume"
        )
        self.assertEqual(self.read_metrics()["stagger_halted"], "0")
        self.assertNotIn("Roll call", self.read_page("#net", "live", "after"))

    def test_an_agent_that_starts_during_a_halt_has_the_names(self) -> None:
        """The node answers no query during the halt, and the page of `stagger watch` needs no
        agent."""
        hangs = False
        changes = {
            "consensus_state": lambda _, result: result,
            "abci_query": lambda _, result: Reply(silent=True) if hangs else result,
        }
        node = self.enterContext(Proxy(self.net.urls[0], changes))
        self.net.start_all_nodes(OLD)
        self.net.wait_for_blocks()
        agent = self.enterContext(Agent(self.net, 0, {"chain.node": node.here})).start()
        agent.runs()
        poll((agent.dir / "names.json").exists, "the names are kept")
        agent.stop()
        watch = subprocess.Popen(
            [
                STAGGER,
                "watch",
                "--node",
                self.net.urls[0],
                "--web-listen",
                f"127.0.0.1:{self.port}",
            ],
            env=CLEAN,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        hangs = True
        self.net.stop_nodes(1, 2)
        agent.start()
        agent.until(
            lambda status: set(list_missing(status) or ()) == {"validator-1", "validator-2"},
            "it names the two",
        )
        self.open_page(self.web)
        text = self.read_page("#callrows", r"validator-[12][^]*validator-[12]", "watch")
        self.assertFalse(re.search(r"\blive\b", text), text)


def test_the_page_of_a_node_names_the_upgrade_and_keeps_the_pace_of_before_the_halt() -> None:
    listen = f"127.0.0.1:{claim_ports()}"
    with Homes("dcl", "--empty-blocks", "250ms") as net:
        net.start_all_nodes(OLD)
        net.wait_for_blocks()
        height = net.height(3) + AHEAD_BLOCKS // 2
        for number, what in ((1, "submit"), (2, "approve")):
            account = Account(net, number)
            account.run(upgrade(account, what, NAME, height), node=3)
        words = [STAGGER, "watch", "--node", net.urls[0], "--web-listen", listen]
        with subprocess.Popen(words, env=CLEAN, stdout=subprocess.PIPE, text=True) as watch:
            try:
                assert watch.stdout
                url = watch.stdout.readline().strip().rstrip("/")
                poll(lambda: read_page_state(url).get("halted_for") == NAME, "the halt", 120, 1)
                net.stop_nodes(0, 1, 2, 3)
                net.start_node(0, NEW)
                time.sleep(35)  # it asks for the plan again, which this node no longer has
                assert read_page_state(url).get("halted_for") == NAME
                for number in (1, 2, 3):
                    net.start_node(number, NEW)
                poll(lambda: read_page_state(url)["head"]["height"] > height + 2, "blocks", 120, 1)
                state = read_page_state(url)
                assert "halted_for" not in state
                assert 0 < 1.5 * state["head"]["median_pace"] < state["head"]["pace"], state["head"]
            finally:
                watch.terminate()
