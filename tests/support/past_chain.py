"""A made-up chain history that answers like a CometBFT node, for tests of `stagger sim --replay`.

    chain = PastChain([60, 20, 10, 10], first=2**33, blocks=100, block_s=6)
    chain.away(3, 20, 25)                   validator 3 does not sign blocks 20 to 24, counted from the first
    chain.halt(50, 600, late={1: 3})        no block for ten minutes after number 50; 1 comes back three blocks later
    with RpcServer(chain.routes()) as server: ...

Validators are numbered as they are given; the set lists the heaviest first, as real ones do. A
header's time is when the block before it was voted for.
"""

import base64
import datetime
import hashlib
from collections.abc import Callable
from typing import Any

from tests.support.protobuf import field
from tests.support.rpc_server import RpcError, whole

Answer = dict[str, Any]
# The first block is tomorrow, so however slow a test is, the chain never looks halted after its
# last one.
EPOCH = datetime.datetime.now(datetime.UTC).replace(
    tzinfo=None, microsecond=0
) + datetime.timedelta(days=1)
ABSENT, SIGNED, NIL = 1, 2, 3


def make_public_key(number: int) -> bytes:
    return hashlib.sha256(b"key %d" % number).digest()


def make_address(number: int) -> str:
    return hashlib.sha256(make_public_key(number)).hexdigest()[:40].upper()


def make_fake_hash(*words: object) -> str:
    return hashlib.sha256(repr(words).encode()).hexdigest().upper()


