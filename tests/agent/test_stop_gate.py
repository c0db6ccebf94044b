"""Tests the stops that skip a turn: of a validator with a third of the power, in a halt, and for an
announced height."""

import hashlib
import signal

import pytest

from tests.agent.test_before_stop import TYPO, expect, read_version, start_agent
from tests.runbook.world import SwitchableProxy, World


@pytest.fixture(name="world")
def start_world(request):
    kind, validators = request.param
    with World(kind) as world:
        world.devnet(validators=validators)
        yield world


def on(kind, validators):
    return pytest.mark.parametrize("world", [(kind, validators)], indirect=True)


def prepare_height(world, agent, blocks):
    file, height = world.program_of(0, "new"), world.head() + blocks
    checksum = hashlib.sha256(file.read_bytes()).hexdigest()
    line = f"upgrade prepare --name v1.6.0 --height {height} --file {file}"
    expect(agent, 0, "", f"{line} --checksum sha256:{checksum}")
    return height


def list_codes(agent):
    return {one["code"]: one["level"] for one in agent.status()["concerns"]}


@on("cosmos", 4)
def test_a_restart_without_a_turn_needs_force_for_a_node_that_cannot_start(world):
    agent, pid = start_agent(world), world.net.pid(0)
    (world.net.home_of(0) / "config/app.toml").write_text(TYPO)
    for line in ("reboot --now", "reboot --now --dry-run"):
        expect(agent, 2, "app.toml", line)
    assert world.net.pid(0) == pid
    expect(agent, 0, "", "reboot --now --force --wait")
    assert world.net.pid(0) != pid


@on("cosmos", 4)
def test_a_node_that_does_not_sign_is_restarted_despite_a_typo(world):
    agent = start_agent(world)
    (world.net.home_of(0) / "config/app.toml").write_text(TYPO)
    assert agent.talk("reboot", now=True)["code"] == "cannot-start"
    world.signal(0, signal.SIGSTOP)
    agent.asked(lambda: agent.talk("reboot", now=True)["ok"], "the restart is accepted")


@on("cosmos", 3)
def test_a_validator_with_a_third_can_patch_and_pause(world):
    agent = start_agent(world, "v2")
    assert agent.talk("reboot", now=True, to="v2")["code"] == "last-member"
    expect(agent, 0, "the chain halts", "reboot --now --to v2 --force --dry-run")
    expect(agent, 0, "the chain halts", "reboot --now --to v2 --force --wait")
    assert read_version(world) == "v2"
    expect(agent, 2, "reboot --now --to genesis --force", "rollback --now")
    expect(agent, 0, "", "reboot --now --to genesis --force --wait")
    assert read_version(world) == "genesis"
    world.net.next_blocks(10, 1)
    expect(agent, 0, "the chain halts", "pause --force --reason disk --wait")
    assert not world.net.pid(0)
    # Of three validators, the witness has only one further node to confirm the halt.
    expect(agent, 0, "", "unpause --force --wait")
    world.net.next_blocks(3, 1)


@on("cosmos", 4)
def test_force_halts_no_chain_that_waiting_would_spare(world):
    agent = start_agent(world, "v2")
    world.net.node("stop", 3)
    world.net.next_blocks(10, 1)
    assert agent.talk("reboot", now=True, force=True, to="v2")["code"] == "last-member"
    assert agent.talk("pause", force=True, reason="disk")["code"] == "last-member"


@on("cosmos", 4)
def test_an_urgent_patch_looks_at_the_chain_again_after_its_hook(world, tmp_path):
    hook = tmp_path / "hook"
    hook.write_text(f"#!/bin/sh\nwhile [ ! -e {tmp_path}/go ]; do sleep 0.2; done\n")
    hook.chmod(0o700)
    agent, pid = start_agent(world, "v2", hooks__pre_stop=hook), world.net.pid(0)
    expect(agent, 0, "", "reboot --now --to v2")
    world.net.node("stop", 3)
    world.net.next_blocks(10, 1)
    (tmp_path / "go").touch()
    agent.until(lambda status: status["state"] == "WAITING", "it waits for a turn")
    assert world.net.pid(0) == pid


def start_agent_behind_proxy(world, **settings):
    proxy = SwitchableProxy(world.net.urls[0])
    return start_agent(world, "v2", chain__node=proxy.url, **settings), proxy


