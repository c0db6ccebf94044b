"""Three validators of any Cosmos SDK chain, for scenario.py. Node 0 is the operator's. The other
two can make blocks without it.

The agent needs the 256 blocks before a multiple of 256 to measure the chain's pace. So the chain
starts at block 256, and hurries to block 512. Its genesis is dated so far back that these blocks
look as slow as the Cosmos Hub's, which gives a draw every four blocks.
"""

import base64
import hashlib
import itertools
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from tests.real.network import HOST, RealNet, set_values
from tests.real.peers import Peer, peer
from tests.real.scenario_chains import Chain
from tests.support.bech32 import bech32, bech32_bytes
from tests.support.net import dies_with_me, poll

OURS, OTHERS = 0, (1, 2)
STAKES = (40_000_000, 480_000_000, 480_000_000)
KEYS = ("operator", "voter")  # the accounts of the first two validators
FUNDS = 10**12
FIRST_BLOCK, FIRST_DRAW, GENESIS_AGE = 256, 512, timedelta(seconds=1100)
HURRIED_UNTIL = FIRST_DRAW - 12
# The agent takes the median of its latest 48 blocks for the time to jail. From this height, most of
# them have taken BLOCK_S, however quickly the machine has made the first ones.
STEADY_FROM = HURRIED_UNTIL + 30
ORDERS = range(6, 12)  # An order lasts for 64 blocks up to block 768, and then for 128.
BLOCK_S, VOTE_S = 2, 6
SIGNED, IN_A_ROW = 2, 3  # block_id_flag of a signature; so many of them show that a validator signs
GRPC_PORT, SIGNER_PORT = 50, 75  # of a network's hundred
PATIENCE_S = 600
GAS = 500_000
HALTED = "halt per configuration height {}"
# as on the Hub
SLASHING = {
    "signed_blocks_window": "10000",
    "min_signed_per_window": "0.050000000000000000",
    "downtime_jail_duration": "600s",
    "slash_fraction_double_sign": "0.050000000000000000",
    "slash_fraction_downtime": "0.000100000000000000",
}

Json = dict[str, Any]


def wait_until(question, what: str, again_s: float = 1) -> Any:
    return poll(question, what, PATIENCE_S, again_s)


