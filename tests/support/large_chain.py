"""A Cosmos SDK chain like a mainnet, and its public provider, for tests on the virtual clock.

Powers are unequal, and one changes in each block. Hashes are real, and so are the signatures from
shortly before the present on. For its latest block a node shows a provisional commit.
"""

import collections
import ctypes
import hashlib
import random
import threading
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import Any

from tests.reference import light
from tests.support.bech32 import bech32
from tests.support.chain_model import b64, header_json, id_json, utc
from tests.support.protobuf import field
from tests.support.rpc_server import Reply, RpcError, RpcServer, whole

Json = dict[str, Any]
Member = tuple[bytes, bytes, int]  # address, public key, power

CHAIN_ID = "large-1"
TOTAL_POWER = 10**8
SIGNED_PAST = 20
KEPT_BLOCKS = 5000
METHODS = (
    "status",
    "commit",
    "block",
    "blockchain",
    "validators",
    "abci_info",
    "abci_query",
    "net_info",
)
NO_VOTE = (light.ABSENT, b"", light.ZERO_TIME, b"")
SODIUM = ctypes.CDLL("libsodium.so.23")


class Signer:
    def __init__(self, number: int) -> None:
        public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        SODIUM.crypto_sign_seed_keypair(public, secret, number.to_bytes(32, "little"))
        self.public, self.secret = public.raw, secret.raw
        self.address: bytes = light.address_of(self.public)

    def sign(self, message: bytes) -> bytes:
        signature = ctypes.create_string_buffer(64)
        size = ctypes.c_ulonglong(len(message))
        SODIUM.crypto_sign_detached(signature, None, message, size, self.secret)
        return signature.raw


@lru_cache(1000)
def encode_member(member: Member) -> bytes:
    return bytes(field(1, field(1, member[1])) + field(2, member[2]))


def hash_members(members: list[Member]) -> bytes:
    return bytes(light.tree(list(map(encode_member, members))))


def hash_commit(commit: Json, stamp: tuple[int, int]) -> bytes:
    """Does what light.commit_hash() does, several times as fast, for votes of one time."""
    absent = field(1, light.ABSENT) + field(3, light.timestamp(light.ZERO_TIME))
    before_address = field(1, light.FOR_BLOCK) + field(2, bytes(20))[:-20]
    before_signature = field(3, light.timestamp(stamp)) + field(4, bytes(64))[:-64]
    return bytes(
        light.tree(
            [
                absent if vote is NO_VOTE else before_address + vote[1] + before_signature + vote[3]
                for vote in commit["sigs"]
            ]
        )
    )


def describe_member(member: Member) -> Json:
    return {
        "address": member[0].hex().upper(),
        "voting_power": str(member[2]),
        "pub_key": {"type": "tendermint/PubKeyEd25519", "value": b64(member[1])},
        "proposer_priority": "0",
    }


def list_no_one(_: int) -> Collection[int]:
    return ()


@dataclass(frozen=True)
class Shape:
    """Validators are numbered from 0, which is the operator's. Functions take a height."""

    validators: int = 20
    block_s: float = 6
    shares: Sequence[float] = (0.01,)  # of the first validators; the others split the rest
    head: int = 5_120_200
    past: int = 520
    absent: Callable[[int], Collection[int]] = list_no_one
    outside: Callable[[int], Collection[int]] = list_no_one  # of the set
    clock_s: float = 0  # the chain's clock minus the host's


@dataclass
class Block:
    header: Json
    commit: Json
    members: list[Member]
    next_members: list[Member]
    time: tuple[int, int]  # of its votes


