"""The project's RPC client, its readers, and its verifier of headers and commits against live nodes of CometBFT 0.37, 0.38
and 1.0: a set that changes, pages of it, a node that is away, transactions; then a reply with one character altered.

    FEED_TOOL=build/dev/tests/feed_tool REPLY_TOOL=build/dev/tests/reply_tool python3 -m tests.real.cometbft
        [--version 0.38]... [--seed S] [--cases N]

Four nodes run CometBFT's own key-value store. Beside them stand GHOSTS validators that have hardly any power and never
sign, so that a set takes two pages, and a round now and then has a proposer who is not there.
"""
import argparse
import base64
import hashlib
import json
import os
import random
import secrets
import subprocess
import tempfile
import time

from tests.support.net import poll, skip
from tests.real.network import RealNet, set_values
from tests.devnet.verify import BOUND, Proxy, altered, leaves, put

VERSIONS = ("0.37", "0.38", "1.0")
POWERS, GHOSTS = (3000, 1000, 1000, 1000), 101  # two of the small ones may be away
LATER = 500
CHAIN_ID, GO_ZERO = "comet-1", "0001-01-01T00:00:00Z"
FEED_TOOL, REPLY_TOOL = os.environ.get("FEED_TOOL", ""), os.environ.get("REPLY_TOOL", "")


def encoded(data):
    return base64.b64encode(data).decode()


class CometNet(RealNet):
    """Of key-value stores. What only some versions have is switched on: extensions of votes, time by the proposers."""
    id_words = ("show-node-id",)

    def __init__(self, version):
        self.version, self.peer_name = version, f"cometbft-{version}"
        super().__init__("kira", len(POWERS), "--chain-id", CHAIN_ID, "--block-time", "100ms", "--timeout-propose", "300ms")

    def start_options(self, number):
        return "--proxy_app " + ("persistent_kvstore" if self.version == "0.37" else "kvstore")

    def make(self):
        self.run_program("testnet", "--v", str(self.count), "--o", str(self.dir / "node"), "--node-dir-prefix", "")
        self.make_genesis()
        for number in range(self.count):
            (self.home_of(number) / "priv_validator_key.json").symlink_to("config/priv_validator_key.json")
            self.configure_node(number)
            self.write_run(number)
        self.public = {"chain_id": CHAIN_ID, "validators": [
            {"validator": number, "address": self.consensus_key(number)["address"]} for number in range(self.count)]}

    def configure_node(self, number):
        super().configure_node(number)
        set_values(self.home_of(number) / "config" / "config.toml",
                   {("consensus", f"timeout_{step}"): '"100ms"' for step in ("prevote", "precommit")})

    def make_genesis(self):
        genesis = json.loads((self.home_of(0) / "config" / "genesis.json").read_text())
        genesis["chain_id"] = CHAIN_ID
        for validator in genesis["validators"]:
            validator["power"] = str(POWERS[int(validator["name"])])
        for number in range(GHOSTS):
            key = secrets.token_bytes(32)
            genesis["validators"].append({
                "address": hashlib.sha256(key).hexdigest()[:40].upper(), "power": "1", "name": f"ghost{number}",
                "pub_key": {"type": "tendermint/PubKeyEd25519", "value": encoded(key)}})
        params = genesis["consensus_params"]
        for part in ("abci", "feature"):
            for name in params.get(part, ()):
                params[part][name] = "2"
        for number in range(self.count):
            (self.home_of(number) / "config" / "genesis.json").write_text(json.dumps(genesis))

    def power_tx(self, number, power):
        key = self.consensus_key(number)["pub_key"]["value"]
        return (f"val:{key}!{power}" if self.version == "0.37" else f"val=ed25519!{key}!{power}").encode()

    def send(self, tx):
        """Its height, as soon as it stands in a block."""
        said = self.call(0, "broadcast_tx_sync", tx=encoded(tx))
        assert said["code"] == 0, said
        return int(self.wait_tx(said["hash"])["height"])

    def live(self):
        """What happens on the chain; the heights of what is to be found there."""
        told = {"tx": self.send(b"name=stagger")}
        self.stop_node(2)
        told["away"] = self.next_blocks(3)
        self.start_node(2, wait=False)
        told["leaves"] = self.send(self.power_tx(3, 0))
        self.wait_height(told["leaves"] + 3)
        told["returns"] = self.send(self.power_tx(3, LATER))
        self.wait_height(told["returns"] + 4)
        return told


# --- the client and its readers ---

