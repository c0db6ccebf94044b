"""Tests the checks before a stop, and the commands that stop a node without a wait."""

import functools
import hashlib
import http.server
import json
import os
import re
import shutil
import signal
import subprocess
import threading
from pathlib import Path

import pytest

from tests.runbook.scenes_upgrade import GOOD, propose_upgrade, start_single_validator
from tests.runbook.world import World

TYPO = 'pruning = "default\n'


@pytest.fixture(name="world")
def start_world(request):
    with World(getattr(request, "param", "kira")) as world:
        world.devnet(validators=5)
        yield world


def expect(agent, status, pattern, line):
    result, said = agent.command(*line.split())
    assert result == status and re.search(pattern, said, re.DOTALL), said + agent.tail()


def start_agent(world, *versions, **settings):
    agent = world.ready(0, world.in_its_hands(0, *versions, **settings))
    world.net.next_blocks(10, 1)
    return agent


def read_version(world):
    return (world.net.home_of(0) / "cosmovisor/current").resolve().name


def test_a_request_waits_for_the_repair_and_force_insists(world):
    agent, file = start_agent(world, "v2"), world.net.home_of(0) / "config/app.toml"
    pid = world.net.pid(0)
    expect(agent, 0, "", "reboot")
    file.write_text(TYPO)
    world.wait_for("turn-held", says="app.toml, line 1", limit_s=20)
    world.net.next_blocks(40, 1)
    assert world.net.pid(0) == pid and agent.status()["signing"]
    for line in ("reboot", "reboot --dry-run", "reboot --to v2", "reboot --now --to v2"):
        expect(agent, 2, "app.toml, line 1.*--force", line)
    file.write_text("")
    expect(agent, 0, "", "wait")
    assert world.net.pid(0) != pid
    file.write_text(TYPO)
    expect(agent, 0, "warning: the node cannot start again", "reboot --to v2 --force --wait")
    expect(agent, 0, "", "rollback --wait")
    assert read_version(world) == "genesis"


def test_a_dry_run_prints_no_argument_of_a_command(world, tmp_path):
    agent = start_agent(
        world, "v2", hooks__pre_stop="true hunter2", hooks__post_start="true -x=hunter2"
    )
    for line in ("reboot", "reboot --to v2 --json", "pause --stop --reason work"):
        status, said = agent.command(*line.split(), "--dry-run")
        assert status == 0 and "hooks.pre_stop: true" in said, said
        assert "hunter2" not in said and "--home" not in said, said
    key = "3f9a0c71b2d84e553f9a0c71b2d84e55"
    (tmp_path / key).mkdir()
    binary = Path(shutil.copy(world.program_of(0), tmp_path / key / "node"))
    checksum = f"--checksum=sha256:{hashlib.sha256(binary.read_bytes()).hexdigest()}"
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for line in ("reboot --to v3 --force", "upgrade prepare --name v3"):
            for name in ("node", "missing"):
                url = f"http://anna:hunter2@127.0.0.1:{server.server_port}/{key}/{name}?t=hunter2"
                status, said = agent.command(*line.split(), "--file", url, checksum, "--dry-run")
                assert (status == 0) == (name == "node") and f"/{name}" in said, said
                assert "hunter2" not in said and key not in said, said
        server.shutdown()


def test_a_turn_is_given_back_after_the_pause():
    with World() as world:
        world.devnet("kira", 4, "--block-time", "2s")  # leaves time between the pause and the stop
        agent = world.ready(0, world.in_its_hands(charter__block_time="2s"))
        pid = world.net.pid(0)
        expect(agent, 0, "", "reboot")
        agent.until(lambda status: status["state"] == "PAUSING", "it pauses")
        (world.net.home_of(0) / "config/app.toml").write_text(TYPO)
        agent.says("giving this turn back")
        since = world.head()
        world.until(lambda: world.signs(since), "it signs again")
        assert world.net.pid(0) == pid and world.shows("turn-held")


def test_a_hook_might_repair_it(world):
    agent = start_agent(world, hooks__pre_start="true")
    (world.net.home_of(0) / "config/app.toml").write_text(TYPO)
    expect(agent, 0, "warning: .*unless your hook.*app.toml", "reboot --wait")


