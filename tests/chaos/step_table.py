"""The table of all steps, for hosts and networks. To add a step, write a function and give it a row
in STEPS. Seeds draw it from then on.

Each step runs as a task of its own, so later steps fall into the middle of it. So it has to expect
anything, such as a host that is down, and returns if it cannot do its part.
"""

from collections.abc import Callable, Coroutine, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from . import (
    catching_up,
    height_steps,
    idle_steps,
    mishaps,
    moments,
    pace_steps,
    pages,
    pairs,
    recurring,
    slow_steps,
    snapshot_steps,
    spare,
    steps,
    troubles,
    undo,
    unpause_steps,
    votes,
)
from .handover import copies
from .handover import steps as handover
from .host.behaviours import BEHAVIOURS
from .host.full_disk import fill_disk_for
from .host.hooks import HEALTH, HOOKS
from .needs import (
    COSMOS_CHAINS,
    HEIGHT_CHAINS,
    KEY_FILE,
    KIRA_NETWORK,
    NETWORK,
    NOT_YET,
    ONE_HOST,
    SIGNER,
    Needs,
    Only,
)
from .network import POOL, VOTING
from .networks import steps as networks
from .networks.history import HALTING_KINDS
from .networks.pool import upgrade_pool
from .story import OLD_UNITS, SDKS, TAKEN_OVER

Run = Callable[..., Coroutine[Any, Any, None]]
Options = Mapping[str, Sequence[Any]]


@dataclass(frozen=True)
class StepKind:
    run: Run  # takes the host, and the options by their names
    # The values of each option, with the plainest first. An option is left out if none of them
    # makes sense. "version" lists behaviours, and "after" with "wait" fixes the step's moment.
    options: Options = field(default_factory=dict)
    needs: Needs = field(default_factory=dict)  # and an agent that has the node, unless they differ
    gives: Mapping[str, str] = field(default_factory=dict)  # facts that later steps can need
    leads_to: Sequence[str | Only] = ()  # the moments at which later steps are aimed, in order
    weight: float = 1
    run_in_network: Run | None = None  # if that takes a different function
    is_awaited: bool = False  # the story continues only after its end

    @property
    def all_needs(self) -> Needs:
        return {"old_unit": (TAKEN_OVER,), **self.needs}


# --- what steps need and give ---

NO_PLAN: Needs = {"plan": NOT_YET}  # a story has one upgrade, and a network's can get a second
HEIGHT_PLAN: Needs = {"plan": ("voted", "agreed")}
MAY_VOTE: Needs = {**NO_PLAN, "chain": HEIGHT_CHAINS, "sdk": ("",)}
PATCHED = {"patch": "asked for"}
HAS_PATCH: Needs = {"patch": ("asked for",)}
COSMOS: Needs = {"chain": COSMOS_CHAINS}
COSMOS_KEY_FILE: Needs = {**KEY_FILE, **COSMOS}  # elsewhere a pause takes the key out of the set
PROXY: Needs = {"rpc": ("behind a proxy",)}
REMOTE_SIGNER: Needs = {"remote_signer": ("yes",)}
WEAK_LINK: Needs = {"link": ("can fail",)}
ANY_OWNER: Needs = {"old_unit": (TAKEN_OVER, *OLD_UNITS)}
OLD_UNIT: Needs = {"old_unit": OLD_UNITS, "hand-over": NOT_YET}
OWN_PROCESS: Needs = {"driver": ("process",)}
MOVABLE: Needs = {**OLD_UNIT, **OWN_PROCESS, **COSMOS}
LAST_HAND_OVER = {"hand-over": "over"}  # it leaves a host on which no other makes sense
HALTING: Needs = {"kind": HALTING_KINDS}

# --- the values of options ---

