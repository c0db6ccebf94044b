"""Tests the demo's pages in a browser: the live one in real time, and the saved one of each demo,
which runs on the virtual clock.

Pictures are left in $PAGE_PICTURES, if that names a folder. Without a Chromium this is skipped.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import SOURCE
from tests.support.browser import Browser, find_chromium
from tests.support.net import STAGGER, poll

pytestmark = pytest.mark.skipif(not find_chromium(), reason="there is no Chromium")

PATIENCE_S = 400
GOOD, BROKEN = "v0.4.14", "v0.4.15-no-start"
HEADLINE = "(document.querySelector('h1')?.textContent ?? '')"
RECORD_HEADLINES = """window.headlines = [];
    new MutationObserver(() => headlines.push(document.querySelector('h1').textContent))
        .observe(document.querySelector('h1'), {childList: true})"""
READ_CARDS = """[...document.querySelectorAll('.cards')].map(cards => Object.fromEntries(
    [...cards.children].map(card => [card.firstChild.textContent,
                                     card.lastChild.firstChild.textContent])))"""


@pytest.fixture(name="browser")
def open_browser() -> Iterator[Browser]:
    with Browser() as browser:
        yield browser


@contextlib.contextmanager
def start_demo(folder: Path, *words: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """Starts a demo in real time, and gives it with the address of its page."""
    with subprocess.Popen(
        [Path(STAGGER).resolve(), "demo", *words],
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
    ) as demo:
        try:
            assert demo.stdout
            addresses = (re.search(r"http://\S+", line) for line in demo.stdout)
            yield demo, next(found[0] for found in addresses if found)
        finally:
            demo.terminate()


def await_headline(browser: Browser, words: str) -> None:
    poll(lambda: words in browser.evaluate(HEADLINE), f"the headline has {words}", PATIENCE_S, 0.2)


def reload_page(browser: Browser) -> None:
    browser.evaluate("window.isOld = true")
    browser.call("Page.reload")
    browser.until("!window.isOld")


# --- live ---


def test_the_upgrade_tells_its_story_even_after_a_reload(browser: Browser, tmp_path: Path) -> None:
    with start_demo(tmp_path, "--upgrade", "--validators", "4") as (demo, url):
        browser.open(url)
        assert "broken on purpose" in browser.until("document.querySelector('#point')?.innerText")
        browser.evaluate(RECORD_HEADLINES)
        await_headline(browser, f"{BROKEN} has failed")
        browser.look_at_widths("demo-upgrade-failed")
        await_headline(browser, "succeeded")
        said, _ = demo.communicate(timeout=PATIENCE_S)
    told = "\n".join(browser.evaluate("headlines"))
    story = (f"runs on {GOOD}", "broken on purpose", "has failed", "is back", "succeeded")
    assert sorted(story, key=told.index) == list(story), told
    assert re.search(rf"ok  failed +{BROKEN}.* [1-4] of 4 nodes", said), said
    assert browser.complaints == []
    end = browser.look_at_widths("demo-upgrade-end")
    assert re.search(rf"{GOOD} works.*{BROKEN}.*has failed.*is back", browser.evaluate(HEADLINE))
    over = browser.evaluate("document.querySelector('#over').innerText")
    assert "The demo is over" in over
    reload_page(browser)
    await_headline(browser, "succeeded")
    now = browser.evaluate("document.querySelector('#over').innerText")
    assert re.search(r"at \d{4}-\d\d-\d\d \d\d:\d\d UTC", now), now
    assert browser.evaluate("document.body.innerText").replace(now, "") == end.replace(over, "")


def test_the_page_of_validator_0_says_that_the_demo_is_over(
    browser: Browser, tmp_path: Path
) -> None:
    with start_demo(tmp_path, "--crash") as (demo, url):
        browser.open(url)
        link = browser.until("document.querySelector('#agent a')?.href")
        browser.evaluate("navigator.serviceWorker.ready.then(() => true)")
        poll(lambda: urllib.request.urlopen(link).close() or True, "the agent listens", PATIENCE_S)
        browser.open(link)
        browser.until("document.title.includes('validator-0')")
        demo.terminate()
        demo.communicate(timeout=PATIENCE_S)
    browser.until(f"location.href == '{url}'")
    reload_page(browser)
    await_headline(browser, "The demo is over")
    browser.look_at_widths("demo-over")
    assert browser.evaluate("document.querySelector('h1').className") == ""


def test_the_page_of_validator_0_shows_no_crashed_version_as_running(
    browser: Browser, tmp_path: Path
) -> None:
    read_column = (
        "[...document.querySelectorAll('td[data-column={}]')].map(cell => cell.textContent).join()"
    ).format
    with start_demo(tmp_path, "--upgrade", "--validators", "4") as (demo, url):
        browser.open(url)
        await_headline(browser, "broken on purpose")
        browser.open(browser.evaluate("document.querySelector('#agent a').href"))
        is_down = f"{read_column('readiness')}.split('does not answer').length > 4"
        running = poll(
            lambda: browser.evaluate(f"{is_down} && {read_column('running')}"),
            "all four nodes are down",
            PATIENCE_S,
            0.2,
        )
        assert BROKEN not in running
        assert browser.evaluate("document.querySelector('#legend').innerText")
        browser.look_at_widths("demo-upgrade-validator-0")
        demo.terminate()
        demo.communicate(timeout=PATIENCE_S)


# --- saved ---


def render_saved_page(browser: Browser, folder: Path, name: str) -> str:
    browser.open((folder / "stagger-demo.html").as_uri())
    browser.until(HEADLINE)
    text = browser.look_at_widths(f"demo-saved-{name}")
    assert browser.complaints == []
    assert not re.search("undefined|NaN|null|min_validators", text), text
    return text


def play_good_demo(browser: Browser, folder: Path, *words: str) -> tuple[str, list[dict[str, str]]]:
    """Runs a demo, and asserts that nothing on its saved page speaks of a failure. Returns what the
    terminal has said, and the page's rows of cards."""
    # The clock's sandbox has its own files, so the page is printed.
    script = 'cd "$(mktemp -d)" && "$STAGGER" demo "$@" && cat stagger-demo.html && rm -r "$PWD"'
    done = subprocess.run(
        [sys.executable, "-B", "-m", "tests.support.on_clock", "sh", "-c", script, "sh", *words],
        cwd=SOURCE,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    said, page = re.split("(?=<!DOCTYPE)|(?<=</html>)", done.stdout)[:2]
    (folder / "stagger-demo.html").write_text(page)
    text = render_saved_page(browser, folder, "".join(words[:1]).strip("-"))
    assert browser.evaluate("document.querySelector('h1').className") == "good"
    assert browser.evaluate("[...document.querySelectorAll('.bad')].map(x => x.innerText)") == []
    assert not re.search(r"not finished|not measured|floor is 0|\b0 needed", text), text
    return said, browser.evaluate(READ_CARDS)


@pytest.mark.parametrize("words", ["", "--crash", "--chain dcl --validators 4"])
def test_the_cards_of_turns_agree_with_the_result(
    browser: Browser, tmp_path: Path, words: str
) -> None:
    said, (cards,) = play_good_demo(browser, tmp_path, *words.split())
    for finding in (
        f"{cards['restarted']} validators have restarted and returned, in {cards['total time']}",
        f"never fewer than {cards['least live']} live",
        f"; {cards['blocks below the floor']} of ",
        f" {cards['missed blocks']} blocks missed",
        f"still paused {cards['left paused']} validators",
    ):
        assert finding in said


def test_the_cards_of_both_upgrades_agree_with_the_result(browser: Browser, tmp_path: Path) -> None:
    said, rows = play_good_demo(browser, tmp_path, "--upgrade", "--validators", "4")
    assert re.search(rf"{GOOD} works.*{BROKEN}.*has failed.*is back", browser.evaluate(HEADLINE))
    for version, cards in zip((GOOD, BROKEN), rows, strict=True):
        back, halt = cards["validators back"], cards["without blocks"]
        assert re.search(rf"{version}: {back} validators see blocks of \S+ after {halt} ", said)
        assert f" {cards['heights signed twice']} heights were signed" in said


def test_a_failed_demo_has_no_card_of_a_success(browser: Browser, tmp_path: Path) -> None:
    with start_demo(tmp_path, "--upgrade", "--validators", "4") as (demo, _):
        assert demo.stdout
        assert any("the council votes" in line for line in demo.stdout)
        children = Path(f"/proc/{demo.pid}/task/{demo.pid}/children").read_text().split()
        agents = (
            pid for pid in children if b"\0run\0" in Path(f"/proc/{pid}/cmdline").read_bytes()
        )
        os.kill(int(next(agents)), signal.SIGKILL)
        demo.communicate(timeout=PATIENCE_S)
    assert demo.returncode == 1
    text = render_saved_page(browser, tmp_path, "failed")
    assert browser.evaluate("document.querySelector('h1').className") == "bad"
    assert browser.evaluate(READ_CARDS) == []
    assert "is back" not in text
