"""Agents of nodes that are not validators, on a devnet with sentries: their turns, their status,
and the changes of their role."""

import json
import shutil
import subprocess
import unittest

from tests.runbook.world import PACE, World
from tests.support.agent_case import CLEAN, Agent
from tests.support.gossip_net import free_ports
from tests.support.metrics import find_value
from tests.support.net import STAGGER, fetch, need_stagger
from tests.support.wire import Account, disable

VALIDATORS = 4
SENTRY = VALIDATORS
KEY = "config/priv_validator_key.json"
IN_SYNC = "in sync; not a validator"


def setUpModule():
    need_stagger()


class Case(unittest.TestCase):
    def start_devnet(self, chain, *options):
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet(
            chain, VALIDATORS, *(options or PACE[chain]), "--sentries", "1"
        )

    def make_agent(self, node=SENTRY, *versions, **settings):
        """Returns an agent that runs this node, without an account and without other nodes to
        ask."""
        runs = self.world.in_its_hands(node, *versions, **settings)
        return self.world.agent(node, {"account.key_file": None, "chain.others": None, **runs})

    def start_sentry(self, *versions, **settings):
        agent = self.make_agent(SENTRY, *versions, **settings).start()
        self.await_sync(agent)
        return agent

    def await_sync(self, agent):
        return agent.until(
            lambda status: status["headline"] == IN_SYNC and not status["concerns"], "it is in sync"
        )

    def await_critical(self, agent, words):
        agent.until(
            lambda status: any(
                words in one["text"] and one["level"] == "critical" for one in status["concerns"]
            ),
            words,
        )
        self.assertEqual(agent.command("status", "--check")[0], 2)

    def expect(self, agent, status, words, *command):
        found, said = agent.command(*command)
        self.assertEqual(found, status, said)
        self.assertIn(words, said)
        return said

    def run_setup(self, node, *options):
        """Returns the result of `setup` for this node, and the configuration that it has
        written."""
        config = self.net.home / f"setup-{node}.conf"
        done = subprocess.run(
            [
                STAGGER,
                "setup",
                "--json",
                "--config",
                config,
                "--node-home",
                self.net.home_of(node),
                *options,
            ],
            capture_output=True,
            text=True,
            env=CLEAN,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return json.loads(done.stdout), config.read_text()


class Turns(Case):
    def take_turns(self, chain, *options):
        self.start_devnet(chain, *options)
        agent = self.start_sentry("v9")
        agent.until(
            lambda status: (
                status.get("moniker") and "has just started" not in agent.command("ok-to-stop")[1]
            ),
            "it knows its node",
        )
        self.expect(agent, 0, f"OK: sentry-{SENTRY}: {IN_SYNC}", "status", "--check")
        self.expect(agent, 0, "not a validator, so it can stop now", "ok-to-stop")
        before = self.net.pid(SENTRY)
        self.expect(agent, 0, "restarted, and in sync again", "reboot", "--wait")
        self.assertNotIn(self.net.pid(SENTRY), (0, before))

        self.expect(
            agent, 0, "`stagger unpause` starts it", "pause", "--reason", "a disk", "--wait"
        )
        self.assertEqual(self.net.pid(SENTRY), 0)
        agent.kill()
        agent.start().until(
            lambda status: status.get("errand") == "maintenance", "the maintenance continues"
        )
        self.assertEqual(self.net.pid(SENTRY), 0)
        self.expect(agent, 0, "in sync", "unpause", "--wait")
        self.expect(agent, 2, "this node is not in maintenance", "unpause")

        self.expect(agent, 0, "restarted, and in sync again", "reboot", "--to", "v9", "--wait")
        trial = agent.status()["trial"]
        self.assertEqual((trial["version"], trial["budget"]), ("v9", None))
        self.assertNotIn("sign", trial["needs"])
        said = agent.log() + agent.command("status")[1]
        self.assertNotRegex(said, r"this validator|the set|signing")

    def test_kira(self):
        self.take_turns("kira")

    def test_dcl_that_makes_no_empty_blocks(self):
        self.take_turns("dcl", "--block-time", "400ms", "--empty-blocks", "3s")

    def test_cosmos(self):
        self.take_turns("cosmos")

    def test_a_hold_keeps_the_node_running(self):
        self.start_devnet("cosmos")
        agent = self.start_sentry()
        agent.command("hold")
        agent.command("reboot")
        before = self.net.pid(SENTRY)
        self.net.next_blocks(10)
        self.assertEqual((agent.status()["why"]["code"], self.net.pid(SENTRY)), ("hold", before))
        self.assertFalse(agent.talk("ok-to-stop")["ok_to_stop"])
        agent.command("unhold")
        self.expect(agent, 0, "", "wait", "--for", "done")
        self.assertNotEqual(self.net.pid(SENTRY), before)

    def test_a_version_that_gets_stuck_is_rolled_back(self):
        self.start_devnet("kira")
        agent = self.start_sentry("v9-stops-after-2", limits__trial="3s")
        self.expect(agent, 4, "the work failed", "reboot", "--to", "v9-stops-after-2", "--wait")
        self.assertEqual(agent.status()["runtime"]["installed"], "genesis")
        self.net.next_blocks(2, SENTRY)

    def test_fleet_lock_and_metrics(self):
        self.start_devnet("dcl")
        url = f"127.0.0.1:{free_ports(1)[0]}"
        agent = self.start_sentry(web__listen=url, web__fleet_lock="local")
        metrics = fetch(f"http://{url}/metrics")[1]
        self.assertEqual(find_value(metrics, "stagger_is_validator"), 0)
        self.assertNotIn("stagger_in_set", metrics)

        def call(path):
            return (
                subprocess.run(
                    [
                        "curl",
                        "-sf",
                        "-H",
                        "fleet-lock-protocol: true",
                        "-d",
                        '{"client_params":{"id":"a","group":"b"}}',
                        f"http://{url}/v1/{path}",
                    ],
                    capture_output=True,
                    check=False,
                ).returncode
                == 0
            )

        self.world.until(lambda: call("pre-reboot"), "the host can reboot")
        self.assertEqual(self.net.pid(SENTRY), 0)
        self.world.until(lambda: call("steady-state"), "the reboot is over")
        self.await_sync(agent)


class Roles(Case):
    def give_key(self, to, of):
        shutil.copy(self.net.home_of(of) / KEY, self.net.home_of(to) / KEY)

    def lose_key(self, node):
        """The devnet's nodes invent no keys, so this one gets the sentry's. A real node also resets
        its signing state."""
        self.net.node("stop", SENTRY)
        self.give_key(node, SENTRY)

    def fail_over(self, agent):
        """Moves validator 0 to the sentry's node, which is in maintenance. As in MOVE.md, the final
        signing state comes with the key."""
        self.expect(agent, 0, "", "pause", "--reason", "failover", "--wait")
        self.net.node("stop", 0)
        self.give_key(SENTRY, 0)
        shutil.copy(
            self.net.home_of(0) / "data/priv_validator_state.json",
            self.net.home_of(SENTRY) / "data",
        )

    def test_a_spare_becomes_the_validator_of_a_cosmos_chain(self):
        self.start_devnet("cosmos")
        agent = self.start_sentry()
        self.fail_over(agent)
        agent.command("hold")
        agent.command("unpause")
        status = agent.until(
            lambda status: status["validator"] and status.get("signing"), "it is the validator"
        )
        self.assertEqual((status["address"].upper(), status["held"]), (self.net.address(0), True))

    def test_a_spare_without_the_account_is_not_restarted(self):
        self.start_devnet("kira")
        agent = self.start_sentry()
        self.fail_over(agent)
        agent.command("unpause")
        self.await_critical(agent, "its node has a validator's key")
        self.expect(agent, 2, "must not stop without a turn", "reboot")
        self.assertFalse(agent.talk("ok-to-stop")["ok_to_stop"])
        self.world.change(SENTRY, account__key_file=self.net.home_of(0) / "account.key")
        agent.until(
            lambda status: status["validator"] and status.get("signing"), "it is the validator"
        )
        self.expect(agent, 0, "in the set again", "reboot", "--wait")

    def test_a_maintenance_outlasts_the_new_account(self):
        self.start_devnet("kira")
        agent = self.start_sentry()
        self.fail_over(agent)
        self.world.change(
            SENTRY,
            account__key_file=self.net.home_of(0) / "account.key",
            chain__others=self.net.urls[1],
        )
        agent.until(
            lambda status: status["stage"] == "running" and status.get("errand") == "maintenance",
            "it remembers",
        )
        self.assertEqual(self.net.pid(0), 0)
        agent.command("unpause")
        agent.until(
            lambda status: status["validator"] and status.get("signing"), "it is the validator"
        )

    def test_a_lost_key_stays_an_alarm_until_the_operator_says_no(self):
        self.start_devnet("cosmos")
        agent = self.make_agent(0, process__on_stop="stop").start()
        agent.until(lambda status: status.get("signing"), "it signs")
        agent.stop()
        self.lose_key(0)
        (self.net.home_of(0) / "data/priv_validator_state.json").write_text(
            '{"height": "0", "round": 0, "step": 0}'
        )
        agent.start()
        self.await_critical(agent, "priv_validator_key.json is missing")
        self.expect(agent, 0, "", "forget")
        self.await_critical(agent, "it has been a validator before")
        self.world.change(0, chain__validator="no")
        self.await_sync(agent)

    def test_a_key_that_was_lost_before_the_first_start(self):
        self.start_devnet("dcl")
        agent = self.make_agent(0)
        self.lose_key(0)
        self.await_critical(agent.start(), "it has been a validator before")

    def test_a_remote_signer_means_a_validator(self):
        self.start_devnet("cosmos")
        settings = self.net.home_of(SENTRY) / "config/config.toml"
        settings.write_text(
            'priv_validator_laddr = "tcp://127.0.0.1:1234"\n' + settings.read_text()
        )
        result, _ = self.run_setup(SENTRY)
        self.assertIn("it has a remote signer", " ".join(result["notes"]))
        self.await_critical(self.make_agent().start(), "it has a remote signer")

    def test_a_jailed_validator_is_one(self):
        self.start_devnet("cosmos", *PACE["cosmos"], "--signed-blocks-window", "1000")
        self.net.node("jail", 0)
        self.assertTrue(self.run_setup(0)[0]["validator"])
        agent = self.make_agent(0).start()
        self.await_critical(agent, "the chain has jailed this validator")
        self.assertTrue(agent.status()["validator"])

    def test_a_validator_that_has_left_a_chain_without_staking(self):
        self.start_devnet("dcl")
        account = Account(self.net, 1)
        account.run(disable(account))
        self.net.next_blocks(4)
        agent = self.world.agent(
            1, {"chain.kind": "cosmos", "charter.block_time": None, "account.key_file": None}
        ).start()
        self.await_critical(agent, "signs for no validator")

    def test_a_validator_that_claims_its_seat_later(self):
        self.start_devnet("kira", *PACE["kira"], "--seats", "3")
        agent = self.make_agent(3).start()
        self.await_sync(agent)
        self.net.node("claim", 3)
        self.await_critical(agent, "stagger setup --validator yes --import FILE")

    def test_a_node_with_its_account_waits_for_its_seat(self):
        self.start_devnet("kira", *PACE["kira"], "--seats", "3", "--min-validators", "2")
        account = self.net.home_of(3) / "account.key"
        agent = self.make_agent(3, account__key_file=account, chain__validator="yes").start()
        agent.until(
            lambda status: "no seat yet" in status["headline"] and not status["concerns"],
            "it waits for its seat",
        )
        self.expect(agent, 0, "restarted, and in sync again", "reboot", "--wait")
        self.net.node("claim", 3)
        agent.until(
            lambda status: status["validator"] and status.get("signing"), "it is the validator"
        )
        self.expect(agent, 0, "in the set again", "reboot", "--wait")


class Setup(Case):
    def test_it_asks_for_no_key(self):
        for chain in ("kira", "dcl", "cosmos"):
            with self.subTest(chain):
                self.start_devnet(chain)
                result, config = self.run_setup(SENTRY)
                self.assertEqual((result["ready"], result["validator"]), (True, False), result)
                self.assertNotIn("[account]", config)
                self.assertNotIn("--import", " ".join(result["next"]))
                with Agent(self.net, SENTRY) as agent:
                    agent.conf.write_text(config + f"[agent]\ndir = {agent.dir}\n")
                    self.await_sync(agent.start())
                self.net.node("stop", SENTRY)
                self.assertEqual(self.run_setup(SENTRY)[1], config)
                result, config = self.run_setup(0)
                self.assertEqual(
                    (result["validator"], "[account]" in config), (True, chain != "cosmos")
                )
                self.doCleanups()