class LargeChain:
    def __init__(self, shape: Shape) -> None:
        self.shape, self.dice = shape, random.Random(0)
        self.signers = [Signer(number) for number in range(shape.validators)]
        self.numbers = {signer.address: number for number, signer in enumerate(self.signers)}
        weights = [1 / (rank + 10) for rank in range(shape.validators - len(shape.shares))]
        rest = (1 - sum(shape.shares)) / sum(weights)
        shares = [*shape.shares, *(weight * rest for weight in weights)]
        self.powers = [int(share * TOTAL_POWER) for share in shares]
        self.blocks: dict[int, Block] = {}
        self.first = shape.head - shape.past
        self.head = self.first - 1
        self.missed = 5  # by the operator's validator; hardly any has a clean record
        self.ask_own_vote: Callable[[int], bool] = lambda _: True
        self.began = time.time()
        self.ended = threading.Event()
        while self.head < shape.head:
            self.add_block()
        threading.Thread(target=self.produce_blocks, daemon=True).start()

    def find_due_time(self, height: int) -> float:
        return self.began + (height - self.shape.head) * self.shape.block_s

    def produce_blocks(self) -> None:
        while not self.ended.wait(max(0, self.find_due_time(self.head + 1) - time.time())):
            self.add_block()

    def draw_members(self, height: int) -> list[Member]:
        """Returns the set after one more delegation, which goes to a validator by its power."""
        self.powers[self.dice.choices(range(len(self.powers)), self.powers)[0]] += 1
        outside = self.shape.outside(height)
        members = [
            (signer.address, signer.public, self.powers[number])
            for number, signer in enumerate(self.signers)
            if number not in outside
        ]
        return sorted(members, key=lambda member: (-member[2], member[0]))

    def sign_block(self, header: Json, members: list[Member], stamp: tuple[int, int]) -> Json:
        height, digest = header["height"], light.header_hash(header)
        absent = {*self.shape.absent(height), *(() if self.ask_own_vote(height) else (0,))}
        self.missed += 0 in absent
        commit = {
            "height": height,
            "round": 0,
            "id": (digest, 1, hashlib.sha256(digest).digest()),
            "sigs": [(light.FOR_BLOCK, b"", stamp, b"")],
        }
        message = light.vote_bytes(commit, CHAIN_ID, 0)
        is_recent = height > self.shape.head - SIGNED_PAST
        commit["sigs"] = []
        for address, _, _ in members:
            number = self.numbers[address]
            signature = self.signers[number].sign(message) if is_recent else bytes(64)
            vote = (light.FOR_BLOCK, address, stamp, signature)
            commit["sigs"].append(NO_VOTE if number in absent else vote)
        return commit

    def add_block(self) -> None:
        height, last, empty = self.head + 1, self.blocks.get(self.head), light.tree([])
        stamp = divmod(round((self.find_due_time(height) + self.shape.clock_s) * 1e9), 10**9)
        members = last.next_members if last else self.draw_members(height)
        next_members = self.draw_members(height + 1)
        header = dict.fromkeys(light.HEADER_HASHES, empty) | {
            "block": 11,
            "app": 0,
            "chain_id": CHAIN_ID,
            "height": height,
            "proposer": members[0][0],
            "next_validators_hash": hash_members(next_members),
        }
        if last:
            header |= {
                "time": last.time,
                "last_block_id": last.commit["id"],
                "last_commit_hash": hash_commit(last.commit, last.time),
                "validators_hash": last.header["next_validators_hash"],
            }
        else:
            header |= {
                "time": (stamp[0] - 1, 0),
                "last_block_id": (empty, 1, empty),
                "validators_hash": hash_members(members),
            }
        commit = self.sign_block(header, members, stamp)
        self.blocks[height] = Block(header, commit, members, next_members, stamp)
        self.head = height
        if len(self.blocks) > max(KEPT_BLOCKS, 2 * self.shape.past):
            self.first += 1
            del self.blocks[self.first - 1]

    def describe_commit(self, height: int, is_final: bool) -> Json:
        """A provisional commit has the heaviest votes, until they are more than two thirds."""
        block = self.blocks[height]
        rows, lacking = [], sum(member[2] for member in block.members) * 2 / 3
        voted = utc(block.time)
        for vote, member in zip(block.commit["sigs"], block.members, strict=True):
            if vote is NO_VOTE or (lacking < 0 and not is_final):
                rows.append(
                    {
                        "block_id_flag": light.ABSENT,
                        "validator_address": "",
                        "timestamp": "0001-01-01T00:00:00Z",
                        "signature": None,
                    }
                )
                continue
            lacking -= member[2]
            rows.append(
                {
                    "block_id_flag": vote[0],
                    "validator_address": vote[1].hex().upper(),
                    "timestamp": voted,
                    "signature": b64(vote[3]),
                }
            )
        return {
            "height": str(height),
            "round": 0,
            "block_id": id_json(block.commit["id"]),
            "signatures": rows,
        }

    def answer_query(self, path: str) -> bytes | None:
        if "slashing" in path and path.endswith("Params"):
            return bytes(field(1, field(1, 10000) + field(2, str(5 * 10**16))))
        if "SigningInfo" in path:
            address = bech32("cosmosvalcons", self.signers[0].address)
            return bytes(field(1, field(1, address) + field(6, self.missed)))
        if path.endswith("Query/Validators"):
            kind = field(1, "/cosmos.crypto.ed25519.PubKey")
            return b"".join(
                field(
                    1,
                    field(1, bech32("cosmosvaloper", signer.address))
                    + field(2, kind + field(2, field(1, signer.public)))
                    + field(4, 3)
                    + field(7, field(1, f"val-{number}")),
                )
                for number, signer in enumerate(self.signers)
            )
        return b"" if "cosmos.upgrade" in path or "cosmos.gov" in path else None


