"""Tests that `docker compose up -d` changes nothing after a failed patch, a good one, a rollback,
an edit in a maintenance and an upgrade at a height: with the override file of `setup`, or with the
hook of DOCKER.md as it is printed.

    STAGGER=build/dev/stagger python3 -m tests.real.compose [--hook]     as root, with Compose 2 or later

The Engine, Compose and the nodes (Cosmos SDK 0.50) are real. Two other validators have most of the
voting power and no agent: a single one would commit each block before it has sent it, and this one
would mostly vote for nil. So few get no permit of the open draw, so `runtime.signs_on` gives them.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys

from tests import SOURCE
from tests.real.driver_hosts import (
    FIRST,
    PATIENCE_S,
    SECOND,
    ComposeHost,
    DockerHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.real.height_drivers import vote_for_upgrade
from tests.real.rollback import await_trial_end, show
from tests.support.net import need_stagger, poll, skip

GUIDE = (
    (SOURCE / "node/guide/DOCKER.md")
    .read_text()
    .partition("\n## Docker Compose\n")[2]
    .partition("\n## ")[0]
)
OTHER_VARIABLES = "# the operator's\nSECRET=a b\n"
PATCH = "simd:patch"
USES_HOOK = "--hook" in sys.argv


class UnequalNet(VotingNet):
    def stake_of(self, number: int) -> str:
        return f"{(8, 8, 1)[number]}00000000stake"


def find_in_guide(pattern: str) -> str:
    found = re.search(pattern, GUIDE)
    assert found, pattern
    return found[1]


def read_warning(host: ComposeHost) -> str:
    """Returns what `check` says about Compose."""
    done = subprocess.run(
        [*host.enter(), *host.format_command("check", "--json")],
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    return "".join(
        f"{line['result']} {line['text']}"
        for line in json.loads(done.stdout)["checks"]
        if re.search(r"(?i)compose\b[^/]", line["text"])
    )


def follow_guide(host: ComposeHost) -> None:
    """Types the guide's commands, with the folders, the container and the Engine of this host."""
    host.write_file(find_in_guide(r"    image: (.*)"))
    (host.folder / ".env").write_text(OTHER_VARIABLES)
    script = shutil.copy(SOURCE / "node/package/keep-image", host.folder)
    setup = host.format_command("setup", "--node-home", str(host.home), *host.list_setup_options())
    host.run(
        "env",
        f"PATH={os.path.dirname(setup[0])}:{os.environ['PATH']}",
        script,
        "--enable",
        host.container,
        *setup[2:],
    )


def check_hook_as_service(host: ComposeHost) -> None:
    """Runs the hook with the user, groups, umask and read-only folders that the agent has in its
    unit."""
    variables, engine = host.folder / ".env", host.supervisors.engine
    expected, before = variables.read_text(), variables.stat()
    variables.write_text(f"NODE_IMAGE=old\n{OTHER_VARIABLES}")
    host.run("chmod", "o+x", engine.folder, str(host.net.home), str(host.net.dir), str(host.folder))
    host.run(
        "unshare",
        "--mount",
        "sh",
        "-ec",
        'for d in /usr /etc; do mount --bind -o ro $d $d; done; umask 077; exec "$@"',
        "sh",
        "setpriv",
        "--reuid=nobody",
        "--regid=nogroup",
        "--groups=docker",
        "--no-new-privs",
        str(host.folder / "keep-image"),
        host.container,
        str(variables),
    )
    assert variables.read_text() == expected
    assert (variables.stat().st_uid, variables.stat().st_mode) == (before.st_uid, before.st_mode)


def check_up_changes_nothing(host: ComposeHost, image_id: str, after: str) -> None:
    engine = host.supervisors.engine
    before = engine.container(host.container)
    assert before["Image"] == image_id, before["Config"]["Image"]
    if USES_HOOK:
        variables = f"{OTHER_VARIABLES}NODE_IMAGE={before['Config']['Image']}\n"
        assert (host.folder / ".env").read_text() == variables
    assert not read_warning(host), read_warning(host)
    if USES_HOOK:
        host.compose("up", "-d")
    else:
        host.run("env", "-C", str(host.folder), *host.program, "-p", host.container, "up", "-d")
    now = engine.container(host.container)
    assert (now["Id"], now["State"]["StartedAt"]) == (before["Id"], before["State"]["StartedAt"]), (
        f"Compose has replaced the container after {after}"
    )
    assert [name for name in engine.running() if name.startswith(host.container)] == [
        host.container
    ]
    print(f"after {after}: {before['Config']['Image']} stays", flush=True)


