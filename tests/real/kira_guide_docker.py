"""Types KIRA.md on four real sekaid validators in containers, with the driver `docker`.

    STAGGER=build/dev/stagger python3 -m tests.real.kira_guide_docker [STEP...]      as root

The operators type the guide's commands, and then whatever `stagger upgrade status` prints as "to
type". Only the examples' files, addresses, names and times are replaced. After each step, no alert
may have come that needed no one. Without a STEP it takes half an hour; the first three always run.

If $STAGGER_SCALLER is the path of the program `scaller` of sekin 0.19.0, the last host is laid out
like that stack, which needs Compose 2. Otherwise it is like the others.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import shutil
import time
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any

from tests.cli.test_docs import read_section
from tests.fleet.place import Place, own_world
from tests.real.container_hosts import ContainerHost, ContainerNet, SekinHost, find_lack
from tests.real.fork_return import report
from tests.real.kira_guide import find_command, format_time, list_commands
from tests.real.peers import HANDLER, peer
from tests.support.docker_registry import serve_image
from tests.support.net import need_stagger, skip

VALIDATORS = 4
VOTE_S, AHEAD_S, DAY_S = 40, 240, 86400
ADVICE_S = 30  # for status to notice that its advice was followed
UPGRADE_S = 1200  # for a first trial, and the turns after it
SECOND_HANDLER = "v0.4.15"
# It passes the rehearsal, whose home is elsewhere.
FAILING_VERSION = """#!/bin/sh
[ "$*" = "start --home /sekai" ] && echo "panic: this version is broken" && exit 2
exec /real/sekaid "$@"
"""


class Network:
    def __init__(self, net: ContainerNet, place: Place, stack: contextlib.ExitStack) -> None:
        self.net, self.place, self.stack = net, place, stack
        self.scaller = os.environ.get("STAGGER_SCALLER")
        kinds = [ContainerHost] * (VALIDATORS - 1) + [SekinHost if self.scaller else ContainerHost]
        self.hosts = [kind(net, place, number) for number, kind in enumerate(kinds)]
        self.chain_id, self.image = "kira-1", ""

    def each(self, work: Callable[[ContainerHost], object]) -> None:
        """Does the work on all hosts at once, and raises the first failure as soon as it comes."""
        pool = ThreadPoolExecutor(len(self.hosts))
        tasks = [pool.submit(work, host) for host in self.hosts]
        pool.shutdown(wait=False)
        for task in wait(tasks, return_when=FIRST_EXCEPTION).done:
            task.result()

    def publish(self, name: str, sekaid: str, more: dict[str, str] | None = None) -> str:
        """Serves a version's image, and returns its name with the digest."""
        busybox = str(shutil.which("busybox"))
        files = {"sekaid": sekaid, "bin/sh": busybox, "bin/cat": busybox, **(more or {})}
        config: dict[str, Any] = {"Labels": {"version": name}, "Env": ["PATH=/usr/bin:/bin"]}
        if self.scaller:
            files["scaller"], config["Entrypoint"] = self.scaller, ["/scaller", "wait"]
        return self.stack.enter_context(serve_image(files, config, self.place.outside()))


def type_line(host: ContainerHost, line: str, examples: dict[str, str] | None = None) -> str:
    """Types a line with its examples replaced, and answers the question of `setup`."""
    for example, value in (examples or {}).items():
        line = line.replace(example, value)
    said = host.run(line + " --yes" * line.startswith("stagger setup"))
    if host.number == VALIDATORS - 1:
        report(f"host {host.number} $ {line}\n{said.rpartition('Done:')[2]}")
    return said


def wait_until_at_rest(host: ContainerHost) -> None:
    """Waits until the validator signs, with no turn, trial or halt in progress."""

    def is_at_rest() -> bool:
        status = host.read_status()
        upgrade = status.get("upgrade") or {}
        return bool(
            status.get("stage") == "running"
            and status.get("signing")
            and status.get("state") in ("IDLE", "DONE")
            and (not upgrade or upgrade.get("turn") == "done")
        )

    host.wait_until(is_at_rest, "is at rest")
    host.wait_for_signature()


# --- the first day ---


def set_up(network: Network) -> None:
    network.image = network.publish("first", network.net.program)
    for host in network.hosts:
        network.stack.callback(host.shut_down)
    network.each(ContainerHost.boot)
    network.each(lambda host: host.start_node(network.image))
    network.each(ContainerHost.wait_for_signature)
    (setup,) = list_commands("1. Give the agent the account's key")

    def set_up_host(host: ContainerHost) -> None:
        other = network.hosts[0 if host.number else 1].url
        said = type_line(host, setup, {"https://rpc.example.org": other})
        assert re.search(r"^driver = docker", said, re.MULTILINE), said
        assert "warning" not in said, said
        if isinstance(host, SekinHost):
            assert "join" in host.list_running_execs()[0]
            enable_compose_hook(host)
        host.start_agent()

    network.each(set_up_host)
    network.each(wait_until_at_rest)