SELDOM = (False, False, False, False, True)
VERSION_NEEDS = {
    "signs nothing": SIGNER,
    "signs a third": SIGNER,
    "lags": KEY_FILE,
    "lags in silence": KEY_FILE,
    "asks for an upgrade": {"chain": HEIGHT_CHAINS, "plan": ("", "only prepared")},
}
VERSIONS = tuple(
    Only(name, VERSION_NEEDS.get(name, {})) for name, kind in BEHAVIOURS.items() if kind.weight
)
WORKING_RELEASES = ("good", "starts slowly", "migrates", "ignores SIGTERM")
FAILING_RELEASES = ("exits early", "hangs", "signs nothing")
COMMANDS = (
    "reboot",
    "reboot --expected 1m",
    "reboot --expected 1m --wait",
    "reboot --end-maintenance",
    "reboot --cancel",
    "cancel",
    "cancel --restore",
    "pause --reason work",
    "pause --force --reason repair",
    "unpause",
    "unpause",
    "unpause --wait",
    "hold",
    "unhold",
    "backup tidy",
    "backup list",
    "backup make",
    "backup restore latest",
    "backup abandon",
    "signing-state restore",
    "upgrade go",
    "upgrade give-up",
    "upgrade retry",
    "upgrade trust",
    "explain",
    "status",
)
PATCH_OPTIONS = (
    "--expected 1m",
    "--expected 1m",
    "--expected 1m --wait",
    "--expected 1m --wait",
    "--expected 2m",
    "",
    "--wait",
    "--expected 1m --no-budget",
    "--expected 1m --now",
)
WORK: Options = {"work": (*steps.WORK, "snapshot", "restore a backup"), "choice": range(12)}
OCCASIONS = ("nothing", "a patch", "reboot --now", "reboot --expected 1m")
OUTAGES = ("frozen", Only("cut off", WEAK_LINK))
STALL: Options = {
    "seconds": slow_steps.STALLS_S,
    "request": ("nothing", "nothing", *slow_steps.REQUESTS),
}
AT_FIRST: Options = {"after": ("the beginning",), "wait": (0, 30, 60)}
# What each validator's operator leaves undone. Validator 0 proposes, so it always votes.
KIRA_GAPS = (
    ["", "no confirmation", "no confirmation"],
    ["", "no binary", "paused"],
    ["", "no vote"],
    ["", "paused without a vote"],
    ["export crashes", "", "export crashes"],
    Only(["", "missing handler", "missing handler"], {"kind": ("switch",)}),
    Only(["", "failed rehearsal", "no binary"], {"kind": HALTING_KINDS[1:]}),
    Only(["", "other release", "other release"], {"kind": HALTING_KINDS[1:]}),
)
POOL_GAPS = (
    ["", "", "", ""],
    ["unknown name", "", "no binary", ""],
    ["", "dead node", "", ""],
    ["no binary", "late restart", "", ""],
    ["", "no peers", "", "no binary"],
    ["", "", "busy ledger", "no binary"],
)

# --- the moments that steps lead to ---

TURN = ("a queued request", Only("stop", ONE_HOST), "a turn", Only("start", ONE_HOST))
PATCH = (*TURN, "a trial", Only("a restore", {"version": ("exits early", "exits late")}))
MAINTENANCE = (Only("stop", ONE_HOST), "a maintenance", Only("start", ONE_HOST))
RESTART = (Only("start", ONE_HOST),)
SWITCH = ("stop", "start")
HALT = (
    "the upgrade's time",
    Only(pairs.NEAR, HALTING),
    Only(pairs.WAIT, {**HALTING, "confirmation": ("after the halt",)}),
    Only(pairs.STOP, HALTING),
    Only(pairs.BUILD, HALTING),
    Only(pairs.AGREEMENT, {"kind": HALTING_KINDS[1:]}),
    Only(pairs.LAUNCH, HALTING),
    Only(pairs.BLOCKS, HALTING),
    Only(pairs.CERTIFICATE, {**HALTING, "version": FAILING_RELEASES}),
    Only(pairs.REOPENING, {**HALTING, "version": WORKING_RELEASES}),
)

