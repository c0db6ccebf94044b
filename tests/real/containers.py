"""Tests a validator of Cosmos SDK 0.50 that a real cosmovisor runs inside a container, with the
agent that `stagger setup --yes` configures.

    STAGGER=build/dev/stagger python3 -m tests.real.containers      as root

Its binaries are on the volume, and a newer container mounts the same home. Three other validators
have no agent. So few get no permit of the open draw, so `runtime.signs_on` gives them.
"""

import json
import os
import re
import shutil
import signal
import time
from pathlib import Path
from typing import Any

from tests.real.driver_hosts import (
    FIRST,
    PATIENCE_S,
    SECOND,
    DockerHost,
    DriverHost,
    VotingNet,
    get_binary,
    start_hosts,
    start_supervisors,
)
from tests.real.height_drivers import SIGNED, vote_for_upgrade
from tests.real.peers import peer
from tests.support.net import need_stagger, poll

STOP_TIMEOUT_S, SLOW_STOP_S = 45, 36  # both above the default of docker.grace
IMAGE, NEW_IMAGE = "cosmovisor:first", "cosmovisor:patch"
DOCKERFILE = f"""FROM scratch
COPY cosmovisor simd /usr/bin/
ENV DAEMON_HOME=/node DAEMON_NAME=simd UNSAFE_SKIP_BACKUP=true UPGRADE={SECOND}
WORKDIR /tmp
ENTRYPOINT ["cosmovisor", "run"]
"""


class CosmovisorHost(DockerHost):
    def copy_binary(self, version: str, folder: str) -> None:
        (self.home / "cosmovisor" / folder / "bin").mkdir(parents=True)
        shutil.copy(get_binary(version), self.home / "cosmovisor" / folder / "bin/simd")

    def start_first_version(self) -> None:
        if not self.supervisors.engine.get(f"/images/{IMAGE}/json"):
            files = {
                "cosmovisor": Path(peer("cosmovisor")).read_bytes(),
                "simd": Path(get_binary(FIRST)).read_bytes(),
            }
            self.supervisors.engine.build(IMAGE, DOCKERFILE, files)
        self.copy_binary(FIRST, "genesis")
        self.supervisors.engine.create(
            self.container,
            IMAGE,
            Cmd=["start", "--home", "/node"],
            StopTimeout=STOP_TIMEOUT_S,
            HostConfig={
                "NetworkMode": "host",
                "Binds": [f"{self.home}:/node"],
                "RestartPolicy": {"Name": "unless-stopped"},
            },
        )
        self.supervisors.engine.run(self.container)

    def start_sidecar(self) -> None:
        """It has the node's image and home, and waits for its input."""
        self.supervisors.engine.create(
            "sidecar",
            IMAGE,
            Entrypoint=["simd"],
            Cmd=["tx", "encode", "-", "--home", "/node"],
            OpenStdin=True,
            HostConfig={"NetworkMode": "host", "Binds": [f"{self.home}:/node"]},
        )
        self.supervisors.engine.run("sidecar")

    def ask(self, *words: str) -> tuple[int, str]:
        """Runs a command of stagger that may fail."""
        said, _, status = self.run(
            "sh", "-c", '"$@"; printf "\\n$?"', "sh", *self.format_command(*words)
        ).rpartition("\n")
        return int(status), said

    def show(self, *words: str) -> tuple[int, str]:
        status, said = self.ask(*words)
        print(f"$ stagger {' '.join(words)}\n{said}(status {status})", flush=True)
        return status, said

    def read_status(self) -> Any:
        return json.loads(self.ask("status", "--json")[1])

    def is_fine(self) -> bool:
        """Missed blocks do not count: each stop causes them, and so does a busy machine."""
        status, said = self.ask("status")
        return (
            status == 0
            and self.read_status().get("state") in ("IDLE", "DONE")
            and not re.search(
                r"(?mi)^(verdict +)?(critical|error|warning)\b(?!.*it has missed)", said
            )
        )

    def await_signature(self) -> None:
        first = self.net.height()
        poll(
            lambda: (
                self.net.height() > first + 2
                and all(
                    one["block_id_flag"] == SIGNED
                    for one in self.net.call(0, "block")["block"]["last_commit"]["signatures"]
                )
            ),
            "all sign",
            PATIENCE_S,
            1,
        )

    def restart_frozen(self) -> int:
        """Requests a restart whose hook freezes the node. Returns its process once that has
        happened."""
        processes = self.supervisors.engine.get(f"/containers/{self.container}/top")["Processes"]
        pid = next(int(row[1]) for row in processes if "bin/simd start" in row[-1])
        (self.folder / "freeze").write_text(str(pid))
        assert self.show("reboot", "--expected", "90s")[0] == 0
        poll(lambda: not (self.folder / "freeze").exists(), "the stop begins", PATIENCE_S, 0.1)
        return pid

    def await_turn_end(self) -> None:
        poll(
            lambda: self.read_status()["state"] in ("DONE", "IDLE"), "the turn ends", PATIENCE_S, 1
        )
        self.await_signature()