def fail_patch(host: ComposeHost) -> None:
    """The agent undoes it by the step `restore`, and only the hook after that puts the previous
    image back into .env."""
    host.supervisors.engine.build(
        "simd:broken", f"FROM simd:{FIRST}\nENV SIMD_MINIMUM_GAS_PRICES=broken\n", {}
    )
    done = subprocess.run(
        [*host.enter(), *host.format_command("reboot", "--to", "simd:broken", "--wait")],
        check=False,
    )
    assert done.returncode != 0 and "step done: restore" in host.read_log()
    await_trial_end(host)


def apply_edit(host: ComposeHost) -> None:
    """Adds a variable to the service, and types the guide's three commands for that."""
    engine, path = host.supervisors.engine, host.folder / "compose.yaml"
    before, project = engine.container(host.container), json.loads(path.read_text())
    project["services"]["node"]["environment"] = ["EDITED=1"]
    path.write_text(json.dumps(project))
    show(host, *shlex.split(find_in_guide(r"    sudo stagger (pause .*)")))
    create = find_in_guide(r"    docker compose (up .*)").split()
    host.run("env", "-C", str(host.folder), *host.program, "-p", host.container, *create)
    assert not engine.container(host.container)["State"]["Running"]
    show(host, *shlex.split(find_in_guide(r"    sudo stagger (unpause .*)")))
    after = engine.container(host.container)
    assert after["State"]["Running"] and "EDITED=1" in after["Config"]["Env"]
    assert after["HostConfig"]["RestartPolicy"] == before["HostConfig"]["RestartPolicy"]
    check_up_changes_nothing(host, before["Image"], "an edit")


def cross_upgrade(host: ComposeHost, others: list[DockerHost]) -> None:
    host.bring(SECOND)
    vote_for_upgrade(host.net, "")
    for other in others:
        poll((other.home / "data/upgrade-info.json").exists, "the chain halts", PATIENCE_S, 0.5)
    for other in others:
        other.prepare_restart(SECOND)
        other.restart_node()
    poll(
        lambda: f"upgrade {SECOND} has succeeded: this validator signs" in host.read_log(),
        "the upgrade succeeds",
        PATIENCE_S,
        1,
    )


def main() -> None:
    need_stagger()
    if (
        subprocess.run(
            ["sh", "-c", "docker compose version"], capture_output=True, check=False
        ).returncode
        != 0
    ):
        skip("there is no Docker Compose of version 2 or later")
    kinds = [DockerHost, DockerHost, ComposeHost]
    with (
        start_supervisors([*kinds]) as supervisors,
        start_hosts(UnequalNet("cosmos", 3, "--external-nodes"), [*kinds], supervisors) as hosts,
    ):
        others, host = [one for one in hosts[:-1] if isinstance(one, DockerHost)], hosts[-1]
        assert isinstance(host, ComposeHost)
        host.set_up("--signs-on=yes", "--attempts=1", "--others=none")
        assert not read_warning(host), read_warning(host)
        (host.folder / "compose.override.yaml").unlink()
        assert re.match("warning .*would bring the old image back", read_warning(host)), (
            read_warning(host)
        )
        if USES_HOOK:
            follow_guide(host)
            check_hook_as_service(host)
        else:
            host.set_up()
        host.start_agent()
        await_trial_end(host)
        fail_patch(host)
        check_up_changes_nothing(host, host.build_image(FIRST), "a patch that does not start")

        patch = supervisors.engine.build(PATCH, f"FROM simd:{FIRST}\nENV PATCH=1\n", {})
        show(host, "reboot", "--to", PATCH, "--wait")
        check_up_changes_nothing(host, patch, "a patch")
        show(host, "rollback", "--wait")
        check_up_changes_nothing(host, host.build_image(FIRST), "a rollback")
        apply_edit(host)
        cross_upgrade(host, others)
        check_up_changes_nothing(host, host.build_image(SECOND), "an upgrade")
        assert not USES_HOOK or "set `image:" not in host.read_log()


if __name__ == "__main__":
    main()
