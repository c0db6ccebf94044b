"""Tells the story of one cell: what the operator types in each situation, and when."""

import asyncio
import random

from ..history import FOREVER, Command
from ..host.host import wait_until
from ..host.outages import freeze_node
from ..machine.clock import now
from ..network import BLOCK_S, UPGRADE_NAME
from ..spare import NOTICE_S
from ..steps import let_agent_switch, prepare_upgrade
from ..troubles import kill_node
from .cells import ALERT_S, NODE_TROUBLES, SHORT_WORK_S, Cell, find_due
from .checks import LOOK_S, Record
from .troubles import CAUSES, TroubledHost, Unreached, reach

IDLE_BLOCK_S = 10 * BLOCK_S
LONG_WORK_S = 30 * 60  # no story lasts so long, so an overdue turn cannot pass for the alert
REPEAT_S = 45
WATCH_S = 100  # after the command and the alert; longer than the last alarm and its message take
UPGRADE_BLOCKS = 9
CRASH_S = 36  # the node answers at the next step of the clock, within 40 s
TENTH_BLOCKS = 100
NOT_READY = 3  # an exit status
GOOD = {"behaviour": "good"}


async def watch_status(host: TroubledHost) -> None:
    while True:
        await asyncio.sleep(LOOK_S - now() % LOOK_S)
        await host.agent.ask_status()


def is_in_state(host: TroubledHost, *states: str) -> bool:
    return host.history.statuses[-1].answer.get("state") in states


def require_success(command: Command) -> None:
    if command.status != 0:
        raise Unreached(f"`{command.line}` succeeds: {command.output[-300:]}")


async def type_until_heard(host: TroubledHost, line: str) -> Command:
    """An agent that has just started, and cannot read the chain, takes no commands for a while."""
    end = now() + WATCH_S
    while (command := await host.run_line(line, advised=False)).status == NOT_READY and now() < end:
        await asyncio.sleep(2 * LOOK_S)
    return command


async def stop_for_maintenance(host: TroubledHost) -> None:
    """On DCL, `pause` leaves the stop to the operator."""
    host.keep_node_off_at_boot()
    if host.network.chain.kind == "dcl":
        await host.stop_node_by_hand()