def check_setup(host: CosmovisorHost) -> None:
    host.start_sidecar()
    mark = host.folder / "freeze"
    assert (
        host.show(
            "setup",
            "--yes",
            "--node-home",
            str(host.home),
            "--user",
            "root",
            "--dir",
            str(host.folder / "agent"),
            "--docker-socket",
            host.supervisors.engine.path,
            "--signs-on=yes",
            "--pre-stop",
            f"sh -c '[ ! -e {mark} ] || {{ kill -STOP $(cat {mark}) && rm {mark}; }}'",
        )[0]
        == 0
    )
    assert os.readlink(host.home / "cosmovisor/current") == "/node/cosmovisor/genesis"
    assert "sidecar" in host.supervisors.engine.running()
    written = (host.folder / "agent.conf").read_text()
    assert re.search(rf"(?m)^container = {host.container}\b", written), written
    host.start_agent()
    poll(host.is_fine, "status is fine", PATIENCE_S, 1)


def check_slow_stop(host: CosmovisorHost) -> None:
    pid = host.restart_frozen()
    time.sleep(SLOW_STOP_S)  # the length of the stop is what is tested
    assert Path(f"/proc/{pid}").exists(), "the node was killed before the container's own time"
    os.kill(pid, signal.SIGCONT)
    host.await_turn_end()
    assert "was killed" not in host.read_log()


def check_kill(host: CosmovisorHost) -> None:
    pid, began = host.restart_frozen(), time.monotonic()
    poll(lambda: not Path(f"/proc/{pid}").exists(), "the node is killed", PATIENCE_S, 0.2)
    assert time.monotonic() - began > STOP_TIMEOUT_S - 2
    host.await_turn_end()
    assert f"{STOP_TIMEOUT_S}s, and was killed" in host.read_log()


def check_voted_upgrade(host: CosmovisorHost) -> None:
    height = vote_for_upgrade(host.net, "")
    host.await_upgrade(SECOND, "absent")
    assert "not ready" in host.show("status")[1]
    assert host.show("upgrade", "prepare", "--name", SECOND, "--file", get_binary(SECOND))[0] == 0
    assert (host.home / f"cosmovisor/upgrades/{SECOND}/bin/simd").is_file()
    host.await_upgrade(SECOND, "ready")
    poll(host.is_fine, "status is fine", PATIENCE_S, 1)
    assert host.net.height() < height, "status was not fine before the height"
    poll(
        lambda: host.net.height(host.number) > height, "the node crosses the height", PATIENCE_S, 1
    )
    host.await_signature()
    assert host.read_version() == SECOND
    poll(lambda: not host.read_upgrade() and host.is_fine(), "status is fine", PATIENCE_S, 1)
    host.show("status")


def check_image_without_effect(host: CosmovisorHost) -> None:
    """Runs for a binary that is older than the container, and for one to which cosmovisor has
    switched since."""
    engine = host.supervisors.engine
    image, version = engine.container(host.container)["Image"], host.read_version()
    engine.build(
        NEW_IMAGE,
        f"FROM {IMAGE}\nCOPY simd /usr/bin/\n",
        {"simd": Path(get_binary(FIRST)).read_bytes().replace(b"0.50.9", b"0.51.0")},
    )
    status, said = host.show("reboot", "--to", NEW_IMAGE, "--expected", "90s", "--wait")
    host.await_turn_end()
    host.show("status")
    assert status != 0 and "is installed" not in said
    assert host.read_status()["failure"]
    assert (engine.container(host.container)["Image"], host.read_version()) == (image, version)


def main() -> None:
    need_stagger()
    peer("cosmovisor")
    kinds: list[type[DriverHost]] = [CosmovisorHost] * 4
    with (
        start_supervisors(kinds) as supervisors,
        start_hosts(VotingNet("cosmos", 4, "--external-nodes"), kinds, supervisors) as hosts,
    ):
        *others, host = (one for one in hosts if isinstance(one, CosmovisorHost))
        for other in others:
            other.copy_binary(SECOND, f"upgrades/{SECOND}")
        for check in (
            check_setup,
            check_image_without_effect,
            check_slow_stop,
            check_kill,
            check_voted_upgrade,
            check_image_without_effect,
        ):
            began = time.monotonic()
            check(host)
            print(f"{check.__name__}: passed in {time.monotonic() - began:.0f} s", flush=True)


if __name__ == "__main__":
    main()