def enable_compose_hook(host: SekinHost) -> None:
    section = read_section("node/guide/DOCKER.md", "## Docker Compose")
    (enable,) = re.findall(r"^    sudo (.*)", section, re.MULTILINE)
    (variable,) = re.findall(r"^    (image: .*)", section, re.MULTILINE)
    type_line(host, enable, {"--enable node": f"--enable {host.container}"})
    file = host.dir / "srv/sekin/compose.yml"
    file.write_text(re.sub(r"image: .*", lambda _: variable, file.read_text()))


def connect_agents(network: Network) -> None:
    listen, show_key, set_seeds, restart = list_commands("2. Connect the agents")
    assert restart == "systemctl restart stagger"
    lines = []
    for host in network.hosts:
        type_line(host, listen, {"203.0.113.7": host.address})
        lines.append(type_line(host, show_key).strip())
    for host in network.hosts:
        seeds = {f"KEY{i}@tcp://HOST{i}:26670": lines[host.number - i] for i in (1, 2)}
        type_line(host, set_seeds, seeds)
    network.each(ContainerHost.restart_agent)
    network.each(wait_until_at_rest)
    network.each(lambda host: type_line(host, "stagger check"))


def take_turns(network: Network) -> None:
    reboot = find_command(read_section("node/guide/KIRA.md", "## The terms of KIP_65"), "reboot")

    def restart(host: ContainerHost) -> None:
        started = host.inspect("{{.State.StartedAt}}")
        type_line(host, reboot)
        host.wait_until(lambda: host.inspect("{{.State.StartedAt}}") != started, "restarts")
        if isinstance(host, SekinHost):
            host.wait_until(
                lambda: host.list_running_execs() == ["/scaller start"], "starts its node", 120
            )
        wait_until_at_rest(host)

    network.each(restart)


# --- an upgrade ---


def propose(network: Network, name: str, kind: str, image: str = "") -> None:
    """`kind` has the options that take the place of the example's new chain id."""
    (line,) = list_commands("3. Propose the upgrade")
    ahead_s = DAY_S if "--skip-handler" in kind else AHEAD_S
    line = re.sub(r"\S+:00Z", format_time(ahead_s), line)
    if image:
        url, digest = image.split("@")
        line += f" --resource sekai,{url}:{name},{name},{digest}"
    type_line(network.hosts[-1], line, {"v0.4.14": name, "--new-chain-id kira-2": kind})


def list_advice(host: ContainerHost) -> list[str]:
    return re.findall(r"to type +(?:sudo )?(.*)", host.attempt("stagger upgrade status").stdout)


def vote_and_prepare(host: ContainerHost, image: str, is_in_plan: bool) -> None:
    show, vote, confirm = list_commands("4. Vote, and confirm")
    number = max(re.findall(r"proposal (\d+)", type_line(host, show)), key=int)
    type_line(host, vote, {"7": number})
    type_line(host, confirm)
    if not is_in_plan:
        (line,) = [line for line in list_advice(host) if "IMAGE" in line]
        type_line(host, line, {"IMAGE": image})
    host.wait_until(lambda: not list_advice(host), "has nothing to type", ADVICE_S)


def wait_for_rehearsal(host: ContainerHost) -> None:
    def has_passed() -> bool:
        status = host.read_status()
        assert not (status.get("upgrade") or {}).get("stands"), "the halt came before the rehearsal"
        rows = (status.get("checklist") or {}).get("rows", [])
        return any(row["name"] == "rehearsal" and row["state"] == "passed" for row in rows)

    host.wait_until(has_passed, "has rehearsed")
    assert "to type" not in type_line(host, "stagger upgrade status")


def check_outcome(network: Network) -> None:
    def check_host(host: ContainerHost) -> None:
        host.wait_until(lambda: host.runs_image(network.image), "runs the image", UPGRADE_S)
        wait_until_at_rest(host)
        assert host.runs_image(network.image) and host.read_head()[0] == network.chain_id

    network.each(check_host)
    for host in network.hosts:
        if isinstance(host, SekinHost):
            before = host.inspect("{{.Id}}")
            host.run("cd sekin && docker compose up --detach")
            assert host.inspect("{{.Id}}") == before, "Compose has replaced the container"
    type_line(network.hosts[-1], "stagger upgrade history")