STEPS = {
    # The operator's work
    "install": StepKind(
        steps.install_version,
        {"options": PATCH_OPTIONS, "in_place": SELDOM, "twice": SELDOM, "version": VERSIONS},
        gives=PATCHED,
        leads_to=PATCH,
        weight=14,
    ),
    "insist on a version": StepKind(
        steps.insist_on_version, {"version": VERSIONS}, gives=PATCHED, leads_to=PATCH, weight=2
    ),
    "install an earlier version": StepKind(
        steps.install_earlier_version, {"back": (1, 0, 2)}, HAS_PATCH, leads_to=TURN, weight=2
    ),
    "roll back": StepKind(
        undo.roll_back,
        {"options": ("--expected 1m", "--expected 1m --restore")},
        HAS_PATCH,
        leads_to=TURN,
        weight=3,
    ),
    "load a snapshot": StepKind(
        snapshot_steps.load_snapshot,
        {"kind": snapshot_steps.KINDS, "options": snapshot_steps.OPTIONS},
        ONE_HOST,
        leads_to=(*TURN, "a trial"),
        weight=4,
    ),
    "put a version by hand": StepKind(
        mishaps.put_version_by_hand,
        {"way": ("switch", "copy"), "then": ("nothing", "roll back")},
        gives=PATCHED,
        leads_to=MAINTENANCE,
    ),
    "offer a broken file": StepKind(
        mishaps.offer_broken_file,
        {
            "damage": ("cut short", "fails", "a web page"),
            "name": ("new", "installed"),
            "command": ("upgrade prepare --name", "reboot --to"),
        },
    ),
    "restart the node now": StepKind(
        steps.type_command,
        {"command": ("reboot --now", "reboot --now --wait"), "twice": SELDOM},
        leads_to=RESTART,
        weight=3,
    ),
    "type": StepKind(steps.type_command, {"command": COMMANDS, "twice": SELDOM}, weight=7),
    "type what status shows": StepKind(
        steps.type_what_status_shows, {"times": (1, 4, 8)}, weight=4
    ),
    "maintain": StepKind(
        steps.maintain,
        {
            **WORK,
            "seconds": (20, 90, 240),
            "end": ("start and unpause", "unpause", "boot", "forget"),
        },
        leads_to=MAINTENANCE,
        weight=5,
    ),
    "insist on a maintenance": StepKind(
        steps.insist_on_maintenance, {"seconds": (20, 240)}, leads_to=MAINTENANCE
    ),
    "work without the agent": StepKind(
        steps.work_without_agent,
        {**WORK, "seconds": (1, 30), "starts_node": (True, False)},
        leads_to=RESTART,
        weight=3,
    ),
    "stop the node by hand": StepKind(
        steps.stop_node_for, {"seconds": (20, 150)}, leads_to=RESTART
    ),
    "start the old unit": StepKind(
        troubles.start_old_unit, {"seconds": (120,)}, ONE_HOST, leads_to=MAINTENANCE
    ),
    "reset the node": StepKind(
        networks.reset_node, {"stops_agent": (True, False)}, NETWORK, weight=5
    ),
    "edit the agent's settings": StepKind(
        steps.edit_agent_settings, {"text": steps.AGENT_SETTINGS}
    ),
    "edit the node's settings": StepKind(steps.edit_node_settings),
    "mistype the node's settings": StepKind(troubles.mistype_settings, {"seconds": (240, 60)}),
    "restart the agent": StepKind(steps.restart_agent, {"seconds": (0, 5, 90, 400)}, weight=3),
    "do nothing": StepKind(steps.let_time_pass, weight=0.5),
    # Accidents of the host
    "kill the agent": StepKind(steps.kill_agent, needs=ANY_OWNER, weight=3),
    "kill the node": StepKind(troubles.kill_node, needs=ANY_OWNER, leads_to=RESTART, weight=2),
    "let the node panic": StepKind(troubles.let_node_panic, leads_to=RESTART),
    "kill the commands": StepKind(steps.kill_commands),
    "crash the host": StepKind(
        steps.crash_host, {"seconds": (20, 90)}, ANY_OWNER, leads_to=RESTART, weight=4
    ),
    "crash all hosts": StepKind(networks.crash_all_hosts, {"seconds": (20, 90)}, NETWORK, weight=4),
    "fill the disk": StepKind(fill_disk_for, {"seconds": (20, 90, 300)}, weight=2),
    "delete the node's log": StepKind(height_steps.delete_log),
    "break the node": StepKind(
        troubles.break_node,
        {
            "fault": ("exits early", "hangs", Only("signs nothing", SIGNER)),
            "seconds": (130, Only(400, ONE_HOST)),
        },
        weight=2,
    ),
    "suffer an outage": StepKind(
        mishaps.suffer_outage,
        {
            "outage": (*OUTAGES, Only("cut off at the height", {**WEAK_LINK, "plan": ("voted",)})),
            "seconds": (240, 40, Only(400, ONE_HOST)),
        },
        weight=3,
    ),
    "cut the link": StepKind(networks.cut_link, {"seconds": (20, 90, 240)}, NETWORK, weight=6),
    "lose the signer": StepKind(mishaps.lose_signer, {"seconds": (100, 40, 400)}, REMOTE_SIGNER),
    "fail the proxy": StepKind(recurring.fail_proxy, {"seconds": (40, 180, 540)}, PROXY),
    "fail again and again": StepKind(
        recurring.fail_again_and_again,
        {
            "part": (
                "stalls",
                "crashes",
                Only("signer", REMOTE_SIGNER),
                Only("spare", {**COSMOS_KEY_FILE, "others": ("yes",)}),
                Only("proxy", PROXY),
            ),
            "down_s": recurring.DOWNS_S,
            "up_s": (9, 6, 12),
            "seconds": (300, 150),
        },
        ONE_HOST,
        weight=2,
    ),
    "fail a start": StepKind(
        mishaps.fail_next_start, {"by": (*OCCASIONS, "reboot --now --wait")}, leads_to=RESTART
    ),
    "spoil a hook": StepKind(
        mishaps.spoil_hook,
        {
            "hook": (*HOOKS, Only(HEALTH, {"driver": ("command",)})),
            "way": ("fails", "lingers"),
            "seconds": (5, 100, 240),
            "by": OCCASIONS,
        },
        {"hooks": ("all",)},
    ),
    # A slow host
    "stall the agent": StepKind(slow_steps.stall_agent, STALL, weight=3),
    "stall the host": StepKind(slow_steps.stall_host, STALL),
    "answer late": StepKind(
        slow_steps.answer_late,
        {"delay_s": (15, 4, 8, 40), "seconds": (180, 90), "request": slow_steps.REQUESTS},
        PROXY,
    ),
    "slow down the disk": StepKind(
        slow_steps.slow_down_disk, {"sync_s": (2.2, 5), "seconds": (120, 600)}, ONE_HOST
    ),
    "slow down first tries": StepKind(slow_steps.slow_down_first_tries, {"seconds": (120, 180)}),
    "slow down the stop": StepKind(
        mishaps.slow_down_stop, {"seconds": (120, 240), "by": OCCASIONS}, ONE_HOST
    ),
    "slow down the backups": StepKind(
        mishaps.slow_down_backups, {"seconds": (120, 240), "by": ("nothing", "a patch")}, ONE_HOST
    ),
    "slow down the script": StepKind(
        mishaps.slow_down_script,
        {"seconds": (10, 40)},
        {**ONE_HOST, "driver": ("systemd", "command")},
    ),
    # The key
    "let a spare sign": StepKind(
        spare.let_spare_sign,
        {
            "cause": (Only("crash", ONE_HOST), Only("maintenance", COSMOS)),
            "seconds": (240, 130, Only(500, ONE_HOST)),
            "restarts": (Only(False, ONE_HOST), Only(True, ONE_HOST)),
        },
        {**SIGNER, "remote_signer": ("no",)},
        run_in_network=networks.let_spare_sign,
        weight=3,
    ),
    "start a spare": StepKind(
        spare.start_spare_when_down,
        {"notice_s": (0, spare.NOTICE_S), "seconds": (130, 400)},
        KEY_FILE,
        weight=3,
    ),
    "fail over": StepKind(
        spare.fail_over,
        {"outage": OUTAGES, "seconds": (120, 240), "overlap_s": (150, 30)},
        KEY_FILE,
    ),
    "afflict the source": StepKind(
        mishaps.afflict_source,
        {"ailment": ("is stuck", "is silent", "lags", "is slow"), "seconds": (200, 600)},
        {"others": ("one that ails",)},
    ),
    # The pager
    "add a receiver": StepKind(
        pages.add_receiver,
        {"rules": pages.RULES, "quiet_minutes": pages.QUIET_MINUTES},
        {**ONE_HOST, "webhook": NOT_YET},
        gives={"webhook": "added"},
    ),
    "fail the webhook": StepKind(
        pages.fail_webhook, {"seconds": (150, 600)}, {"webhook": ("added",)}, weight=2
    ),
    # The chain and the group
    "halt the chain": StepKind(
        steps.halt_chain,
        {"seconds": (45, 200, Only(700, ONE_HOST))},
        run_in_network=networks.cut_other_links,
        weight=3,
    ),
    "stop two others": StepKind(
        troubles.stop_two_others, {"seconds": (600, 200)}, ONE_HOST, weight=3
    ),
    "jail the validator": StepKind(steps.jail_validator, needs=COSMOS),
    "slow down the chain": StepKind(
        pace_steps.slow_down_chain,
        {"seconds": (540,)},
        {"chain": HEIGHT_CHAINS, "chain's pace": NOT_YET},
        gives={"chain's pace": "changed"},
    ),
    "let the chain rest": StepKind(
        idle_steps.let_chain_rest,
        {"seconds": (880,)},
        {"chain": ("dcl-idle",), "chain's pace": NOT_YET},
        gives={"chain's pace": "changed"},
        weight=0.5,
    ),
    "afflict a member": StepKind(
        steps.afflict_member,
        {
            "member": (1, 0),
            "seconds": (8, 60, 400, 850),
            "ailment": (
                "is down",
                "hangs",
                "is stuck",
                "lags",
                "catches up",
                "has a wrong clock",
                "is not connected",
            ),
        },
        {"group": ("keeps one", "keeps two", "tells versions")},
    ),
    # Upgrades on one host
    "upgrade the chain": StepKind(
        steps.upgrade_chain,
        {
            "blocks": (15, Only(40, {"chain": HEIGHT_CHAINS})),
            "prepared": (True, True, True, False),
            "version": VERSIONS,
        },
        {**MAY_VOTE, "chain": (*HEIGHT_CHAINS, "dcl-idle")},
        gives={"plan": "voted"},
        leads_to=SWITCH,
        weight=4,
    ),
    "migrate the chain": StepKind(
        steps.migrate_chain,
        {"seconds": (600, 140)},
        MAY_VOTE,
        gives={"plan": "voted"},
        leads_to=SWITCH,
        weight=0.5,
    ),
    "skip an upgrade": StepKind(
        steps.skip_upgrade,
        {
            "behaviour": ("exits early", "exits early", "hangs", "spins"),
            "converts_data": SELDOM,
            "way": ("by hand", "with stagger"),
            "seconds": (10, 120),
        },
        MAY_VOTE,
        gives={"plan": "skipped"},
        leads_to=SWITCH,
    ),
    "agree on a height": StepKind(
        steps.agree_on_height,
        {
            "blocks": (70, 70, 20, 130),
            "prepared": (True, True, True, True, False),
            "halt_s": (0, 0, 45, 200),
            "version": VERSIONS,
        },
        {**NO_PLAN, "sdk": SDKS},
        gives={"plan": "agreed"},
        leads_to=("stop", pairs.ARMED_HEIGHT, "last blocks", "last blocks", "stop"),
        weight=7,
    ),
    "change the agreed height": StepKind(
        steps.change_agreed_height, {"blocks": (0, 30, -10)}, {"sdk": SDKS, "plan": ("agreed",)}
    ),
    "overrule the upgrade": StepKind(
        mishaps.overrule_upgrade,
        {"way": ("a maintenance", "an earlier version"), "seconds": (180, 300)},
        {**HEIGHT_PLAN, "chain": HEIGHT_CHAINS},
    ),
    "prepare an upgrade without a plan": StepKind(
        catching_up.prepare_without_plan,
        {"leaves_file": (False, True)},
        {**MAY_VOTE, "container": ("plain",)},
        gives={"plan": "only prepared"},
        weight=0.5,
    ),
    "install an upgrade early": StepKind(
        idle_steps.install_upgrade_early,
        needs={**MAY_VOTE, "chain": ("dcl", "dcl-idle")},
        gives={"plan": "far away"},
        leads_to=PATCH,
        weight=0.5,
    ),
    "withdraw a plan": StepKind(
        votes.withdraw_plan,
        {
            "way": ("cancelled", "fixed", "renamed"),
            "holds": (True, True, False),
            "seconds": (300, 10),
        },
        {**NO_PLAN, "chain": (VOTING,)},
        gives={"plan": "withdrawn"},
        leads_to=TURN,
    ),
    # Upgrades of a network
    "upgrade the network": StepKind(
        networks.upgrade_network,
        {
            "kind": (*HALTING_KINDS, Only("rolling", {"margin": ("30s",)})),
            "seconds": (60, 60, 60, 150),
            "version": (*WORKING_RELEASES, *FAILING_RELEASES),
            "bad_build": ("", "", "", "", "", "exits early", "hangs", "wrong app hash"),
            "votes": (True, True, True, True, False),
            **AT_FIRST,
        },
        {**KIRA_NETWORK, **NO_PLAN},
        gives={"plan": "of KIRA"},
        leads_to=HALT,
        weight=80,
    ),
    "upgrade the network again": StepKind(
        networks.upgrade_network,
        {
            "kind": ("switch", "fork"),
            "seconds": (60,),
            "version": (*WORKING_RELEASES, *FAILING_RELEASES),
            "bad_build": ("",),
            "after": ("the beginning",),
            "wait": (120,),
        },
        {**KIRA_NETWORK, "plan": ("of KIRA",)},
        gives={"plan": "the second"},
        leads_to=HALT,
        weight=8,
    ),
    "upgrade an unready network": StepKind(
        networks.upgrade_network,
        {
            "kind": HALTING_KINDS,
            "seconds": (300,),
            "version": ("good",),
            "bad_build": ("",),
            "gaps": KIRA_GAPS,
            "asks_status": (True,),
            **AT_FIRST,
        },
        {**KIRA_NETWORK, **NO_PLAN, "without_agent": ("0",), "confirmation": ("before the halt",)},
        gives={"plan": "with gaps"},
        leads_to=HALT,
        weight=200,
    ),
    "fork without a block": StepKind(
        networks.upgrade_network,
        {
            "kind": HALTING_KINDS[1:],
            "seconds": (60,),
            "version": ("signs nothing",),
            "bad_build": ("",),
            **AT_FIRST,
        },
        {**KIRA_NETWORK, **NO_PLAN, "without_agent": ("0",)},
        gives={"plan": "stuck"},
        leads_to=HALT,
        weight=4,
    ),
    "retry with a fix": StepKind(
        networks.retry_with_fix,
        {
            "behaviour": ("good", "signs nothing"),
            "changes": (0, 13),
            "others_follow_s": (30,),
            "after": ("the upgrade's time",),
            "wait": (90,),
        },
        {**KIRA_NETWORK, "plan": ("stuck",)},
        gives={"plan": "fixed"},
        weight=22,
    ),
    "propose too late": StepKind(
        networks.propose_too_late,
        {"restarts": (False, True), "after": ("the upgrade's time",), "wait": (-20,)},
        {**KIRA_NETWORK, "plan": ("of KIRA", "with gaps")},
        weight=5,
    ),
    "upgrade the pool": StepKind(
        upgrade_pool,
        {"gaps": POOL_GAPS, **AT_FIRST},
        {**NO_PLAN, "chain": (POOL,)},
        gives={"plan": "of the pool"},
        weight=80,
    ),
    # The hand-over from the old unit, and the way back
    "hand over": StepKind(
        handover.hand_over,
        {
            "option": handover.OPTIONS,
            "trouble": (
                *("none",) * 4,
                "the node exits",
                "the node is slow",
                "others are down",
                Only("the agent fails", {"option": ("--start",)}),
                Only("its answers come late", {"option": ("--give-back",)}),
            ),
            "kill_at": (*(0,) * 5, *(Only(call, OWN_PROCESS) for call in handover.KILLED_CALLS)),
            "whole_host": (False, True),
        },
        OLD_UNIT,
        weight=6,
    ),
    "give back during work": StepKind(
        handover.give_back_during_work,
        {"work": ("a patch", "a maintenance")},
        {**MOVABLE, "others": ("yes",)},
        weight=0.3,
    ),
    "set up a copy of the home": StepKind(
        copies.set_up_copy_in_maintenance,
        {"kind": copies.MOVES + copies.OTHER_NODES},
        MOVABLE,
        weight=0.9,
    ),
    "start a copy of the home": StepKind(
        copies.start_copy_of_running_node,
        {"kind": copies.RUNNING_COPIES, "is_set_up": (False, True)},
        MOVABLE,
        LAST_HAND_OVER,
        weight=0.4,
    ),
    "start a copy of a stopped node": StepKind(
        copies.start_copy_of_stopped_node, {}, MOVABLE, LAST_HAND_OVER, weight=0.2
    ),
    "hand over next to a spare": StepKind(
        handover.hand_over_next_to_spare,
        {"option": handover.OPTIONS},
        {**MOVABLE, "others": ("yes",)},
        LAST_HAND_OVER,
        weight=0.3,
    ),
    "hand over next to a job": StepKind(
        handover.hand_over_next_to_job, {}, MOVABLE, LAST_HAND_OVER, weight=0.2
    ),
    "hand over a node that hangs": StepKind(
        handover.hand_over_hanging_node, {}, MOVABLE, LAST_HAND_OVER, weight=0.2
    ),
}

