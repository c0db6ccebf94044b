"""Tests the advice and the pages around an upgrade's halt: what leads out, who is not paged, and
when a page ends. They need the virtual clock, on which a sleep only lets the time pass in which
nothing may happen."""

from __future__ import annotations

import shlex
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

from tests.agent import test_idle_chain as idle
from tests.agent import test_trial_evidence as evidence
from tests.agent import test_upgrade_outlook as outlook
from tests.agent.test_trial_evidence import NEW, OLD, PLAN
from tests.agent.test_upgrade_single_validator import GOOD
from tests.support.agent_case import Agent
from tests.support.net import poll

VOTE_BLOCKS = 4


class Pager:
    """Keeps the messages of one agent."""

    def __init__(self, folder: Path) -> None:
        self.file = folder / "pager"
        self.file.touch()
        line = "$STAGGER_NEWS_STATE $STAGGER_NEWS_LEVEL $STAGGER_NEWS_KIND $STAGGER_NEWS_TEXT"
        self.command = f"sh -c 'echo \"{line}\" >>{self.file}'"

    def list_lines(self, state: str = "", level: str = "", kind: str = "") -> list[str]:
        return [
            line
            for line in self.file.read_text().splitlines()
            if all(
                wish in ("", word)
                for wish, word in zip((state, level, kind), line.split(), strict=False)
            )
        ]

    def list_pages(self, kind: str = "") -> list[str]:
        return self.list_lines("begins", "critical", kind)


def add_to_start(program: Path, shell: str) -> None:
    """Runs this shell text before each start of the node, but not before a rehearsal."""
    before = f'case "$*" in *rehearsal*) ;; start*) {shell} ;; esac'
    program.write_text(program.read_text().replace("\nexec ", f"\n{before}\nexec "))


def freeze_first_start(program: Path, software: str, blocks: int) -> None:
    """Lets the node take only so many blocks, until it is restarted."""
    text = program.read_text()
    frozen = text[text.index("\nexec ") + 1 :].strip()
    frozen = frozen.replace(f" {software} ", f" {software}-stops-after-{blocks} ")
    mark = program.parents[4] / "has-frozen"
    add_to_start(program, f"[ -e {mark} ] || {{ touch {mark}; {frozen}; }}")


def follow_advice_to_restart(agent: Agent) -> None:
    """In KIRA's trial, the agent accepts a restart only once the node's signature is overdue."""
    wait_for_status(
        agent,
        lambda status: [one.get("remedy") for one in status["concerns"]][:1] == ["stagger reboot"],
        "a restart is the command to type",
        90,
    )
    type_line(agent, "stagger reboot")
    wait_for_status(agent, lambda status: status.get("signing"), "it signs")


def list_codes(status: dict[str, Any]) -> list[str]:
    return [concern["code"] for concern in status["concerns"]]


def wait_for_status(agent: Agent, find: Any, what: str, patience_s: float = 200) -> dict[str, Any]:
    try:
        return poll(lambda: find(status := agent.status()) and status, what, patience_s, 1)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{agent.command('status')[1]}\n{agent.tail()}") from None


def wait_for_situation(agent: Agent, situation: str) -> dict[str, Any]:
    return wait_for_status(agent, lambda status: status.get("situation") == situation, situation)


def wait_for_code(agent: Agent, code: str) -> dict[str, Any]:
    status = wait_for_status(agent, lambda status: code in list_codes(status), code)
    return next(concern for concern in status["concerns"] if concern["code"] == code)