class ScenarioNet(RealNet):
    stakes = STAKES

    def __init__(self, kind: Chain) -> None:
        self.kind, self.peer_name = kind, kind.peer
        super().__init__(
            "cosmos", len(self.stakes), "--external-nodes", "--quick", "--block-time", "300ms"
        )
        self.name, self.price = Path(self.program).name, kind.gas_price + kind.denom
        self.accounts: list[str] = []
        self.proposals = 0
        self.contract_file = (
            Peer(kind.peer).locate("github.com/CosmWasm/wasmd/x/wasm/keeper")
            / "testdata/hackatom.wasm"
            if kind.has_contracts
            else None
        )
        self.variant, self.tmkms = (
            peer(f"{kind.peer}-variant"),
            peer("tmkms") if kind.has_tmkms else None,
        )

    # --- the genesis and the nodes ---

    def home_of(self, number: int) -> Path:
        return self.home / self.kind.home if number == OURS else super().home_of(number)

    def binary_of(self, number: int) -> Path:
        """Returns the link through which the test starts a node. The operator has the first on the
        PATH."""
        return (self.home if number == OURS else self.home_of(number)) / "bin" / self.name

    def make(self) -> None:
        (self.dir / "node").mkdir(parents=True)
        super().home_of(OURS).symlink_to(self.home_of(OURS))
        (self.home / "tmp").mkdir()
        # Each call of gaiad leaves files in both.
        os.environ |= {"HOME": str(self.home), "TMPDIR": str(self.home / "tmp")}
        for number in range(self.count):
            self.make_home(number)
            self.binary_of(number).parent.mkdir(exist_ok=True)
            self.binary_of(number).symlink_to(self.program)
        set_values(
            self.home_of(OURS) / "config/client.toml",
            {
                ("", "chain-id"): '""',
                ("", "keyring-backend"): '"test"',
                ("", "node"): f'"{self.urls[OURS].replace("http", "tcp")}"',
            },
        )
        self.accounts = [
            json.loads(self.run_program("keys", "add", key, "--output", "json"))["address"]
            for key in KEYS
        ]
        self.accounts += [
            self.derive_address(f"validator {number}, without a key")
            for number in range(len(KEYS), self.count)
        ]
        self.settings.chain_id = self.choose_chain_id()
        genesis = json.dumps(self.build_genesis())
        for number in range(self.count):
            (self.home_of(number) / "config/genesis.json").write_text(genesis)
            self.configure_node(number)
            self.write_run(number)
        self.public = {
            "validators": [
                {"validator": number, "address": self.consensus_key(number)["address"]}
                for number in range(self.count)
            ]
        }

    def choose_chain_id(self) -> str:
        """Returns an id with which the operator's validator is the second in each order of the draw
        (coord/OPEN.md) that the scenario meets. Its turns then come at even intervals, so that the
        scenario's duration is not a matter of luck."""
        addresses = [
            bytes.fromhex(self.consensus_key(number)["address"]) for number in range(self.count)
        ]

        def is_second(chain_id: str, order: int) -> bool:
            lots = [
                hashlib.sha256(
                    b"stagger/open/1" + chain_id.encode() + order.to_bytes(8, "big") + address
                ).digest()
                for address in addresses
            ]
            return sorted(lots)[1] == lots[OURS]

        return next(
            name
            for name in map("scenario-{}".format, itertools.count(1))
            if all(is_second(name, order) for order in ORDERS)
        )

    def derive_address(self, module: str) -> str:
        return bech32(self.kind.prefix, hashlib.sha256(module.encode()).digest()[:20])

    def operator_address(self, number: int) -> str:
        return bech32(f"{self.kind.prefix}valoper", bech32_bytes(self.accounts[number]))

    def coin(self, amount: int) -> Json:
        return {"denom": self.kind.denom, "amount": str(amount)}

    def build_genesis(self) -> Json:
        """Writes the validators into the state, since a gentx is not valid in a chain that starts
        at a later block."""
        genesis = json.loads(
            (self.home_of(OURS) / "config/genesis.json")
            .read_text()
            .replace('"stake"', f'"{self.kind.denom}"')
        )
        genesis |= {
            "chain_id": self.settings.chain_id,
            "initial_height": FIRST_BLOCK,
            "genesis_time": f"{datetime.now(UTC) - GENESIS_AGE:%Y-%m-%dT%H:%M:%SZ}",
        }
        state = genesis["app_state"]
        state["auth"]["accounts"] = [
            {
                "@type": "/cosmos.auth.v1beta1.BaseAccount",
                "address": account,
                "account_number": str(number),
            }
            for number, account in enumerate(self.accounts)
        ]
        balances = {
            **dict.fromkeys(self.accounts, FUNDS),
            self.derive_address("not_bonded_tokens_pool"): sum(self.stakes),
        }
        state["bank"]["balances"] = [
            {"address": address, "coins": [self.coin(amount)]}
            for address, amount in balances.items()
        ]
        for number, stake in enumerate(self.stakes):
            state["staking"]["validators"].append(
                {
                    "operator_address": self.operator_address(number),
                    "status": "BOND_STATUS_UNBONDED",
                    "description": {"moniker": f"node{number}"},
                    "consensus_pubkey": {
                        "@type": "/cosmos.crypto.ed25519.PubKey",
                        "key": self.consensus_key(number)["pub_key"]["value"],
                    },
                    "tokens": str(stake),
                    "delegator_shares": str(stake),
                    "min_self_delegation": "1",
                    "commission": {
                        "commission_rates": {
                            "rate": "0.1",
                            "max_rate": "0.2",
                            "max_change_rate": "0.01",
                        }
                    },
                }
            )
            state["staking"]["delegations"].append(
                {
                    "delegator_address": self.accounts[number],
                    "validator_address": self.operator_address(number),
                    "shares": str(stake),
                }
            )
        state["gov"]["params"] |= {
            "voting_period": f"{VOTE_S}s",
            "expedited_voting_period": f"{VOTE_S // 2}s",
        }
        state["slashing"]["params"] = SLASHING
        for path, value in self.kind.genesis.items():
            module, part, name = path.split(".")
            state[module][part][name] = value
        return genesis

    def node_id(self, number: int) -> str:
        pair = base64.b64decode(
            json.loads((self.home_of(number) / "config/node_key.json").read_text())["priv_key"][
                "value"
            ]
        )
        return hashlib.sha256(pair[32:]).hexdigest()[:40]

    def configure_node(self, number: int) -> None:
        super().configure_node(number)
        set_values(
            self.home_of(number) / "config/config.toml",
            {("p2p", "seeds"): '""', ("consensus", "skip_timeout_commit"): "true"},
        )
        set_values(
            self.home_of(number) / "config/app.toml",
            {
                ("", "minimum-gas-prices"): f'"{self.price}"',
                ("api", "enable"): "false",
                ("telemetry", "enabled"): "false",
                ("grpc", "address"): f'"{HOST}:{self.base_port + GRPC_PORT + number}"',
            },
        )

    def write_run(self, number: int) -> None:
        super().write_run(number)
        path = self.home_of(number) / "run"
        path.write_text(path.read_text().replace(self.program, str(self.binary_of(number))))

    def start_options(self, _: int) -> str:
        return ""

    def hurry_to_first_draw(self) -> None:
        """Makes the first blocks as fast as the nodes can, and stops the nodes. From their next
        start, a block takes BLOCK_S.

        All stop at the same block. With IAVL 1.1.2 and a first block other than 1, a node's first
        restart changes its app hashes."""
        height = HURRIED_UNTIL
        for number in range(self.count):
            self.set_halt_height(number, height)
            self.start_node(number, wait=False)
        self.wait_logged(range(self.count), HALTED.format(height))
        self.stop()
        for number in range(self.count):
            self.set_halt_height(number, 0)
            set_values(
                self.home_of(number) / "config/config.toml",
                {
                    ("consensus", "skip_timeout_commit"): "false",
                    ("consensus", "timeout_commit"): f'"{BLOCK_S}s"',
                    ("consensus", "timeout_prevote"): '"1s"',
                    ("consensus", "timeout_precommit"): '"1s"',
                    ("consensus", "peer_gossip_sleep_duration"): '"50ms"',
                },
            )

    def check_running(self) -> bool:
        for number, child in self.children.items():
            assert child.poll() is None, f"node {number} has exited:\n{self.log(number)[-3000:]}"
        return True

    def wait_logged(self, numbers: Iterable[int], words: str) -> None:
        wait_until(
            lambda: (
                all(words in self.log(number) for number in numbers) or not self.check_running()
            ),
            f"the nodes log: {words}",
            2,
        )

    def set_halt_height(self, number: int, height: int) -> None:
        set_values(self.home_of(number) / "config/app.toml", {("", "halt-height"): str(height)})

    def restart_others(self, binary: Path | None = None, halt_height: int = 0) -> None:
        for number in OTHERS:
            self.stop_node(number)
            self.set_halt_height(number, halt_height)
            if binary:
                self.binary_of(number).unlink()
                self.binary_of(number).symlink_to(binary)
            self.start_node(number, wait=False)

    def make_version(self, version: str, **traits: str | bool) -> Path:
        """Returns a new binary. peers/variant.go lists the traits."""
        path = self.home / "downloads" / version / self.name
        path.parent.mkdir(parents=True)
        shutil.copy(self.variant, path)
        with path.open("a") as file:
            file.write("\n" + json.dumps({"version": version, **traits}))
        return path

    # --- what the chain shows, asked of a node that is not the operator's ---

    def head(self) -> int:
        return int(
            wait_until(
                lambda: self.check_running() and self.height(OTHERS[0]),
                "a node of the others answers",
            )
        )

    def wait_blocks(self, count: int) -> None:
        end = self.head() + count
        wait_until(lambda: self.head() >= end, f"block {end} comes")

    def has_signed(self, height: int) -> bool:
        signatures = self.call(OTHERS[0], "commit", height=str(height))["signed_header"]["commit"][
            "signatures"
        ]
        return any(
            one["validator_address"] == self.address(OURS) and one["block_id_flag"] == SIGNED
            for one in signatures
        )

    def wait_signing(self) -> None:
        """Waits for new signatures of the operator's validator. They also show that its node
        computes the chain's app hash."""
        since = self.head()
        wait_until(
            lambda: (
                (head := self.head()) > since + IN_A_ROW
                and all(self.has_signed(head - back - 1) for back in range(IN_A_ROW))
            ),
            "the validator signs",
        )

    def is_in_set(self) -> bool:
        return self.address(OURS) in self.members(self.head(), OTHERS[0])

    def find_evidence(self) -> list[Json]:
        """Returns the evidence of double signing in all blocks since the first draw."""
        return [
            one
            for height in range(FIRST_DRAW, self.head())
            for one in self.call(OTHERS[0], "block", height=str(height))["block"]["evidence"][
                "evidence"
            ]
        ]

    # --- transactions ---

    def confirm(self, printed: str) -> Json:
        """Takes what the chain's program has printed for a transaction, and returns its result once
        it has succeeded in a block."""
        found = re.search(r'txhash"?: *"?(\w{64})', printed)
        assert found and re.search(r'\bcode"?: *0\b', printed), (
            f"the transaction was refused: {printed}"
        )
        result: Json = wait_until(
            lambda: self.found(found[1], OTHERS[0]), "the transaction is in a block"
        )["tx_result"]
        assert result["code"] == 0, result["log"]
        return result

    def list_tx_options(self, key: str) -> list[str]:
        return [
            "--from",
            key,
            "--chain-id",
            self.settings.chain_id,
            "--node",
            self.urls[OTHERS[0]].replace("http", "tcp"),
        ]

    def transact(self, *words: str, key: str = "voter") -> Json:
        return self.confirm(
            self.run_program(
                "tx",
                *words,
                *self.list_tx_options(key),
                "--gas",
                str(GAS),
                "--gas-prices",
                self.price,
                "--yes",
            )
        )

    def send_messages(self, *messages: Json, gas: int = GAS) -> Json:
        """Sends several messages of the voter in one transaction."""
        path, fee = self.home / "tx.json", self.coin(int(gas * float(self.kind.gas_price)) + 1)
        path.write_text(
            json.dumps(
                {
                    "body": {"messages": messages},
                    "auth_info": {"fee": {"amount": [fee], "gas_limit": str(gas)}},
                }
            )
        )
        path.write_text(self.run_program("tx", "sign", str(path), *self.list_tx_options("voter")))
        return self.confirm(
            self.run_program("tx", "broadcast", str(path), *self.list_tx_options("voter"))
        )

    def pass_proposal(self, message: Json) -> None:
        """Proposes and votes in one transaction, so that a slow machine cannot miss the vote. The
        voter's stake is enough."""
        self.proposals += 1
        self.send_messages(
            {
                "@type": "/cosmos.gov.v1.MsgSubmitProposal",
                "messages": [{**message, "authority": self.derive_address("gov")}],
                "initial_deposit": [self.coin(10_000_000)],
                "proposer": self.accounts[1],
                "title": "a change",
                "summary": "a change",
            },
            {
                "@type": "/cosmos.gov.v1.MsgVote",
                "proposal_id": str(self.proposals),
                "voter": self.accounts[1],
                "option": "VOTE_OPTION_YES",
            },
            gas=2 * GAS,
        )

    def store_contract(self) -> str:
        """Stores and instantiates one of CosmWasm's example contracts, and returns its address."""
        code = self.contract_file.read_bytes()
        sender = self.accounts[1]
        result = self.send_messages(
            {
                "@type": "/cosmwasm.wasm.v1.MsgStoreCode",
                "sender": sender,
                "wasm_byte_code": base64.b64encode(code).decode(),
            },
            {
                "@type": "/cosmwasm.wasm.v1.MsgInstantiateContract",
                "sender": sender,
                "code_id": "1",
                "label": "escrow",
                "msg": {"verifier": sender, "beneficiary": self.accounts[2]},
            },
            gas=10 * GAS,
        )
        return next(
            one["value"]
            for event in result["events"]
            for one in event["attributes"]
            if one["key"] == "_contract_address"
        )


