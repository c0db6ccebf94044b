"""Tests a patch on a host without backups: the budget pages and undoes nothing, and a migration
holds the stops that could ruin the data. They need the virtual clock."""

import shutil

import pytest

from tests.agent.test_before_stop import expect, read_version, start_agent
from tests.runbook.world import World
from tests.support.net import STAGGER

WINDOW = 200  # the budget is a quarter of it


@pytest.fixture(name="world")
def start_world():
    with World("cosmos") as world:
        world.devnet("cosmos", 5, "--signed-blocks-window", str(WINDOW))
        yield world


def delay_start(world, work="sleep 0.5"):
    """Lets v2 do this before it opens its RPC. Returns the file that ends that."""
    program, over = world.program_of(0, "v2"), world.net.home / "over"
    wait = f'[ "$1" != start ] || until [ -e {over} ]; do {work}; done\n'
    program.write_text(program.read_text().replace("exec ", f"{wait}exec ", 1))
    return over


def begin_migration(world, **settings):
    agent, folder = start_agent(world, "v2", **settings), world.net.home_of(0) / "data/new.db"
    over = delay_start(world, f"mkdir -p {folder}; date >{folder}/1.log; sleep 0.5")
    expect(agent, 0, "", "reboot --now --to v2")
    agent.asked(
        lambda: agent.talk("reboot", dry_run=True).get("code") == "migrating", "it migrates"
    )
    world.net.next_blocks(10, 1)
    return agent, over


def await_concern(agent, code):
    def find():
        return next((one for one in agent.status()["concerns"] if one["code"] == code), None)

    return agent.asked(find, code)


def test_the_budget_pages_with_the_command_that_undoes_the_version(world):
    agent = start_agent(world, "v2")
    delay_start(world)
    expect(agent, 0, "", "reboot --now --to v2")
    world.net.next_blocks(WINDOW // 4 + 5, 1)
    concern = await_concern(agent, "budget-used-up")
    assert (concern["level"], read_version(world)) == ("critical", "v2")
    expect(agent, 0, "", concern["remedy"].removeprefix("stagger "))
    agent.until(lambda status: status["signing"], "it signs again")
    assert read_version(world) == "genesis"


def test_with_a_backup_the_budget_undoes_that_version(world):
    agent = start_agent(world, "v2", process__backups=None)
    delay_start(world)
    expect(agent, 0, "", "reboot --now --to v2")
    world.net.next_blocks(WINDOW // 4 + 10, 1)
    assert read_version(world) == "genesis"


def test_a_maintenance_waits_for_the_end_of_a_migration(world):
    agent, over = begin_migration(world, runtime__signs_on="yes")  # so its turn comes at once
    expect(agent, 0, "", "pause --until-boot --reason kernel")
    world.net.next_blocks(10, 1)
    status = agent.status()
    assert (status["why"]["code"], status["errand"]) == ("migrating", "maintenance")
    assert status["state"] != "OFFLINE"
    over.touch()
    agent.until(lambda status: status["state"] == "OFFLINE", "the maintenance begins")


def test_the_page_names_the_way_past_a_maintenance_that_waits(world):
    agent, _ = begin_migration(world)
    expect(agent, 0, "", "pause --until-boot --reason kernel")
    world.net.next_blocks(WINDOW // 4, 1)
    steps = await_concern(agent, "migration-slow")["steps"]
    for step in steps[:2]:
        expect(agent, 0, "", step["command"].removeprefix("stagger "))
    agent.until(lambda status: status["signing"], "it signs again")
    assert read_version(world) == "genesis"


def test_only_force_interrupts_a_migration(world):
    agent, _ = begin_migration(world)
    for request in ({}, {"to": "v2"}):
        assert agent.talk("reboot", now=True, **request)["code"] == "migrating"
    expect(agent, 2, "stagger reboot --now --force", "reboot")
    expect(agent, 0, "", "reboot --now --force")
    world.net.next_blocks(10, 1)
    expect(agent, 0, "warning: .*migration", "pause --force --until-boot --reason disk")
    agent.until(lambda status: status["state"] == "OFFLINE", "it is stopped")


@pytest.mark.parametrize(("backups", "code"), [("0", "migrating"), (None, None)])
def test_a_further_patch_needs_force_only_without_a_backup(world, backups, code):
    agent, _ = begin_migration(world, process__backups=backups)
    world.program_of(0, "v3").parent.mkdir(parents=True)
    shutil.copy(world.program_of(0, "v2"), world.program_of(0, "v3"))
    assert agent.talk("reboot", to="v3", dry_run=True).get("code") == code
    expect(agent, 0, "", "reboot --to v3 --force")


def test_a_version_that_cannot_be_watched_counts_as_migrating(world):
    steps = {f"command.{step}": "true" for step in ("start", "reinit")}
    steps["command.stop"] = f"{STAGGER} devnet node stop 0 --dir {world.net.dir}"
    steps["command.restore"] = f"touch {world.net.home}/restored"
    settings = {"runtime.driver": "command", "process.backups": "0", "limits.trial": "10s"}
    agent = world.ready(0, settings | steps)
    world.net.next_blocks(10, 1)
    assert agent.talk("reboot", now=True, dry_run=True)["ok"]
    expect(agent, 0, "", "reboot --now --to v2")
    world.net.next_blocks(30, 1)
    assert not (world.net.home / "restored").exists()
    assert agent.talk("reboot", now=True)["code"] == "migrating"
    expect(agent, 0, "", "reboot --now --force")


def test_a_migration_with_a_backup_holds_no_stop(world):
    agent, _ = begin_migration(world, process__backups=None)
    expect(agent, 0, "", "reboot --now")
    world.net.next_blocks(10, 1)
    expect(agent, 0, "", "pause --until-boot --reason kernel")
    assert agent.status()["state"] == "OFFLINE"