@dataclass
class NodeView:
    """What a node answers that has the blocks up to `head`. Each RPC method has its name here."""

    chain: LargeChain
    head: int
    signer: Signer
    version: str = "1.0.0"

    def read_height(self, params: Json, beyond: int = 0) -> int:
        height = int(whole(params, "height", self.head))
        if height > self.head + beyond:
            raise RpcError(
                f"height {height} must be less than or equal to the current "
                f"blockchain height {self.head}"
            )
        if height < self.chain.first:
            raise RpcError(f"height {height} is not available, lowest height is {self.chain.first}")
        return height

    def describe_meta(self, height: int) -> Json:
        block = self.chain.blocks[height]
        return {
            "block_id": id_json(block.commit["id"]),
            "header": header_json(block.header),
            "num_txs": "0",
        }

    def status(self, _: Json) -> Json:
        block, address = self.chain.blocks[self.head], self.signer.address
        power = sum(member[2] for member in block.next_members if member[0] == address)
        return {
            "node_info": {
                "id": address.hex(),
                "network": CHAIN_ID,
                "version": "0.38.19",
                "moniker": "node",
                "other": {"tx_index": "off"},
            },
            "sync_info": {
                "latest_block_hash": block.commit["id"][0].hex().upper(),
                "latest_block_height": str(self.head),
                "catching_up": False,
                "latest_block_time": utc(block.header["time"]),
                "earliest_block_height": str(self.chain.first),
            },
            "validator_info": describe_member((address, self.signer.public, power)),
        }

    def commit(self, params: Json) -> Json:
        height = self.read_height(params)
        return {
            "signed_header": {
                "header": self.describe_meta(height)["header"],
                "commit": self.chain.describe_commit(height, height < self.head),
            },
            "canonical": height < self.head,
        }

    def block(self, params: Json) -> Json:
        height = self.read_height(params)
        meta = self.describe_meta(height)
        return {
            "block_id": meta["block_id"],
            "block": {
                "header": meta["header"],
                "data": {"txs": []},
                "evidence": {"evidence": []},
                "last_commit": self.chain.describe_commit(height - 1, is_final=True),
            },
        }

    def blockchain(self, params: Json) -> Json:
        highest = min(whole(params, "maxHeight"), self.head)
        heights = range(highest, max(whole(params, "minHeight"), self.chain.first) - 1, -1)
        return {
            "last_height": str(self.head),
            "block_metas": [self.describe_meta(height) for height in heights[:20]],
        }

    def validators(self, params: Json) -> Json:
        height, size = self.read_height(params, beyond=1), whole(params, "per_page", 30)
        block = self.chain.blocks[min(height, self.head)]
        members = block.next_members if height > self.head else block.members
        page = members[(whole(params, "page", 1) - 1) * size :][:size]
        return {
            "block_height": str(height),
            "validators": list(map(describe_member, page)),
            "count": str(len(page)),
            "total": str(len(members)),
        }

    def abci_info(self, _: Json) -> Json:
        return {"response": {"version": self.version, "last_block_height": str(self.head)}}

    def abci_query(self, params: Json) -> Json:
        value = self.chain.answer_query(params["path"])
        response = {
            "code": 0,
            "log": "",
            "codespace": "",
            "height": str(self.head),
            "value": b64(value) if value else None,
        }
        if value is None:
            response |= {"code": 6, "log": "unknown query path", "codespace": "sdk"}
        return {"response": response}

    def net_info(self, _: Json) -> Json:
        return {"peers": [{"node_info": {"id": f"{peer:040x}"}} for peer in range(1, 9)]}


def create_server(answer: Callable[[str, Json], Json | Reply]) -> RpcServer:
    return RpcServer({method: partial(answer, method) for method in METHODS})


class Provider:
    """A public RPC service. Its habits can be changed at any time."""

    def __init__(self, chain: LargeChain) -> None:
        self.chain, self.signer, self.dice = chain, Signer(10**6), random.Random(0)
        self.lags: Sequence[int] = (0,)  # of its nodes, in blocks; each call goes to any of them
        self.limit = 10**9  # of calls in a span of:
        self.limit_s = 60.0
        self.failure = 0  # an HTTP status for every call
        self.keeps_provisional = False  # as a cache does for a commit that it has fetched early
        self.tamper: Callable[[str, Json], object] = lambda _method, _result: None
        self.served: collections.deque[float] = collections.deque()
        self.server = create_server(self.answer)
        self.server.start()

    def answer(self, method: str, params: Json) -> Json | Reply:
        while self.served and self.served[0] < time.monotonic() - self.limit_s:
            self.served.popleft()
        if self.failure or len(self.served) >= self.limit:
            return Reply(status=self.failure or 429)
        self.served.append(time.monotonic())
        head = self.chain.head - self.dice.choice(self.lags)
        if self.keeps_provisional and method == "commit":
            head = min(head, whole(params, "height", head))
        result: Json = getattr(NodeView(self.chain, head, self.signer), method)(params)
        self.tamper(method, result)
        return result
