"""Patches a validator and its two sentries on a Cosmos devnet, takes them into an upgrade's
halt, and records what their live pages get from the program.

    STAGGER=build/dev/stagger python3 -m tests.support.page_scene

It runs on the virtual clock, so the blocks, the turn and the trials take their usual time, and a
busy machine changes nothing. A browser cannot run on that clock. So each recording is printed as a
line of JSON, and tests/manual/pictures.py shows it to a browser.
"""

import json
import os
import subprocess
import sys
import time
import urllib.request
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.chaos.machine.sandbox import Unavailable
from tests.fleet.place import INSIDE
from tests.support.net import SKIP, STAGGER, Devnet, claim_ports, poll
from tests.support.on_clock import GRID_S, run_on_clock

VALIDATORS = 10
MEMBERS = VALIDATOR, *SENTRIES = 0, VALIDATORS, VALIDATORS + 1
PATCH, UPGRADE, UPGRADE_HEIGHT = "1.5.3", "v1.6.0", "150000"
EARLIER_UPGRADE, EARLIER_BLOCKS, OTHERS_BACK = "v1.6.1", 100, 5
PATIENCE_S = 3600


def run_command(*words: object) -> str:
    done = subprocess.run(
        [STAGGER, *map(str, words)],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, f"stagger {words}: {done.stdout}{done.stderr}"
    return done.stdout


def read_state(url: str) -> dict[str, Any]:
    """Returns the first event that a page gets, which has the whole state."""
    with urllib.request.urlopen(f"{url}/events") as events:
        return dict(
            json.loads(
                next(line for line in events if line.startswith(b"data:")).removeprefix(b"data:")
            )
        )


def record_page(name: str, url: str) -> None:
    with urllib.request.urlopen(url) as page:
        print(
            json.dumps({"name": name, "html": page.read().decode(), "state": read_state(url)}),
            flush=True,
        )


class Fleet:
    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.net = stack.enter_context(
            Devnet(
                "cosmos",
                VALIDATORS,
                "--sentries",
                len(SENTRIES),
                "--seed",
                1,
                "--block-time",
                "2s",
                "--signed-blocks-window",
                10000,
            )
        )
        port = claim_ports()
        self.addresses = {number: f"127.0.0.1:{port + number}" for number in MEMBERS}
        self.view = f"127.0.0.1:{port + 50}"

    def start_program(self, *words: object) -> None:
        process = self.stack.enter_context(
            subprocess.Popen(
                [STAGGER, *map(str, words)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        )
        self.stack.callback(process.terminate)

    def find_settings(self, number: int) -> Path:
        return self.net.home / f"{number}.conf"

    def start_agent(self, number: int) -> None:
        """The validator's hook keeps its node down for a minute, as a real node is while it loads
        its data."""
        net, home = self.net, self.net.home_of(number)
        (home / "cosmovisor/genesis/bin").mkdir(parents=True)
        net.hand("program", str(home / "cosmovisor/genesis/bin/simd"))
        self.find_settings(number).write_text(
            (
                f"[chain]\nkind = cosmos\nnode = {net.urls[number]}\nothers = {net.urls[1]}\n"
                "[runtime]\ndriver = process\n"
                f"[process]\nhome = {home}\nname = simd\nargs = start --home {home}\n[web]\n"
                f"listen = {self.addresses[number]}\n"
                f"[group]\nmembers = {','.join(net.urls[member] for member in MEMBERS)}\n"
                f"validators = {net.urls[VALIDATOR]}\nslot = 1m\n"
            )
            + ("[hooks]\npre_reinit = sleep 60\n" if number == VALIDATOR else "")
        )
        net.node("stop", number)
        self.start_program("run", "--config", self.find_settings(number))
        poll(
            lambda: (
                urllib.request.urlopen(f"http://{self.addresses[number]}/readyz").close() or True
            ),
            "the agent is ready",
            PATIENCE_S,
            5,
        )

    def offer_version(self, number: int, version: str, *words: str) -> None:
        file = self.net.home / f"simd-{version}"
        if not file.exists():
            self.net.hand("program", str(file), "--software", version)
        run_command(*words, version, "--file", file, "--config", self.find_settings(number))

    def show_patch(self) -> None:
        for number in MEMBERS:
            self.offer_version(number, PATCH, "reboot", "--to")
        poll(
            lambda: not self.net.answers(VALIDATOR), "the validator's turn has come", PATIENCE_S, 5
        )
        time.sleep(30)
        record_page("patch", f"http://{self.addresses[VALIDATOR]}")

    def plan_upgrade(self, name: str, height: object) -> None:
        """A Cosmos devnet takes its plans from trustees, as DCL does."""
        for trustee, words in (
            (1, ["submit-upgrade", "--height", height]),
            (2, ["approve-upgrade"]),
        ):
            run_command(
                "tx",
                *words,
                "--name",
                name,
                "--wait",
                "--chain",
                "dcl",
                "--node",
                self.net.urls[trustee],
                "--key-file",
                self.net.home_of(trustee) / "account.key",
            )

    def show_fleet(self) -> None:
        """One sentry lacks the binary for the next upgrade."""
        time.sleep(120)
        self.plan_upgrade(UPGRADE, UPGRADE_HEIGHT)
        for number in MEMBERS[:-1]:
            self.offer_version(number, UPGRADE, "upgrade", "prepare", "--name")
        time.sleep(90)
        self.start_program("watch", "--web-listen", self.view, "--agent", *self.addresses.values())
        time.sleep(20)
        record_page("fleet", f"http://{self.view}")

    def show_roll_call(self) -> None:
        """A new plan replaces that one, and too few operators install its version at the halt."""
        net = self.net
        self.plan_upgrade(EARLIER_UPGRADE, net.height(1) + EARLIER_BLOCKS)
        for number in MEMBERS:
            self.offer_version(number, EARLIER_UPGRADE, "upgrade", "prepare", "--name")
        time.sleep(2 * EARLIER_BLOCKS + 30)
        for number in range(1, OTHERS_BACK + 1):
            net.node("stop", number)
            self.start_program(
                "devnet", "node", "run", number, "--dir", net.dir, "--software", EARLIER_UPGRADE
            )
        time.sleep(120)
        record_page("roll-call", f"http://{self.addresses[VALIDATOR]}")


def main() -> int:
    if INSIDE not in os.environ:
        try:
            return run_on_clock(
                [sys.executable, "-B", "-m", "tests.support.page_scene"],
                GRID_S,
                Path(STAGGER).parent,
            )
        except Unavailable as why:
            print(f"skipped: {why}", file=sys.stderr)
            return SKIP
    with ExitStack() as stack:
        fleet = Fleet(stack)
        for number in MEMBERS:
            fleet.start_agent(number)
        fleet.show_patch()
        fleet.show_fleet()
        fleet.show_roll_call()
    return 0


if __name__ == "__main__":
    sys.exit(main())