class CellStory:
    def __init__(self, cell: Cell, varied: dict[str, str], host: TroubledHost) -> None:
        self.cell, self.varied, self.host = cell, varied, host
        block_s = IDLE_BLOCK_S if host.network.chain.is_idle else BLOCK_S
        self.record = Record(cell, find_due(cell, varied), host.history, host.alerts, block_s)
        self.is_hasty = varied["operator"] == "hasty"
        self.line = ""  # the latest command, which a hasty operator repeats

    async def tell(self) -> None:
        host = self.host
        if self.cell.situation == "upgrade" and not host.history.switches_at_height:
            await let_agent_switch(host)
        if self.cell.order == "before":
            await self.tell_trouble_first()
        else:
            await self.tell_command_first()
        if self.is_hasty and self.line:
            host.processes.start_task(self.repeat_command())
        await self.await_alert()
        await asyncio.sleep(WATCH_S)

    async def tell_trouble_first(self) -> None:
        is_return = (self.cell.situation, self.cell.trouble) == ("spare", "spare-dies")
        if is_return:  # a spare cannot die before its hand-over, so the command is the return
            await self.enter_situation()
        await self.cause_trouble()
        if not self.record.due.counts_from_stop:
            await (self.await_level() if self.is_hasty else self.await_alert())
        await self.boot_if_drawn()
        if is_return:
            self.end_maintenance()
        else:
            await self.type_command()
            await self.follow_command()

    async def tell_command_first(self) -> None:
        await self.enter_situation()
        await self.boot_if_drawn()
        await self.cause_trouble()
        # A stopped node can show its trouble only when it is started again.
        if self.cell.situation in ("maintenance", "spare") and self.cell.trouble in NODE_TROUBLES:
            if self.host.spare:
                await self.host.stop_spare()
            self.end_maintenance()

    # --- the commands ---

    def choose_line(self) -> str:
        is_short = self.cell.name == "maintenance/spare-dies/after" or (
            self.cell.order == "after" and self.record.due.counts_from_stop
        )
        expected = f"--expected {SHORT_WORK_S if is_short else LONG_WORK_S}s"
        if self.cell.situation == "rest":
            return "stagger reboot --now"
        if self.cell.situation in ("waiting", "turn"):
            return f"stagger reboot {expected}"
        if self.cell.situation == "trial":
            target = self.host.stage(self.host.create_version(GOOD))
            return f"stagger reboot --to {target} {expected}"
        return f"stagger pause --reason work {expected}"

    async def type_command(self) -> None:
        """Only jail, a second signer or a full disk is a reason to refuse it."""
        host, self.record.command_at = self.host, now()
        if self.cell.situation == "upgrade":
            await prepare_upgrade(host, host.create_version(GOOD, for_upgrade=True))
            if not await host.network.plan_upgrade(UPGRADE_BLOCKS):
                raise Unreached("a plan")
            return
        if self.cell.situation == "waiting":
            await type_until_heard(host, "stagger hold")
        self.line = self.choose_line()
        is_repair = self.cell.order == "before" and self.cell.trouble in NODE_TROUBLES
        waits = is_repair and self.cell.situation in ("maintenance", "spare")
        command = await type_until_heard(host, self.line + " --wait" * waits)
        if self.cell.order == "after" or is_repair:
            require_success(command)

    def end_maintenance(self) -> None:
        self.line = "stagger unpause --wait"
        self.host.processes.start_task(self.host.run_line(self.line, advised=False))

    async def repeat_command(self) -> None:
        """A request for a node that still seems to work would be planned work of its own."""
        if self.cell.rule not in ("LATE", "RETURN"):
            await self.await_level()
        while True:
            await asyncio.sleep(REPEAT_S)
            await self.host.run_line(self.line.removesuffix(" --wait"), advised=False)

    # --- the situations ---

    async def enter_situation(self) -> None:
        """Brings a host that works into the situation."""
        host, situation, first = self.host, self.cell.situation, self.host.history.runs[-1]
        host.nodes.are_loading = situation in ("turn", "upgrade")
        await self.type_command()
        if situation in ("maintenance", "spare"):
            await reach("a maintenance", lambda: is_in_state(host, "OFFLINE"))
            await stop_for_maintenance(host)
            await reach("the stop", lambda: not host.nodes.list_running())
        elif situation == "upgrade":
            await reach("the switch", lambda: host.history.runs[-1].version.name == UPGRADE_NAME)
        elif situation != "waiting":
            await reach("a restart", lambda: host.history.runs[-1] is not first)
        self.record.stop_at = first.ended_at
        if situation == "spare":
            await host.start_spare()
            await host.await_signatures(3)
        if situation in ("rest", "trial"):
            await host.await_signatures(2)
            await reach("the turn's end", lambda: is_in_state(host, "IDLE", "DONE"))
        await asyncio.sleep(LOOK_S)
        if situation == "trial" and not host.history.statuses[-1].answer.get("trial"):
            raise Unreached("a trial")

    async def follow_command(self) -> None:
        """Continues after a command for a host in trouble, as far as that lets it come."""
        host, situation = self.host, self.cell.situation
        if situation == "upgrade":
            await reach("the upgrade's height", lambda: host.network.is_upgraded)
        if situation not in ("maintenance", "spare"):
            return
        if self.cell.trouble == "foreign":
            await reach("a maintenance", lambda: is_in_state(host, "OFFLINE"))
        self.record.stop_at = now()
        await stop_for_maintenance(host)
        if situation == "spare":
            await asyncio.sleep(ALERT_S)
            if not host.nodes.list_running() and not host.old_unit.wanted:  # SPARE.md, step 1
                await host.start_spare()
                await asyncio.sleep(2 * self.record.block_s)

    async def boot_if_drawn(self) -> None:
        """A boot is planned work only in a maintenance."""
        if self.varied["boot"] == "no":
            return
        if self.cell.situation not in ("maintenance", "spare"):
            self.end_calm()
        await self.host.boot()
        await asyncio.sleep(2 * LOOK_S)

    # --- the trouble ---

    def end_calm(self) -> None:
        self.record.calm_until = min(self.record.calm_until, now())

    async def cause_trouble(self) -> None:
        host = self.host
        self.end_calm()
        if self.cell.trouble == "spare-dies" and not host.spare:
            await self.fail_over()
        host.recorder.log("story", f"the trouble: {self.cell.trouble}")
        began_at = now()
        await CAUSES[self.cell.trouble](host)
        self.record.trouble_at, host.nodes.are_loading = began_at, False

    async def fail_over(self) -> None:
        """Lets a spare replace a node that keeps exiting, until all alerts about that are sent."""
        await self.host.crash_nodes()
        self.host.nodes.are_loading = False
        await asyncio.sleep(NOTICE_S)
        await self.host.start_spare()
        await self.host.await_signatures(3)
        is_overdue = self.cell.name == "maintenance/spare-dies/after"
        await asyncio.sleep(ALERT_S + 2 * LOOK_S + SHORT_WORK_S * is_overdue)

    async def await_level(self) -> None:
        record = self.record
        await wait_until(
            lambda: record.due.level and record.find_shown_at() < FOREVER,
            record.compute_deadline() - now(),
            LOOK_S,
        )

    async def await_alert(self) -> None:
        record = self.record
        await wait_until(
            lambda: record.due.level and record.find_paged_at() < FOREVER,
            record.compute_alert_deadline() - now(),
            LOOK_S,
        )


async def tell_calm_story(name: str, host: TroubledHost) -> None:
    """A first start needs nothing but the installation, with which each story begins."""
    if name == "patch":
        target = host.stage(host.create_version({"behaviour": "starts slowly", "seconds": 40}))
        require_success(await host.type(f"stagger reboot --to {target} --wait"))
    if name == "failover":
        require_success(await host.type("stagger pause --reason spare --expected 1m --wait"))
        await stop_for_maintenance(host)
        await asyncio.sleep(20)
        await host.start_spare()
        await asyncio.sleep(240)  # beyond the expected time
        await host.stop_spare()
        await asyncio.sleep(20)
        require_success(await host.type("stagger unpause --wait"))
    if name == "crash":
        host.nodes.are_loading = True
        await kill_node(host)
        await asyncio.sleep(CRASH_S)
        host.nodes.are_loading = False
    for _ in range(TENTH_BLOCKS if name == "tenth" else 0):
        await (freeze_node(host, BLOCK_S) if random.random() < 0.1 else asyncio.sleep(BLOCK_S))
    await host.await_signatures(2)
    await asyncio.sleep(WATCH_S)
