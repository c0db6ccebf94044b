"""Tests that the advice of status rests on evidence: an excuse has a limit, what is over stays as
it ended, and each lack of an upgrade is named, with its command once. They need the virtual clock.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import time

import pytest

from tests.agent import test_idle_chain as idle
from tests.fleet.place import INSIDE
from tests.runbook.scenes_upgrade import GOOD, VOTES, propose_upgrade
from tests.runbook.world import World
from tests.support.agent_case import Proxy
from tests.support.net import poll, skip
from tests.support.status_text import find_repetition


def find_concern(world, code):
    return next((one for one in world.status()["concerns"] if one["code"] == code), None)


def await_concern(world, code, limit_s=150):
    return poll(lambda: find_concern(world, code), f"status has {code}", limit_s, 1)


@pytest.mark.parametrize("does_height_rise", [False, True])
def test_catching_up_ends_when_the_height_stands_still(does_height_rise):
    with World() as world:
        net = world.devnet("cosmos", 4, "--block-time", "1s", "--signed-blocks-window", "10000")
        node = world.stack.enter_context(Proxy(net.urls[0], {}))
        peers = net.home_of(0) / "peers"
        peers.write_text("all\n")
        agent = world.agent(0, world.in_its_hands(0, chain__node=node.here))
        agent.start().until(lambda status: status.get("signing"), "it signs")
        node.changes["status"] = lambda _, status: {
            **status,
            "sync_info": {**status["sync_info"], "catching_up": True},
        }
        height = world.head()
        for _ in range(8):
            peers.write_text(f"{height}\n")
            height += does_height_rise
            time.sleep(10)
        stuck = find_concern(world, "node-stuck")
        assert (stuck is None) == does_height_rise, world.brief()
        assert does_height_rise or stuck["remedy"].startswith("stagger reboot")


def test_a_full_disk_is_urgent_and_comes_before_a_restart():
    with World() as world:
        net = world.devnet("cosmos", 4, "--block-time", "1s", "--signed-blocks-window", "10000")
        settings = world.in_its_hands()
        data, saved = net.home_of(0) / "data", net.home / "saved"
        shutil.copytree(data, saved)
        if not os.environ.get(INSIDE):
            skip("no namespaces of one's own here: nothing can be mounted")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", data], check=True)
        world.stack.callback(subprocess.run, ["umount", "-l", data])
        shutil.copytree(saved, data, dirs_exist_ok=True)
        world.ready(0, settings)
        with (data / "filler").open("wb", buffering=0) as filler:
            for _ in range(10):  # what the node frees is taken too
                with contextlib.suppress(OSError):
                    while filler.write(bytes(4096)):
                        pass
                time.sleep(0.2)
        assert await_concern(world, "disk-full")["level"] == "error"
        await_concern(world, "node-disk-full")
        first = world.status()["concerns"][0]
        assert (first["code"], first["remedy"].split()[0]) == ("node-disk-full", "df")
        (data / "filler").unlink()
        poll(lambda: not find_concern(world, "node-disk-full"), "the disk is not blamed", 20, 1)


def test_a_failed_patch_is_named_and_not_blamed_for_a_later_hang():
    bad = "v0.4.14-no-start"
    with World() as world:
        world.devnet()
        agent = world.ready(0, world.in_its_hands(0, bad, limits__attempts="1"))
        agent.command("reboot", "--to", bad, "--wait")
        agent.until(lambda status: status["signing"] and status["state"] == "DONE", "it is back")
        time.sleep(10)
        before = await_concern(world, "turn-failed")
        assert before["subject"] == bad and bad in world.status()["verdict"]["sentence"]
        world.signal(0, signal.SIGSTOP)
        world.stack.callback(world.signal, 0, signal.SIGCONT)
        await_concern(world, "node-hangs")
        after = find_concern(world, "turn-failed")
        assert (after["why"], after["quote"]) == (before["why"], before["quote"])


def test_each_lack_of_an_upgrade_is_named_with_its_command_once():
    with World() as world:
        net = world.devnet("kira", 4, *VOTES)
        world.ready(0, world.in_its_hands(0, upgrade__mode="ask"))
        with (net.home_of(0) / "config/app.toml").open("r+") as settings:
            rest = [line for line in settings if not line.startswith("halt-height")]
            settings.seek(0)
            settings.writelines([f"halt-height = {world.head() + 1000}\n", *rest])
        propose_upgrade(world, GOOD, "--instate", ahead_s=3000)
        poll(lambda: len(await_concern(world, "upgrade-unready")["steps"]) == 3, "three lacks")
        concern = find_concern(world, "upgrade-unready")
        commands = [step["command"].split(" --")[0] for step in concern["steps"]]
        assert commands == ["stagger upgrade prepare", "stagger reboot", "stagger upgrade go"]
        assert "`" not in concern["why"]
        for line in "stagger status", "stagger upgrade status":
            text = world.run(0, line).stdout
            assert text.count(f"prepare --name {GOOD}") == 1, text
            assert not find_repetition(text).startswith("stagger"), text


def test_a_lone_agent_waits_for_no_blocks_while_they_come():
    with World() as world:
        net = world.devnet("kira", 4, *VOTES)
        agent = world.ready(0, world.in_its_hands(0, GOOD, upgrade__mode="auto"))
        propose_upgrade(world, GOOD, "--instate")
        poll(lambda: agent.status().get("situation"), "the chain halts", 90, 1)
        for number in 1, 2, 3:
            world.by_hand(number, GOOD)
        trial = await_concern(world, "chain-on-trial")
        net.next_blocks(3, 1)
        status = world.status()
        rows = {row["name"]: row for row in status["checklist"]["rows"]}
        assert (status["upgrade"]["waits_ms"], rows["network"]["level"]) == (None, "ok")
        assert "by hand" in trial["why"]


class Resting(idle.Resting):
    def test_no_block_since_a_maintenance_is_no_missed_signature(self) -> None:
        agent = self.start_agent(self.pager)
        agent.command("pause", "--stop", "--reason", "work", "--expected", "5m", "--wait")
        time.sleep(20)
        agent.command("unpause")
        for _ in range(4):
            time.sleep(10)
            said = agent.command("status")[1]
            self.assertNotRegex(said, "not signing|signs nothing|CRITICAL")
        self.assertNotIn("critical", self.sent.read_text())
