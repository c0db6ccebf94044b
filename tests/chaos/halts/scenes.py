"""Brings a network to its halt, and there into the situation of a cell."""

import asyncio
import re
import signal
from collections.abc import Awaitable, Callable

from ..history import FIRST_CHAIN, FOREVER
from ..host.agent import CONFIG
from ..host.disks import HOME, format_signing_state
from ..host.driver_docker import DockerDriver
from ..host.host import wait_until
from ..host.node import APP_SETTINGS, Node, Panic
from ..machine.clock import now
from ..network import BLOCK_S, SKIP_OPTION
from ..networks.history import FIRST_SOFTWARE, Upgrade
from ..networks.node import Pace
from ..networks.steps import vote_for_plan
from ..slow_steps import stall_agent
from ..steps import restart_agent
from ..table.troubles import CRASH, Unreached, reach
from ..votes import SCHEDULING_S
from .cells import HOUR_S, KIRA, Cell
from .world import NAME, Fault, HaltCluster, HaltHost

AHEAD_BLOCKS = 12
ENROLMENT_S = 2 * HOUR_S  # no story lasts so long
SWITCH_S = 12  # after which the validators without an agent have the new version
SLOW_STOP_S, STALL_S = 20, 45
AFTERMATH_S = 150  # for which a cause that ends by itself outlasts the time to watch it
GAS_PRICE = 'minimum-gas-prices = "0stake"\n'
NO_GAS_PRICE = "Error: set min gas price in app.toml or flag or env variable: error in app.toml"
CORRUPT = (
    "Error: failed to initialize database: leveldb: manifest corrupted (field 'comparer'): "
    "missing [file=MANIFEST-000001]"
)
WRONG_HASH = f"wrong Block.Header.AppHash.  Expected {'A' * 64}, got {'B' * 64}"
REJECTION = (
    "ERR prevote step: consensus deems this block invalid; prevoting nil "
    f'err="{WRONG_HASH}" module=consensus'
)
# These files are in the data, so they leave with those.
DAMAGE, DIVERGENCE = (HOME / "data/application.db" / name for name in ("damage", "divergence"))


# --- what can be wrong with the new version ---


class BadBuild(Fault):
    def applies_to(self, node: Node) -> bool:
        return node.version.name == NAME

    async def behave(self, node: Node) -> None:
        await asyncio.sleep(1)
        raise Panic(CRASH)


class HangingBuild(BadBuild):
    async def behave(self, node: Node) -> None:
        node.puppet.say("starting node with ABCI CometBFT in-process")


async def exit_with_error(node: Node, line: str) -> None:
    node.puppet.say(line)
    node.panic(Panic(line), quietly=True)


class MissingSetting(Fault):
    def applies_to(self, node: Node) -> bool:
        return GAS_PRICE not in node.settings

    async def behave(self, node: Node) -> None:
        await exit_with_error(node, NO_GAS_PRICE)


class CorruptData(Fault):
    """The first start damages them, so the backup is whole."""

    has_struck = False

    def applies_to(self, node: Node) -> bool:
        return not self.has_struck or DAMAGE.exists()

    async def behave(self, node: Node) -> None:
        self.has_struck = True
        DAMAGE.touch()
        await exit_with_error(node, CORRUPT)


class WrongHash(Fault):
    """The build comes to a different state than the others. That state stays with the data."""

    situation = "disagreement"

    def applies_to(self, node: Node) -> bool:
        return node.version.name == NAME or DIVERGENCE.exists()

    async def behave(self, node: Node) -> None:
        DIVERGENCE.touch()
        node.serve("-no-blocks")
        while True:
            await asyncio.sleep(BLOCK_S)
            node.puppet.say(REJECTION)


class Divergence(WrongHash):
    """The others continue, so the node exits at their first block."""

    situation = "version_fails"

    async def behave(self, node: Node) -> None:
        DIVERGENCE.touch()
        await asyncio.sleep(1)
        raise Panic(WRONG_HASH)


class StateAhead(Fault):
    """An attempt that the network has abandoned has left this signing state."""

    situation = "cannot_vote"

    def applies_to(self, node: Node) -> bool:
        return node.disks.read_signing_state()[0] > node.mark.height + 1

    async def behave(self, node: Node) -> None:
        node.serve()


