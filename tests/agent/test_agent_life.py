"""An agent that is stopped in order, in whatever state of a turn: it says so, ends with 0 and leaves the node alone; the
next start finishes the work without being told anew. And SIGHUP, in the middle of it too.

A devnet of four; the agent's runtime is the process driver over `stagger devnet node run`, and a hook that waits where the
test wants to look.
"""
import os
import shutil
import signal
import sys
import time
import unittest

from tests.support.agent_case import Agent
from tests.support.net import STAGGER, Devnet, need_stagger, poll
from tests.support.wire import Account, plan_of, vote

# On the virtual clock each call to a node can take a tenth of a second, and a pause has to be sent within an epoch of three blocks.
QUICK = ("--block-time", "600ms", "--timeout-propose", "300ms", "--min-validators", "2")
PORT = 24100
STATES = ("JOINING", "WAITING", "PAUSING", "PAUSED", "OFFLINE", "SYNCING", "UNPAUSING", "SETTLING", "DONE")
AWAY = STATES[2:8]


class Life(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = cls.enterClassContext(Devnet("kira", 4, *QUICK, "--base-port", str(PORT)))
        cls.net.wait_height(4)
        cls.net.node("stop", 0)
        cls.agent = cls.enterClassContext(Agent(cls.net, 0, {
            "agent.log": "debug", "runtime.driver": "process", "process.home": "home", "process.name": "node",
            "process.restart": "300ms", "limits.retry": "300ms"}))
        for version in ("genesis", "upgrades/v2", "upgrades/v3"):
            cls.make_binary(cls.agent.place / "home/cosmovisor" / version / "bin")

    @classmethod
    def make_binary(cls, folder, first=":"):
        folder.mkdir(parents=True)
        path = folder / "node"
        path.write_text(f'#!/bin/sh\n{first}\nexec "{STAGGER}" devnet node run 0 --dir "{cls.net.dir}" '
                        f"--software {folder.parent.name}\n")
        path.chmod(0o700)

    @classmethod
    def tearDownClass(cls):
        cls.agent.kill()
        pid = cls.net.pid(0)
        if pid:
            os.kill(pid, signal.SIGTERM)

    def setUp(self):
        if not self.agent.process:
            self.agent.start()
        self.at_rest()

    def at_rest(self):
        self.agent.runs()
        self.agent.until(lambda s: s["in_set"] and s["errand"] == "none" and s["state"] in ("IDLE", "DONE") and
                         s["node"]["answers"] and not s["node"]["catching_up"], "the agent has nothing to do")
        status, said = self.agent.command("wait", "--for", "idle", "--timeout", "60s")
        self.assertEqual(status, 0, said)

    def software(self):
        return self.net.call(0, "abci_info")["response"]["version"]

    def other_version(self):
        return "v3" if self.software() == "v2" else "v2"

    def ends(self, state):
        """SIGTERM; the node runs on if it ran."""
        node = self.net.pid(0)
        self.assertEqual(self.agent.stop(), 0, self.agent.tail())
        self.assertFalse((self.agent.dir / "control").exists())
        if state in AWAY:
            self.assertIn("the next start finishes it", "".join(self.agent.lines()[-2:]))
        if state not in ("OFFLINE", "SYNCING", "LEFT"):  # there the driver may be at it
            self.assertEqual(self.net.pid(0), node)
            self.assertIn(f"the node still runs, and might sign: before its key is used on a different host, stop it: `kill {node}`", self.agent.lines()[-1])

    def finishes(self, version):
        """By itself, and the chain says so too."""
        poll(lambda: self.net.answers(0) and self.software() == version, f"the node runs {version}", 120)
        self.at_rest()
        head = self.net.height()
        self.assertIn(self.net.address(0), self.net.members(head + 1))

    def test_stop_in_every_state(self):
        """The states are seen in order; one that is over before it was seen is left for another turn."""
        seen, left = set(), set(STATES) - {"DONE"}
        for turn in range(3 * len(STATES)):
            wanted = [state for state in STATES if state in left]
            if not wanted:
                break
            state, version = wanted[turn % len(wanted)], self.other_version()
            self.agent.forget()
            self.net.next_blocks(1 + turn % 3, 1)  # turns take whole epochs: without this all would begin at one place in theirs
            self.assertEqual(self.agent.talk("reboot", to=version)["ok"], True)
            if self.stop_in(state):
                seen.add(state)
                left.discard(state)
                self.agent.start()
            self.finishes(version)
        self.assertLessEqual(left, {"JOINING", "PAUSED", "SETTLING"}, "these were never seen")
        self.assertGreaterEqual(len(seen), 5)

    def stop_in(self, state):
        """False: the turn was over before."""
        def there():
            now = self.agent.status()["state"]
            return now if now == state or now == "DONE" else None
        now = self.agent.asked(there, f"the turn is in {state}")
        if now == "DONE" != state:
            return False
        self.ends(state)
        return True

    def test_stop_again_and_again(self):
        """As somebody does who restarts a service that looks stuck."""
        version = self.other_version()
        self.assertEqual(self.agent.talk("reboot", to=version)["ok"], True)
        while self.agent.status()["errand"] != "none" or self.agent.status()["state"] not in ("IDLE", "DONE"):
            self.assertEqual(self.agent.stop(), 0)
            self.agent.start()
            self.agent.until(lambda s: s["stage"] == "running", "it runs")
            self.net.next_blocks(4, 1)  # a short life
        self.finishes(version)

    def test_journal_from_a_backup(self):
        """The host dies in a turn, and its agent's folder comes back as it was before."""
        kept, version = self.agent.place / "kept", self.other_version()
        self.assertEqual(self.agent.talk("reboot", to=version)["ok"], True)  # a journal that knows of no turn is none
        self.finishes(version)
        self.agent.stop()
        shutil.copytree(self.agent.dir, kept)
        self.agent.start()
        self.at_rest()
        self.assertEqual(self.agent.talk("reboot", to=self.other_version())["ok"], True)
        self.agent.until(lambda s: s["state"] in ("OFFLINE", "SYNCING"), "it is paused")
        self.agent.kill()
        shutil.rmtree(self.agent.dir)
        kept.rename(self.agent.dir)
        self.agent.forget()
        self.agent.start()
        self.agent.says("the journal is older than this validator's latest turn")
        self.finishes(self.software())

    def test_stop_while_paused_by_hand(self):
        """Maintenance: what the operator wants stands over any number of starts."""
        status, said = self.agent.command("pause", "--reason", "a new disk", "--wait", "--timeout", "60s")
        self.assertEqual(status, 0, said)
        for _ in range(3):
            self.ends("OFFLINE")
            self.agent.start()
            status = self.agent.until(lambda s: s["stage"] == "running", "it runs")
            self.assertEqual([status["state"], status["errand"], status["operator_reason"]],
                             ["OFFLINE", "maintenance", "a new disk"])
        status, said = self.agent.command("unpause", "--wait", "--timeout", "60s")
        self.assertEqual(status, 0, said)

    def test_planned_program_waits_for_the_node(self):
        """It begins a node whatever it is told: tried while ours is down for its turn, it would hold the data."""
        place, chain = self.agent.place, self.net.public["chain_id"]
        gate, tried, version = place / "gate", place / "tried", self.other_version()
        os.mkfifo(gate)
        status, said = self.agent.command("tx", "submit-upgrade", "--wait", "--name", "v4", "--upgrade-time", str(int(time.time()) + 3000),
                                          "--instate", "--skip-handler", "--old-chain-id", chain, "--new-chain-id", chain)
        self.assertEqual(status, 0, said)
        for number in range(4):
            voter = Account(self.net, number)
            self.assertEqual(voter.run(vote(voter, 1))["tx_result"]["code"], 0)
        poll(lambda: plan_of(self.net, "Next").get("name") == "v4", "it is scheduled")
        self.agent.stop()
        self.addCleanup(self.agent.write, hooks__pre_reinit=None, hooks__pre_start=None)
        self.addCleanup(self.agent.stop)
        self.agent.write(hooks__pre_reinit=f"cat {gate}", hooks__pre_start=f"rm {gate}")
        self.agent.start()
        self.at_rest()
        self.assertEqual(self.agent.status()["upgrade"]["name"], "v4")
        self.assertEqual(self.agent.talk("reboot", to=version)["ok"], True)
        self.agent.until(lambda s: s["state"] == "OFFLINE" and s["runtime"]["health"] == "down", "its node is down")
        self.make_binary(place / "home/cosmovisor/upgrades/v4/bin",
                         f'[ -e "{gate}" ] && echo down >>"{tried}" || echo up >>"{tried}"')
        self.net.next_blocks(7, 1)  # the agent looks each second
        gate.write_text("go on\n")
        self.finishes(version)
        poll(tried.exists, "the program is tried")
        self.assertEqual(tried.read_text(), "up\n")

    def test_settings_read_again_in_a_turn(self):
        """SIGHUP in every state that comes by; limits count at once."""
        version = self.other_version()
        self.agent.write(limits__hours="00:00-00:01")
        self.agent.signal(signal.SIGHUP)
        self.agent.says("settings read again")
        self.assertEqual(self.agent.talk("reboot", to=version)["ok"], True)
        self.agent.until(lambda s: s["why"] and s["why"]["code"] in ("hours",), "outside of the hours")
        self.agent.write(limits__hours="a while")
        self.agent.forget()
        self.agent.signal(signal.SIGHUP)
        self.agent.says("the settings are unchanged")
        self.agent.until(lambda s: s["why"] and s["why"]["code"] in ("hours",), "as before")
        self.agent.write(limits__hours=None, chain__others=self.net.urls[1])
        self.agent.forget()
        self.agent.signal(signal.SIGHUP)
        self.agent.says("chain.others has changed: it takes effect when the agent is restarted")
        states = set()
        while True:
            status = self.agent.status()
            states.add(status["state"])
            self.agent.signal(signal.SIGHUP)
            if status["errand"] == "none" and status["state"] in ("IDLE", "DONE"):
                break
            self.agent.until(lambda s, last=status["state"]: s["state"] != last or (s["errand"] == "none" and last in ("IDLE", "DONE")),
                             "it goes on")
        self.assertGreaterEqual(len(states), 4, states)
        self.finishes(version)
        self.agent.write(chain__others=None)


if __name__ == "__main__":
    need_stagger()
    unittest.main(verbosity=2 if sys.stdout.isatty() else 1)
