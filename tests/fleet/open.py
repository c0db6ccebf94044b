"""Tests turns on a network that cannot pause validators, with keyless agents next to its nodes.
Each node restarts in its turn, and never so many at once that one more failure would stop the
chain.

    STAGGER=build/dev/stagger python3 -m tests.support.on_clock python3 -m tests.fleet.open [--validators N]
"""

import argparse
import json
import time

from tests.fleet.fleet import Fleet, Host
from tests.fleet.place import Place, own_world
from tests.support.net import Devnet, need_stagger, poll

VERSION = "v2"
ERA = 256  # blocks from which the agents measure the block time
SILENT_BLOCKS = 2


class OpenHost(Host):
    def configure(self, _: dict[str, str]) -> None:
        if self.number == 1:  # its validator had another key when the agent ran last
            old = {
                "version": 1,
                "chain_id": self.fleet.net.public["chain_id"],
                "account": "ab" * 20,
                "validator": "ab" * 20,
            }
            (self.agent_dir / "agent.json").touch(mode=0o600)
            (self.agent_dir / "agent.json").write_text(json.dumps(old))
        self.conf.write_text(
            "\n".join(
                [
                    "[chain]",
                    "kind = cosmos",
                    f"node = {self.fleet.url(self.number)}",
                    "[agent]",
                    f"dir = {self.agent_dir}",
                    "log = debug",
                    "expected = 5s",
                    "[runtime]",
                    *self.runtime(),
                    "[limits]",
                    "retry = 1s",
                    "[hooks]",
                    "pre_reinit = sleep 3",
                    "",
                ]
            )
        )


class OpenFleet(Fleet):
    host_class = OpenHost

    @staticmethod
    def net_class(_: str, count: int, *options: str) -> Devnet:
        kept = [
            word
            for i, word in enumerate(options)
            if "--min-validators" not in options[max(0, i - 1) : i + 1]
        ]
        return Devnet("cosmos", count, *kept, "--timeout-propose", "300ms")


def count_most_validators_down(fleet: Fleet, first: int) -> int:
    """Returns the most validators that had missed SILENT_BLOCKS blocks in a row at one time. In
    real time, single misses are normal on a busy machine."""
    runs, most = [0] * fleet.count, 0
    for height in range(first, fleet.net.height()):
        signatures = fleet.net.call(0, "block", height=str(height))["block"]["last_commit"][
            "signatures"
        ]
        runs = [
            run + 1 if signature["block_id_flag"] != 2 else 0
            for run, signature in zip(runs, signatures, strict=True)
        ]
        most = max(most, sum(run >= SILENT_BLOCKS for run in runs))
    return most


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--validators", type=int, default=8)
    options = parser.parse_args()
    need_stagger()
    own_world()
    with (
        Place(options.validators, cables=False) as place,
        OpenFleet(place, "1s", [VERSION], patience_s=900) as fleet,
    ):
        fleet.wait_all_sign()
        key = fleet.net.public["validators"][1]["address"].upper()
        poll(
            lambda: fleet.hosts[1].talk({"command": "status"})["address"] == key,
            "the agent knows its new key",
            fleet.patience_s,
        )
        begin = time.monotonic()
        fleet.reboot_all(VERSION)
        first = fleet.net.height()
        poll(
            lambda: fleet.net.height() > 2 * ERA, "the first turns are drawn", fleet.patience_s, 0.5
        )
        fleet.wait_done(VERSION)
        print(f"all are upgraded in {time.monotonic() - begin:.0f} s", flush=True)
        most = count_most_validators_down(fleet, first)
        assert most == 1, most
        fleet.quiet()
        fleet.replay()


if __name__ == "__main__":
    main()