def test_a_broken_binary_can_be_patched(world):
    agent = start_agent(world, "v2")
    world.program_of(0).write_text('#!/bin/sh\nexec /no/such/loader "$@"\n')
    expect(agent, 2, "does not run here", "reboot")
    expect(agent, 0, "", "reboot --to v2 --wait")


def wrap_binary(world, lines, version=""):
    """Makes a version of the node run these lines first."""
    program = world.program_of(0, version)
    program.write_text(program.read_text().replace("\nexec ", f"\n{lines}\nexec "))


def test_settings_that_the_binary_refuses(world):
    agent, file = start_agent(world, "v2", "v3"), world.net.home_of(0) / "config/app.toml"
    refusal = 'if [ "$1" = help ]; then ! grep -s bad "$4/config/app.toml"; exit; fi'
    for version in ("", "v2"):
        wrap_binary(world, refusal, version)
    pid = world.net.pid(0)
    expect(agent, 0, "", "reboot")
    file.write_text('pruning = "bad"\n')
    world.wait_for("turn-held", says="refuses the settings", limit_s=20)
    (held,) = [one for one in agent.status()["concerns"] if one["code"] == "turn-held"]
    assert "pruning" in held["quote"]["text"] and "pruning" not in held["why"]
    for line in ("reboot", "reboot --dry-run", "reboot --to v2"):
        expect(agent, 2, "refuses the settings.*--force", line)
    expect(agent, 0, "", "reboot --to v3 --dry-run")
    assert world.net.pid(0) == pid
    file.write_text("")
    expect(agent, 0, "", "wait")
    assert world.net.pid(0) != pid
    file.write_text('pruning = "bad"\n')
    expect(agent, 0, "warning: the node cannot start again", "reboot --force --wait")


@pytest.mark.parametrize("world", ["cosmos"], indirect=True)
def test_a_key_that_a_wrapper_brings(world):
    agent, home = start_agent(world, "new"), world.net.home_of(0)
    key = home / "config/priv_validator_key.json"
    vault = key.rename(world.net.home / "vault")
    expect(agent, 2, "is missing: .*priv_validator_key.json", "reboot")
    wrap_binary(world, f'[ "$1" != start ] || cp {vault} {key}')
    expect(agent, 0, "warning: .*is missing.*unless a wrapper", "reboot")
    expect(agent, 0, "", "reboot --now --wait")  # the chain is too young for turns
    key.unlink()
    file = world.program_of(0, "new")
    checksum = hashlib.sha256(file.read_bytes()).hexdigest()
    prepare = f"upgrade prepare --name v2 --height 90000 --file {file} --checksum sha256:{checksum}"
    expect(agent, 0, "", prepare)
    expect(agent, 0, "", "reboot --now --wait")
    agent.until(lambda status: status["upgrade"]["armed"], "it is armed")


def test_check_has_the_agents_environment(world):
    world.ready(0, world.in_its_hands(process__backups=None), UNSAFE_SKIP_BACKUP="true")
    lines = json.loads(world.run(0, "stagger check --json").stdout)["checks"]
    assert "none is made" in next(line["text"] for line in lines if line["topic"] == "backup")


@pytest.mark.parametrize("world", ["kira", "cosmos"], indirect=True)
def test_an_urgent_patch_and_its_rollback(world):
    agent = start_agent(world, "v2", process__backups=2)
    expect(agent, 0, "", "hold")
    expect(agent, 2, "v3", "reboot --now --to v3")
    expect(agent, 0, "trial", "reboot --now --to v2 --dry-run")
    expect(agent, 0, "still on trial", "reboot --now --to v2 --wait")
    assert read_version(world) == "v2" and list(world.net.home_of(0).glob("data-backup-*"))
    expect(agent, 0, "", "rollback")
    expect(agent, 0, "OK: a rollback is waiting for its turn", "status")
    expect(agent, 0, "", "rollback --now --wait")
    expect(agent, 0, "the rollback is done", "explain")
    assert read_version(world) == "genesis"


