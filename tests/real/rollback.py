"""Tests the three kinds of `stagger rollback` on a validator of Cosmos SDK 0.50 in a real
container, with the agent that `stagger setup` configures.

    STAGGER=build/dev/stagger python3 -m tests.real.rollback      as root

Three other validators have no agent. So few get no permit of the open draw, so `runtime.signs_on`
gives them.
"""

import json
from typing import Any

from tests.real.driver_hosts import (
    FIRST,
    PATIENCE_S,
    DockerHost,
    DriverHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.support.net import need_stagger, poll

TRIAL_S = 300  # the default of limits.trial


def show(host: DriverHost, *words: str) -> None:
    print(f"$ stagger {' '.join(words)}\n{host.run(*host.format_command(*words))}", flush=True)


def read_status(host: DriverHost) -> Any:
    return json.loads(
        host.run(
            "sh",
            "-c",
            '"$@" 2>/dev/null || echo {}',
            "sh",
            *host.format_command("status", "--json"),
        )
    )


def await_trial_end(host: DockerHost) -> None:
    poll(
        lambda: (status := read_status(host)).get("signing") and not status.get("trial"),
        "it signs, and nothing is on trial",
        TRIAL_S + PATIENCE_S,
        1,
    )


def patch_and_roll_back(host: DockerHost, image: str, *options: str, is_late: bool) -> bool:
    """Returns whether a file that the patch has written is still in the data."""
    engine, written = host.supervisors.engine, host.home / "data" / image
    engine.build(image, f"FROM simd:{FIRST}\nENV PATCH={image}\n", {})
    await_trial_end(host)
    show(host, "reboot", "--to", image, "--wait")
    written.touch()
    if is_late:
        await_trial_end(host)
    show(host, "rollback", "--dry-run", *options)
    assert engine.container(host.container)["Image"] == engine.get(f"/images/{image}/json")["Id"]
    show(host, "rollback", "--wait", *options)
    assert engine.container(host.container)["Image"] == host.build_image(FIRST)
    host.check_supervisor(FIRST)
    return bool(written.exists())


def main() -> None:
    need_stagger()
    kinds: list[type[DriverHost]] = [DockerHost] * 4
    with (
        start_supervisors(kinds) as supervisors,
        start_hosts(VotingNet("cosmos", 4, "--external-nodes"), kinds, supervisors) as hosts,
    ):
        host = hosts[-1]
        assert isinstance(host, DockerHost)
        host.set_up("--signs-on=yes")
        host.start_agent()
        assert not patch_and_roll_back(host, "simd:p1", is_late=False)
        assert patch_and_roll_back(host, "simd:p2", is_late=True)
        assert not patch_and_roll_back(host, "simd:p3", "--restore", is_late=True)
        await_trial_end(host)
        show(host, "check")


if __name__ == "__main__":
    main()
