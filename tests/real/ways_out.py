"""Plays the common accidents of a validator on real simd. After each, the operator types the steps
that `stagger status` prints, in their order, until the chain has the validator's signatures again.

    STAGGER=build/dev/stagger python3 -m tests.real.ways_out [ACCIDENT...]

There are four equal validators, so the chain needs this one as soon as another is off. The agent
runs the node, with the settings that `stagger setup --yes` writes.
"""

import json
import os
import re
import shlex
import shutil
import signal
import sys
import tarfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.network import set_values
from tests.real.peers import peer
from tests.real.scenario_chains import CHAINS
from tests.real.scenario_net import BLOCK_S, OURS, SLASHING, Json, ScenarioNet, wait_until
from tests.real.scenario_operator import BEGAN, PLACEHOLDER, Operator, say
from tests.support.net import GONE, Refused, need_stagger

OTHERS = (1, 2, 3)
FAILED = 4  # the exit status of work that has failed
PROVING_BLOCKS = 5  # after which the agent has seen a run work
AHEAD = 60  # blocks to an upgrade's height
JAIL_WINDOW, JAIL_S = 30, 10
START_S = 60  # for which a process that a new agent finds can be starting
SECRET = "a-password-of-the-operator"
UPGRADE = "v2"
NOT_HIS_CASE = ("or ", "if its latest patch", "if the operators agree")  # how such steps begin


class FourValidators(ScenarioNet):
    stakes = (250_000_000,) * 4

    def restart_others(self, binary: Path | None = None, halt_height: int = 0) -> None:
        for number in OTHERS:
            self.stop_node(number)
            self.binary_of(number).unlink()
            self.binary_of(number).symlink_to(binary or self.program)
            self.start_node(number, wait=False)


def is_calm(status: Json) -> bool:
    """A restart has no errand from its start step on, and the last block can still be signed."""
    is_idle = status["errand"] == "none" and status["state"] in ("IDLE", "DONE")
    return bool(is_idle and status.get("signing"))


