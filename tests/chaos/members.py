"""The other members of the host's group. They are simulated, have no agents, and answer only
`status`, `net_info` and `abci_info`.

A validator's group has two sentries. A sentry's group has the validator and another sentry.
"""

import asyncio
import base64
import contextlib
import email.utils
import hashlib
import json
import re
import time
from typing import Any

from .history import FOREVER, Ailment
from .machine.clock import EPOCH_S, now
from .network import BASE_PORT, FOLDER, Network, format_url
from .recorder import Recorder

MEMBERS = (40, 41)  # their ports follow those of the devnet, so the host has the first slot
KEEPS = {"keeps one": 1, "keeps two": 2, "tells versions": 1}
VERSION = "0.1.0"  # older than each of the host's
FAR_BEHIND = 40
WRONG_CLOCK_S = 180


class Member:
    def __init__(self, number: int, network: Network, recorder: Recorder) -> None:
        self.number, self.network, self.recorder = number, network, recorder
        self.chain_id = json.loads((FOLDER / "node/0/config/genesis.json").read_text())["chain_id"]
        self.ailment, self.height = "", 0
        self.key = hashlib.sha256(f"member {number}".encode()).digest()
        self.sentries: list[Member] = []  # of a validator
        self.server: asyncio.Server | None = None
        self.clients: set[asyncio.StreamWriter] = set()
        self.is_free = asyncio.Lock()

    async def listen(self) -> None:
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", BASE_PORT + self.number)

    def list_peers(self) -> dict[str, Any]:
        return {
            "peers": [
                {"node_info": {"id": one.key.hex()[:40]}}
                for one in self.sentries
                if one.ailment not in ("is down", "is not connected")
            ]
        }

    def describe(self) -> dict[str, Any]:
        key = self.key
        if self.ailment != "is stuck":
            self.height = self.network.height - (FAR_BEHIND if self.ailment == "lags" else 0)
        return {
            "node_info": {
                "id": key.hex()[:40],
                "network": self.chain_id,
                "version": "0.38.12",
                "moniker": f"member-{self.number}",
                "other": {"tx_index": "off"},
            },
            "sync_info": {
                "latest_block_hash": key.hex().upper(),
                "latest_block_height": str(self.height),
                "earliest_block_height": "1",
                "latest_block_time": time.strftime(
                    "%Y-%m-%dT%H:%M:%SZ", time.gmtime(EPOCH_S + now())
                ),
                "catching_up": self.ailment == "catches up",
            },
            "validator_info": {
                "address": hashlib.sha256(key).hexdigest()[:40].upper(),
                "voting_power": "1" if self.sentries else "0",
                "pub_key": {
                    "type": "tendermint/PubKeyEd25519",
                    "value": base64.b64encode(key).decode(),
                },
            },
        }

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.clients.add(writer)
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            while length := re.search(
                rb"(?i)content-length: (\d+)", await reader.readuntil(b"\r\n\r\n")
            ):
                request = json.loads(await reader.readexactly(int(length[1])))
                result = self.list_peers() if request["method"] == "net_info" else self.describe()
                if request["method"] == "abci_info":
                    result = {
                        "response": {"version": VERSION}
                        if self.recorder.history.group_tells_versions
                        else {}
                    }
                body = json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result})
                date = email.utils.formatdate(
                    EPOCH_S + now() + (WRONG_CLOCK_S if self.ailment == "has a wrong clock" else 0),
                    usegmt=True,
                )
                if self.ailment != "hangs":
                    writer.write(
                        (
                            f"HTTP/1.1 200 OK\r\nDate: {date}\r\nContent-Length: {len(body)}\r\n"
                            f"\r\n{body}"
                        ).encode()
                    )
        self.clients.discard(writer)

    async def suffer(self, ailment: str, seconds: float) -> None:
        """The ailment also ends when the story's accidents do."""
        async with self.is_free:
            record = Ailment(self.number, ailment, now(), FOREVER)
            self.recorder.history.ailments.append(record)
            self.recorder.log("group", f"member {self.number} {ailment}")
            self.ailment = ailment
            if ailment == "is down" and self.server:
                self.server.close()
                for client in list(self.clients):
                    client.close()
            try:
                await asyncio.sleep(seconds)
            finally:
                self.ailment, record.until = "", now()
                self.recorder.log("group", f"member {self.number} is well again")
                if ailment == "is down":
                    await self.listen()


async def start_members(
    kind: str, network: Network, recorder: Recorder
) -> tuple[list[Member], list[str]]:
    """Returns the members of a group of this kind, and the options with which `setup` puts the host
    into it."""
    members = [Member(number, network, recorder) for number in MEMBERS]
    for member in members:
        await member.listen()
    validator = network.own_number
    if network.chain.has_sentry:
        validator, members[0].sentries = MEMBERS[0], members[1:]
    recorder.history.group_sentries = tuple(number for number in MEMBERS if number != validator)
    recorder.history.group_tells_versions = kind == "tells versions"
    recorder.history.group_keep = min(KEEPS[kind], len(recorder.history.group_sentries))
    return members, [
        "--group-members",
        ",".join(map(format_url, (network.own_number, *MEMBERS))),
        "--group-validators",
        format_url(validator),
        "--group-keep",
        str(recorder.history.group_keep),
    ]