@pytest.mark.parametrize("world", ["cosmos"], indirect=True)
def test_an_urgent_patch_stops_no_chain(world):
    agent = start_agent(world, "v2")
    agent.signal(signal.SIGSTOP)  # its view gets old
    world.net.node("stop", 4)
    world.net.next_blocks(10, 1)
    threading.Timer(0.2, agent.signal, [signal.SIGCONT]).start()
    assert agent.talk("reboot", now=True, to="v2")["code"] == "last-member"
    assert agent.status()["state"] == "IDLE"


@pytest.mark.parametrize("world", ["cosmos"], indirect=True)
def test_a_restore_in_a_halt_warns(world):
    agent = start_agent(world, process__backups=1)
    expect(agent, 0, "", "pause --force --reason backup --wait")
    expect(agent, 0, "", "backup make")
    assert "warning" not in agent.command("backup", "restore", "latest")[1]
    world.net.node("stop", 4)
    agent.asked(lambda: agent.talk("check")["signer_in_halt"], "it reports the halt")
    expect(agent, 0, "warning: .*the chain has halted", "backup restore latest")


def test_a_patch_needs_a_backup_unless_they_are_off_or_it_is_a_repair(world):
    """The agent runs without root's right to read any folder."""
    home = world.net.home / "closed"
    (home / "data").mkdir(0, parents=True)
    steps = {f"command.{step}": "true" for step in ("stop", "start", "reinit")}
    agent = world.agent(0, {"runtime.driver": "command", "process.home": home, **steps})
    words = agent.words()
    if os.geteuid() == 0:
        agent.words = lambda: ["setpriv", "--bounding-set=-dac_override,-dac_read_search", *words]
    world.ready()
    expect(agent, 0, "", "hold")
    for other_home in (home, None, world.net.home):
        world.change(process__home=other_home)
        world.ready()
        for line in ("reboot --to v2 --dry-run", "reboot --to v2", "reboot --to v2 --force"):
            expect(agent, 2, r"process\.home.*process\.backups = 0", line)
        expect(agent, 0, "", "reboot --dry-run")
    world.change(process__backups="0")
    world.ready()
    expect(agent, 0, "command.restore", "reboot --to v2 --dry-run")
    world.change(process__backups=None)
    world.ready()
    for number in (1, 2):
        world.net.node("stop", number)
    agent.asked(lambda: agent.command("reboot", "--to", "v2")[0] == 0, "the halt lifts the refusal")


def test_a_node_on_a_full_disk_keeps_running(world):
    hands, data = world.in_its_hands(0), world.net.home_of(0) / "data"
    files = shutil.copytree(data, world.net.home / "files")
    mount = ["mount", "-t", "tmpfs", "-o", "size=32m,mode=700", "tmpfs", data]
    if subprocess.run(mount, check=False).returncode:
        pytest.skip("no namespaces of one's own here: nothing can be mounted")
    world.stack.callback(subprocess.run, ["umount", "-l", data], check=False)
    shutil.copytree(files, data, dirs_exist_ok=True)
    agent = world.ready(0, hands)
    world.net.next_blocks(10, 1)
    expect(agent, 0, "", "reboot --dry-run")
    (data / "filler").write_bytes(bytes(shutil.disk_usage(data).free - 500_000))
    expect(agent, 2, "is full", "reboot")
    (data / "filler").unlink()
    expect(agent, 0, "", "reboot --dry-run")


def test_arguments_in_one_pair_of_quotation_marks_are_named(world):
    agent = start_agent(world)
    world.change(process__args=f'"{agent.settings["process.args"]}"')
    world.ready()
    assert "remove the quotation marks" in " ".join(agent.command("check")[1].split())
    expect(agent, 2, "remove the quotation marks", "reboot")
    again = world.run(
        0,
        f"stagger setup --yes --user root --node-home {world.net.home_of(0)} "
        f"--process-args 'start --home {world.net.home_of(0)}'",
    )
    assert re.search(r"Next:.*restart the agent", again.stdout, re.DOTALL), again