class Accidents:
    def __init__(self, net: FourValidators) -> None:
        self.net, self.operator = net, Operator(net)
        self.home, self.snapshot = self.operator.home, net.home / "snapshot.tar"
        self.conf = net.home / "agent.conf"

    def set_up(self) -> None:
        net, operator = self.net, self.operator
        net.hurry_to_first_draw()
        with tarfile.open(self.snapshot, "w") as archive:
            archive.add(net.home_of(OTHERS[-1]) / "data", "data")
        set_values(self.home / "config/config.toml", {("tx_index", "psql-conn"): f'"{SECRET}"'})
        for number in range(net.count):
            net.start_node(number, wait=False)
        net.wait_signing()
        operator.type(
            f"stagger setup --yes --runtime process --reserve 0 --dir {operator.agent_dir} "
            f"--node-home {self.home} --user root "
            f"--others {','.join(net.urls[number] for number in OTHERS)}"
        )
        net.stop_node(OURS)
        operator.type("stagger backup make")
        operator.start_agent()
        self.expect_signing()

    # --- the host ---

    def find_node(self) -> int:
        return int(wait_until(self.look_for_node, "the node runs"))

    def look_for_node(self) -> int:
        for folder in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                is_ours = f"{self.home}/cosmovisor" in str((folder / "exe").readlink())
                if is_ours and b"\0start\0" in (folder / "cmdline").read_bytes():
                    return int(folder.name)
        return 0

    def crash_node(self) -> None:
        os.kill(self.find_node(), signal.SIGKILL)

    def restart_agent(self, while_down: Callable[[], object] = lambda: None) -> None:
        assert self.operator.agent
        self.operator.agent.terminate()
        self.operator.agent.wait()
        while_down()
        self.operator.start_agent()

    def cut_power(self, tear: Callable[[], object]) -> None:
        assert self.operator.agent
        self.operator.agent.kill()
        self.operator.agent.wait()
        self.crash_node()
        wait_until(lambda: not self.look_for_node(), "the node is gone")
        tear()
        self.operator.start_agent()

    def replace_binary(self, binary: Path | str) -> None:
        """Does what many guides say: copies a binary over the running one, and ends the node."""
        current = (self.home / "cosmovisor/current/bin" / self.net.name).resolve()
        node = self.find_node()
        shutil.copy(binary, current.with_suffix(".new"))
        current.with_suffix(".new").rename(current)
        os.kill(node, signal.SIGTERM)

    # --- the operator ---

    def expect_signing(self) -> None:
        self.net.wait_signing()
        self.net.wait_blocks(PROVING_BLOCKS)
        self.operator.wait_status(is_calm, "status is calm")

    def await_end_of_trial(self) -> None:
        """During a trial, the agent would undo the next accident by itself."""
        self.operator.wait_status(lambda status: not status.get("trial"), "the trial is over")

    def await_advice(self, command: str, quote: str = "") -> Json:
        """Returns the worst concern, once a step has this command and it quotes these words."""

        def shows(status: Json) -> bool:
            worst = (status["concerns"] or [{}])[0]
            commands = [step.get("command", "") for step in worst.get("steps", [])]
            has_quote = quote in worst.get("quote", {}).get("text", "")
            return has_quote and any(re.search(command, one) for one in commands)

        status = self.operator.wait_status(shows, f"status advises {command}")
        printed = self.operator.type("stagger status", statuses=(0, 1, 2, 3))
        assert SECRET not in printed + json.dumps(status)
        worst: Json = status["concerns"][0]
        return worst

    def await_jail_with_restart(self) -> Json:
        """Returns the jail of a frozen node, once its steps lead from a restart to the unjail. An
        agent that has just started knows that command only when it has asked the chain."""

        def find_jail(status: Json) -> Json:
            by_code = {one["code"]: one for one in status["concerns"]}
            assert "node-starting" not in by_code, "a frozen node is called starting"
            jail: Json = by_code.get("jailed", {})
            return jail

        def has_all_steps(status: Json) -> bool:
            jail = find_jail(status)
            commands = [step.get("command", "") for step in jail.get("steps", [])]
            has_unjail = any("unjail" in command for command in commands)
            return has_unjail and jail.get("remedy") == "stagger reboot"

        status = self.operator.wait_status(has_all_steps, "the jail begins with a restart")
        self.operator.type("stagger status", statuses=(0, 1, 2, 3))
        return find_jail(status)

    def follows_chain(self) -> bool:
        """Returns whether the node is level with the others within some blocks."""
        end = self.net.head() + 4 * PROVING_BLOCKS
        while self.net.head() < end:
            with suppress(*GONE, Refused):
                if self.net.height(OURS) >= self.net.head():
                    return True
            self.net.wait_blocks(1)
        return False

    def follow(self, concern: Json, **values: object) -> list[str]:
        """Takes the steps in their order, and returns the commands that he has typed. He leaves out
        an alternative to a step that he has taken, and a last resort that he does not need."""
        typed: list[str] = []
        values = {"URL": self.snapshot, **values}
        for step in concern["steps"]:
            text, command = step.get("text", ""), step.get("command", "")
            if text.startswith(NOT_HIS_CASE):
                continue
            if text.startswith("if nothing else helps") and self.follows_chain():
                continue
            if "restart the agent" in text and not command:
                self.restart_agent()
            if "unjail" in command:
                assert self.follows_chain()
                self.net.wait_blocks(JAIL_S // BLOCK_S)
            if command:
                line = PLACEHOLDER.sub(
                    lambda found: shlex.quote(str(values.get(found[0], found[0]))), command
                )
                differs = (1,) if command.startswith("diff") else (0,)
                self.operator.type(line, "y\n", differs)
                typed.append(command)
        self.expect_signing()
        return typed

    def undo_edit(self, name: str, edit: str) -> None:
        concern = self.await_advice(rf"^install .*/{name} ")
        assert name in concern["why"] and "snapshot" not in concern["text"]
        self.follow(concern)
        assert edit not in (self.home / "config" / name).read_text()
        assert any(edit in kept.read_text() for kept in self.home.glob(f"config/{name}.~*"))

    def replace_data(self) -> None:
        concern = self.await_advice("--snapshot URL")
        while "a restart has not helped" not in concern["why"] or "only if" in concern["text"]:
            self.net.wait_blocks(2)
            concern = self.await_advice("--snapshot URL")
        assert not any("--to" in command for command in self.follow(concern))

    # --- the accidents ---

    def wrong_value_in_config(self) -> None:
        edit = '"2 seconds"'
        set_values(self.home / "config/config.toml", {("consensus", "timeout_commit"): edit})
        self.crash_node()
        self.undo_edit("config.toml", edit)

    def wrong_value_in_app(self) -> None:
        """No check before the stop sees this value, since only `start` reads it."""
        edit = '"sometimes"'
        set_values(self.home / "config/app.toml", {("", "pruning"): edit})
        self.operator.type("stagger reboot --wait", statuses=(FAILED,))
        self.undo_edit("app.toml", edit)

    def unknown_flag(self) -> None:
        working = self.conf.read_text()
        edited = re.sub(r"(?m)^args = start", r"\g<0> --x-retired", working)
        assert edited != working
        self.restart_agent(lambda: self.conf.write_text(edited))
        self.crash_node()
        self.follow(self.await_advice("^cp ", "unknown flag"))
        assert "--x-retired" in Path(f"{self.conf}.edited").read_text()

    def new_words_after_settings(self) -> None:
        edit = '"elsewhere"'
        set_values(self.home / "config/config.toml", {("", "db_backend"): edit})
        self.crash_node()
        self.undo_edit("config.toml", edit)

    def new_words_after_version(self) -> None:
        """This build panics over its own description."""
        binary = self.net.make_version("odd")
        with binary.open("a") as file:
            file.write("\nthe moon is out of phase")
        version = (self.home / "cosmovisor/current").resolve().name
        self.replace_binary(binary)
        concern = self.await_advice(f"--to {version} --file /", "invalid character")
        self.follow(concern)

    def new_words_after_nothing(self) -> None:
        self.cut_power(lambda: shutil.rmtree(self.home / "data/blockstore.db"))
        self.replace_data()

    def torn_data(self) -> None:
        def tear() -> None:
            for manifest in self.home.glob("data/application.db/MANIFEST-*"):
                manifest.write_bytes(b"")

        self.cut_power(tear)
        self.replace_data()

    def different_build(self) -> None:
        """It computes a different app hash, which stays with the data. A restart before the new data
        would fail, and keep the pause from beginning."""
        self.replace_binary(self.net.make_version("different", breaking=True))
        typed = self.follow(self.await_advice(r"--name genesis --file /", "Hash"))
        assert not any("reboot" in command for command in typed)  # so no snapshot either

    def lost_wal(self) -> None:
        """The key prevotes while no one hears it, and a restore then replaces the WAL."""
        net = self.net
        height = net.head()
        while net.height(OURS) <= height:
            time.sleep(0.05)
        time.sleep(BLOCK_S / 4)  # in which the others store that block too
        for number in OTHERS:
            os.kill(net.pid(number), signal.SIGKILL)
        for number in OTHERS:
            net.kill_node(number)
        state = self.home / "data/priv_validator_state.json"

        def has_prevoted() -> bool:
            signed = json.loads(state.read_text())
            return bool(int(signed["height"]) > net.height(OURS) and signed["step"] >= 2)

        wait_until(has_prevoted, "the key has prevoted")
        proposer = net.call(OURS, "dump_consensus_state")["round_state"]["validators"]["proposer"]
        off = next(one for one in OTHERS[1:] if net.address(one) != proposer["address"])
        self.operator.type("stagger pause --force --stop --reason restore --wait")
        self.operator.type("stagger backup restore latest")
        for number in set(OTHERS) - {off}:
            net.start_node(number)
        self.operator.type("stagger unpause")
        concern = self.await_advice("^mv .*cs.wal")
        assert "snapshot" not in concern["text"]
        self.follow(concern)
        net.start_node(off)

    def too_new_binary(self) -> None:
        """It works until the chain has the plan that it knows. That upgrade then takes place."""
        net = self.net
        binary = net.make_version(UPGRADE, handler=UPGRADE)
        self.replace_binary(binary)
        wait_until(
            lambda: net.call(OURS, "abci_info")["response"]["version"] == UPGRADE, "it is started"
        )
        self.expect_signing()
        height = net.head() + AHEAD
        net.pass_proposal(
            {
                "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
                "plan": {"name": UPGRADE, "height": str(height)},
            }
        )
        self.follow(self.await_advice("--file", "BEFORE TRIGGER"), FILE=net.program)
        self.operator.type(f"stagger upgrade prepare --name {UPGRADE} --file {binary}")
        net.wait_logged(OTHERS, f"NEEDED at height: {height}")
        net.restart_others(binary)
        wait_until(lambda: net.head() > height, "the chain continues")
        self.expect_signing()

    def too_old_binary(self) -> None:
        """It needs the upgrade of too_new_binary()."""
        self.operator.wait_status(lambda status: status["upgrade"] is None, "the upgrade is over")
        self.replace_binary(self.net.program)
        self.follow(self.await_advice(f"--to {UPGRADE} --file", "handler is missing"), FILE="none")

    def frozen_and_jailed(self) -> None:
        """The freeze comes first, since the blocks that earlier accidents have cost are enough for
        a jail under the strict rules. Soon after a restart, the agent answers the silence with a
        start step, which must not make the node count as starting."""
        net = self.net
        strict = {
            "signed_blocks_window": str(JAIL_WINDOW),
            "min_signed_per_window": "0.5",
            "downtime_jail_duration": f"{JAIL_S}s",
        }
        os.kill(self.find_node(), signal.SIGSTOP)
        old_at = time.monotonic() + START_S
        net.pass_proposal(
            {"@type": "/cosmos.slashing.v1beta1.MsgUpdateParams", "params": SLASHING | strict}
        )
        wait_until(lambda: not net.is_in_set(), "the chain jails the validator")
        self.await_jail_with_restart()
        wait_until(lambda: time.monotonic() > old_at, "the process is too old to be starting")
        self.restart_agent()
        self.follow(self.await_jail_with_restart(), KEY="operator", PRICE=net.price)


ACCIDENTS = (
    "wrong_value_in_config",
    "unknown_flag",
    "new_words_after_settings",
    "new_words_after_nothing",
    "torn_data",
    "lost_wal",
    "different_build",  # before the upgrade, whose handler it lacks
    "too_new_binary",
    "too_old_binary",
    "new_words_after_version",
    "wrong_value_in_app",
    "frozen_and_jailed",
)


def main() -> None:
    chosen = sys.argv[1:] or ACCIDENTS
    if not set(chosen) <= set(ACCIDENTS):
        sys.exit(f"the accidents are: {' '.join(ACCIDENTS)}")
    need_stagger()
    chain = replace(CHAINS["simd"], genesis={"gov.params.quorum": "0.2"})
    for name in (chain.peer, f"{chain.peer}-variant"):
        peer(name)
    own_world(("unshare", "ip"))
    with Place(1, cables=False), FourValidators(chain) as net:
        accidents = Accidents(net)
        try:
            accidents.set_up()
            for name in chosen:
                accidents.await_end_of_trial()
                say(f"--- {name}")
                getattr(accidents, name)()
        except Exception:
            accidents.operator.explain_failure()
            raise
        assert not net.find_evidence()
    print(f"{len(chosen)} accidents have ended well in {time.monotonic() - BEGAN:.0f} s")


if __name__ == "__main__":
    main()