class Client:
    def __init__(self, url):
        self.tool = subprocess.Popen([REPLY_TOOL, url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tool.stdin.close()
        assert self.tool.wait(30) == 0, "reply_tool has failed"
        self.tool.stdout.close()

    def __call__(self, method, **params):
        self.tool.stdin.write(f"{method} {json.dumps(params)}\n")
        self.tool.stdin.flush()
        said = json.loads(self.tool.stdout.readline())
        assert "fault" not in said, f"{method} {params}: {said['fault']}"
        return said


def check_absence(net, call, told):
    """Of node 2, in the last commit of a block that was made while it was away."""
    block = call("block", height=str(told["away"]))
    addresses = [value for name, value in block.items() if name.endswith("].address")]
    assert len(addresses) == len(POWERS) + GHOSTS and net.address(2).lower() not in addresses, addresses


def check_blocks(call, head):
    """Every height by every call that has one."""
    for height in range(1, head):
        at = {"height": str(height)}
        block, commit, results = (call(method, **at) for method in ("block", "commit", "block_results"))
        for told in (block, commit, results):
            assert told["height"] == str(height), told
        assert block["id.hash"] == commit["commit.block_id.hash"], height
        assert block["last_results_hash"] == commit["last_results_hash"], height
    told = call("blockchain", minHeight="1", maxHeight=str(head))
    assert told["ids[1].id.hash"] == block["id.hash"], told  # the newest first


def check_sets(net, call, told):
    def members(height):
        pages = [call("validators", height=str(height), page=str(page), per_page="60") for page in (1, 2)]
        found = {value: int(page[name.replace("address", "power")])
                 for page in pages for name, value in page.items() if name.endswith(".address")}
        assert len(found) == int(pages[0]["total"]) > 100, pages
        return found
    address = net.address(3).lower()
    powers = [members(told[when] + later).get(address) for when in ("leaves", "returns") for later in (1, 2)]
    assert powers == [POWERS[3], None, None, LATER], powers


def check_transactions(net, call, told):
    tx = secrets.token_hex(8).encode() + b"=1"
    sent, again = (call("broadcast_tx_sync", tx=encoded(tx)) for _ in range(2))
    assert sent["code"] == "0" and sent["hash"] == hashlib.sha256(tx).hexdigest(), sent
    assert "already exists in cache" in again["refused"], again
    net.wait_tx(sent["hash"])
    found = call("tx", hash=encoded(bytes.fromhex(sent["hash"])))
    assert bytes.fromhex(found["bytes"]) == tx and int(found["height"]) > told["returns"], found
    assert "not found" in call("tx", hash=encoded(bytes(32)))["refused"]
    value = call("abci_query", path="", data=b"name".hex())
    assert bytes.fromhex(value["value"]) == b"stagger", value


def check_client(net, told):
    with Client(net.urls[0]) as call:
        status = call("status")
        assert status["address"] == net.address(0).lower() and status["chain_id"] == CHAIN_ID, status
        assert int(call("abci_info")["last_height"]) >= told["returns"]
        check_transactions(net, call, told)
        check_sets(net, call, told)
        check_absence(net, call, told)
        check_blocks(call, int(status["latest_height"]))


# --- the verifier ---

def verify(url):
    """(height of the last block, fault) of the feed, which asks for everything and believes no more than it must."""
    with tempfile.NamedTemporaryFile("w", suffix=".records") as none:
        done = subprocess.run([FEED_TOOL, "--chain", "kira", "--chain-id", CHAIN_ID, "--records", none.name,
                               "--everything", "--thorough", "--url", url], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, timeout=60, check=False)
    told = [json.loads(row) for row in done.stdout.splitlines()]
    assert told and told[-1]["type"] == "done", f"feed_tool: {told[-1:]} {done.stderr}"
    heights = [row["height"] for row in told if row["type"] == "block"]
    assert heights == list(range(1, len(heights) + 1)), heights
    return len(heights), told[-1]["fault"]


def is_bound(method, path):
    """Whether a hash or a signature covers this value of a reply."""
    if method == "block_results":
        return path[0] == "txs_results" and path[-1] in BOUND
    if method == "commit" and "signatures" in path and path[-1] in ("signature", "timestamp"):
        return path[-2] == 0  # without one of the others more than two thirds of the power have signed still
    return path[-1] not in ("type", "count", "total", "block_height", "block_id_flag", "proposer_priority")


def bound_values(method, answer):
    """But for those of absent votes, of which there are many."""
    return [(path, value) for path, value in leaves(answer) if is_bound(method, path) and value != GO_ZERO]


def one_altered(net, rng, told):
    """The verifier is given one character of one reply otherwise: a set's, a block's or its results', or the last commit."""
    method = rng.choice(["block", "validators", "block_results", "commit"])
    height = told[rng.choice(["tx", "leaves", "returns"])]
    done = []

    def alter(asked, params, answer):
        if asked != method or params.get("page", "1") != "1" or method != "commit" and params["height"] != str(height):
            return
        path, value = rng.choice(bound_values(method, answer))
        put(answer, path, altered(rng, value))
        done.append(f"{method} {params['height']} {'.'.join(map(str, path))}")
    with Proxy(net.urls[0], alter) as proxy:
        blocks, fault = verify(proxy.url)
    assert done and fault and blocks == 0, f"it is taken: {done}"
    return f"{done[0]}: {fault[:110]}"


def check_version(version, seed, cases):
    rng, began = random.Random(f"{seed} {version}"), time.monotonic()
    with CometNet(version) as net:
        told = net.live()
        check_client(net, told)
        head, fault = verify(net.urls[0])
        assert not fault and head > told["returns"], (head, fault)
        refused = [one_altered(net, rng, told) for _ in range(cases)]
        said = net.call(0, "status")["node_info"]["version"]
    print(f"CometBFT {said}: {head} blocks, {told}, {time.monotonic() - began:.1f} s", *refused, sep="\n  refused: ",
          flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--version", action="append", choices=VERSIONS)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("DEVNET_SEED", "1")))
    parser.add_argument("--cases", type=int, default=5)
    options = parser.parse_args()
    for tool in (FEED_TOOL, REPLY_TOOL):
        if not os.access(tool, os.X_OK):
            skip("$FEED_TOOL and $REPLY_TOOL are to be the tools of that name")
    for version in options.version or VERSIONS:
        check_version(version, options.seed, options.cases)


if __name__ == "__main__":
    main()
