"""As much of the D-Bus wire protocol as a service needs that is its own bus: little-endian
messages, and the EXTERNAL greeting."""

import asyncio
import struct
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

CALL, RETURN, ERROR, SIGNAL = 1, 2, 3, 4
PATH, INTERFACE, MEMBER, ERROR_NAME, REPLY_SERIAL, SENDER, SIGNATURE = 1, 2, 3, 4, 5, 7, 8
FIELD_TYPES = {PATH: "o", REPLY_SERIAL: "u", SIGNATURE: "g"}
NUMBERS = {"y": "<B", "b": "<I", "i": "<i", "u": "<I", "t": "<Q"}
ALIGNMENT = {"y": 1, "g": 1, "v": 1, "t": 8, "(": 8, "{": 8}  # all others: 4
BUS = "org.freedesktop.DBus"
SERVICE_ADDRESS = ":1.0"


class Refusal(Exception):
    """The arguments are the name of the error and its text."""


@dataclass
class Call:
    path: str
    member: str
    arguments: list[str]  # its leading strings


def split_types(signature: str) -> list[str]:
    types, current, depth = [], "", 0
    for letter in signature:
        current += letter
        depth += (letter in "({") - (letter in ")}")
        if depth == 0 and letter != "a":
            types.append(current)
            current = ""
    return types


def align(out: bytearray, kind: str) -> None:
    out += bytes(-len(out) % ALIGNMENT.get(kind[0], 4))


def encode(out: bytearray, kind: str, value: Any) -> None:
    """A variant is given as (type, value), a dictionary as its pairs."""
    align(out, kind)
    if kind in NUMBERS:
        out += struct.pack(NUMBERS[kind], value)
    elif kind in ("s", "o", "g"):
        out += (
            struct.pack("<B" if kind == "g" else "<I", len(value.encode())) + value.encode() + b"\0"
        )
    elif kind == "v":
        encode(out, "g", value[0])
        encode(out, *value)
    elif kind[0] == "a":
        length_at = len(out)
        out += bytes(4)
        align(out, kind[1:])
        first_at = len(out)
        for element in value:
            encode(out, kind[1:], element)
        struct.pack_into("<I", out, length_at, len(out) - first_at)
    else:
        for member_kind, member in zip(split_types(kind[1:-1]), value, strict=True):
            encode(out, member_kind, member)


def decode(data: bytes, at: int, kind: str) -> tuple[Any, int]:
    """Reads a number or a text. Returns it and the position after it."""
    at += -at % ALIGNMENT.get(kind, 4)
    if kind in NUMBERS:
        return struct.unpack_from(NUMBERS[kind], data, at)[0], at + struct.calcsize(NUMBERS[kind])
    length, at = decode(data, at, "y" if kind == "g" else "u")
    return data[at : at + length].decode(), at + length + 1


class Bus:
    """Answers each call with answer(), which returns a signature and values. Every client gets all
    signals."""

    def __init__(self, answer: Callable[[Call], tuple[str, Sequence[Any]]]) -> None:
        self.answer = answer
        self.clients: dict[asyncio.StreamWriter, object] = {}
        self.serial = 0

    async def listen(self, path: str) -> None:
        self.server = await asyncio.start_unix_server(self.serve, path)

    def send(
        self,
        client: asyncio.StreamWriter,
        kind: int,
        fields: dict[int, Any],
        signature: str,
        values: Sequence[Any],
    ) -> None:
        self.serial += 1
        body, message = bytearray(), bytearray()
        encode(body, f"({signature})", values)
        fields = {SENDER: SERVICE_ADDRESS, **fields, SIGNATURE: signature}
        header = [(code, (FIELD_TYPES.get(code, "s"), value)) for code, value in fields.items()]
        encode(message, "(yyyyuua(yv))", (ord("l"), kind, 1, 1, len(body), self.serial, header))
        align(message, "(")
        if not client.is_closing():
            client.write(message + body)

    def emit(
        self, path: str, interface: str, member: str, signature: str, values: Sequence[Any]
    ) -> None:
        for client in self.clients:
            self.send(
                client,
                SIGNAL,
                {PATH: path, INTERFACE: interface, MEMBER: member},
                signature,
                values,
            )

    async def serve(self, reader: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        try:
            while not (line := await reader.readuntil(b"\r\n")).startswith(b"BEGIN"):
                if line.strip(b"\0\r\n") == b"AUTH EXTERNAL":
                    client.write(b"DATA\r\n")
                else:
                    client.write(
                        b"ERROR\r\n"
                        if line.startswith(b"NEGOTIATE")
                        else b"OK " + b"5" * 32 + b"\r\n"
                    )
            self.clients[client] = asyncio.current_task()
            while True:
                await self.serve_message(reader, client)
        except asyncio.IncompleteReadError, ConnectionError:
            self.clients.pop(client, None)
            client.close()

    async def serve_message(
        self, reader: asyncio.StreamReader, client: asyncio.StreamWriter
    ) -> None:
        kind, body_size, serial, header_size = struct.unpack(
            "<xBxxIII", await reader.readexactly(16)
        )
        header = await reader.readexactly(header_size + -header_size % 8)
        body = await reader.readexactly(body_size)
        fields: dict[int, Any] = {}
        at = 0
        while at < header_size:
            code, at = decode(header, at + -at % 8, "y")
            field_kind, at = decode(header, at, "g")
            fields[code], at = decode(header, at, field_kind)
        if kind != CALL:
            return
        call, at = Call(fields[PATH], fields[MEMBER], []), 0
        for _ in range(len(signature := fields.get(SIGNATURE, "")) - len(signature.lstrip("s"))):
            text, at = decode(body, at, "s")
            call.arguments.append(text)
        if fields.get(INTERFACE) == BUS:
            name = [":1.1"] if call.member == "Hello" else []
            self.send(client, RETURN, {REPLY_SERIAL: serial, SENDER: BUS}, "s" * len(name), name)
            return
        try:
            self.send(client, RETURN, {REPLY_SERIAL: serial}, *self.answer(call))
        except Refusal as refusal:
            self.send(
                client,
                ERROR,
                {REPLY_SERIAL: serial, ERROR_NAME: refusal.args[0]},
                "s",
                refusal.args[1:],
            )