def watch_status(agent: Agent, seconds: int) -> list[dict[str, Any]]:
    looks = []
    for _ in range(seconds // 2):
        time.sleep(2)
        looks.append(agent.status())
    return looks


def type_line(agent: Agent, line: str) -> None:
    status, said = agent.command(*shlex.split(line)[1:])
    assert status == 0, said


class AtHeight(evidence.Case):
    chain = "cosmos"

    def setUp(self) -> None:
        self.start_network(self.chain)
        self.pager = Pager(self.net.home)

    def start_paged_agent(self, others: str | None = "") -> Agent:
        more: dict[str, str | None] = {"notify.command": self.pager.command}
        return self.start_agent(more if others == "" else more | {"chain.others": others})

    def restart_other(self, number: int, software: str, *flags: str) -> None:
        program = self.net.home / f"node-{number}"
        self.others[number - 1].kill()
        self.others[number - 1].wait()
        self.net.hand("program", str(program), "--software", software)
        self.others[number - 1] = subprocess.Popen(
            [program, "start", "--home", self.net.home_of(number), *flags],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )


class Cosmos(AtHeight):
    def reach_halt(self, agent: Agent) -> None:
        self.schedule_upgrade(45)
        wait_for_status(agent, lambda status: status.get("situation"), "the halt")

    def check_restart_pages_no_one(self, others: str | None) -> None:
        self.place_version(f"upgrades/{PLAN}", NEW)
        agent = self.start_paged_agent(others)
        self.reach_halt(agent)
        self.restart_other(1, NEW)
        self.assertNotIn("upgrade-retried", {*list_codes(agent.status())})
        wait_for_situation(agent, "too_few")
        time.sleep(40)
        agent.kill()
        agent.start().until(lambda status: status.get("situation"), "it knows the halt")
        for status in watch_status(agent, 120):
            self.assertEqual({one["level"] for one in status["concerns"]}, {"info"}, status)
        self.assertEqual(self.pager.list_pages(), [])

    def test_a_restart_of_the_agent_in_a_good_halt_pages_no_one(self) -> None:
        self.check_restart_pages_no_one("")

    def test_nor_does_it_without_other_nodes(self) -> None:
        self.check_restart_pages_no_one(None)

    def test_a_node_that_freezes_while_the_others_continue_is_restarted(self) -> None:
        freeze_first_start(self.place_version(f"upgrades/{PLAN}", NEW), NEW, 1)
        agent = self.start_paged_agent()
        self.reach_halt(agent)
        for number in (1, 2, 3):
            self.restart_other(number, NEW)
        follow_advice_to_restart(agent)

    def test_a_crash_does_not_go_as_planned(self) -> None:
        crashed = self.net.home / "crashed"
        crash = f"[ -e {crashed} ] || {{ touch {crashed}; sleep 8; exit 2; }}; sleep 30"
        add_to_start(self.place_version(f"upgrades/{PLAN}", NEW), crash)
        agent = self.start_paged_agent()
        self.reach_halt(agent)
        poll(crashed.exists, "the first start")
        self.assertEqual(list_codes(agent.status()), ["upgrade-working"])
        time.sleep(10)
        for status in watch_status(agent, 20):
            self.assertNotIn("upgrade-working", list_codes(status))

    def test_a_corrected_flag_needs_a_restart_of_the_agent(self) -> None:
        refusal = '[ -z "$4" ] || { echo "Error: unknown flag: $4" >&2; exit 1; }'
        add_to_start(self.place_version(f"upgrades/{PLAN}", NEW), refusal)
        add_to_start(self.home / "cosmovisor/genesis/bin/node", 'set -- "$1" "$2" "$3"')
        agent = self.start_agent({"process.args": f"start --home {self.home} --retired"})
        self.reach_halt(agent)
        self.assertRegex(wait_for_code(agent, "upgrade-fails")["text"], "process.args.*the agent")
        agent.stop()
        agent.write(process__args=f"start --home {self.home}")
        agent.start()
        self.restart_other(1, NEW)
        wait_for_situation(agent, "too_few")


class SkipInHalt(AtHeight):
    """Follows OPERATOR.md while the chain still waits for this validator: only two others skip."""

    def skip_with_two_others(self, agent: Agent, situation: str) -> None:
        height = self.schedule_upgrade(VOTE_BLOCKS + 20)
        wait_for_situation(agent, situation)
        for number in (1, 2):
            self.restart_other(number, OLD, "--unsafe-skip-upgrades", str(height))
        agent.stop()
        agent.write(process__args=f"start --home {self.home} --unsafe-skip-upgrades {height}")
        agent.start()

    def test_after_the_new_version_has_failed(self) -> None:
        self.place_version(f"upgrades/{PLAN}", f"{NEW}-no-start")
        agent = self.start_paged_agent()
        self.skip_with_two_others(agent, "version_fails")
        words = ("reboot", "--to", "genesis", "--force")
        poll(lambda: agent.command(*words)[0] == 0, "the agent takes the command", 60, 5)
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")

    def test_without_the_new_version(self) -> None:
        agent = self.start_paged_agent()
        self.skip_with_two_others(agent, "lacking")
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")


class RestingChain(AtHeight):
    chain = "dcl"

    def make_two_blocks(self) -> None:
        height = self.net.height(1)
        words = ("propose-upgrade", "--name", f"x{height}", "--height", "99999", "--chain", "dcl")
        key = self.net.home_of(1) / "account.key"
        subprocess.run(
            [evidence.STAGGER, "tx", *words, "--node", self.net.urls[1], "--key-file", key],
            check=True,
        )
        self.net.wait_height(height + 1, 1)
        time.sleep(5)

    def test_a_skip_is_named_by_one_other_node(self) -> None:
        self.place_version(f"upgrades/{PLAN}", f"{NEW}-no-start")
        agent = self.start_paged_agent(self.net.urls[1])
        height = self.schedule_upgrade(VOTE_BLOCKS + 1)
        agent.until(lambda status: status["upgrade"], "it knows the plan")
        time.sleep(60)
        self.make_two_blocks()
        wait_for_situation(agent, "version_fails")
        self.assertEqual({one["situation"] for one in watch_status(agent, 60)}, {"version_fails"})
        for number in (1, 2, 3):
            self.restart_other(number, OLD, "--unsafe-skip-upgrades", str(height))
        wait_for_code(agent, "upgrade-skipped")

    def test_the_rest_before_the_height_is_no_halt(self) -> None:
        self.place_version(f"upgrades/{PLAN}", NEW)
        agent = self.start_paged_agent()
        type_line(agent, "stagger pause --stop --expected 20m --reason disk --wait")
        time.sleep(10)
        height = self.schedule_upgrade(VOTE_BLOCKS + 3)
        wait_for_status(agent, lambda status: status["upgrade"], "it knows the plan")
        self.make_two_blocks()
        self.assertEqual(self.net.height(1), height - 1)
        self.assertEqual({one["situation"] for one in watch_status(agent, 90)}, {None})
        self.assertEqual(self.pager.list_lines(kind="halted"), [])
        self.make_two_blocks()
        wait_for_situation(agent, "unmanaged")


class NeededHost(idle.Connected):
    def reboot_needed_host(self, start: str) -> Agent:
        """Three of four hosts are ready. Returns the agent of one that stays up."""
        program = self.place_version(f"upgrades/{PLAN}", NEW)
        first, *others = self.start_connected_agents(3)
        for agent in others:
            type_line(agent, f"stagger upgrade prepare --name {PLAN} --file {program}")
        self.schedule_upgrade(VOTE_BLOCKS + 2, node=3)
        self.wait_for_answer(first, "continues")
        others[1].stop()
        add_to_start(self.home / "cosmovisor/genesis/bin/node", start)
        others[1].start()
        return first

    def test_its_start_does_not_count_as_a_lack(self) -> None:
        looks = watch_status(self.reboot_needed_host("sleep 40"), 100)
        self.assertEqual({status["upgrade"]["readiness"]["not_ready"] for status in looks}, {0})
        answers = [status["outlook"]["answer"] for status in looks]
        self.assertEqual((set(answers), answers[-1]), ({"unknown", "continues"}, "continues"))

    def test_a_start_that_hangs_does(self) -> None:
        first = self.reboot_needed_host("sleep 200")
        wait_for_status(
            first, lambda status: status["upgrade"]["readiness"]["not_ready"], "a lack", 150
        )


class Kira(outlook.Network):
    def setUp(self) -> None:
        super().setUp()
        self.pager = Pager(self.agent.place)
        self.agent.write(notify__command=self.pager.command)
        self.program = self.home / f"cosmovisor/upgrades/{GOOD}/bin/node"

    def schedule_without_own_vote(self, *words: str) -> None:
        when = str(int(time.time()) + 70)
        self.tx(self.agent, "submit-upgrade", "--upgrade-time", when, "--name", GOOD, *words)
        for agent in self.agents[1:]:
            self.tx(agent, "vote", "--proposal", "1", "--option", "yes")


class OneHost(Kira):
    def reach_halt_after_failed_rehearsal(self) -> None:
        self.prepare(self.agent, GOOD, f"{GOOD}-no-start")
        old = self.home / "cosmovisor/genesis/bin/node"
        slow = f'[ "$1" = export ] && [ -e {self.agent.place}/slow ] && sleep 40'
        old.write_text(old.read_text().replace("\nexec ", f"\n{slow}\nexec "))
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=150)
        wait_for_code(self.agent, "upgrade-unready")
        poll(lambda: self.pager.list_pages("unready"), "a page", 100, 1)
        (self.agent.place / "slow").touch()
        self.wait_for_state(self.agent, "BUILDING")

    def test_the_page_of_a_failed_rehearsal_outlasts_the_halt(self) -> None:
        self.reach_halt_after_failed_rehearsal()
        for status in watch_status(self.agent, 30):
            self.assertEqual(list_codes(status), ["upgrade-unready"])
            self.assertIn("upgrade prepare", status["concerns"][0]["remedy"])
        wait_for_situation(self.agent, "version_fails")
        self.assertEqual(self.pager.list_lines("over", kind="unready"), [])

    def test_the_first_blocks_of_the_return_end_that_page(self) -> None:
        self.reach_halt_after_failed_rehearsal()
        self.wait_for(lambda status: (status["upgrade"] or {}).get("attempt") == 1)
        self.wait_for_state(self.agent, "ENROLLED")
        poll(lambda: self.pager.list_lines("over", kind="unready"), "its end", 20, 1)

    def test_a_fix_ends_that_page(self) -> None:
        self.reach_halt_after_failed_rehearsal()
        self.prepare(self.agent, GOOD, GOOD)
        type_line(self.agent, "stagger upgrade retry")
        self.wait_on("alone-2", 3)
        poll(lambda: self.pager.list_lines("over", kind="unready"), "its end", 60, 1)


