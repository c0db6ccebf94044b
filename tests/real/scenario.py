"""An operator's tasks on a real chain, one after another. What each has done is read from the
chain, and each command that status prints is typed as printed. scenario_chains.py describes the
chains.

    STAGGER=build/dev/stagger python3 -m tests.real.scenario CHAIN [--from STEP | --steps STEP,STEP...]

The configuration is that of `stagger setup --yes`, with `charter.reserve = 0` because there are
only three validators. Each turn is a real draw. The step `setup` always runs, and `trial` and
`rollback` need a patch before them. $DEVNET_KEEP keeps the homes and logs.
"""

import argparse
import json
import re
import time
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.scenario_chains import CHAINS, Chain
from tests.real.scenario_net import (
    BLOCK_S,
    HALTED,
    OTHERS,
    OURS,
    SLASHING,
    STAKES,
    STEADY_FROM,
    ScenarioNet,
    Tmkms,
    wait_until,
)
from tests.real.scenario_operator import BEGAN, Operator, say
from tests.support.net import need_stagger
from tests.support.snapshots import Provider, find_leftovers, pack_home

SIGNER_AWAY_S, ALARM_S = 100, 90
NO_SIGNER = "no connection to its remote signer"
AHEAD = 45  # blocks to an upgrade's height; the agent looks for a plan every 30 s
JAIL_WINDOW, JAIL_S = 30, 10


