"""Tests the shipped rules and dashboard with a real Prometheus and Alertmanager (Debian's packages),
which watch agents on simulated chains. The servers need the real clock."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from datetime import datetime
from pathlib import Path
from urllib.parse import urlencode

from tests import SOURCE
from tests.cli.test_docs import read_section
from tests.runbook.scenes_upgrade import GOOD, NEXT, propose_upgrade
from tests.runbook.world import World
from tests.support.metrics import find_value
from tests.support.net import claim_ports, fetch, poll, skip
from tests.support.notify_services import Services
from tests.support.wire import Account, upgrade

MONITORING = SOURCE / "node/monitoring"
PACE = ("--block-time", "1s", "--timeout-propose", "1s")
SENTRY = 4
DELAY_MAX_S = 30  # from the agent's own alert to Alertmanager's
LONG_S = 150
FAR_BLOCKS, FAR_S = 3000, 7200


def wait(question, what):
    return poll(question, what, LONG_S, again_s=1)


class Servers(unittest.TestCase):
    def setUp(self):
        for program in ("prometheus", "prometheus-alertmanager", "amtool"):
            if not shutil.which(program):
                skip(f"no {program}: sh tests/setup-debian.sh --real")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addresses = (f"127.0.0.1:{port}" for port in range(claim_ports(), 65536))
        self.prometheus, self.manager = next(self.addresses), next(self.addresses)
        self.webhook = self.enterContext(Services())
        self.targets = {}  # the address of each agent, by its chain's id and its node's number

    # --- the agents and the servers ---

    def start_agent(self, world, number, version, **settings):
        address = self.targets[world.net.public["chain_id"], number] = next(self.addresses)
        settings = world.in_its_hands(
            number, version, web__listen=address, agent__expected="60s", **settings
        )
        environment = {"STAGGER_NOTIFY_WEBHOOK_SECRET": self.webhook.settings()["webhook_secret"]}
        world.agent(
            number, settings, **(environment if "notify.webhook" in settings else {})
        ).start()

    def start_server(self, program, address, config, *options):
        (self.folder / f"{program}.yml").write_text(json.dumps(config))
        server = subprocess.Popen(
            [program, f"--config.file={program}.yml", f"--web.listen-address={address}", *options],
            cwd=self.folder,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        wait(lambda: fetch(f"http://{address}/-/ready")[0] == 200, f"{program} is ready")

    def start_servers(self):
        self.start_server(
            "prometheus-alertmanager",
            self.manager,
            {"route": {"receiver": "night"}, "receivers": [{"name": "night"}]},
            "--storage.path=silences",
            "--cluster.listen-address=",
        )
        job = {"job_name": "stagger", "static_configs": [{"targets": [*self.targets.values()]}]}
        config = {
            "global": {"scrape_interval": "5s"},
            "rule_files": [str(MONITORING / "alerts.yml")],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [self.manager]}]}]},
            "scrape_configs": [job],
        }
        self.start_server("prometheus", self.prometheus, config, "--storage.tsdb.path=series")

    def query(self, expression):
        """Returns the labels and the value of each series."""
        status, text = fetch(
            f"http://{self.prometheus}/api/v1/query?{urlencode({'query': expression})}"
        )
        self.assertEqual(status, 200, text)
        return [
            (one["metric"], float(one["value"][1])) for one in json.loads(text)["data"]["result"]
        ]

    def list_alerts(self, **labels):
        """Returns the alerts with these labels that Alertmanager has not silenced."""
        alerts = json.loads(fetch(f"http://{self.manager}/api/v2/alerts?silenced=false")[1])
        return [one for one in alerts if labels.items() <= one["labels"].items()]

    def read_metric(self, chain, number, name, **labels):
        return find_value(fetch(f"http://{self.targets[chain, number]}/metrics")[1], name, **labels)


class Monitoring(Servers):
    def setUp(self):
        super().setUp()
        self.cosmos, self.kira = (self.enterContext(World(name)) for name in ("cosmos", "kira"))
        self.cosmos.devnet("cosmos", 4, *PACE, "--signed-blocks-window", "10000", "--sentries", "1")
        self.kira.devnet("kira", 4, *PACE, "--proposal-time", "12s", "--enactment-time", "1s")
        self.hub, self.kira_id = (one.net.public["chain_id"] for one in (self.cosmos, self.kira))
        hook = {"notify__webhook": self.webhook.settings()["webhook"]}
        for number in range(4):
            self.start_agent(self.cosmos, number, NEXT, **(hook if number == 0 else {}))
        self.start_agent(self.cosmos, SENTRY, NEXT, **hook)
        filtered = f'http://{self.manager}/?filter=chain_id="{self.kira_id}"'
        self.start_agent(
            self.kira, 0, GOOD, charter__block_time="1s", limits__alertmanager=filtered, **hook
        )
        self.start_servers()

    def wait_until_all_are_well(self):
        wait(lambda: len(self.query('stagger_verdict_info{verdict="OK"}')) == 6, "all are well")

    def schedule_on_cosmos(self, name, blocks):
        net = self.cosmos.net
        height = net.height(1) + blocks
        for number, what in ((1, "submit"), (2, "approve")):
            account = Account(net, number)
            account.run(upgrade(account, what, name, height), node=1)
        return height

    def is_turn_held(self):
        reasons = self.kira.agents[0].talk("ok-to-stop")["reasons"]
        return any(reason["code"] == "alert" for reason in reasons)

    # --- the dashboard ---

    def expect_panel(self, title, chain, *expected):
        """Waits until each query of a panel gives what is expected: a label, and for each value of
        it a number, a range, or a function that returns one. An expected None skips a query."""
        targets = next(one["targets"] for one in self.panels if one["title"] == title)
        for number, (target, wanted) in enumerate(zip(targets, expected, strict=True)):
            if wanted is None:
                continue
            expression = target["expr"].replace("$chain", re.sub(r"\W", ".", chain))
            found = {}

            def is_right(expression=expression, label=wanted[0], values=wanted[1], found=found):
                found.clear()
                for labels, value in self.query(expression):
                    self.assertIn("chain_id", labels, expression)
                    found[" ".join(labels[name] for name in label.split())] = value
                values = values() if callable(values) else values
                return found.keys() == values.keys() and all(
                    one[0] <= found[key] <= one[1] if isinstance(one, tuple) else found[key] == one
                    for key, one in values.items()
                )

            try:
                poll(is_right, title, 20, again_s=1)
            except AssertionError:
                with self.subTest(title):
                    self.fail(f"{expression} gives {found}, and not {wanted[1]}")
            self.unchecked.discard((title, number))

    def expect_numbers(self, title, chain, *numbers):
        self.expect_panel(
            title, chain, *(None if one is None else ("chain_id", {chain: one}) for one in numbers)
        )

    def describe_nodes(self, value, *nodes):
        """Returns the same value for the agents of these nodes, by default for all."""
        return {self.targets[node]: value for node in nodes or self.targets}

    # --- the story, in order ---

    def test_a_night_on_two_chains(self):
        self.panels = json.loads((MONITORING / "grafana.json").read_text())["panels"]
        self.unchecked = {
            (one["title"], i) for one in self.panels for i in range(len(one.get("targets", ())))
        }
        self.wait_until_all_are_well()
        for check in (
            self.check_that_good_work_fires_nothing,
            self.check_dashboard_at_rest,
            self.check_that_problems_fire,
            self.check_silence_and_dead_agent,
            self.check_dashboard_in_halt,
        ):
            with self.subTest(check.__name__):
                check()
        self.assertEqual(self.unchecked, set())

    def check_that_good_work_fires_nothing(self):
        height = self.schedule_on_cosmos(NEXT, 55)
        agent = self.kira.agents[0]
        wait(lambda: not self.is_turn_held(), "Alertmanager has answered")
        self.assertEqual(agent.command("reboot", "--to", GOOD)[0], 0)
        wait(lambda: agent.status()["state"] == "DONE", "the patch is installed")
        wait(lambda: self.cosmos.net.height(SENTRY) > height + 20, "the chain continues")
        self.wait_until_all_are_well()
        self.assertEqual(self.query('count_over_time(ALERTS{alertstate="firing"}[1h])'), [])
        self.assertEqual(self.list_alerts(), [])

    def check_dashboard_at_rest(self):
        hub, kira = self.hub, self.kira_id
        validators = [node for node in self.targets if node[1] != SENTRY]
        verdicts = {f"{address} OK": 1 for address in self.targets.values()}
        versions = {
            f"{address} {NEXT if chain == hub else GOOD}": 1
            for (chain, _), address in self.targets.items()
        }
        signing = self.describe_nodes(1, *validators)
        self.expect_panel(
            "Nodes",
            hub,
            ("instance verdict", verdicts),
            ("instance", signing),
            None,
            ("instance version", versions),
            *[("instance", {})] * 3,
        )
        for chain in (hub, kira):
            own = [node for node in self.targets if node[0] == chain]
            floor = self.read_metric(chain, 0, "stagger_floor_validators")
            powers = [
                self.read_metric(chain, 0, f"stagger_{one}_power") for one in ("live", "floor")
            ]
            spare = 4 - floor if None in powers else powers[0] - powers[1]
            self.expect_numbers("Live", chain, 4)
            self.expect_numbers("Above the floor", chain, spare)
            self.expect_numbers("Overdue", chain, 0)
            self.expect_numbers("Live validators against the floor", chain, 4, floor, 4)
            for title, value in (
                ("Blocks that our nodes are behind", (0, 8)),
                ("Memory of the agents", (1e6, 1e9)),
            ):
                self.expect_panel(title, chain, ("instance", self.describe_nodes(value, *own)))
        agent = self.kira.agents[0]
        self.assertEqual(agent.command("pause", "--reason", "a disk", "--expected", "5m")[0], 0)
        wait(lambda: agent.status()["state"] == "OFFLINE", "the validator is paused")
        self.expect_panel("Turns", kira, ("state", {"OFFLINE": 1}))
        self.expect_panel("Turns", hub, ("state", {}))
        self.expect_numbers("Live", kira, 3)
        self.expect_numbers("Live", hub, 4)
        self.assertEqual(agent.command("unpause")[0], 0)
        wait(lambda: agent.status()["state"] == "DONE", "the validator is back")

    def check_that_problems_fire(self):
        hub, kira = self.hub, self.kira_id
        propose_upgrade(self.kira, "v0.4.15", "--instate", ahead_s=FAR_S)
        self.planned = {kira: time.time() + FAR_S}
        self.far_height = self.schedule_on_cosmos("v9", FAR_BLOCKS)
        (self.cosmos.net.home_of(0) / "signer-away").touch()
        self.cosmos.program_of(SENTRY, NEXT).write_text("#!/bin/sh\nexit 1\n")
        self.cosmos.signal(SENTRY, 9)
        awaited = {(hub, 0, "node signing"), (hub, SENTRY, "node"), (hub, 0, "unready")}
        sent = {}

        def have_all_fired():
            for node in sorted(awaited):
                moniker = self.query(f'stagger_ready{{instance="{self.targets[node[:2]]}"}}')[0][0][
                    "moniker"
                ]
                for body in self.webhook.bodies("webhook"):
                    if (body["chain_id"], body["moniker"]) != (hub, moniker):
                        continue
                    if body["kind"] not in node[2] or body["level"] == "info":
                        continue
                    sent.setdefault(node, datetime.fromisoformat(body["time"]).timestamp())
                    labels = {key: body[key] for key in ("chain_id", "moniker", "kind", "code")}
                    for alert in self.list_alerts(severity=body["level"], **labels):
                        self.assertIn(f"{moniker} on {hub}", alert["annotations"]["summary"])
                        awaited.discard(node)
                if node in awaited:
                    self.assertLess(time.time() - sent.get(node, time.time()), DELAY_MAX_S, node)
            return not awaited

        wait(have_all_fired, "each alert of the webhook fires")
        wait(
            lambda: self.list_alerts(instance=self.targets[hub, 1], code="upgrade-unready"),
            "so does that of an agent without receivers",
        )
        wait(lambda: self.list_alerts(chain_id=kira), "KIRA's node is not ready either")
        self.check_dashboard_with_problems()
        self.assertFalse(self.is_turn_held(), "its own alert, and those of a different chain")

    def check_dashboard_with_problems(self):
        hub, kira = self.hub, self.kira_id
        on_hub = [node for node in self.targets if node[0] == hub]
        validators = [node for node in self.targets if node[1] != SENTRY]

        def count_missed(nodes):
            counts = {
                node: self.read_metric(*node, "stagger_missed_blocks_total") for node in nodes
            }
            return {self.targets[node]: (0.8 * n - 8, 1.2 * n + 2) for node, n in counts.items()}

        names = {
            f"{self.targets[node]} {'v9' if node in on_hub else 'v0.4.15'}": 1
            for node in self.targets
        }
        at_kira = (1000 * (self.planned[kira] - 60), 1000 * self.planned[kira])
        at_hub = (1000 * (time.time() + FAR_BLOCKS / 5), 1000 * (time.time() + FAR_BLOCKS * 5))
        self.expect_panel(
            "Nodes",
            hub,
            None,
            ("instance", self.describe_nodes(1, *validators) | self.describe_nodes(0, (hub, 0))),
            ("instance", lambda: count_missed(validators)),
            None,
            ("instance name", names),
            ("chain_id", {hub: self.far_height, kira: (FAR_S / 5, FAR_S * 2)}),
            ("chain_id", {hub: at_hub, kira: at_kira}),
        )
        self.expect_numbers("Upgrade comes", hub, at_hub)
        self.expect_numbers("Upgrade comes", kira, at_kira)
        self.expect_panel(
            "Blocks missed in 5 minutes",
            hub,
            ("instance", lambda: count_missed([(hub, i) for i in range(4)])),
        )
        self.expect_panel("Problems", kira, ("kind", {"unready": 1}))
        absent = {"going": 0, "paused": 0, "left": 0, "silent": 1}
        self.expect_panel("Who cannot be counted on", hub, ("reason", absent))
        self.expect_panel(
            "Ready for the upgrade",
            kira,
            *(
                ("chain_id", {} if value is None else {kira: value})
                for name in ("ready", "needed", "enrolled")
                for value in [self.read_metric(kira, 0, f"stagger_upgrade_{name}_power")]
            ),
        )
        self.check_missed_blocks()

    def check_missed_blocks(self):
        """The counter of the silent validator rises as the chain does."""
        before = self.read_metric(self.hub, 0, "stagger_missed_blocks_total")
        signed = self.read_metric(self.hub, 0, "stagger_signed_blocks_total")
        self.cosmos.net.next_blocks(10, 1)
        missed = self.read_metric(self.hub, 0, "stagger_missed_blocks_total") - before
        self.assertAlmostEqual(missed, 10, delta=3)
        self.assertEqual(self.read_metric(self.hub, 0, "stagger_signed_blocks_total"), signed)
        self.assertGreater(signed, 20)

    def check_silence_and_dead_agent(self):
        silenced = {"code": "upgrade-unready", "chain_id": self.hub}
        section = read_section("node/guide/WEB.md", "### Silence an alert")
        (line,) = re.findall(r"(?m)^    (.+)$", section)
        words = shlex.split(line.replace("cosmoshub-4", self.hub))
        self.assertTrue(self.list_alerts(**silenced))
        subprocess.run([*words, f"--alertmanager.url=http://{self.manager}"], check=True)
        wait(lambda: not self.list_alerts(**silenced), "the silence works")
        self.assertTrue(self.list_alerts(chain_id=self.hub, level="critical"))
        (alert,) = self.list_alerts(chain_id=self.kira_id, kind="unready")

        agent = self.kira.agents[0]
        agent.kill()
        down = {"alertname": "StaggerAgentDown", "chain_id": self.kira_id, "moniker": "validator-0"}
        wait(lambda: self.list_alerts(**down), "the dead agent fires, with its names")
        self.assertIn(
            (self.kira_id, "NO ANSWER"),
            [
                (one["chain_id"], one["verdict"])
                for one, _ in self.query(self.panels[0]["targets"][0]["expr"])
            ],
        )
        agent.start()
        wait(lambda: not self.list_alerts(**down), "that alert ends")
        (after,) = self.list_alerts(chain_id=self.kira_id, kind="unready")
        self.assertEqual(after["startsAt"], alert["startsAt"], "the problem has never ended")

    def check_dashboard_in_halt(self):
        self.cosmos.agents[3].kill()
        self.cosmos.signal(3, 9)
        wait(lambda: self.query("stagger_roll_call_back_power"), "the votes are counted")
        self.expect_numbers("Roll call: voting power", self.hub, 20, 27)
        missing = {"validator-0": 10, "validator-3": 10}
        self.expect_panel("Roll call: whom to call", self.hub, ("moniker", missing))
        self.expect_panel("Roll call: whom to call", self.kira_id, ("moniker", {}))


class Outages(Servers):
    """The first of three agents has the outages. The others ask the two servers before a turn."""

    def setUp(self):
        super().setUp()
        self.world = self.enterContext(World("cosmos"))
        self.world.devnet("cosmos", 7, *PACE, "--signed-blocks-window", "10000")
        self.chain = self.world.net.public["chain_id"]
        self.start_agent(self.world, 0, NEXT)
        self.start_agent(self.world, 1, NEXT, limits__prometheus=f"http://{self.prometheus}")
        self.start_agent(self.world, 2, NEXT, limits__alertmanager=f"http://{self.manager}")
        self.start_servers()

    def is_ok(self):
        return self.world.agents[0].status()["verdict"]["word"] == "OK"

    def wait_for_others(self, are_held):
        def are_both_so():
            answers = (self.world.agents[number].talk("ok-to-stop") for number in (1, 2))
            return all(
                any(one["code"] == "alert" for one in answer["reasons"]) == are_held
                for answer in answers
            )

        wait(are_both_so, f"the turns of the others are held: {are_held}")

    def test_each_outage_is_an_alert_which_holds_turns_only_while_it_lasts(self):
        wait(self.is_ok, "the validator signs")
        self.wait_for_others(are_held=False)
        starts = set()
        for _ in range(2):
            self.world.signal(0, signal.SIGSTOP)
            (alert,) = wait(lambda: self.list_alerts(level="critical"), "the outage fires")
            starts.add(alert["startsAt"])
            self.wait_for_others(are_held=True)
            self.world.signal(0, signal.SIGCONT)
            wait(lambda: not self.list_alerts(level="critical"), "its alert ends")
            self.wait_for_others(are_held=False)
        self.assertEqual(len(starts), 2)
