"""A good switch and a good fork of four real sekaid validators page no one. Every agent has the
configuration of `stagger setup --yes`, and a receiver. The chain forgives hours of missed blocks.

    STAGGER=build/dev/stagger python3 -m tests.real.good_halts [--delay SECONDS]

With a delay, the export and the first start of the new version each wait so long at the halt, and
show no sign of progress in that time.
"""

from __future__ import annotations

import argparse
import os
import time
from pathlib import Path
from typing import Any

from tests.fleet.place import Place, own_world
from tests.real.fork import RealForkFleet
from tests.real.fork_return import PATIENCE_S, OperatedHost, report, wait_for_signature
from tests.real.outlook import AskingHost
from tests.real.peers import HANDLER, peer
from tests.support.net import need_stagger, poll

OLD_CHAIN, NEW_CHAIN, FORKED = "kira-1", "kira-2", "v0.4.15"
VOTE_S, AHEAD_S = 40, 100
MAX_MISCHANCE = 20000  # blocks of a second
CALM = {None, "working", "too_few", "unknown"}


class PagedHost(AskingHost):
    delay_s = 0

    def make_binary(self, folder: Path, version: str) -> None:
        """The file `slow` exists from shortly before the halt, so no rehearsal is delayed."""
        OperatedHost.make_binary(self, folder, version)
        started = f"{self.dir}/started-{version}"
        delay = f"""
if [ -e "{self.dir}/slow" ]; then
    if [ "$1" = export ]; then sleep {self.delay_s}; fi
    if [ "$1 $3" = "start {self.tree}" ] && [ ! -e "{started}" ]; then sleep {self.delay_s}; fi
fi
if [ "$1 $3" = "start {self.tree}" ]; then touch "{started}"; fi
exec """
        text = (folder / "sekaid").read_text().replace("\nexec ", delay)
        if version in (HANDLER, FORKED):
            text = text.replace(str(self.fleet.net.program), peer("sekaid-next"))
        (folder / "sekaid").write_text(text)

    def configure(self, settings: dict[str, Any]) -> None:
        super().configure(settings)
        pager, self.pages = self.dir / "pager", self.dir / "pages"
        pager.write_text(
            '#!/bin/sh\necho "$(date +%T) $STAGGER_NEWS_LEVEL, $STAGGER_NEWS_STATE: '
            f'$STAGGER_NEWS_LINE" >>{self.pages}\n'
        )
        pager.chmod(0o700)
        with self.conf.open("a") as conf:
            conf.write(f"\n[notify]\ncommand = {pager}\n")


class PagedFleet(RealForkFleet):
    host_class = PagedHost


def watch_halt(fleet: PagedFleet, name: str) -> None:
    """Reads each status until all sign with the new version, and asserts that it stays calm."""
    named: dict[int, str | None] = {}

    def is_through(host: PagedHost) -> bool:
        status = host.ask_status()
        if named.get(host.number) != status["situation"]:
            named[host.number] = status["situation"]
            report(f"agent {host.number}: {status['situation']}: {status['headline']}")
        assert status["situation"] in CALM, f"agent {host.number}: {status['headline']}"
        for concern in status["concerns"]:
            assert concern["level"] != "critical", f"agent {host.number}: {concern['text']}"
            assert "give-up" not in concern["text"], f"agent {host.number}: {concern['text']}"
        return host.version() == name and not status["upgrade"] and bool(status["signing"])

    poll(
        lambda: sum(map(is_through, fleet.hosts)) == fleet.count,
        f"all are through {name}",
        PATIENCE_S + 2 * PagedHost.delay_s,
        2,
    )


def play_upgrade(fleet: PagedFleet, name: str, proposal: int, chain_id: str, *words: str) -> None:
    for host in fleet.hosts:
        host.pages.write_text("")
        (host.dir / "slow").unlink(missing_ok=True)
    due = fleet.propose(name, proposal, chain_id, *words, ahead_s=AHEAD_S)
    fleet.each(lambda host: host.type("stagger upgrade go"))
    poll(lambda: time.time() > due - 2, f"{name} is due", AHEAD_S, 0.5)
    for host in fleet.hosts:
        (host.dir / "slow").touch()
    watch_halt(fleet, name)
    fleet.each(PagedHost.wait_until_over)
    fleet.each(wait_for_signature)
    for host in fleet.hosts:
        pages = host.pages.read_text()
        report(f"the receiver of agent {host.number} has got:\n{pages}")
        assert pages and " critical, " not in pages, f"agent {host.number} has paged"
        assert host.seen()[0] == chain_id
    report(f"passed: {name}, {time.time() - due:.0f} s after its time")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--delay", type=int, default=0, metavar="SECONDS")
    PagedHost.delay_s = parser.parse_args().delay
    need_stagger()
    for name in ("sekaid", "sekaid-next"):
        peer(name)
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN]
    options += ["--property", f"max_mischance={MAX_MISCHANCE}"]
    with (
        Place(4, cables=False) as place,
        PagedFleet(place, "1s", [HANDLER, FORKED], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(PagedHost.wait_until_over)
        play_upgrade(fleet, HANDLER, 1, OLD_CHAIN, "--instate")
        play_upgrade(fleet, FORKED, 2, NEW_CHAIN)


if __name__ == "__main__":
    main()
