"""What can happen to a node that is armed for an announced height, and exits there. Each step
asserts what the agent has to do on the evidence that is left."""

import asyncio

from .ending import list_commands
from .history import Event
from .host.disks import AGENT_DIR
from .host.host import Host, wait_until
from .host.node import Panic

ARMING_S = 900
RETURN_S = 90  # in which a node comes back by itself, or its operator is paged
WORDS = {"stagger upgrade go", "stagger reboot"}


async def delete_log(host: Host) -> None:
    """Removes the node's output from wherever its driver keeps that."""
    host.recorder.log("story", "the node's log is deleted")
    (AGENT_DIR / "node.log").unlink(missing_ok=True)
    if log := getattr(host.driver, "log", None):
        log.delete()


def is_serving(host: Host) -> bool:
    return any(node.is_serving for node in host.nodes.list_running())


async def wait_until_armed(host: Host) -> None:
    """Returns once the turn that arms the node is over too."""
    for _ in range(ARMING_S // 5):
        status = await host.agent.ask_status() or {}
        if (status.get("upgrade") or {}).get("armed") and status.get("errand") == "none":
            return
        await asyncio.sleep(5)
    raise AssertionError("the node has not been armed")


async def answer_page(host: Host, line: str) -> None:
    """The node has to stay down with a page, and to return after this command of it."""
    runs = len(host.history.runs)
    await asyncio.sleep(RETURN_S)
    if (
        len(host.history.runs) > runs
        and host.history.runs[-1].last_block > host.network.upgrade_height
    ):
        return  # the judge reports that block
    assert len(host.history.runs) == runs, "the node was started without evidence"
    concerns = (await host.agent.ask_status() or {})["concerns"]
    assert any(
        concern["level"] == "critical" and WORDS <= set(list_commands(concern))
        for concern in concerns
    ), concerns
    command = await host.type(line)
    assert command.status == 0, command.output
    assert await wait_until(lambda: len(host.history.runs) > runs, RETURN_S), f"after `{line}`"


async def hide_halt(host: Host) -> None:
    """The node halts while no agent runs, and its log is deleted before the next one starts."""
    await wait_until_armed(host)
    await host.agent.stop()
    assert await wait_until(lambda: not host.nodes.list_running(), ARMING_S)
    await delete_log(host)
    await host.start_agent()
    await answer_page(host, "stagger upgrade go")


async def lose_node_for_long(host: Host, has_witness: bool) -> None:
    """The node panics while no agent runs. The next one comes when the chain could have reached the
    height at twice its pace, and has not."""
    await wait_until_armed(host)
    network = host.network
    await host.agent.stop()
    host.recorder.note(Event.NODE_KILLED)
    host.nodes.list_running()[0].panic(Panic("concurrent map writes"))
    late = network.upgrade_height - (network.upgrade_height - network.height) * 2 // 5
    assert await wait_until(lambda: network.height >= late, 3600)
    await delete_log(host)
    await host.start_agent()
    if has_witness:
        assert await wait_until(lambda: is_serving(host), RETURN_S), "a witness is below the height"
    else:
        await answer_page(host, "stagger reboot")


async def cut_power_early(host: Host, seconds: float) -> None:
    await wait_until_armed(host)
    await delete_log(host)
    await asyncio.shield(host.processes.start_task(host.crash_and_boot(seconds)))
    assert await wait_until(lambda: is_serving(host), RETURN_S), "the height is out of reach"