def test_a_pause_stops_the_node_only_if_asked(world):
    agent = start_agent(world)
    for line in ("hold", "pause --reason disk --stop"):
        expect(agent, 0, "", line)
    agent.kill()
    world.ready()
    expect(agent, 0, "", "unhold")
    expect(agent, 0, "the node is stopped", "wait --for out")
    assert not world.net.pid(0)
    expect(agent, 0, "", "unpause --wait")
    expect(agent, 0, "you can stop the node", "pause --reason disk --wait")
    assert world.net.pid(0)
    expect(agent, 0, "the node is stopped", "pause --reason disk --stop --wait")
    assert not world.net.pid(0)


@pytest.mark.parametrize("world", ["cosmos"], indirect=True)
def test_a_cosmos_host_without_a_kind(world):
    settings = world.in_its_hands(0, "v2", chain__kind=None, charter__reserve=3)
    agent = world.ready(0, settings, STAGGER_NOTIFY_COMMAND="true")
    assert b"STAGGER_NOTIFY" not in Path(f"/proc/{world.net.pid(0)}/environ").read_bytes()
    agent.says("charter.reserve has no effect")
    assert re.search("prepared +v2", world.run(0, "stagger upgrade status").stdout)
    world.net.next_blocks(10, 1)
    expect(agent, 2, "if it is shorter$", "reboot --to v2 --expected 110m")
    expect(agent, 2, "the work takes 3h", "reboot --to v2 --expected 3h --no-budget")
    expect(agent, 0, "", "reboot --to v2 --expected 110m --no-budget")
    assert agent.status()["why"]["code"] != "jail"
    expect(agent, 0, "", "cancel")
    agent.write(chain__others=None)
    world.booting.touch()
    world.boot()
    world.ready()


@pytest.mark.parametrize("world", ["dcl"], indirect=True)
def test_a_pending_upgrade_is_named(world):
    agent = start_agent(world, "v2.0.0")
    world.tx([1], "propose-upgrade", "--name", "v2", "--height", "100000")
    world.tx([2], "approve-upgrade", "--name", "v2")
    world.wait_for("upgrade-unready", says="v2")
    done = world.run(0, f"stagger upgrade prepare --name v2.0.0 --file {world.program_of(0)}")
    assert done.returncode == 0 and "pending upgrade is called v2:" in done.stderr
    expect(agent, 0, "warning: upgrade v2 is pending", "reboot --to v2.0.0")


def test_a_plan_claims_no_more_than_has_happened():
    with World() as world:
        agent = start_single_validator(world, upgrade__mode="ask")
        propose_upgrade(world, GOOD, "--instate", "--skip-handler", ahead_s=9000)
        agent.asked(lambda: "in this node's next turn" in str(agent.status()["upgrade"]), "a plan")
    with World() as world:
        agent = start_single_validator(world, upgrade__mode="ask")
        propose_upgrade(world, GOOD, "--instate", ahead_s=9000)
        status = agent.until(lambda now: "verified" in (now["upgrade"] or {}), "a plan")
        assert status["upgrade"]["checked"] is False


@pytest.mark.parametrize("world", ["cosmos"], indirect=True)
def test_an_announced_height_next_to_damaged_files(world):
    agent, home = start_agent(world, "new", runtime__signs_on="yes"), world.net.home_of(0)
    aside = (home / "config/genesis.json").rename(home / "aside")
    expect(agent, 0, "is missing: .*genesis.json", "reboot --dry-run")
    aside.rename(home / "config/genesis.json")
    settings, file = home / "config/config.toml", world.program_of(0, "new")
    good = settings.read_text()
    settings.write_text(good + TYPO)
    prepare = (
        f"upgrade prepare --name v2 --height 90000 --file {file} "
        f"--checksum sha256:{hashlib.sha256(file.read_bytes()).hexdigest()}"
    )
    expect(agent, 0, "", prepare)
    said = world.wait_for(
        "arming-late", "arming-in-doubt", says="could not start again", limit_s=30
    )
    assert "--now" not in said
    settings.write_text(good)
    agent.until(lambda status: status["upgrade"]["armed"], "it is armed")
    world.program_of(0, "v2").write_text(file.read_text() + "# a different build\n")
    world.wait_for("upgrade-unready", says="was replaced", limit_s=30)
    expect(agent, 0, "", prepare)
    world.until(lambda: not world.shows(says="was replaced"), "the alert ends")
