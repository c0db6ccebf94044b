"""Soft upgrades of real sekaid validators: proposed and voted upon with `stagger tx`, and an agent beside each validator that
reboots its node before the time has come.

First, one has not voted YES: its agent says so with the remedy and does not pause; after the vote it goes like the others.
Another is asked for its reboot when its turn would not be finished, and goes after the upgrade. Nobody is out at upgrade_time.

Then one is paused by hand and never votes. Still paused at upgrade_time it would stop the chain for good: its agent brings it
back before. So the chain pauses it, and the agent brings it back with the version that it has.

Meanwhile agents die at random moments, and are started again.

Judged from the blocks, and from what the chain keeps of validators and plans.

    STAGGER=build/dev/stagger python3 -m tests.real.upgrade [--block-time TIME] [--kills N] [--seed S]
"""
import argparse
import json
import random
import re
import shlex
import subprocess
import threading
import time

from tests.real.real_fleet import RealFleet
from tests.fleet.judge import judge_fleet, unix
from tests.support.net import STAGGER, need_stagger, poll
from tests.real.peers import peer
from tests.fleet.place import Place, own_world
from tests.support.wire import Account, plan_of, record_of, vote

VALIDATORS, SILENT, LATE = 7, 6, 5
VERSION = "v2"
VOTE_S, ENACT_S = 20, 2
TIME_S, SHORT_S = 110, 45  # from a proposal to its upgrade; three waves of turns fit into the first even if blocks are twice as slow
NO_TIME_S = 20  # before an upgrade, when no turn fits any more: blocks around the work alone take longer


def operator(fleet, number, *words):
    """What `stagger WORDS` answers the operator of that validator."""
    done = subprocess.run([STAGGER, *words, "--json", "--config", str(fleet.net.dir / "agents" / f"{number}.conf")],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False)
    assert done.returncode == 0, f"stagger {' '.join(words)}: status {done.returncode}: {done.stdout}{done.stderr}"
    return json.loads(done.stdout)


class Upgrade:
    """A plan that is voted upon; the chain gives it the next number."""

    def __init__(self, fleet, name, in_s, voters):
        self.fleet, self.net, self.name, self.time = fleet, fleet.net, name, int(time.time()) + in_s
        chain = self.net.public["chain_id"]
        operator(fleet, 0, "tx", "submit-upgrade", "--wait", "--name", name, "--upgrade-time", str(self.time), "--instate",
                 "--skip-handler", "--reboot-required", "--old-chain-id", chain, "--new-chain-id", chain)
        self.number = max(ballot["proposal"] for ballot in operator(fleet, 0, "chain", "plan")["ballots"])
        fleet.each(lambda host: host.number in voters and operator(fleet, host.number, "tx", "vote", "--wait", "--proposal",
                                                                   str(self.number), "--option", "yes"))

    def now(self):
        return unix(self.net.call(0, "block")["block"]["header"]["time"])

    def wait_until(self, when):
        poll(lambda: self.now() >= when, f"{self.name}: block time {when}", self.fleet.patience_s, 0.2)

    def wait_over(self):
        """The first block with its time; the chain has taken the plan and goes on."""
        self.wait_until(self.time)
        poll(lambda: plan_of(self.net, "Current").get("name") == self.name, f"{self.name} is the current plan")
        plan = plan_of(self.net, "Current")
        assert plan["proposal"] == self.number and plan["processed"], plan
        self.net.next_blocks(3)
        height = self.net.height()
        while unix(self.net.header(height - 1)["time"]) >= self.time:
            height -= 1
        return height


def says(host, code, *words):
    """Its status gives this reason, in a sentence with these words; returns it."""
    def asked():
        why = host.talk({"command": "status"})["why"]
        return why and why["code"] == code and why["sentence"]
    sentence = poll(asked, f"agent {host.number} says {code}", host.fleet.patience_s)
    assert all(word in sentence for word in words), sentence
    return sentence


def logged(host, words):
    poll(lambda: words in (host.dir / "agent.log").read_text(errors="replace"), f"agent {host.number} logs {words!r}")


def statuses(net, height=0):
    """After that block, or after the latest one."""
    return {number: record_of(net, Account(net, number), height=height)["status"] for number in range(net.count)}