class Tmkms:
    """A real tmkms that takes over the key of the operator's node."""

    def __init__(self, net: ScenarioNet) -> None:
        self.folder, self.program = net.home / "tmkms", net.tmkms
        self.process: subprocess.Popen[bytes] | None = None
        key, address, chain = (
            net.home_of(OURS) / "config/priv_validator_key.json",
            f"tcp://{HOST}:{net.base_port + SIGNER_PORT}",
            net.settings.chain_id,
        )
        for words in (
            ["init", self.folder],
            ["softsign", "import", key, self.folder / "secrets/consensus.key"],
        ):
            subprocess.run([self.program, *words], capture_output=True, check=True)
        key.unlink()
        (self.folder / "tmkms.toml").write_text(
            f'[[chain]]\nid = "{chain}"\nkey_format = {{ type = "hex" }}\n'
            f'state_file = "{self.folder}/state/consensus.json"\n'
            f'[[providers.softsign]]\nchain_ids = ["{chain}"]\nkey_type = "consensus"\n'
            f'path = "{self.folder}/secrets/consensus.key"\n'
            f'[[validator]]\nchain_id = "{chain}"\naddr = "{address}"\n'
            f'secret_key = "{self.folder}/secrets/kms-identity.key"\n'
            'protocol_version = "v0.38"\nreconnect = true\n'
        )
        set_values(
            net.home_of(OURS) / "config/config.toml", {("", "priv_validator_laddr"): f'"{address}"'}
        )

    def start(self) -> None:
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                [self.program, "start", "-c", self.folder / "tmkms.toml"],
                stdout=log,
                stderr=log,
                preexec_fn=dies_with_me,  # noqa: PLW1509 (it must not outlive a killed test)
            )

    def stop(self) -> None:
        assert self.process and self.process.poll() is None, (self.folder / "log").read_text()[
            -2000:
        ]
        self.process.kill()
        self.process.wait()
