"""Halts of a real Cosmos SDK chain that go wrong. Status has to name each, and the operator does
only what it prints. Then the chain must continue, and his validator with it.

    STAGGER=build/dev/stagger python3 -m tests.real.halts [SCENE...]

Three validators of simd 0.50 have 30, 45 and 25 % of the voting power. The first has an agent, as
`stagger setup --yes --others` configures it. The chain can continue without the first or without
the last, and never without the second. $DEVNET_KEEP keeps the homes and logs.
"""

import argparse
import json
import re
import shutil
import time
from datetime import UTC, datetime
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.network import set_values
from tests.real.peers import peer
from tests.real.scenario_chains import CHAINS
from tests.real.scenario_net import BLOCK_S, OTHERS, OURS, Json, ScenarioNet, wait_until
from tests.real.scenario_operator import Operator, say
from tests.support.net import need_stagger, poll

LARGE, SMALL = OTHERS
AHEAD = 18  # blocks from a proposal to its height; the agent looks for a plan every 30 s
NOTICE_S = 180  # for status to name a situation, on a busy machine
PREVOTE_S = 10  # between the two votes of a round without a majority
PREVOTE_STEP = 2
STATE_FILE = "data/priv_validator_state.json"


class HaltNet(ScenarioNet):
    """Its chain begins at block 1, since no scene waits for a turn."""

    stakes = (300_000_000, 450_000_000, 250_000_000)
    skipped_height = 0

    def build_genesis(self) -> Json:
        now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
        return super().build_genesis() | {"initial_height": 1, "genesis_time": now}

    def configure_node(self, number: int) -> None:
        super().configure_node(number)
        set_values(
            self.home_of(number) / "config/config.toml",
            {
                ("consensus", "skip_timeout_commit"): "false",
                ("consensus", "timeout_commit"): f'"{BLOCK_S}s"',
                ("consensus", "peer_gossip_sleep_duration"): '"50ms"',
                ("consensus", "timeout_prevote"): f'"{PREVOTE_S if number == OURS else 1}s"',
            },
        )

    def start_options(self, _: int) -> str:
        return f"--unsafe-skip-upgrades {self.skipped_height}" if self.skipped_height else ""

    def restart_node(self, number: int, binary: Path) -> None:
        self.stop_node(number)
        self.binary_of(number).unlink()
        self.binary_of(number).symlink_to(binary)
        self.write_run(number)
        self.start_node(number, wait=False)


