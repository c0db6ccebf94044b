"""Takes five real validators of Cosmos SDK 0.50 through a voted upgrade, with no person present
after the versions have been brought. Each agent is killed once during its switch.

    docker    pulls the plan's image from a registry of the test's own
    compose   gets an image with the upgrade's tag
    systemd   has a script that installs
    link      is a unit that starts from cosmovisor's folders
    command   has scripts for everything

    STAGGER=build/dev/stagger python3 -m tests.real.height_drivers [DRIVER...]      as root
"""

import argparse
import json
from concurrent.futures import ThreadPoolExecutor

from tests.real.driver_hosts import (
    HOSTS,
    PATIENCE_S,
    SECOND,
    DriverHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.real.peers import peer
from tests.support.docker_registry import serve_image
from tests.support.net import need_stagger, poll

UPGRADE = SECOND
AHEAD = 80  # blocks from the proposal: the vote, a check of the plan, and the test of its version
SIGNED = 2  # block_id_flag
KILLED_AT = {
    "docker": "post-stop",
    "compose": "pre-start",
    "systemd": "post-reinit",
    "link": "pre-stop",
    "command": "pre-reinit",
}


def format_kill_hook(host: DriverHost) -> str:
    """Returns a hook that kills the agent the first time, and writes down its target."""
    mark = host.inside(host.folder / "killed")
    return f"sh -c '[ -e {mark} ] || {{ echo $STAGGER_TURN_TARGET >{mark}; kill -9 $PPID; }}'"


def vote_for_upgrade(net: VotingNet, image: str) -> int:
    """Returns the upgrade's height."""
    height = int(net.height()) + AHEAD
    proposal = net.propose(UPGRADE, height, json.dumps({"image": image}))
    with ThreadPoolExecutor() as pool:
        list(
            pool.map(
                lambda number: net.send(number, "gov", "vote", proposal, "yes"), range(net.count)
            )
        )
    return height


def bring_version(host: DriverHost) -> None:
    """An agent that needs a binary must miss the version first. Each must then find that it
    runs."""
    if host.driver != "docker":
        print(
            f"{type(host).__name__}: "
            f"{host.await_upgrade(UPGRADE, 'unfit' if host.list_setup_options() else 'absent')}",
            flush=True,
        )
        host.bring(UPGRADE)
    text = host.await_upgrade(UPGRADE, "ready")
    print(f"{type(host).__name__}: {text}", flush=True)
    assert "runs here: " in text and ("@sha256:" in text) == (type(host) is HOSTS["docker"]), text


def have_all_succeeded(hosts: list[DriverHost]) -> bool:
    """Starts the agents that were killed again, as their service would."""
    for host in hosts:
        if host.agent and host.agent.poll() is not None:
            host.start_agent()
    return all(
        f"upgrade {UPGRADE} has succeeded: this validator signs" in host.read_log()
        for host in hosts
    )


def check_host(host: DriverHost) -> None:
    assert host.read_version() == UPGRADE, host.read_version()
    assert (host.folder / "killed").read_text() == f"{UPGRADE}\n"
    backups = host.list_backups()
    assert (
        len(backups) == 1
        and (backups[0] / "upgrade-info.json").exists()
        and not (backups[0] / "priv_validator_state.json").exists()
    ), backups
    host.check_supervisor(UPGRADE)
    poll(
        lambda: not host.read_upgrade(),
        "the agent has nothing more to say of the upgrade",
        PATIENCE_S,
        1,
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("drivers", nargs="*", help=f"of {', '.join(HOSTS)}; default all")
    names = parser.parse_args().drivers or list(HOSTS)
    need_stagger()
    kinds = [HOSTS[name] for name in names]
    with (
        start_supervisors(kinds) as supervisors,
        start_hosts(
            net := VotingNet("cosmos", len(kinds), "--external-nodes"), kinds, supervisors
        ) as hosts,
    ):
        for name, host in zip(names, hosts, strict=True):
            host.set_up(
                f"--{KILLED_AT[name]}",
                format_kill_hook(host),
                "--process-download",
                "yes" if name == "docker" else "no",
            )
            if name == "compose":
                host.bring(UPGRADE)
            host.start_agent()
        config = {"Entrypoint": ["/simd"], "Env": [f"UPGRADE={UPGRADE}"], "WorkingDir": "/tmp"}
        with (
            serve_image({"simd": peer("simd-next")}, config) as image,
            ThreadPoolExecutor() as pool,
        ):
            height = vote_for_upgrade(net, image)
            list(pool.map(bring_version, hosts))
            if "docker" in names:
                host = hosts[names.index("docker")]
                said = host.run(*host.format_command("upgrade", "prepare"))
                result, next_step = said.splitlines()
                assert result == f"{image} is in place", said
                assert next_step.startswith(f"next: upgrade {UPGRADE}, at height {height}"), said
        poll(
            lambda: have_all_succeeded(hosts),
            "all validators sign with the new version",
            2 * PATIENCE_S,
            0.5,
        )
        for host in hosts:
            check_host(host)
        poll(
            lambda: (
                [
                    one["block_id_flag"]
                    for one in net.call(0, "block")["block"]["last_commit"]["signatures"]
                ]
                == [SIGNED] * len(hosts)
            ),
            "a block has all signatures",
            PATIENCE_S,
            0.5,
        )
        assert len({net.header(height + 2, host.number)["app_hash"] for host in hosts}) == 1
    print(f"upgrade {UPGRADE} at height {height}: {', '.join(names)}")


if __name__ == "__main__":
    main()
