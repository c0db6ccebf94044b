"""Tests in a browser, and in real time, that the live page on a Cosmos devnet shows nothing old as
present. Its agent has no `chain.others`. Without a Chromium this is skipped."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from tests.support.agent_case import Proxy
from tests.support.browser import Browser, find_chromium
from tests.support.net import STAGGER, Devnet, claim_ports, poll
from tests.support.views import read_page_state, run_fleet

pytestmark = pytest.mark.skipif(not find_chromium(), reason="there is no Chromium")

PATIENCE_S = 180
READ_CARDS = """Object.fromEntries([...document.querySelectorAll('#cards>div')].map(card =>
    [card.firstChild.textContent, card.lastChild.firstChild.textContent]))"""


def start_agent(stack: ExitStack, folder: Path, node: str, more: str = "") -> str:
    """Returns the address of its page."""
    url, settings = f"http://127.0.0.1:{claim_ports()}", folder.with_suffix(".conf")
    settings.write_text(
        f"[chain]\nkind = cosmos\nnode = {node}\n[agent]\ndir = {folder}\n"
        f"[web]\nlisten = {url.removeprefix('http://')}\n{more}"
    )
    agent = stack.enter_context(
        subprocess.Popen([STAGGER, "run", "--config", settings], stdin=subprocess.DEVNULL)
    )
    stack.callback(agent.terminate)
    poll(lambda: read_page_state(url), "the agent listens", PATIENCE_S)
    return url


def await_source(url: str, has_one: bool) -> dict[str, Any]:
    def read_if_so() -> dict[str, Any] | None:
        state = read_page_state(url)
        return state if state.get("head") and state.get("no_source", False) != has_one else None

    return dict(poll(read_if_so, f"whether it has a source is {has_one}", PATIENCE_S, 0.5))


class Scene:
    def __init__(self, stack: ExitStack) -> None:
        self.net = net = stack.enter_context(
            Devnet("cosmos", 7, "--block-time", "1s", "--signed-blocks-window", 10000)
        )
        self.url = start_agent(stack, net.home / "agent", net.urls[0])
        self.browser = stack.enter_context(Browser())
        self.browser.open(self.url)

    def await_card(self, name: str, value: str) -> dict[str, str]:
        def read_if_shown() -> dict[str, str] | None:
            cards = self.browser.evaluate(READ_CARDS)
            return cards if cards.get(name) == value else None

        return dict(poll(read_if_shown, f"the card {name} has {value}", PATIENCE_S, 0.2))

    def await_text(self, pattern: str) -> None:
        script = f"new RegExp({json.dumps(pattern)}).test(document.body.innerText)"
        poll(lambda: self.browser.evaluate(script), pattern, PATIENCE_S, 0.5)


@pytest.fixture(name="scene", scope="module")
def create_scene() -> Iterator[Scene]:
    with ExitStack() as stack:
        scene = Scene(stack)
        yield scene
        assert scene.browser.complaints == []


def test_the_power_that_is_down_is_that_of_the_latest_block(scene: Scene) -> None:
    assert scene.await_card("live", "7 of 7")["down now"] == "0 %"
    scene.net.node("kill", 3)
    assert scene.await_card("live", "6 of 7")["down now"] == "14.2 %"
    scene.browser.look_at_widths("live-one-down")
    scene.net.node("start", 3)
    assert scene.await_card("live", "7 of 7")["down now"] == "0 %"


def test_the_agent_counts_once_under_two_addresses(scene: Scene) -> None:
    alias = scene.url.replace("127.0.0.1", "localhost")
    words = [STAGGER, "watch", "--json", "--agent", scene.url, alias]
    said = subprocess.run(words, capture_output=True, text=True, check=False).stdout
    assert [row["answers"] for row in json.loads(said)["agents"]] == [True]
    assert json.loads(run_fleet(alias, "--json"))["agents"][0]["answers"]


def test_an_own_outage_is_not_known_and_then_in_the_chart(scene: Scene) -> None:
    scene.await_card("live", "7 of 7")
    scene.await_text("during the last day")
    scene.net.node("kill", 0)
    assert scene.await_card("live", "not known")["down now"] == "not known"
    scene.await_text(r"Not known for [23]\ds")
    text = scene.browser.look_at_widths("live-own-outage")
    assert re.search(r"it was 7 of 7 at block \d+, \d+s ago", text), text
    assert "Whether it signs now is not known" in text and "signed all" not in text
    assert json.loads(run_fleet(scene.url, "--json"))["agents"][0]["signs_are_old"]
    scene.net.node("start", 0)
    scene.await_text(r"It missed \d+ of the last")
    scene.await_card("live", "7 of 7")
    scene.browser.look_at_widths("live-after-outage")
    assert "signs_are_old" not in run_fleet(scene.url, "--json")
    kept = scene.browser.evaluate("Object.values(state.day)")
    fresh = read_page_state(scene.url)["day"].values()
    assert [point for point in fresh if point[0] < kept[-1][0]] == kept[:-1]
    assert any(live < members or unseen_s for _, live, _, members, _, unseen_s in kept[-60:])


def test_the_blocks_of_a_node_that_is_catching_up_are_old(scene: Scene) -> None:
    with ExitStack() as stack:
        node = stack.enter_context(Proxy(scene.net.urls[1], {}))
        url = start_agent(stack, scene.net.home / "behind", node.here)
        await_source(url, True)
        old: dict[str, Any] = {}
        node.changes["status"] = lambda _, status: old.setdefault(
            "status", status | {"sync_info": status["sync_info"] | {"catching_up": True}}
        )
        assert not await_source(url, False)["still"]
        del node.changes["status"]
        await_source(url, True)


def test_the_members_of_a_group_show_no_blocks(scene: Scene) -> None:
    with ExitStack() as stack:
        group = f"[group]\nmembers = {', '.join(scene.net.urls[4:7])}\n"
        url = start_agent(stack, scene.net.home / "member", scene.net.urls[4], group)
        await_source(url, True)
        scene.net.node("kill", 4)
        stack.callback(scene.net.node, "start", 4)
        assert not await_source(url, False)["still"]