def upgrade(network: Network, name: str, kind: str, image: str, is_in_plan: bool) -> None:
    """Takes the network to the start of the version's installation."""
    propose(network, name, kind, image if is_in_plan else "")
    network.each(lambda host: vote_and_prepare(host, image, is_in_plan))
    if "--skip-handler" in kind:
        return
    network.each(wait_for_rehearsal)
    network.each(lambda host: host.wait_until(lambda: is_halted(host), "sees the halt"))


def is_halted(host: ContainerHost) -> bool:
    return bool((host.read_status().get("upgrade") or {}).get("stands"))


def upgrade_well(network: Network, name: str, kind: str, sekaid: str, is_in_plan: bool) -> None:
    network.image = network.publish(name, sekaid)
    upgrade(network, name, kind, network.image, is_in_plan)
    check_outcome(network)


def roll_to_prepared_image(network: Network) -> None:
    upgrade_well(network, "v0.4.13a", "--instate --skip-handler", network.net.program, False)


def roll_to_plan_image(network: Network) -> None:
    upgrade_well(network, "v0.4.13b", "--instate --skip-handler", network.net.program, True)


def switch_to_plan_image(network: Network) -> None:
    upgrade_well(network, HANDLER, "--instate", peer("sekaid-next"), True)


def switch_to_prepared_image(network: Network) -> None:
    """The binary has a handler for one name, so a copy gets a second name of the same length."""
    sekaid = network.net.dir / "sekaid-second"
    content = Path(peer("sekaid-next")).read_bytes()
    sekaid.write_bytes(content.replace(HANDLER.encode(), SECOND_HANDLER.encode()))
    upgrade_well(network, SECOND_HANDLER, "--instate", str(sekaid), False)


def fork_to_prepared_image(network: Network) -> None:
    network.chain_id = "kira-2"
    upgrade_well(network, "v0.5.0", "--new-chain-id kira-2", peer("sekaid-next"), False)


def fork_to_plan_image(network: Network) -> None:
    network.chain_id = "kira-3"
    upgrade_well(network, "v0.6.0", "--new-chain-id kira-3", peer("sekaid-next"), True)


def return_from_fork(network: Network) -> None:
    script = network.net.dir / "sekaid-failing"
    script.write_text(FAILING_VERSION)
    image = network.publish("failing", str(script), {"real/sekaid": peer("sekaid-next")})
    upgrade(network, "v0.7.0", "--new-chain-id kira-4", image, True)
    check_outcome(network)
    assert re.search(r"v0\.7\.0 +FAIL", network.hosts[0].run("stagger upgrade history"))


# --- the story ---

Step = Callable[[Network], None]
FIRST_DAY: tuple[Step, ...] = (set_up, connect_agents, take_turns)
STORY: tuple[Step, ...] = (
    roll_to_prepared_image,
    roll_to_plan_image,
    switch_to_plan_image,
    fork_to_prepared_image,
    return_from_fork,
)
STEPS = {step.__name__: step for step in (*STORY, switch_to_prepared_image, fork_to_plan_image)}


def check_alerts(network: Network, step: Step) -> None:
    """A missing vote needs its operator, and everyone has to learn of a return."""
    needed = {"vote", "verdict"} if step is return_from_fork else {"vote"}
    needless = []
    for host in network.hosts:
        for line in host.take_alerts():
            report(f"host {host.number} was told: {line}")
            state, level, kind = line.split()[:3]
            if state == "begins" and level != "info" and kind not in needed:
                needless.append(f"host {host.number}: {line}")
    assert not needless, "\n".join(["alerts that needed no one:", *needless])


@contextlib.contextmanager
def open_network() -> Iterator[Network]:
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", "kira-1", "--external-nodes"]
    with contextlib.ExitStack() as stack:
        place = stack.enter_context(Place(VALIDATORS, cables=True))
        if not place.cables:
            skip("the hosts need network namespaces")
        yield Network(stack.enter_context(ContainerNet("kira", VALIDATORS, *options)), place, stack)


def show_logs(network: Network) -> None:
    for host in network.hosts:
        log = host.dir / "agent.log"
        lines = log.read_text().splitlines()[-20:] if log.exists() else []
        print(f"--- host {host.number}", *lines, sep="\n", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("steps", nargs="*", metavar="STEP", help=", ".join(STEPS))
    steps = [STEPS[name] for name in parser.parse_args().steps] or STORY
    need_stagger()
    if find_lack():
        skip(find_lack())
    for name in ("sekaid", "sekaid-next"):
        peer(name)
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    with open_network() as network:
        if not network.scaller:
            print("skipped: the host of sekin, since $STAGGER_SCALLER is not set")
        for step in (*FIRST_DAY, *steps):
            began = time.monotonic()
            try:
                step(network)
                check_alerts(network, step)
            except BaseException:
                show_logs(network)
                raise
            report(f"passed: {step.__name__}, in {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main()
