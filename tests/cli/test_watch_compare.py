"""Tests what `stagger watch --agent` finds by comparing the nodes of one chain, and that it shows
each agent's own verdict. The agents are stand-ins."""

import json

from tests.cli import test_watch_agents
from tests.cli.test_watch_agents import PATIENT, Screen
from tests.support.mock_agents import answer, concern, upgrade

ONE, OTHER = "1a" * 32, "2b" * 32


def announced(name="v2", height=700, **more):
    return upgrade(name, 3600, True, height) | {"kind": "agreed", "sha256": ONE} | more


def node(moniker, coming=None, **more):
    return answer(moniker, coming=coming) | more


class Case(test_watch_agents.Case):
    def compare(self, *answers):
        """Returns the exit status, and the codes of each node's differences in the given order."""
        self.urls = [self.mocks.add(told) for told in answers]
        done = self.watch("--json", *PATIENT, "--agent", *self.urls)
        rows = {row["url"]: row for row in json.loads(done.stdout)["agents"]}
        self.found = [rows[url] for url in self.urls]
        codes = [[one["code"] for one in row.get("differences", [])] for row in self.found]
        return done.returncode, codes

    def print_lines(self):
        return self.watch("--text", *PATIENT, "--agent", *self.urls).stdout


class Upgrades(Case):
    def test_a_forgotten_host_is_not_ready_and_keeps_its_agents_verdict(self):
        found = self.compare(node("sentry", announced()), node("validator"))
        self.assertEqual(found, (1, [[], ["upgrade-lacking"]]))
        row = self.found[1]
        self.assertEqual((row["level"], row["verdict"]["word"]), ("warning", "OK"))
        self.assertEqual(
            [row["upgrade"][key] for key in ("name", "height", "ready")], ["v2", 700, False]
        )
        screen = "\n".join(Screen(self, 140, 24, *PATIENT, "--agent", *self.urls).shows("1 well"))
        for text in (self.print_lines(), screen):
            self.assertRegex(text, r"(?s)WARNING +validator.*OK +sentry")
            self.assertIn("stagger upgrade prepare --name v2 --height 700 --file FILE", text)
            self.assertIn(row["verdict"]["sentence"], text)

    def test_a_node_does_not_lack_what_is_not_ahead_of_it(self):
        voted = upgrade("v2", 3600, True, 700)
        halted = announced(stands=True, time=None)
        for case, has, other in (
            ("another chain", announced(), node("b", chain_id="test-2")),
            ("it is past it", halted, node("b", head=701)),
            ("it has the first block of a voted one", voted, node("b", head=700)),
            ("its height is not known", halted, node("b", head=None)),
            ("called off", announced(cancelled=True), node("b")),
            ("only proposed", voted | {"kind": "proposed"}, node("b")),
            ("a moment behind", voted, node("b", proposed={"name": "v2"})),
            ("it has not looked yet", voted | {"new": True}, node("b")),
            ("a different name", announced(), node("b", announced("v2.0.0"))),
        ):
            with self.subTest(case):
                self.assertEqual(self.compare(node("a", has), other), (0, [[], []]))

    def test_only_a_new_plan_of_the_chain_is_excused(self):
        for has in (upgrade("v2", 3600, True, 700), announced(new=True)):
            self.assertEqual(self.compare(node("a", has), node("b"))[1], [[], ["upgrade-lacking"]])

    def test_binaries_are_compared_during_the_vote_if_they_are_for_one_proposal(self):
        first = node("a", announced(kind="proposed"))
        found = self.compare(first, node("b", announced(kind="proposed", sha256=OTHER)))
        self.assertEqual(found, (1, [["binaries-differ"]] * 2))
        found = self.compare(first, node("b", announced("v3", kind="proposed", sha256=OTHER)))
        self.assertEqual(found, (0, [[], []]))

    def test_a_forgotten_host_stays_marked_in_the_halt(self):
        found = self.compare(node("a", announced(stands=True, time=None)), node("b", head=700))
        self.assertEqual(found[1], [[], ["upgrade-lacking"]])

    def test_a_voted_upgrade_hides_no_announced_one(self):
        voted = upgrade("v1", 600, True, 500)
        later = {"name": "v2", "kind": "agreed", "height": 700, "ready": None}
        has = node("a", voted, later_upgrade=later)
        self.assertEqual(self.compare(has, has), (0, [[], []]))
        self.assertEqual(self.compare(has, node("b", voted)), (1, [[], ["upgrade-lacking"]]))
        found = self.compare(node("a", announced(height=400)), node("b", voted))
        self.assertEqual(found, (1, [[], ["upgrade-lacking"]]))
        self.assertEqual(self.found[1]["upgrade"]["height"], 400)

    def test_with_two_heights_neither_is_ready(self):
        found = self.compare(node("a", announced()), node("b", announced(height=7000)))
        self.assertEqual(found, (1, [["heights-differ"]] * 2))
        self.assertEqual([row["upgrade"]["ready"] for row in self.found], [False, False])

    def test_a_strangers_name_gets_into_no_command(self):
        self.compare(node("a", announced("v2; rm -r data")), node("b"))
        self.assertNotIn("command", self.found[1]["differences"][0])


