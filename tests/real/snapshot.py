"""Tests `stagger reboot --snapshot` on two validators of Cosmos SDK 0.50: one under real systemd, and
one in a real container. Each loads a peer's data from a local server. The container's node is first
offered data whose database is damaged.

    STAGGER=build/dev/stagger python3 -m tests.real.snapshot      as root

So few validators get no permit of the open draw, so the commands have `--now`.
"""

import json
from pathlib import Path

from tests.real.driver_hosts import (
    PATIENCE_S,
    DockerHost,
    DriverHost,
    SystemdHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.real.rollback import TRIAL_S, read_status, show
from tests.support.net import need_stagger, poll
from tests.support.snapshots import Provider, find_leftovers, make_archive, pack_home, read_files

MARK = "data/mark"  # only the replaced data have it


def read_signed_height(host: DriverHost) -> int:
    return int(json.loads((host.home / "data/priv_validator_state.json").read_text())["height"])


def await_all_signatures(net: VotingNet) -> None:
    first = poll(net.height, "the first node answers", PATIENCE_S, 1) + 3

    def have_all_signed() -> bool:
        commit = net.call(0, "block")["block"]["last_commit"]
        flags = {one["block_id_flag"] for one in commit["signatures"]}
        return int(commit["height"]) > first and flags == {2}

    poll(have_all_signed, "all validators sign", PATIENCE_S, 0.5)


def make_snapshots(peer: DockerHost) -> tuple[Path, Path]:
    """Returns a good one and a damaged one."""
    good, damaged = peer.folder / "good.tar.lz4", peer.folder / "damaged.tar.zst"
    peer.supervisors.engine.must("POST", f"/containers/{peer.container}/stop")
    pack_home(peer.home, good)
    files = read_files(peer.home / "data") | {"blockstore.db/CURRENT": b"MANIFEST-999999\n"}
    damaged.write_bytes(make_archive(files, "zst"))
    peer.supervisors.engine.run(peer.container)
    return good, damaged


def load(host: DriverHost, archive: Path) -> None:
    await_all_signatures(host.net)
    poll(lambda: read_status(host).get("signing"), "the agent sees it sign", PATIENCE_S, 1)
    (host.home / MARK).touch()
    signed = read_signed_height(host)
    with Provider(archive) as provider:
        show(host, "reboot", "--now", "--snapshot", provider.url)
    poll(lambda: not (host.home / MARK).exists(), "the data are replaced", PATIENCE_S)
    assert read_signed_height(host) >= signed


def play(net: VotingNet, peer: DockerHost, hosts: list[DriverHost]) -> None:
    for host in hosts:
        host.set_up()
        host.start_agent()
    good, damaged = make_snapshots(peer)
    load(hosts[0], good)
    load(hosts[1], damaged)
    poll((hosts[1].home / MARK).exists, "the previous data return", TRIAL_S + PATIENCE_S, 1)
    load(hosts[1], good)
    await_all_signatures(net)
    for host in hosts:
        poll(
            lambda host=host: not find_leftovers(host.home),
            "the replaced data are deleted",
            TRIAL_S + PATIENCE_S,
            2,
        )
        assert not (host.home / MARK).exists()
        show(host, "history")
    await_all_signatures(net)
    for height in range(1, net.height()):
        assert not net.call(0, "block", height=str(height))["block"]["evidence"]["evidence"]


def main() -> None:
    need_stagger()
    kinds: list[type[DriverHost]] = [DockerHost, DockerHost, SystemdHost, DockerHost]
    net = VotingNet("cosmos", 4, "--external-nodes", "--block-time", "2s")
    with (
        start_supervisors(kinds, ["simd-0.50"]) as supervisors,
        start_hosts(net, kinds, supervisors) as hosts,
    ):
        assert isinstance(hosts[1], DockerHost)
        play(net, hosts[1], hosts[2:])
    print("passed")


if __name__ == "__main__":
    main()
