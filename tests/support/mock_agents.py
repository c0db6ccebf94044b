"""Stand-ins for the web listeners of many agents, on one port of this machine, each below a path of
its own.

    with MockAgents() as mocks:
        mocks.add(answer("anna"))           # returns its address
        mocks.add(HANGS)                    # or TRICKLES, ENDLESS

tests/agent/test_watch_real.py checks that answer() has the keys of a real agent's.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import resource
import threading
import time
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from typing import Self

HANGS, TRICKLES, ENDLESS = "hangs", "trickles", "endless"
Json = dict[str, Any]


def format_time(in_s: float = 0) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + in_s))


def concern(level: str, text: str, kind: str = "node", remedy: str = "") -> Json:
    """Returns a problem whose headline is the text up to its first colon."""
    headline, _, summary = text.partition(": ")
    told: Json = {
        "code": "a-code",
        "headline": headline,
        "summary": summary,
        "steps": [{"command": remedy}] if remedy else [],
        "kind": kind,
        "whose": "validator",
        "level": level,
        "since": format_time(),
        "text": text,
    }
    return {**told, "remedy": remedy, "remedy_words": remedy.split()} if remedy else told


def upgrade(name: str, in_s: float, ready: bool, height: int | None = None) -> Json:
    return {
        "name": name,
        "kind": None,
        "height": height,
        "time": format_time(in_s),
        "estimated": height is not None,
        "stands": False,
        "ready": ready,
        "text": f"upgrade {name} comes",
    }


def answer(moniker: str, *concerns: Json, coming: Json | None = None) -> Json:
    """Returns an agent's answer to /concerns."""
    worst = concerns[0] if concerns else {}
    headline = worst.get("headline", "this validator is signing blocks")
    return {
        "verdict": {
            "word": worst.get("level", "ok").upper(),
            "sentence": headline,
            "problem": worst.get("code"),
            "work": None,
            "refused": False,
            "refusal": None,
        },
        "headline": headline,
        "concerns": list(concerns),
        "past": [],
        "time": format_time(),
        "moniker": moniker,
        "chain_id": "test-1",
        "signs": "1" * 100,
        "situation": None,
        "version": "v1.5.2",
        "version_is_name": False,
        "platform": "linux/amd64",
        "head": 100,
        "upgrade": coming,
    }


BRING = "stagger upgrade prepare --name v2 --file FILE"


def answer_in_failed_upgrade() -> Json:
    """Returns the answer of an agent whose new version fails, in the words of a real one."""
    headline, why = "upgrade v2 does not work here", "its binary has no handler"
    quote, last = 'UPGRADE "v2" NEEDED at height: 60', "then restore the backup"
    steps = [{"text": "bring a binary that works", "command": BRING}, {"text": last}]
    summary = f"{why}; its node has logged: {quote}; {steps[0]['text']}; {last}"
    alert = concern("critical", f"{headline}: `{BRING}`; {summary}", "halted", BRING) | {
        "code": "upgrade-fails",
        "headline": headline,
        "why": why,
        "quote": {"from": "node", "text": quote},
        "steps": steps,
        "summary": summary,
    }
    row = {"name": "progress", "state": "stuck", "level": "task", "command": BRING}
    rows = [row | {"reason": f"{headline}: {summary}", "problem": alert["code"]}]
    coming = upgrade("v2", 0, False, 60) | {"stands": True}
    return answer("anna", alert, coming=coming) | {
        "checklist": {"name": "v2", "phase": "running", "rows": rows}
    }


def check_failed_upgrade_is_told_once(text: str) -> None:
    """Asserts that a view of that answer has each part once, and in this order."""
    parts = ("does not work here", "no handler", "NEEDED", "a binary that works", "restore the")
    for part in (*parts, BRING):
        assert text.count(part) == 1, (part, text)
    assert sorted(parts, key=text.index) == list(parts), text
    assert "Details" not in text, text


class MockAgents:
    def __init__(self) -> None:
        self.bodies: dict[str, bytes | str] = {}  # by path
        self.asked: dict[str, list[float]] = {}  # when each path was asked for, by time.monotonic()
        self.count = 0
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.tasks: set[asyncio.Task[Any] | None] = set()

    def __enter__(self) -> Self:
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.server = self.loop.run_until_complete(
            asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=4096)
        )
        self.port = self.server.sockets[0].getsockname()[1]
        self.thread.start()
        return self

    def __exit__(self, *why: object) -> None:
        asyncio.run_coroutine_threadsafe(self.close(), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    async def close(self) -> None:
        self.server.close()
        tasks = [task for task in self.tasks if task]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def add(self, told: Json | str | None, host: str = "127.0.0.1") -> str:
        """Adds an agent, which with `told` None has no /concerns. Returns its address."""
        self.count += 1
        url = f"http://{host}:{self.port}/{self.count}"
        if told is not None:
            self.change(url, told)
        return url

    def change(self, url: str, told: Json | str) -> None:
        self.bodies[f"/{url.rsplit('/', 1)[1]}/concerns"] = (
            told if isinstance(told, str) else json.dumps(told).encode()
        )

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.tasks.add(asyncio.current_task())
        with (
            contextlib.closing(writer),
            contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError),
        ):
            while await self.reply(
                (await reader.readuntil(b"\r\n\r\n")).split()[1].decode(), writer
            ):
                pass
            await reader.read()  # until the client gives up
        self.tasks.discard(asyncio.current_task())

    async def reply(self, path: str, writer: asyncio.StreamWriter) -> bool:
        """Answers one request, and returns whether the connection takes another."""
        self.asked.setdefault(path, []).append(time.monotonic())
        body = self.bodies.get(path)
        if body is None:
            writer.write(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
            return True
        if isinstance(body, bytes):
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            return True
        if body != HANGS:
            writer.write(b"HTTP/1.1 200 OK\r\n\r\n" + b'{"concerns":[')
        while body in (TRICKLES, ENDLESS):
            writer.write(b"[]," * (1 if body == TRICKLES else 5000))
            await writer.drain()
            await asyncio.sleep(0.5 if body == TRICKLES else 0)
        return False


def make_validator_row(moniker: str, readiness: str, **more: Any) -> dict[str, Any]:
    """Returns a row of an upgrade's table of validators."""
    row = {"moniker": moniker, "address": moniker.encode().hex(), "readiness": readiness}
    row |= {"vote": "yes", "running": "v1", "prepared": "v2", "consent": "given"}
    return row | {"me": False, "call": False, "well": False, "unchecked": []} | more