def everybody_in_time(fleet):
    """Returns the height of the upgrade, and that of the vote that came late."""
    upgrade = Upgrade(fleet, VERSION, TIME_S, set(range(VALIDATORS)) - {SILENT})
    fleet.each(lambda host: host.number == LATE or host.reboot(VERSION))
    silent, late = fleet.hosts[SILENT], fleet.hosts[LATE]
    sentence = says(silent, "no-yes-vote", VERSION, "has not voted YES", f"--proposal {upgrade.number}")
    logged(silent, sentence)
    remedy = shlex.split(re.search("`stagger (.*?)`", sentence)[1])
    voted = operator(fleet, SILENT, *remedy, "--wait")["height"]
    upgrade.wait_until(upgrade.time - NO_TIME_S)
    late.reboot(VERSION)
    says(late, "window", "would not be finished")
    height = upgrade.wait_over()
    # The chain pauses in the upgrade's block, and takes the plan in the next. From then on the late one may be in its turn.
    after = statuses(fleet.net, height + 1)
    assert set(after.values()) == {"ACTIVE"}, after
    return height, voted


def judge_first(fleet, height, voted):
    """Everybody but the late one was away and back before."""
    record, figures = judge_fleet(fleet)
    everybody, pauses = record.sets[1], {who: at for at, who in record.happened()}
    assert len(record.happened()) == len(pauses) == VALIDATORS, f"turns: {record.happened()}"
    for h in range(height, height + 4):  # whom the chain pauses in a block is out two later
        assert record.sets[h] == everybody, f"block {h}, upgrade in {height}: without {everybody - record.sets[h]}"
    after = {who for who, at in pauses.items() if at >= height}
    assert after == {fleet.net.address(LATE)}, f"upgrade in {height}, pauses: {pauses}"
    assert pauses[fleet.net.address(SILENT)] > voted, f"vote in {voted}, pauses: {pauses}"
    spare_s = record.times[height] - max(record.times[at] for at in pauses.values() if at < height)
    print(f"{VERSION} in block {height}, {spare_s:.0f} s after the last pause before it: {figures}", flush=True)


def never_voted(fleet):
    """Out of the set by hand, in it when the upgrade comes, out by the chain, and back."""
    net, host, who = fleet.net, fleet.hosts[SILENT], fleet.net.address(SILENT)
    operator(fleet, SILENT, "tx", "pause", "--wait")
    says(host, "by-hand", "stagger unpause")
    upgrade = Upgrade(fleet, "v3", SHORT_S, set(range(VALIDATORS)) - {SILENT})
    upgrade.wait_until(upgrade.time - SHORT_S + VOTE_S + 1)
    me = Account(net, SILENT)
    assert me.run(vote(me, upgrade.number))["tx_result"]["code"], "a vote that comes too late was taken"
    height = upgrade.wait_over()
    assert who in net.members(height), f"block {height}: still paused, and the chain lives?"
    assert set(net.members(height + 2)) == set(net.members(1)) - {who}
    after = statuses(net, height + 1)
    assert after == {i: "PAUSED" if i == SILENT else "ACTIVE" for i in range(VALIDATORS)}, after
    logged(host, "unpausing at once")
    fleet.wait_all_sign()
    print(f"v3 in block {height}: {who} was back before, and paused by the chain", flush=True)


def kill_agents(fleet, kills):
    """By kill -9, spread over both upgrades."""
    for _ in range(kills):
        if fleet.ending.wait(random.uniform(0, (TIME_S + SHORT_S) / kills)):
            return
        host = random.choice(fleet.hosts)
        host.kill()
        print(f"agent {host.number} was killed", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--block-time", default="500ms")
    parser.add_argument("--kills", type=int, default=1)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    options = parser.parse_args()
    random.seed(options.seed)
    print(f"seed {options.seed}", flush=True)
    need_stagger()
    peer("sekaid")
    own_world()
    times = ["--proposal-time", str(VOTE_S), "--enactment-time", str(ENACT_S)]
    with Place(VALIDATORS, cables=False) as place:
        with RealFleet(place, options.block_time, [VERSION], work="sleep 2", expected="4s", net=times,
                       limits={"window_margin": "5s"}) as fleet:
            fleet.wait_all_sign()
            threading.Thread(target=kill_agents, args=(fleet, options.kills), daemon=True).start()
            height, voted = everybody_in_time(fleet)
            fleet.wait_done(VERSION)
            judge_first(fleet, height, voted)
            never_voted(fleet)
            fleet.quiet(but="unpausing at once")
            fleet.replay()


if __name__ == "__main__":
    main()