def try_forced_pause(agent):
    return agent.talk("pause", force=True, reason="disk", dry_run=True)


@pytest.mark.parametrize("world", [("cosmos", 5), ("kira", 5)], indirect=True)
def test_old_blocks_permit_no_stop_of_a_node_that_signs(world):
    agent, proxy = start_agent_behind_proxy(world, chain__others="none")
    pid = world.net.pid(0)
    assert try_forced_pause(agent)["ok"]
    proxy.leads_to("")
    agent.asked(lambda: not try_forced_pause(agent)["ok"], "the forced pause is refused")
    assert agent.talk("pause", force=True, reason="disk")["code"] == "need-unknown"
    assert agent.talk("reboot", now=True, force=True, to="v2")["code"] == "need-unknown"
    assert not agent.talk("ok-to-stop")["ok_to_stop"]
    assert agent.talk("reboot", now=True, dry_run=True)["ok"]
    assert world.net.pid(0) == pid
    proxy.leads_to(world.net.urls[0])
    agent.asked(lambda: try_forced_pause(agent)["ok"], "present blocks permit it")


@on("cosmos", 5)
def test_a_witness_shows_that_the_chain_can_spare_a_silent_node(world):
    agent, proxy = start_agent_behind_proxy(world)
    proxy.leads_to("")
    world.net.next_blocks(100, 1)
    agent.asked(lambda: try_forced_pause(agent)["ok"], "the witness's blocks permit it")


@on("cosmos", 5)
def test_a_node_whose_state_stands_still_is_not_needed(world):
    agent = start_agent(world, "v2", chain__others="none")
    world.signal(0, signal.SIGSTOP)
    world.net.next_blocks(100, 1)
    agent.asked(lambda: agent.talk("reboot", now=True, to="v2")["ok"], "the patch is accepted")


@on("cosmos", 4)
def test_a_node_that_answers_in_a_halt_is_checked_before_its_stop(world):
    agent, pid = start_agent(world, "v2"), world.net.pid(0)
    for number in (2, 3):
        world.net.node("stop", number)
    world.wait_for("chain-stopped")
    settings = world.net.home_of(0) / "config/app.toml"
    settings.write_text(TYPO)
    agent.until(
        lambda status: "stagger check" in [one.get("remedy") for one in status["concerns"]],
        "it advises the check",
    )
    assert "stagger reboot" not in [one.get("remedy") for one in agent.status()["concerns"]]
    for request in ({}, {"now": True}, {"to": "v2"}):
        assert agent.talk("reboot", **request)["code"] == "cannot-start"
    assert world.net.pid(0) == pid
    settings.write_text("")
    world.program_of(0).unlink()
    assert agent.talk("reboot")["code"] in ("cannot-start", "target")
    assert agent.talk("reboot", to="v2")["ok"]
    world.until(lambda: read_version(world) == "v2", "the patch replaces the binary")


@on("dcl", 1)
def test_force_never_pauses_the_last_validator(world):
    agent = world.ready(0, world.in_its_hands(0, "v2"))
    assert agent.talk("reboot", now=True, force=True, to="v2")["code"] == "last-member"
    assert agent.talk("pause", force=True, reason="disk")["code"] == "last-member"


@on("cosmos", 4)
def test_an_arming_waits_while_the_chain_needs_the_node(world):
    agent, pid = start_agent(world, "new"), world.net.pid(0)
    world.net.node("stop", 3)
    world.net.next_blocks(10, 1)
    height = prepare_height(world, agent, 150)
    world.until(lambda: world.net.pid(0) != pid or world.head() > height, "the restart")
    assert height - 40 < world.head() < height
    agent.until(lambda status: status["upgrade"]["armed"], "it is armed")


@on("cosmos", 4)
def test_an_arming_spares_a_node_that_cannot_start(world):
    agent, pid = start_agent(world, "new"), world.net.pid(0)
    settings = world.net.home_of(0) / "config/config.toml"
    good = settings.read_text()
    settings.write_text(good + TYPO)
    height = prepare_height(world, agent, 150)
    world.until(lambda: world.head() >= height - 60, "all slots have passed")
    assert world.net.pid(0) == pid
    codes = list_codes(agent)
    assert "critical" in (codes.get("arming-late"), codes.get("arming-in-doubt")), codes
    settings.write_text(good)
    agent.until(lambda status: status["upgrade"]["armed"], "it is armed")
    assert world.head() < height