FAULTS: dict[str, type[Fault]] = {
    "exits": BadBuild,
    "hangs": HangingBuild,
    "setting": MissingSetting,
    "data": CorruptData,
    "app-hash": WrongHash,
    "state": Divergence,
    "signing-state": StateAhead,
}


# --- the story of a cell, until its situation has come ---


async def require(host: HaltHost, line: str) -> None:
    if (command := await host.run_line(line, advised=False)).status != 0:
        raise Unreached(f"`{line}` succeeds: {command.output[-300:]}")


async def change_agent_settings(host: HaltHost, name: str, text: str) -> None:
    (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
    (CONFIG.parent / f"conf.d/{name}.conf").write_text(text)
    await restart_agent(host, 0)


class Scene:
    """The first host has the cause. If the network returns, both hosts have it."""

    def __init__(self, cell: Cell, cluster: HaltCluster) -> None:
        self.cell, self.cause, self.cluster = cell, cell.cause.name, cluster
        self.host = cluster.hosts[0]
        self.is_done_by_hand = False
        self.signer_absence: asyncio.Task[None] | None = None

    def run_on(
        self, host: HaltHost, work: Callable[[HaltHost], Awaitable[None]]
    ) -> Awaitable[None]:
        async def run() -> None:
            await work(host)

        return self.cluster.start_on(host, run())

    async def reach_halt(self) -> None:
        cluster = self.cluster
        cluster.on_halt = lambda: cluster.processes.start_task(self.play_halt())
        await self.run_on(self.host, self.change_settings)
        await self.plan_upgrade()
        await asyncio.gather(*(self.run_on(host, self.prepare) for host in self.cluster.hosts))
        await reach("the halt", lambda: cluster.upgrade.halted_at < FOREVER)

    async def change_settings(self, host: HaltHost) -> None:
        if self.cause == "at-height-no":
            await change_agent_settings(host, "upgrade", "[upgrade]\nat_height = no\n")
        if self.cause == "mode-off":
            await change_agent_settings(host, "upgrade", "[upgrade]\nmode = off\n")
        if self.cause == "hook":
            host.hooks.install(host.history.driver)
            await restart_agent(host, 0)
        if self.cause == "setting":
            APP_SETTINGS.write_text(re.sub("(?m)^minimum-gas.*\n", "", APP_SETTINGS.read_text()))

    async def plan_upgrade(self) -> None:
        cluster, kind = self.cluster, self.cell.kind
        due_at = now() + SCHEDULING_S + 2 * BLOCK_S if kind in KIRA else FOREVER
        upgrade = Upgrade(
            "fork" if kind == "fork" else "switch", NAME, "good", 1, now(), due_at, FIRST_CHAIN
        )
        cluster.upgrade, upgrade.is_of_pool = upgrade, kind not in KIRA
        cluster.history.upgrades.append(upgrade)
        if kind in KIRA:
            upgrade.is_scheduled = await vote_for_plan(cluster, upgrade, None, ENROLMENT_S)
            return
        cluster.height = cluster.chains.present.height + AHEAD_BLOCKS
        if self.cause == "early-maintenance":  # the agent has to read the plan before that
            cluster.height += AHEAD_BLOCKS
        if kind == "announced":
            for validator in cluster.validators.values():
                await validator.restart(FIRST_SOFTWARE, "--halt-height", str(cluster.height))
                await asyncio.sleep(2 * BLOCK_S)
            return
        send = self.host.network.send_as_trustee
        await send(1, "submit-upgrade", "--height", str(cluster.height), name=NAME)
        await send(2, "approve-upgrade", name=NAME)

    async def prepare(self, host: HaltHost) -> None:
        """UPGRADE.md and KIRA.md. An announced height is too near for a turn."""
        cluster = self.cluster
        release = f"{NAME}.1" if self.cause == "genesis" and host is self.host else NAME
        version = host.add_version(NAME, release, {"behaviour": "good"})
        host.history.targets[NAME] = version.name
        option = "" if self.cause == "no-binary" else host.offer(version)
        if self.cell.kind == "announced":
            height = f"--height {self.cluster.height}"
            await require(host, f"stagger upgrade prepare --name {NAME} {height} {option}")
            restart = await host.run_line("stagger reboot --now", advised=False)
            # The agent can be restarting the node to arm it. No other refusal is expected.
            if restart.status != 0 and "being restarted already" not in restart.output:
                raise Unreached(f"`stagger reboot --now` succeeds: {restart.output}")
        elif self.cause == "at-height-no":
            host.stage(version)
        elif option:
            await require(host, f"stagger upgrade prepare --name {NAME} {option}")
        if self.cause == "early-maintenance":
            await wait_until(lambda: cluster.chains.present.height + 3 >= cluster.height, FOREVER)
            await require(host, "stagger pause --force --reason work --expected 2h")
            host.conditions["unmanaged"] = lambda: not self.has_typed("unpause")
        if self.cause in FAULTS:
            host.nodes.flaw = FAULTS[self.cause]()

    async def play_halt(self) -> None:
        """It continues next to the operators, until the others have done their part."""
        for host in self.cluster.hosts if self.cell.slow_s else ():
            host.nodes.pace = Pace(SLOW_STOP_S, self.cell.slow_s)
            for node in host.nodes.list_running():
                node.shutdown_s = host.nodes.pace.stop_s
            host.nodes.load_s = self.cell.slow_s
        if self.cause == "migration":
            self.host.nodes.load_s = self.cell.cause.watch_s + AFTERMATH_S
        self.run_on(self.host, self.cause_trouble)
        if self.cell.pace == "slow":
            self.run_on(self.host, self.stall_agent_in_start)
        with self.cluster.root.enter():
            await self.move_others()

    async def stall_agent_in_start(self, host: HaltHost) -> None:
        await wait_until(lambda: host.nodes.is_loading, FOREVER, BLOCK_S)
        await asyncio.sleep(2 * BLOCK_S)
        await stall_agent(host, STALL_S, "nothing")

    async def move_others(self) -> None:
        """The last validator stays off, so that the chain needs this host, unless the situation is
        that it does not. They take a fork's genesis from the first host."""
        cluster, situation = self.cluster, self.cell.cause.situation
        count = {"skipped": 3, "behind": 3, "too_few": 1, "unknown": 1}.get(situation, 2)
        for number, validator in cluster.validators.items():
            if number > count:
                await validator.switch_off()
        await asyncio.sleep(SWITCH_S)
        if situation == "skipped":
            await asyncio.sleep(SWITCH_S)
            cluster.has_skipped = True
        for number in list(cluster.validators)[:count]:
            await self.bring_back(number)

    async def bring_back(self, number: int) -> None:
        cluster, validator = self.cluster, self.cluster.validators[number]
        if cluster.has_skipped:
            await validator.restart(FIRST_SOFTWARE, SKIP_OPTION, str(cluster.height))
        elif self.cell.kind == "fork":
            await wait_until(lambda: self.host.has_started(NAME), FOREVER, BLOCK_S / 2)
            await validator.restart(NAME, genesis=cluster.find_new_genesis())
        else:
            await validator.restart(NAME)

    async def cause_trouble(self, host: HaltHost) -> None:
        if self.cell.cause.situation == "returning":
            self.expect_return()
        if cause := getattr(self, "cause_" + self.cause.replace("-", "_"), None):
            await cause(host)

    def expect_return(self) -> None:
        """The agents may abandon the attempt once the new version has failed on all hosts."""
        hosts = self.cluster.hosts

        def has_failed_everywhere() -> bool:
            return all(any(run.panic == CRASH for run in host.history.runs) for host in hosts)

        for host in hosts:
            host.conditions["returning"] = has_failed_everywhere

    # --- the causes that are not faults of the new version ---

    async def cause_maintenance(self, host: HaltHost) -> None:
        """The new version fails, so the operator takes the node over, and mends it."""

        def lasts() -> bool:
            return not host.history.find_commands(0, FOREVER, "unpause")

        host.nodes.flaw = BadBuild()
        await wait_until(lambda: sum(bool(run.panic) for run in host.history.runs) > 2, FOREVER)
        await require(host, "stagger pause --force --reason work --expected 2h")
        host.nodes.flaw = None
        host.conditions["unmanaged"] = lasts

    async def cause_at_height_no(self, host: HaltHost) -> None:
        host.conditions["unmanaged"] = lambda: not host.follows()

    cause_mode_off = cause_at_height_no

    async def cause_no_binary(self, host: HaltHost) -> None:
        host.conditions["lacking"] = lambda: not self.has_typed("upgrade prepare")

    async def cause_no_image(self, host: HaltHost) -> None:
        """`docker image prune` has removed it."""
        assert isinstance(host.driver, DockerDriver)
        host.driver.images.remove(NAME)
        host.driver.tags = {tag: name for tag, name in host.driver.tags.items() if name != NAME}
        await self.cause_no_binary(host)

    async def cause_no_confirmation(self, host: HaltHost) -> None:
        host.conditions["lacking"] = lambda: not self.has_typed("upgrade go")

    async def cause_no_room(self, host: HaltHost) -> None:
        host.disks.limit_room(host.disks.find_data_disk(), host.disks.measure_data() // 10)
        host.conditions["lacking"] = lambda: not host.has_started(NAME)

    async def cause_hook(self, host: HaltHost) -> None:
        host.hooks.spoil("pre_reinit", "fails", FOREVER)
        host.conditions["lacking"] = lambda: host.hooks.faults and host.hooks.ends

    async def cause_genesis(self, _: HaltHost) -> None:
        def have_built() -> bool:
            tryouts = [host.record.tryouts for host in self.cluster.hosts]
            halted_at = self.cluster.upgrade.halted_at
            return all(any(one.at > halted_at for one in each) for each in tryouts)

        for host in self.cluster.hosts:
            host.conditions["disagreement"] = lambda: (
                have_built() and not self.has_typed("upgrade prepare")
            )

    async def cause_no_peers(self, host: HaltHost) -> None:
        """The new version reaches no peer. Its agent still reaches chain.others."""
        peer = host.seat.peer
        await wait_until(lambda: host.has_started(NAME), FOREVER)
        peer.is_cut_off = True
        host.seat.links.update()
        host.conditions["cannot_vote"] = lambda: peer.is_cut_off and host.is_serving()

    async def cause_signer(self, host: HaltHost) -> None:
        signer = host.nodes.signer
        await wait_until(lambda: not host.nodes.list_running() or host.has_started(NAME), FOREVER)
        self.signer_absence = host.processes.start_task(signer.stay_away(2 * HOUR_S))
        host.conditions["cannot_vote"] = lambda: (
            signer.is_away and host.has_started(NAME) and not host.nodes.is_loading
        )

    async def cause_signing_state(self, host: HaltHost) -> None:
        await asyncio.sleep(0.1)  # the node copies its last signing state
        host.disks.state_file.write_text(format_signing_state(self.cluster.height + 20))

    async def cause_no_block(self, host: HaltHost) -> None:
        """All validators are back and prevote, and their consensus gets no further."""
        cluster = self.cluster
        await wait_until(lambda: host.is_serving() and cluster.validators[1].is_on, FOREVER)
        await asyncio.sleep(5 * BLOCK_S)
        cluster.signal_chain(signal.SIGSTOP)
        with cluster.root.enter():
            file = cluster.find_round_file()
            text = file.read_text()
            votes = text.rindex(" ") + 1
            file.write_text(f"{text[:votes]}vvvv{text[votes + 4 :]}")
        is_stuck = True
        host.conditions["unknown"] = lambda: is_stuck
        await asyncio.sleep(self.cell.cause.watch_s + AFTERMATH_S)
        with cluster.root.enter():
            await self.bring_back(2)
        cluster.signal_chain(signal.SIGCONT)
        is_stuck = False

    async def upgrade_by_hand(self) -> None:
        """Does what the operator has kept for himself, as KIRA.md and UPGRADE.md say."""
        host, self.is_done_by_hand = self.host, "maintenance" not in self.cause
        if not self.is_done_by_hand:
            await require(host, "stagger unpause")
        elif self.cause == "at-height-no":
            await host.stop_node_by_hand()
            host.driver.switch_by_hand(NAME)
            await host.start_node_by_hand()
        elif self.cause == "mode-off" and self.cell.kind == "switch":
            await require(host, f"stagger reboot --to {NAME}")
        elif self.cause == "mode-off":
            await change_agent_settings(host, "upgrade", "[upgrade]\nmode = auto\n")
            del host.conditions["unmanaged"]

    def has_typed(self, command: str) -> bool:
        halted_at = self.cluster.upgrade.halted_at
        return any(
            one.status == 0 for one in self.host.history.find_commands(halted_at, FOREVER, command)
        )