class Builds(Case):
    def test_prepared_binaries_are_compared_on_the_same_processor(self):
        found = self.compare(
            node("a", announced()),
            node("b", announced("v2.0.0", sha256=OTHER)),
            node("arm", announced(sha256="3c" * 32), platform="linux/arm64"),
            node("not tried yet", announced(sha256=None)),
            node("elsewhere", announced(sha256="4d" * 32), chain_id="test-2"),
        )
        self.assertEqual(found, (1, [["binaries-differ"]] * 2 + [[]] * 3))
        self.assertIn(OTHER[:12], self.print_lines())

    def test_an_image_is_compared_only_with_images(self):
        images = [announced(sha256=None, image_id=f"sha256:{one}") for one in (ONE, OTHER)]
        self.assertEqual(self.compare(node("a", announced()), node("b", images[1]))[0], 0)
        found = self.compare(node("a", images[0]), node("b", images[1]))
        self.assertEqual(found, (1, [["binaries-differ"]] * 2))

    def test_running_versions_are_only_a_note(self):
        note = (0, [["versions-differ"]] * 2)
        self.assertEqual(self.compare(node("a"), node("b", version="v1.5.3")), note)
        self.assertRegex(self.print_lines(), r"note: .*v1\.5\.3")
        self.assertEqual(self.compare(node("a", sha256=ONE), node("b", sha256=OTHER)), note)
        for other in (
            node("b", sha256=OTHER, platform="linux/arm64"),
            node("b", version="genesis", version_is_name=True),
        ):
            self.assertEqual(self.compare(node("a", sha256=ONE), other), (0, [[], []]))


class Verdicts(Case):
    def show_both_ways(self, told, last):
        url = self.mocks.add(told)
        screen = Screen(self, 100, 24, *PATIENT, "--agent", url).shows(last)
        piped = self.watch("--text", *PATIENT, "--agent", url).stdout
        return [" ".join(text.split()) for text in (" ".join(screen), piped)]

    def test_a_refused_turn_is_shown_as_its_agent_tells_it(self):
        told = node("a")
        told["verdict"] |= {
            "sentence": "it stays up",
            "work": "restart",
            "refused": True,
            "refusal": "only three are live",
        }
        for text in self.show_both_ways(told, "live"):
            self.assertRegex(text, r"OK a .*it stays up: only three are live")
        self.assertEqual(
            self.rows(self.mocks.add(told))[0]["verdict"],
            {key: value for key, value in told["verdict"].items() if value is not None},
        )

    def test_a_long_problem_is_whole(self):
        said = "it is down: " + "a `long; line`. Details: " * 40 + "the end"
        for text in self.show_both_ways(answer("a", concern("critical", said)), "the end"):
            self.assertIn(said, text)
