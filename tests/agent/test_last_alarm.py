"""Tests `stagger reboot --now`, a restart on a halted chain, and what the agent says when it cannot
see (coord/alarm.h, node/agent/restart.h).

pytest tests/agent/test_last_alarm.py
"""

import json
import subprocess

from tests.agent.test_group import Case
from tests.support.agent_case import CLEAN, Proxy
from tests.support.net import STAGGER, need_stagger, poll

REFUSED = 2


def setUpModule():
    need_stagger()


class Restart(Case):
    def start_validator(self, *versions, **settings):
        self.start_devnet("cosmos", 4, 0)
        return self.world.ready(0, self.world.in_its_hands(0, *versions, **settings))

    def await_new_process(self, pid):
        poll(lambda: self.net.pid(0) not in (0, pid), "the node is restarted")

    def test_now_skips_the_turn_and_installs_nothing(self):
        agent = self.start_validator("v9")
        self.expect(agent, 0, "", "hold")
        self.expect(agent, 0, "", "reboot", "--to", "v9")
        self.expect(agent, 1, "only with --to", "reboot", "--now", "--end-maintenance")
        pid = self.net.pid(0)
        status, said = agent.command("reboot", "--now", "--wait")
        self.assertEqual(status, 0, said)
        self.assertRegex(said, r"(?s)the validator misses the blocks.*signing again")
        self.assertNotIn(self.net.pid(0), (0, pid))
        status = agent.status()
        self.assertEqual(
            (status["runtime"]["installed"], status["runtime"]["target"], status["errand"]),
            ("genesis", "v9", "reboot"),
        )

    def test_now_overrules_the_group_and_says_so(self):
        self.start_devnet("cosmos")
        agent = self.start_member(4, self.net.urls[4:6])
        self.await_group(agent, 2)
        self.net.node("kill", 5)
        self.await_group(agent, 1)
        pid = self.net.pid(4)
        self.expect(agent, 0, "its group is overruled", "reboot", "--now", "--wait")
        self.assertNotIn(self.net.pid(4), (0, pid))

    def test_now_ends_no_maintenance(self):
        agent = self.start_validator()
        self.expect(agent, 0, "", "pause", "--force", "--reason", "a disk", "--wait")
        poll(lambda: not self.net.pid(0), "the node is down")
        self.expect(agent, REFUSED, "`stagger unpause` ends it", "reboot", "--now")
        self.assertFalse(self.net.pid(0))

    def test_now_passes_the_start_gate(self):
        state = "data/priv_validator_state.json"
        self.start_devnet("cosmos", 4, 0)
        lower = self.net.home / "lower.json"
        lower.write_text(json.dumps({"height": "1", "round": 0, "step": 3}))
        agent = self.world.ready(
            0,
            self.world.in_its_hands(
                0, hooks__post_stop=f"cp {lower} {self.net.home_of(0) / state}"
            ),
        )
        agent.until(lambda status: status["head"] > 30, "the agent has seen the signing state")
        self.expect(agent, 0, "", "reboot", "--now")
        agent.until(
            lambda status: any("signing state" in text for text in status["warnings"]),
            "the gate keeps the node down",
        )
        self.assertFalse(self.net.pid(0))

    def test_a_halt_that_one_peer_shows_is_not_proven_and_allows_a_restart(self):
        agent = self.start_validator(chain__others=None)
        for node in (1, 2):
            self.net.node("kill", node)
        status = agent.until(
            lambda status: any("cannot tell" in text for text in status["warnings"]),
            "it cannot tell",
        )
        self.assertEqual(status["node"]["peers"], 1)
        self.assertNotIn("the chain makes no new blocks", status["state_sentence"])
        pid = self.net.pid(0)
        self.expect(agent, 0, "", "reboot")
        self.await_new_process(pid)


class Unreadable(Case):
    def test_votes_that_cannot_be_read_are_no_calm(self):
        self.start_devnet("cosmos", 4, 0)
        for node in (1, 2):
            self.net.node("kill", node)
        node = self.enterContext(
            Proxy(self.net.urls[0], {"consensus_state": lambda *_: {"round_state": 7}})
        )

        def ask():
            done = subprocess.run(
                [STAGGER, "upgrade", "status", "--json", "--chain", "cosmos", "--node", node.here],
                env=CLEAN,
                stdout=subprocess.PIPE,
                text=True,
                check=False,
            )
            return json.loads(done.stdout).get("votes_error")

        poll(ask, "it says that it cannot read the votes", again_s=2)
