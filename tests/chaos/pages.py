"""Steps for `last-word-true` and `misses-page`: outages follow each other or last long, and a second
problem ends between them. The operator has a webhook next to his pager, and can have rules and
quiet hours."""

import asyncio
import contextlib
import json
import re
import time
from pathlib import Path

from .history import Message, Period
from .host.agent import CONFIG
from .host.host import Host
from .host.outages import freeze_node
from .judge.open_pages import is_ok
from .judge.status import read_time
from .machine.clock import now
from .network import BASE_PORT, BLOCK_S, format_url
from .troubles import break_node

WEBHOOK_NUMBER = 33
WEBHOOK_FILE = Path("/etc/stagger/webhook")
RULES = (
    "all: all",
    "all: all, node: webhook",
    "all: all, node: command",
    "all: all, failed: command",
)
QUIET_MINUTES = (0, 9, 60)
OUTAGE_S, LATER_OUTAGE_S = 130, 240
ENDS_AFTER_S = 24  # the second problem, after the first outage
WEBHOOK_FAILS_S = OUTAGE_S + 120  # until status has calmed down
LAST_S = 240
STALL_S, AWAKE_S, STALLS = 30, 9, 5
SIGNS_S = 7 * BLOCK_S  # too short to end the alert about missed blocks


async def serve_webhook(
    host: Host, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
        header = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"(?i)content-length: *(\d+)", header)
        news = json.loads(await reader.readexactly(int(length[1]) if length else 0))
        fails = any(period.until > now() for period in host.history.webhook_failures)
        status = b"503 Service Unavailable" if fails else b"200 OK"
        writer.write(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)
        if not fails:
            host.recorder.log("webhook", f"{news['level']}, {news['state']}: {news['line']}")
            host.history.webhook_messages.append(
                Message(
                    now(),
                    news["kind"],
                    news["level"],
                    news["line"],
                    news["state"] == "over",
                    made_at=read_time(news["time"]),
                )
            )


async def add_receiver(host: Host, rules: str, quiet_minutes: int) -> None:
    """In the quiet hours, which begin at once, only missed blocks are urgent."""
    await asyncio.start_server(
        lambda reader, writer: serve_webhook(host, reader, writer),
        "127.0.0.1",
        BASE_PORT + WEBHOOK_NUMBER,
    )
    WEBHOOK_FILE.touch(0o600)
    WEBHOOK_FILE.write_text(f"{format_url(WEBHOOK_NUMBER)}\n")
    settings = f"\n[notify]\nwebhook = {WEBHOOK_FILE}\nrules = {rules}\n"
    if quiet_minutes:
        begin, end = (
            time.strftime("%H:%M", time.gmtime(time.time() + 60 * minutes))
            for minutes in (0, quiet_minutes)
        )
        host.history.quiet_hours.append(Period(now(), now() + 60 * quiet_minutes))
        settings += f"quiet = {begin}-{end}\nurgent = signing away\n"
    CONFIG.write_text(CONFIG.read_text() + settings)
    host.cache.write_back()
    async with host.hands:
        await host.type("systemctl restart stagger")
    await asyncio.sleep(5 * BLOCK_S)


async def fail_webhook(host: Host, seconds: float) -> None:
    host.history.webhook_failures.append(Period(now(), now() + seconds))


async def fail_node(host: Host, fault: str, seconds: float) -> None:
    await (freeze_node(host, seconds) if fault == "frozen" else break_node(host, fault, seconds))


async def fail_again_after_end(
    host: Host, second: str, fault: str, next_fault: str, pause_s: float
) -> None:
    """A failed turn is an earlier step's. A webhook that fails is reported through the pager."""
    failure = Period(now())
    if second == "a failing receiver":
        host.history.webhook_failures.append(failure)
    await fail_node(host, fault, OUTAGE_S)
    await asyncio.sleep(ENDS_AFTER_S)
    failure.until = now()
    if second == "a failed turn":
        await host.type("stagger cancel")
    await asyncio.sleep(pause_s - ENDS_AFTER_S)
    await fail_node(host, next_fault, LATER_OUTAGE_S)


async def wait_for_ok(host: Host) -> None:
    for _ in range(OUTAGE_S):
        if await host.agent.ask_status() and is_ok(host.history.statuses[-1]):
            return
        await asyncio.sleep(1)


async def restart_agent_later(host: Host, seconds: float) -> None:
    await asyncio.sleep(seconds)
    await host.type("systemctl restart stagger")


async def fail_three_times(
    host: Host,
    faults: list[str],
    after_ok_s: float,
    after_second_s: float,
    webhook_fails: bool,
    restart_s: float,
) -> None:
    """The second outage begins so long after status has said OK. A webhook that fails in it is a
    second problem. The agent is restarted after `restart_s`, unless that is 0."""
    if restart_s:
        host.processes.start_task(restart_agent_later(host, restart_s))
    await fail_node(host, faults[0], OUTAGE_S)
    await wait_for_ok(host)
    await asyncio.sleep(after_ok_s)
    if webhook_fails:
        host.history.webhook_failures.append(Period(now(), now() + WEBHOOK_FAILS_S))
    await fail_node(host, faults[1], OUTAGE_S)
    await asyncio.sleep(after_second_s)
    await fail_node(host, faults[2], LATER_OUTAGE_S)
    await asyncio.sleep(LAST_S)


async def fail_after_stalls(host: Host, fault: str, seconds: float) -> None:
    """Short stalls open the alert about missed blocks, and then an outage comes under it."""
    for _ in range(STALLS):
        await freeze_node(host, STALL_S)
        await asyncio.sleep(AWAKE_S)
    await asyncio.sleep(SIGNS_S)
    await fail_node(host, fault, seconds)
    await asyncio.sleep(LAST_S)