class Scenario:
    def __init__(self, net: ScenarioNet) -> None:
        self.net, self.operator = net, Operator(net)
        self.signer = Tmkms(net) if net.kind.has_tmkms else None
        self.contract, self.first_version = "", ""
        # what each further version must have to follow the chain
        self.traits: dict[str, str | bool] = {}

    def read_version(self) -> str:
        return wait_until(lambda: self.net.call(OURS, "abci_info"), "the node answers")["response"][
            "version"
        ]

    def expect_working(self, version: str) -> None:
        """Checks that the node runs this version, and that the validator signs the blocks after a
        call of the contract."""
        if self.contract:
            self.net.transact(
                "wasm",
                "execute",
                self.contract,
                '{"release": {}}',
                "--amount",
                f"1{self.net.kind.denom}",
            )
        self.net.wait_signing()
        assert self.read_version() == version

    def expect_upgraded(self, name: str, height: int) -> None:
        wait_until(lambda: self.net.head() > height, "the chain continues")
        self.expect_working(name)
        self.operator.wait_status(
            lambda status: status["upgrade"] is None and status["plan"] is None,
            "the upgrade is over",
        )
        assert re.search(
            rf"{name} +PASS +block {height}", self.operator.type("stagger upgrade history")
        )

    def upgrade_others(self, binary: Path, halt_line: str) -> None:
        self.net.wait_logged(OTHERS, halt_line)
        self.net.restart_others(binary)

    # --- the steps ---

    def setup(self) -> None:
        net, operator = self.net, self.operator
        if self.signer:
            self.signer.start()
        net.hurry_to_first_draw()
        for number in range(net.count):
            net.start_node(number, wait=False)
        self.first_version = self.read_version()
        if net.kind.has_contracts:
            net.wait_blocks(1)
            self.contract = net.store_contract()
        net.wait_signing()
        operator.type(
            f"stagger setup --yes --runtime process --reserve 0 --dir {operator.agent_dir} "
            f"--node-home {operator.home} --user root --others none"
        )
        net.stop_node(OURS)
        operator.start_agent()
        wait_until(lambda: net.head() >= STEADY_FROM, "the chain has its draws and its pace")
        self.expect_working(self.first_version)

    def check(self) -> None:
        assert not re.search(r"(?m)^\w+ +(FAILED|warning)", self.operator.type("stagger check"))

    def bad_patch(self) -> None:
        """The patch computes a different app hash than the chain."""
        before = self.read_version()
        binary = self.net.make_version(
            "bad", **{**self.traits, "breaking": not self.traits.get("breaking")}
        )
        self.operator.type(f"stagger reboot --to bad --file {binary}")
        self.operator.wait_status(lambda status: status["gave_up"], "the patch fails")
        self.expect_working(before)
        assert re.search(
            "AppHash|app hash", self.operator.obey(r"last turn failed.*`stagger cancel`")
        )
        self.operator.type("stagger cancel")

    def maintenance(self) -> None:
        before = self.read_version()
        self.operator.type("stagger pause --reason 'a new disk' --wait")
        self.net.wait_blocks(4)
        assert not self.net.answers(OURS) and not self.net.has_signed(self.net.head() - 1)
        printed = re.search(
            r"(?m)^state .*`(stagger unpause)`",
            self.operator.type("stagger status", statuses=(0, 1, 2, 3)),
        )
        self.operator.type(printed[1])
        self.expect_working(before)

    def patch(self) -> None:
        """If there is a remote signer, it is away from the node's stop until SIGNER_AWAY_S
        later."""
        line = f"stagger reboot --to good --file {self.net.make_version('good', **self.traits)}"
        self.operator.type(line if self.signer else f"{line} --wait")
        if self.signer:
            wait_until(lambda: not self.net.answers(OURS), "the node stops in its turn", 0.1)
            self.signer.stop()
            end = time.monotonic() + SIGNER_AWAY_S
            self.operator.obey(NO_SIGNER)
            self.operator.wait_status(
                lambda status: time.monotonic() > end or status["gave_up"],
                "the signer's absence is over",
            )
            assert "can't get pubkey" in self.operator.read_node_log()
            self.signer.start()
        self.expect_working("good")
        assert self.operator.read_status()["trial"]["version"] == "good"

    def trial(self) -> None:
        self.operator.wait_status(lambda status: status["trial"] is None, "the trial ends")
        assert not self.operator.read_status()["gave_up"]
        self.expect_working("good")

    def rollback(self) -> None:
        self.operator.type("stagger rollback --wait")
        self.expect_working(self.first_version)

    def snapshot(self) -> None:
        """A peer's data come with its signing state, and with what it has compiled."""
        net, home, peer_number = self.net, self.net.home_of(OURS), OTHERS[-1]
        archive, before = net.home / "snapshot.tar.lz4", self.read_version()
        net.stop_node(peer_number)
        pack_home(net.home_of(peer_number), archive)
        net.start_node(peer_number)
        self.expect_working(before)
        self.operator.wait_calm()
        (home / "data/mark").touch()
        with Provider(archive) as provider:
            self.operator.type(f"stagger reboot --now --snapshot {provider.url}")
        wait_until(lambda: not (home / "data/mark").exists(), "the data are replaced")
        self.expect_working(before)
        self.operator.wait_status(lambda _: not find_leftovers(home), "the trial ends")
        assert not (home / "data/mark").exists()

    def voted_upgrade(self) -> None:
        self.traits["handler"] = name = "voted"
        binary, height = self.net.make_version(name, **self.traits), self.net.head() + AHEAD
        self.net.pass_proposal(
            {
                "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
                "plan": {"name": name, "height": str(height)},
            }
        )
        self.operator.obey(f"not ready for upgrade {name}", FILE=binary)
        self.upgrade_others(binary, f"NEEDED at height: {height}")
        self.expect_upgraded(name, height)
        assert (
            int(
                json.loads(
                    self.net.run_program("query", "upgrade", "applied", name, "--output", "json")
                )["height"]
            )
            == height
        )

    def cross_agreed_height(self) -> None:
        """The new version computes different app hashes, so a switch at any other block would leave
        the node behind. The height is usually too near for a turn, and status then says what to
        do."""
        self.traits["breaking"], name = True, "agreed"
        binary, height = self.net.make_version(name, **self.traits), self.net.head() + AHEAD
        self.net.restart_others(halt_height=height)
        self.net.wait_blocks(2)
        self.operator.type(
            f"stagger upgrade prepare --name {name} --height {height} --file {binary}"
        )
        status = self.operator.wait_status(
            lambda status: (
                status["upgrade"]["armed"]
                or "stagger reboot --now" in json.dumps(status["concerns"][:1])
            ),
            "the node is armed, or status advises a restart",
        )
        if not status["upgrade"]["armed"]:
            self.operator.obey("stagger reboot --now")
        self.operator.wait_status(lambda status: status["upgrade"]["armed"], "the node is armed")
        self.upgrade_others(binary, HALTED.format(height))
        self.expect_upgraded(name, height)

    def agreed_height(self) -> None:
        """Crosses an agreed height, and again from a backup that was made before it."""
        pause = "stagger pause --force --reason data --wait"
        self.operator.type(pause)
        backup = re.search(r"data-backup-\S+", self.operator.type("stagger backup make"))[0]
        self.operator.type("stagger unpause --wait")
        self.cross_agreed_height()
        self.operator.type(pause)
        assert "repeats upgrade agreed" in self.operator.type(f"stagger backup restore {backup}")
        self.operator.type("stagger unpause")
        self.expect_working("agreed")

    def lost_signer(self) -> None:
        before = self.read_version()
        self.signer.stop()
        began = time.monotonic()
        assert self.operator.wait_concern(NO_SIGNER)["level"] == "critical"
        say(f"the alarm has named the signer after {time.monotonic() - began:.0f} s")
        assert time.monotonic() - began <= ALARM_S
        self.operator.obey(NO_SIGNER)
        self.signer.start()
        self.expect_working(before)

    def delegate(self) -> None:
        """The operator withdraws so much stake that the validator has no voting power."""
        net, amount = self.net, f"{STAKES[OURS] - 1000}{self.net.kind.denom}"
        net.transact("staking", "unbond", net.operator_address(OURS), amount, key="operator")
        wait_until(lambda: not net.is_in_set(), "the validator leaves the set")
        net.confirm(
            self.operator.obey(
                "staking delegate", "y\n", AMOUNT=amount, KEY="operator", PRICE=net.price
            )
        )
        wait_until(net.is_in_set, "the validator is in the set again")
        net.wait_signing()

    def jail(self) -> None:
        """During a maintenance, the chain votes for so short a window that it jails the
        validator."""
        net = self.net
        self.operator.type("stagger pause --force --reason 'a long repair' --wait")
        strict = {
            "signed_blocks_window": str(JAIL_WINDOW),
            "min_signed_per_window": "0.5",
            "downtime_jail_duration": f"{JAIL_S}s",
        }
        net.pass_proposal(
            {"@type": "/cosmos.slashing.v1beta1.MsgUpdateParams", "params": SLASHING | strict}
        )
        wait_until(lambda: not net.is_in_set(), "the chain jails the validator")
        self.operator.type("stagger unpause")
        net.wait_blocks(JAIL_S // BLOCK_S)
        wait_until(lambda: net.height(OURS) >= net.head(), "the node has caught up")
        net.confirm(self.operator.obey("slashing unjail", "y\n", KEY="operator", PRICE=net.price))
        wait_until(net.is_in_set, "the validator is in the set again")
        net.wait_signing()

    def play(self, steps: list[str]) -> None:
        for step in steps:
            say(f"--- {step}")
            getattr(self, step)()
            self.operator.wait_calm()
        assert not self.net.find_evidence()


def list_steps(chain: Chain) -> list[str]:
    """The steps that wait for a turn come first, while draws are most frequent."""
    return [
        "check",
        "bad_patch",
        "maintenance",
        "patch",
        "trial",
        "rollback",
        "voted_upgrade",
        "agreed_height",
        *["lost_signer"] * chain.has_tmkms,
        "snapshot",
        "delegate",
        "jail",
    ]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("chain", choices=CHAINS)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument(
        "--from", dest="first", metavar="STEP", help="leave out the steps before this one"
    )
    choice.add_argument(
        "--steps",
        type=lambda text: text.split(","),
        metavar="STEP,STEP...",
        help="only these steps",
    )
    options = parser.parse_args()
    chain = CHAINS[options.chain]
    steps = list_steps(chain)
    if not {options.first or steps[0], *(options.steps or [])} <= set(steps):
        parser.error(f"the steps of {options.chain} are {', '.join(steps)}")
    need_stagger()
    for name in (chain.peer, f"{chain.peer}-variant", *["tmkms"] * chain.has_tmkms):
        peer(name)
    own_world(("unshare", "ip"))
    steps = options.steps or steps[steps.index(options.first or steps[0]) :]
    with Place(1, cables=False), ScenarioNet(chain) as net:
        scenario = Scenario(net)
        try:
            scenario.play(["setup", *steps])
        except Exception:
            scenario.operator.explain_failure()
            raise
    print(f"{len(steps) + 1} passed steps in {time.monotonic() - BEGAN:.0f} s")


if __name__ == "__main__":
    main()