class PastChain:
    def __init__(
        self,
        powers: list[int],
        first: int = 1000,
        blocks: int = 100,
        block_s: float = 6.0,
        chain_id: str = "past-1",
    ) -> None:
        self.powers, self.first, self.last, self.chain_id = (
            powers,
            first,
            first + blocks - 1,
            chain_id,
        )
        self.names = [f"val-{i}" for i in range(len(powers))]
        self.gap = {height: block_s for height in range(first, self.last + 1)}
        self.votes: dict[tuple[int, int], int] = {}  # (height, validator): flag
        # height: the validator set, if it is not all validators
        self.members: dict[int, set[int]] = {}
        self.earliest, self.program, self.epoch = first, "GaiaApp", EPOCH
        self.provisional: set[int] = set()  # heights whose commit is not the canonical one
        # the window, and the share that must be signed
        self.slashing: tuple[int, float] | None = None

    def away(self, validator: int, begin: int, end: int, flag: int = ABSENT) -> None:
        """Makes a validator miss the blocks from `begin` up to but excluding `end`, counted from
        the first block."""
        for height in range(self.first + begin, self.first + end):
            self.votes[height, validator] = flag

    def halt(self, after: int, seconds: float, late: dict[int, int] | None = None) -> None:
        """Delays the block after number `after` by `seconds`. `late` maps validators to how many
        blocks they then miss."""
        self.gap[self.first + after + 1] = seconds
        for validator, blocks in (late or {}).items():
            self.away(validator, after + 1, after + 1 + blocks)

    def stand_still(self, seconds: float) -> None:
        """Moves all blocks into the past, so that the last one was made so long ago."""
        now = datetime.datetime.now(datetime.UTC).replace(tzinfo=None)
        self.epoch += now - datetime.timedelta(seconds=seconds) - self.made(self.last)

    def leave(self, validator: int, begin: int, end: int | None = None) -> None:
        """Takes a validator out of the set from block `begin` until block `end`, or permanently."""
        for height in range(
            self.first + begin, (self.last if end is None else self.first + end - 1) + 1
        ):
            self.members.setdefault(height, set(range(len(self.powers)))).discard(validator)

    # --- blocks derived from this history ---

    def set_of(self, height: int) -> list[int]:
        """Returns the validator set at this height in CometBFT's order: by power, then by
        address."""
        return sorted(
            self.members.get(height, range(len(self.powers))),
            key=lambda i: (-self.powers[i], make_address(i)),
        )

    def made(self, height: int) -> datetime.datetime:
        """Returns when the votes for this block were cast."""
        return self.epoch + datetime.timedelta(
            seconds=sum(self.gap[h] for h in range(self.first, height + 1))
            if height >= self.first
            else 0
        )

    @staticmethod
    def text(time: datetime.datetime) -> str:
        return time.isoformat(timespec="microseconds") + "Z"

    def block_id(self, height: int) -> Answer:
        return {
            "hash": make_fake_hash(height),
            "parts": {"total": 1, "hash": make_fake_hash("parts", height)},
        }

    def header(self, height: int) -> Answer:
        return {
            "version": {"block": "11"},
            "chain_id": self.chain_id,
            "height": str(height),
            "time": self.text(self.made(height - 1)),
            "last_block_id": self.block_id(height - 1),
            "last_commit_hash": make_fake_hash("commit", height),
            "data_hash": make_fake_hash("data"),
            "validators_hash": make_fake_hash(self.set_of(height)),
            "next_validators_hash": make_fake_hash(self.set_of(height + 1)),
            "consensus_hash": make_fake_hash("consensus"),
            "app_hash": make_fake_hash("app", height),
            "last_results_hash": make_fake_hash("results"),
            "evidence_hash": make_fake_hash("evidence"),
            "proposer_address": make_address(self.set_of(height)[0]),
        }

    def signature(self, height: int, validator: int) -> Answer:
        flag = self.votes.get((height, validator), SIGNED)
        if flag == ABSENT:
            return {
                "block_id_flag": 1,
                "validator_address": "",
                "timestamp": "0001-01-01T00:00:00Z",
                "signature": None,
            }
        return {
            "block_id_flag": flag,
            "validator_address": make_address(validator),
            "timestamp": self.text(self.made(height)),
            "signature": base64.b64encode(bytes(64)).decode(),
        }

    def commit_of(self, height: int) -> Answer:
        return {
            "height": str(height),
            "round": 0,
            "block_id": self.block_id(height),
            "signatures": [self.signature(height, i) for i in self.set_of(height)],
        }

    # --- RPC methods ---

    def known(self, height: int) -> int:
        """Returns the height, or raises the node's RPC error if it has no such block."""
        if height < self.earliest:
            raise RpcError(f"height {height} is not available, lowest height is {self.earliest}")
        if height > self.last:
            raise RpcError(
                f"height {height} must be less than or equal to the current blockchain "
                f"height {self.last}"
            )
        return height

    def commit(self, params: Answer) -> Answer:
        height = self.known(whole(params, "height", self.last))
        return {
            "signed_header": {"header": self.header(height), "commit": self.commit_of(height)},
            "canonical": height not in self.provisional,
        }

    def block(self, params: Answer) -> Answer:
        height = self.known(whole(params, "height", self.last))
        return {
            "block_id": self.block_id(height),
            "block": {
                "header": self.header(height),
                "data": {"txs": []},
                "evidence": {"evidence": []},
                "last_commit": self.commit_of(height - 1),
            },
        }

    def validators(self, params: Answer) -> Answer:
        height, page, size = (
            self.known(whole(params, "height", self.last)),
            whole(params, "page", 1),
            whole(params, "per_page", 30),
        )
        everybody = self.set_of(height)
        rows = [
            {
                "address": make_address(i),
                "pub_key": {
                    "type": "tendermint/PubKeyEd25519",
                    "value": base64.b64encode(make_public_key(i)).decode(),
                },
                "voting_power": str(self.powers[i]),
                "proposer_priority": "0",
            }
            for i in everybody[(page - 1) * size : page * size]
        ]
        return {
            "block_height": str(height),
            "validators": rows,
            "count": str(len(rows)),
            "total": str(len(everybody)),
        }

    def status(self, _: Answer) -> Answer:
        return {
            "node_info": {
                "id": "aa" * 20,
                "network": self.chain_id,
                "version": "0.37.4",
                "moniker": "archive",
                "other": {"tx_index": "on"},
            },
            "sync_info": {
                "latest_block_hash": make_fake_hash(self.last),
                "latest_app_hash": "",
                "latest_block_height": str(self.last),
                "latest_block_time": self.text(self.made(self.last)),
                "earliest_block_hash": make_fake_hash(self.earliest),
                "earliest_app_hash": "",
                "earliest_block_height": str(self.earliest),
                "earliest_block_time": self.text(self.made(self.earliest)),
                "catching_up": False,
            },
            "validator_info": {
                "address": make_address(0),
                "voting_power": "0",
                "pub_key": {
                    "type": "tendermint/PubKeyEd25519",
                    "value": base64.b64encode(make_public_key(0)).decode(),
                },
            },
        }

    def staking(self, params: Answer) -> Answer:
        """Answers the ABCI query cosmos.staking.v1beta1.Query/Validators, and that for the slashing
        window; every other path is unknown."""
        response = {
            "code": 6,
            "log": "unknown query path",
            "info": "",
            "index": "0",
            "key": None,
            "value": None,
            "proofOps": None,
            "height": "0",
            "codespace": "sdk",
        }
        if params.get("path") == "/cosmos.staking.v1beta1.Query/Validators":
            value = b"".join(
                field(
                    1,
                    field(1, f"cosmosvaloper1{i}")
                    + field(
                        2,
                        field(1, "/cosmos.crypto.ed25519.PubKey")
                        + field(2, field(1, make_public_key(i))),
                    )
                    + field(7, field(1, name)),
                )
                for i, name in enumerate(self.names)
            )
            response |= {
                "code": 0,
                "log": "",
                "codespace": "",
                "value": base64.b64encode(value).decode(),
                "height": str(self.last),
            }
        if params.get("path") == "/cosmos.slashing.v1beta1.Query/Params" and self.slashing:
            value = field(
                1,
                field(1, self.slashing[0]) + field(2, str(round(self.slashing[1] * 1000) * 10**15)),
            )
            response |= {
                "code": 0,
                "log": "",
                "codespace": "",
                "value": base64.b64encode(value).decode(),
                "height": str(self.last),
            }
        return {"response": response}

    def routes(self) -> dict[str, Callable[[Answer], Answer]]:
        return {
            "status": self.status,
            "commit": self.commit,
            "block": self.block,
            "validators": self.validators,
            "abci_query": self.staking,
            "abci_info": lambda _: {
                "response": {
                    "data": self.program,
                    "version": "v17",
                    "last_block_height": str(self.last),
                }
            },
        }
