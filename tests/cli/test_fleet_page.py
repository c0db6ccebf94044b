"""Tests in a browser that the page of `stagger watch --agent` has the words and the commands of the
terminal. The agents are stand-ins. Without a Chromium this is skipped."""

import subprocess
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from tests.support.agent_case import CLEAN
from tests.support.browser import Browser, find_chromium
from tests.support.mock_agents import HANGS, MockAgents, answer, concern, upgrade
from tests.support.net import STAGGER, claim_ports

pytestmark = pytest.mark.skipif(not find_chromium(), reason="there is no Chromium")

READ_STATES = """[...document.querySelectorAll('#agentl .verdict')]
    .map(part => [part.textContent, part.classList[1] ?? ''])"""


class Fleet:
    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.mocks = stack.enter_context(MockAgents())
        self.browser = stack.enter_context(Browser())

    def show(self, name: str, *urls: str) -> tuple[str, str]:
        """Opens the page of these agents. Returns its text, and that of `--text`."""
        words = [STAGGER, "watch", "--agent", *urls]
        watch = self.stack.enter_context(
            subprocess.Popen(
                [*words, "--web-listen", f"127.0.0.1:{claim_ports()}"],
                stdout=subprocess.PIPE,
                text=True,
                env=CLEAN,
            )
        )
        self.stack.callback(watch.terminate)
        assert watch.stdout
        self.browser.open(watch.stdout.readline().strip())
        self.browser.until("window.agentl?.rows.length && state.agents.every(a => 'answers' in a)")
        said = subprocess.run(
            [*words, "--text"], capture_output=True, text=True, env=CLEAN, check=False
        )
        return self.browser.look_at_widths(f"fleet-{name}"), said.stdout


@pytest.fixture(name="fleet")
def create_fleet() -> Iterator[Fleet]:
    with ExitStack() as stack:
        fleet = Fleet(stack)
        yield fleet
        assert fleet.browser.complaints == []


def test_a_node_that_lacks_an_upgrade_has_the_warning_and_the_command(fleet: Fleet) -> None:
    announced = upgrade("v2", 3600, True, 900) | {"kind": "agreed"}
    urls = fleet.mocks.add(answer("anna", coming=announced)), fleet.mocks.add(answer("bert"))
    page, terminal = fleet.show("lacking", *urls)
    (state, colour), _ = fleet.browser.evaluate(READ_STATES)
    word, _, sentence = state.partition(": ")
    assert (word, colour) == ("WARNING", "warn")
    assert terminal.startswith(f"{word}  bert on test-1: {sentence} [")
    command = fleet.browser.evaluate("document.querySelector('#agentl .type code').innerText")
    assert command == "stagger upgrade prepare --name v2 --height 900 --file FILE"
    assert f'"{command}"' in terminal
    assert "not ready for v2" in page


def test_each_problem_has_its_command_or_says_where_that_is(fleet: Fleet) -> None:
    unjail = "simd tx slashing unjail --from KEY"
    jailed = concern("critical", "it is jailed", remedy=unjail)
    jailed["steps"][0]["text"] = "run this where the key is"
    down = concern("critical", "its node is down", remedy="stagger reboot")
    urls = (
        fleet.mocks.add(answer("anna", jailed)),
        fleet.mocks.add(answer("bert", down) | {"signs_are_old": True}),
    )
    folded, terminal = fleet.show("problems", *urls)
    strips = "[...document.querySelectorAll('#agentl .strip')].map(bars => bars.children.length)"
    assert fleet.browser.evaluate(strips) == [25, 0]
    for number in range(2):
        fleet.browser.evaluate(f"document.querySelectorAll('#agentl summary')[{number}].click()")
    unfolded = fleet.browser.look_at_widths("fleet-problems-unfolded")
    assert "where the key is; stagger status on its host" in unfolded
    for text in (folded, unfolded, terminal.replace("`", "")):
        assert text.count("stagger status on its host") == text.count("stagger reboot") == 1, text
        assert unjail not in text


def test_a_dead_agent_is_critical_and_its_values_have_their_age(fleet: Fleet) -> None:
    anna = fleet.mocks.add(answer("anna"))
    page, _ = fleet.show("well", anna, fleet.mocks.add(answer("bert")))
    assert "last answer" not in page
    fleet.mocks.change(anna, HANGS)
    fleet.browser.until(r"/last answer came at .*, \d+s ago/.test(document.body.innerText)")
    fleet.browser.look_at_widths("fleet-dead")
    (state, colour), _ = fleet.browser.evaluate(READ_STATES)
    assert state.startswith("CRITICAL: its agent does not answer") and colour == "bad"
    headline, row = fleet.browser.evaluate(
        "['h1', '.verdict'].map(part => getComputedStyle(document.querySelector(part)).color)"
    )
    assert row == headline


def test_an_agent_that_is_listed_three_times_counts_once(fleet: Fleet) -> None:
    anna = fleet.mocks.add(answer("anna") | {"instance": "a"})
    namesake = fleet.mocks.add(answer("anna") | {"instance": "b"})
    aliases = anna, f"{anna}/", anna.replace("127.0.0.1", "localhost")
    page, terminal = fleet.show("repeated", *aliases, namesake)
    assert "All 2 nodes are fine" in page
    assert len(terminal.splitlines()) == 2


def test_no_agent_hides_a_worse_one_by_its_name(fleet: Fleet) -> None:
    well = fleet.mocks.add(answer("anna") | {"instance": "a"})
    down = fleet.mocks.add(answer("bert", concern("critical", "it is down")) | {"instance": "a"})
    page, _ = fleet.show("same-name", well, down)
    assert "1 of 2 nodes needs you" in page
