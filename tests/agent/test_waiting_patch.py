"""Tests what later requests do to a patch that waits for its turn. They need the virtual clock."""

import pytest

from tests.agent.test_before_stop import expect, read_version, start_agent
from tests.runbook.world import World


@pytest.fixture(name="world")
def start_world():
    with World("kira") as world:
        world.devnet(validators=5)
        yield world


@pytest.fixture(name="agent")
def hold_patch(world):
    agent = start_agent(world, "v2", "v3")
    expect(agent, 0, "", "hold")
    expect(agent, 0, "", "reboot --to v2 --expected 7m")
    return agent


@pytest.mark.parametrize("restart", ["reboot", "reboot --now"])
def test_a_restart_drops_no_patch(world, agent, restart):
    expect(agent, 0, "", restart)
    assert agent.status()["runtime"]["target"] == "v2"
    expect(agent, 0, "", "unhold")
    agent.asked(lambda: read_version(world) == "v2", "the patch is installed")


def test_nor_does_one_that_ends_a_maintenance(world, agent):
    expect(agent, 0, "", "pause --force --reason disk --wait")
    expect(agent, 0, "", "unhold")
    expect(agent, 0, "v2", "reboot --end-maintenance --wait")
    assert read_version(world) == "v2"


def test_a_further_patch_names_the_one_that_it_drops(agent):
    expect(agent, 0, "warning: .*v2", "reboot --to v3")
    assert agent.status()["runtime"]["target"] == "v3"


def test_a_restart_revives_no_patch_that_was_cancelled(world, agent):
    expect(agent, 0, "", "cancel")
    expect(agent, 0, "", "unhold")
    expect(agent, 0, "", "reboot --wait")
    assert read_version(world) == "genesis"