class LeftBehind(Kira):
    count = 4

    def wait_for_return(self) -> None:
        wait_for_code(self.agent, "out-of-set")
        wait_for_status(self.agent, lambda status: status.get("signing"), "it signs", 400)
        time.sleep(30)
        self.assertEqual(self.pager.list_pages(), [])

    def test_a_non_voter_returns_from_a_fork_without_a_page(self) -> None:
        self.start_agents()
        self.schedule_without_own_vote("--new-chain-id", "alone-2")
        self.wait_on("alone-2", 1)
        self.wait_for_return()

    def test_a_fork_that_returns_by_itself_pages_no_one(self) -> None:
        for agent in self.agents:
            home = self.find_home(agent)
            program = home / "cosmovisor/upgrades" / GOOD / "bin/node"
            crash = f'[ "$1 $3" = "start {home}" ] && sleep 8 && echo "panic: no" && exit 2'
            program.write_text(program.read_text().replace("\nexec ", f"\n{crash}\nexec "))
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=120)
        self.wait_for(lambda status: (status["upgrade"] or {}).get("attempt") == 1)
        self.wait_for_state(self.agent, "ENROLLED")
        self.assertEqual(self.pager.list_pages(), [])

    def test_a_node_that_freezes_in_the_trial_is_restarted(self) -> None:
        freeze_first_start(self.program, GOOD, 3)
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=70)
        follow_advice_to_restart(self.agent)

    def test_a_non_voter_returns_from_a_rolling_upgrade_without_a_page(self) -> None:
        add_to_start(self.program, "sleep 20")
        self.agent.write(agent__expected="1m")
        self.start_agents()
        self.schedule_without_own_vote("--instate", "--skip-handler")
        self.wait_for_return()

    def test_one_that_lacks_the_version_of_a_rolling_upgrade_returns_too(self) -> None:
        self.program.unlink()
        self.start_agents()
        self.schedule_without_own_vote("--instate", "--skip-handler")
        self.wait_for(lambda status: status["state"] == "DONE" and status["signing"])
        self.assertEqual(self.pager.list_pages("away"), [])

    def test_a_missed_switch_asks_for_what_is_still_missing(self) -> None:
        self.program.unlink()
        self.start_agents()
        self.agent.stop()
        self.agent.write(upgrade__mode="ask", chain__others=", ".join(self.net.urls[1:3]))
        self.agent.start().runs()
        self.schedule("--name", GOOD, "--instate", ahead_s=70)
        wait_for_situation(self.agent, "lacking")
        time.sleep(60)
        type_line(self.agent, "stagger upgrade go")
        subprocess.run(["kill", f"-{signal.SIGKILL:d}", str(self.net.pid(0))], check=True)
        for status in watch_status(self.agent, 90):
            self.assertNotIn("upgrade go", str(status["concerns"]))
        self.assertIn("upgrade prepare", str([one.get("remedy") for one in status["concerns"]]))
