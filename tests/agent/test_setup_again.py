"""Tests a repeated `stagger setup` next to a running agent: new witnesses, and a new address."""

import json
import re
import signal

import pytest

from tests.runbook.world import World


@pytest.fixture(name="world")
def start_world():
    with World("cosmos") as world:
        world.devnet(validators=5)
        yield world


def start_agent(world, **settings):
    """Starts the agent of node 0 with a file that `setup` has completed, by default with no witness."""
    own = world.in_its_hands(0, account__key_file=None, **{"chain__others": None, **settings})
    agent = world.agent(0, own)
    status, said = agent.command("setup", "--yes", "--user", "root")
    assert status == 0, said
    world.ready()
    world.net.next_blocks(10, 1)
    return agent


def read_key_line(agent):
    return re.search(r"(?m)^key +(.*)", agent.command("check")[1])[1]


@pytest.mark.parametrize("has_witness", [True, False])
def test_the_advice_of_check_reaches_the_running_agent(world, has_witness):
    agent = start_agent(world, process__on_stop="stop")
    node, line = world.net.pid(0), read_key_line(agent)
    assert line.startswith("warning")
    with_url, without = re.findall(r"`stagger (setup [^`]*)`", line)
    command = with_url.replace("URL", world.net.urls[1]) if has_witness else without
    status, said = agent.command(*command.split())
    assert status == 0 and "Next:" not in said, said
    assert not read_key_line(agent).startswith("warning")
    assert world.net.pid(0) == node
    status, said = agent.command("pause", "--stop", "--force", "--reason", "disk", "--wait")
    assert status == 0 and not world.net.pid(0), said


def test_a_reload_without_new_witnesses_does_not_begin_again(world):
    agent = start_agent(world)
    agent.signal(signal.SIGHUP)
    agent.says("settings read again")
    assert "chain.others" not in agent.log()


def test_the_address_of_a_different_node_is_refused(world):
    agent = start_agent(world)
    before = agent.conf.read_text()
    status, said = agent.command("setup", "--yes", "--node", world.net.urls[1])
    assert (status, agent.conf.read_text()) == (1, before), said
    same = world.net.urls[0].replace("127.0.0.1", "localhost")
    for url in (same, "http://127.0.0.1:1", world.net.urls[0]):
        status, said = agent.command("setup", "--json", "--node", url)
        differences = json.loads(said)["differences"]
        assert status == 0 and all("chain.node" in line for line in differences), said


def test_a_different_node_on_the_configured_port_changes_nothing(world):
    agent = start_agent(world)
    agent.conf.write_text(agent.conf.read_text().replace(world.net.urls[0], world.net.urls[1]))
    assert agent.command("setup", "--yes", "--node", world.net.urls[1])[0] == 1
    result = json.loads(agent.command("setup", "--json")[1])
    assert result["differences"] == [] and "validator" not in result


def test_an_agent_without_a_home_knows_its_node_by_the_old_address(world):
    agent = world.agent(0, {"runtime.driver": "none", "account.key_file": None})
    assert agent.command("setup", "--yes", "--node", world.net.urls[1])[0] == 1
    status, said = agent.command("setup", "--yes", "--node", world.net.urls[0])
    assert status == 0, said


def test_the_recipe_for_a_different_disk(world):
    agent, old = start_agent(world, chain__others=world.net.urls[1]), world.net.home_of(0)
    new = old.with_name("big")
    assert agent.command("pause", "--stop", "--force", "--reason", "disk", "--wait")[0] == 0
    old.rename(new)
    old.mkdir()  # The devnet keeps its lock there.
    assert agent.command("setup", "--yes")[0] == 1
    status, said = agent.command("setup", "--yes", "--node-home", str(new))
    assert status == 0, said
    agent.stop()
    agent.start().runs()
    assert agent.command("unpause")[0] == 0
    world.ready()
    assert not (old / "data").exists()