# A script plays a fixed sequence, and can assert how it ends, so no other step can meet it. Only
# stored stories and the comparisons have scripts. Seeds draw their parts, which the comments name.
SCRIPTS = {
    # restart the agent, let the node panic, stop the node by hand, delete the node's log, crash the
    # host, type
    "hide the halt": StepKind(height_steps.hide_halt, is_awaited=True),
    "lose the node for long": StepKind(height_steps.lose_node_for_long, is_awaited=True),
    "cut the power early": StepKind(height_steps.cut_power_early, is_awaited=True),
    "end the node without the agent": StepKind(steps.end_node_without_agent, is_awaited=True),
    # maintain, break the node, start a spare, afflict the source, crash the host, type
    "unpause next to a spare": StepKind(unpause_steps.unpause_next_to_spare),
    "boot a crashing node next to a spare": StepKind(
        unpause_steps.boot_crashing_node_next_to_spare
    ),
    # break the node, suffer an outage, fail again and again, fail the webhook
    "fail again after an end": StepKind(pages.fail_again_after_end, is_awaited=True),
    "fail three times": StepKind(pages.fail_three_times, is_awaited=True),
    "fail after stalls": StepKind(pages.fail_after_stalls, is_awaited=True),
    # install, fail the proxy, slow down the chain, slow down the disk
    "patch behind a proxy": StepKind(pace_steps.patch_behind_proxy),
    "patch on a slow disk": StepKind(slow_steps.patch_on_slow_disk),
    # upgrade the chain, suffer an outage, prepare an upgrade without a plan, install
    "catch up to an upgrade": StepKind(catching_up.catch_up_to_upgrade, is_awaited=True),
    "pretend to need an upgrade": StepKind(catching_up.pretend_to_need_upgrade, is_awaited=True),
    # install, roll back, maintain, work without the agent; each request has a dry run
    "replace a failed version by hand": StepKind(steps.replace_failed_version, is_awaited=True),
    "run a drill": StepKind(steps.run_drill, is_awaited=True),
    "compare dry runs": StepKind(undo.compare_dry_runs, is_awaited=True),
    # kill the agent
    "kill the agent at": StepKind(moments.kill_agent_at),
    "update stagger": StepKind(steps.update_program, run_in_network=networks.update_two_hosts),
}


def find_kind(step: Mapping[str, Any]) -> StepKind:
    return STEPS.get(step["do"]) or SCRIPTS[step["do"]]