class Halts:
    def __init__(self, net: HaltNet) -> None:
        self.net, self.operator = net, Operator(net)
        self.binary = Path(net.program)  # that the chain runs
        self.pages = net.home / "pages"

    def set_up(self) -> None:
        net, operator = self.net, self.operator
        for number in range(net.count):
            net.start_node(number, wait=False)
        net.wait_signing()
        operator.type(
            f"stagger setup --yes --runtime process --dir {operator.agent_dir} "
            f"--node-home {operator.home} --user root --others {net.urls[LARGE]}"
        )
        pager = net.home / "pager"
        pager.write_text(
            f'#!/bin/sh\necho "$STAGGER_NEWS_LEVEL: $STAGGER_NEWS_TEXT" >>{self.pages}\n'
        )
        pager.chmod(0o700)
        with (net.home / "agent.conf").open("a") as conf:
            conf.write(f"\n[notify]\ncommand = {pager}\n")
        net.stop_node(OURS)
        operator.start_agent()
        self.expect_way_out()

    # --- what all scenes do ---

    def reach_halt(self, name: str, own_binary: Path) -> int:
        """Returns the height. The other validators' nodes stay halted there."""
        net = self.net
        self.operator.type(f"stagger upgrade prepare --name {name} --file {own_binary}")
        height = net.head() + AHEAD
        plan = {"name": name, "height": str(height)}
        net.pass_proposal({"@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade", "plan": plan})
        wait_until(lambda: net.head() >= height - 2, "the height is near")
        self.pages.write_text("")
        net.wait_logged(OTHERS, f"NEEDED at height: {height}")
        return height

    def await_situation(self, name: str, level: str, words: str = "") -> Json:
        """Returns the concern about the upgrade, once it has this level and these words."""
        began = time.monotonic()

        def find_concern() -> Json | None:
            status = self.operator.read_status()
            concerns = status["concerns"] if status.get("situation") == name else []
            return next(
                (one for one in concerns if one["level"] == level and words in one["text"]), None
            )

        concern: Json = poll(find_concern, f"status names {name}", NOTICE_S, 2)
        say(f"status names {name} after {time.monotonic() - began:.0f} s")
        self.operator.type("stagger status", statuses=(0, 1, 2))
        if level == "critical":
            poll(lambda: "critical: " in self.pages.read_text(), "a page is sent", NOTICE_S, 1)
        return concern

    def expect_way_out(self) -> None:
        self.net.wait_signing()
        self.operator.wait_status(
            lambda status: status["signing"] and not status["situation"], "the halt is over"
        )

    def stop_agent(self) -> None:
        assert self.operator.agent
        self.operator.agent.terminate()
        self.operator.agent.wait()

    # --- the scenes ---

    def play_host_off(self) -> None:
        """The validator with the most power loses its host at the height."""
        net = self.net
        self.binary = net.make_version("off", handler="off")
        self.reach_halt("off", self.binary)
        net.kill_node(LARGE)
        net.restart_node(SMALL, self.binary)
        text = self.await_situation("too_few", "info", f"missing: node{LARGE}")["text"]
        assert "critical" not in self.pages.read_text(), self.pages.read_text()
        for number in re.findall(r"node(\d)", text):
            net.restart_node(int(number), self.binary)

    def play_own_failure(self) -> None:
        """Only this host has a build without the handler."""
        net = self.net
        self.binary = net.make_version("own", handler="own")
        self.reach_halt("own", net.make_version("own-broken"))
        for number in OTHERS:
            net.restart_node(number, self.binary)
        remedy = self.await_situation("behind", "critical")["remedy"]
        self.operator.type(remedy.replace("FILE", str(self.binary)))

    def play_skip(self) -> None:
        """No build has the handler, and the others skip the upgrade."""
        net, operator = self.net, self.operator
        net.skipped_height = self.reach_halt("skip", net.make_version("skip"))
        self.await_situation("version_fails", "critical")
        for number in OTHERS:
            net.restart_node(number, self.binary)
        text = self.await_situation("skipped", "critical")["text"]
        option, *commands = re.findall(r"`([^`]+)`", text)
        conf = net.home / "agent.conf"
        conf.write_text(re.sub(r"(?m)^args *=[^;\n]*", rf"\g<0> {option} ", conf.read_text()))
        self.stop_agent()
        operator.start_agent()
        wait_until(lambda: operator.run(f"{commands[0]} --dry-run").returncode != 3, "it is ready")
        for command in commands:
            operator.type(command)

    def read_signed_step(self) -> tuple[int, int]:
        state = json.loads((self.operator.home / STATE_FILE).read_text())
        return state["round"], state["step"]

    def await_own_prevote(self) -> None:
        """Returns when the large validator has just got this one's prevote for a new round."""
        before, _ = self.read_signed_step()

        def has_arrived() -> bool:
            at_round, step = self.read_signed_step()
            rounds = self.net.call(LARGE, "consensus_state")["round_state"]["height_vote_set"]
            votes = [vote for one in rounds if one["round"] == at_round for vote in one["prevotes"]]
            return at_round > before and step == PREVOTE_STEP and votes.count("nil-Vote") == 1

        poll(has_arrived, "the prevote has arrived", NOTICE_S, 0.1)

    def restore_after_dispute(self, name: str) -> str:
        """This host's build computes a different state, and the chain needs its vote. Its node is
        stopped between the two votes of a round. Returns the command for the WAL."""
        net, operator = self.net, self.operator
        self.binary = net.make_version(name, handler=name)
        self.reach_halt(name, net.make_version(f"{name}-other", handler=name, breaking=True))
        net.stop_node(SMALL)
        net.restart_node(LARGE, self.binary)
        self.await_situation("disagreement", "critical", "compare")
        hashes = {
            net.call(number, "abci_info")["response"]["last_block_app_hash"]
            for number in (OURS, LARGE)
        }
        assert len(hashes) == 2
        # The comparison has shown whose build is wrong. OPERATOR.md has the rest.
        operator.type(f"stagger upgrade prepare --name {name} --file {self.binary}")
        self.stop_agent()
        refusal = operator.type("stagger backup restore latest", statuses=(1, 2))
        self.await_own_prevote()
        operator.type(re.findall(r"kill \d+", refusal)[0])

        def restore() -> str | None:
            done = operator.run("stagger backup restore latest")
            return done.stdout if done.returncode == 0 else None

        said: str = poll(restore, "the restore", NOTICE_S, 1)
        assert self.read_signed_step()[1] == PREVOTE_STEP
        return said.splitlines()[-1].strip()

    def play_app_hashes(self) -> None:
        """The operator puts the WAL back, so the node casts its second vote."""
        self.operator.type(self.restore_after_dispute("hash"))
        self.operator.start_agent()
        self.net.wait_signing()
        self.net.restart_node(SMALL, self.binary)

    def play_lost_wal(self) -> None:
        """The operator overlooks that step, and status reminds him. The large validator loses its
        WAL too, since its copy of the old votes can get this node past them."""
        net, operator = self.net, self.operator
        command = self.restore_after_dispute("wal")
        wal, aside = net.home_of(LARGE) / "data/cs.wal", net.home / "aside.wal"
        net.stop_node(LARGE)
        wal.rename(aside)
        net.start_node(LARGE, wait=False)
        operator.start_agent()
        self.await_situation("cannot_vote", "critical", "put back the WAL")
        operator.type("stagger pause --force --stop --reason WAL --wait")
        operator.type(command)
        operator.type("stagger unpause")
        net.stop_node(LARGE)
        shutil.rmtree(wal)
        aside.rename(wal)
        net.start_node(LARGE, wait=False)
        net.wait_signing()
        net.restart_node(SMALL, self.binary)

    def copy_all_data(self, source: str, target: str) -> None:
        """Stops all nodes, and copies a folder in each home."""
        self.operator.type("stagger pause --force --reason data --wait")
        for number in OTHERS:
            self.net.stop_node(number)
        for home in map(self.net.home_of, range(self.net.count)):
            shutil.rmtree(home / target, ignore_errors=True)
            shutil.copytree(home / source, home / target)

    def play_older_backup(self) -> None:
        """The upgrade fails everywhere. All agree to return to copies from before its vote, with
        their signing states. The smallest validator stays off, so the chain needs this one."""
        net, operator = self.net, self.operator
        previous = (operator.home / "cosmovisor/current").resolve().name
        self.copy_all_data("data", "older")
        operator.type("stagger unpause")
        for number in OTHERS:
            net.restart_node(number, self.binary)
        self.expect_way_out()
        height = self.reach_halt("older", net.make_version("older"))
        self.await_situation("version_fails", "critical")
        self.copy_all_data("older", "data")
        net.proposals -= 1
        self.pages.write_text("")
        net.restart_node(LARGE, self.binary)
        operator.type(f"stagger reboot --to {previous} --end-maintenance --force")
        text = self.await_situation("cannot_vote", "critical", "signing-state reset")["text"]
        assert "agreed" in text and "to type" not in operator.run("stagger status").stdout
        operator.type("stagger signing-state reset")
        net.wait_signing()
        net.restart_node(SMALL, self.binary)
        wait_until(lambda: net.head() > height + 2, "the chain passes the abandoned height")
        assert (operator.home / "cosmovisor/current").resolve().name == previous


SCENES = {
    "host-off": Halts.play_host_off,
    "own-failure": Halts.play_own_failure,
    "skip": Halts.play_skip,
    "app-hashes": Halts.play_app_hashes,
    "lost-wal": Halts.play_lost_wal,
    "older-backup": Halts.play_older_backup,
}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("scenes", nargs="*", metavar="SCENE", help=", ".join(SCENES))
    scenes = parser.parse_args().scenes or list(SCENES)
    if not set(scenes) <= set(SCENES):
        parser.error(f"the scenes are {', '.join(SCENES)}")
    need_stagger()
    for name in ("simd-0.50", "simd-0.50-variant"):
        peer(name)
    own_world(("unshare", "ip"))
    with Place(1, cables=False), HaltNet(CHAINS["simd"]) as net:
        halts = Halts(net)
        try:
            halts.set_up()
            for scene in scenes:
                say(f"--- {scene}")
                SCENES[scene](halts)
                halts.expect_way_out()
                say(f"passed: {scene}")
        except Exception:
            halts.operator.explain_failure()
            raise


if __name__ == "__main__":
    main()
