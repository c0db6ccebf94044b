"""What has happened in a story, as the harness has seen it. The judge reads nothing else. Times are
seconds on the story's clock."""

from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Any

FOREVER = float("inf")
HALT_PANIC = "the application has halted"  # of a node whose settings end it at a height
FORCED_STOP_S = 3  # between `reboot --now` and the signal to the node
HALTING_NODES = (4, 5, 6)  # the other validators that are killed to halt the chain
SigningState = tuple[int, int, int]  # height, round, step
EndState = dict[str, list[str]]  # facts by aspect: end_state.py
MISSING_STATE: SigningState = (-1, 0, 0)
FIRST_CHAIN = "0" * 64  # as the devnet names its chains


class Actor(str, Enum):
    STAGGER = "stagger"
    SUPERVISOR = "the supervisor"  # systemd, Docker or supervisord by itself
    OPERATOR = "the operator"
    OLD_UNIT = "the old unit"  # which ran the node before stagger came


class Event(Enum):
    """What the operator and accidents have done, other than typing stagger's commands."""

    AGENT_KILLED = auto()
    AGENT_KEPT_DOWN = auto()  # for longer than a restart by systemd
    AGENT_CRASHED = auto()
    NODE_KILLED = auto()
    COMMAND_KILLED = auto()
    # says when the agent or a command was killed, in addition to that event
    KILLED_AT_WORK = auto()
    HOST_CRASHED = auto()
    HOST_BOOTED = auto()
    LINK_CUT = auto()
    LINK_JOINED = auto()
    CHAIN_HALTED = auto()
    CHAIN_CONTINUED = auto()
    UPGRADE_PLANNED = auto()
    # its version is where the agent needs it, and the operator does no more
    UPGRADE_PREPARED = auto()
    UPGRADE_HEIGHT_REACHED = auto()
    UPGRADE_SKIPPED = auto()  # the network continues with the old version, after the height
    SKIP_OPTION_ADDED = auto()  # to the node's arguments
    JAILED_ON_PURPOSE = auto()
    NODE_STOPPED_BY_HAND = auto()
    NODE_STOPPED_FOR_MAINTENANCE = auto()
    DATA_REPLACED_BY_HAND = auto()
    SETTINGS_EDITED_BY_HAND = auto()
    BINARY_CHANGED_BY_HAND = auto()
    INSTALL_SCRIPT_GUESSED = auto()  # it was told to restore, but not which installation to undo
    DISK_FULL = auto()
    ROOM_MADE = auto()
    STRANGER_STOPPED = auto()  # another user's process has got SIGTERM
    START_FAILED = auto()  # once, for a reason that is not the version's
    VERSION_PUT_BY_HAND = auto()  # a good one, while nothing was wrong with the previous one
    UPGRADE_INSTALLED_BY_SCRIPT = auto()
    VOTE_MISSED = auto()  # on a plan of KIRA
    ENDING_BEGAN = auto()


@dataclass(frozen=True)
class Version:
    name: str
    # a version reads the data and settings of lower ranks, not those that a higher one has
    # converted
    rank: int
    software: str  # for the devnet, which decides by it whether the node can execute an upgrade
    behaviour: str = "good"
    works: bool = True
    seconds: float = 0  # how long it starts, migrates, or runs before it exits
    converts_data: bool = False
    rewrites_settings: bool = False

    @property
    def is_bad_patch(self) -> bool:
        """An upgrade's own version has the name of its software, and is no patch."""
        return not self.works and self.name != self.software


@dataclass(frozen=True)
class Mark:
    """What a node has last written into one place of its data. All places of whole data have the
    same."""

    run: int
    writer: str  # a version's name; "": a snapshot
    height: int
    tables: int  # how many files that never change belong to the place
    format: int = 0  # the rank of the version that has converted it
    migrated_s: float = 0
    ruined_at: int = 0  # the height from which the state is wrong
    chain: str = FIRST_CHAIN
    upgraded_at: int = 0  # the height of the latest upgrade that was executed on this chain


Marks = dict[str, Mark | None]  # by place; None: it is missing or incomplete


def is_whole(marks: Marks) -> bool:
    return None not in marks.values() and len(set(marks.values())) == 1


@dataclass
class Run:
    """One process of the node, and what it has found when it started."""

    at: float
    by: Actor
    version: Version
    folder: dict[str, str]  # the other files of the version, with their contents
    settings_writer: str  # the version that has rewritten app.toml; "": none has
    marks: Marks
    signing_state: SigningState
    next_to: Run | None  # another node with the key that was running
    backup_writers: set[str]  # whose data the backups held
    asked_to_stop_at: float = FOREVER
    ended_at: float = FOREVER
    panic: str = ""  # why it has exited by itself
    last_block: int = 0  # that it has executed
    chain: str = FIRST_CHAIN  # on which it has come to run
    serves_at: float = FOREVER  # when it has opened its RPC
    failed_at: float = FOREVER  # when its consensus has failed on a full disk; it keeps answering
    has_exited: bool = False  # by itself and without a panic: at its halt-height, or for its signer


@dataclass(frozen=True)
class Block:
    at: float
    height: int
    in_set: bool
    signed: bool
    has_late_vote: bool = False  # it came after the block, but in time for the final commit

    @property
    def missed(self) -> bool:
        return self.in_set and not self.signed


@dataclass(frozen=True)
class DryRun:
    at: float
    status: int | None  # None: it has not ended in the time that it had
    output: str


@dataclass
class Command:
    at: float
    line: str
    target: str = ""  # the name of the version that it asks for
    advised: bool = False  # `status` has shown it
    ended_at: float = FOREVER
    status: int | None = None
    output: str = ""
    still_advised: bool = False  # `status` has shown it again right after it failed
    is_rollback: bool = False  # `line` is the command that `stagger rollback` has said it is
    marks_after: Marks = field(default_factory=dict)
    # the binaries that have got the content of its --file
    placed: list[str] = field(default_factory=list)
    # of the same line, right before it; also right after it if it was refused
    dry_runs: list[DryRun] = field(default_factory=list)
    # the binaries that have got that content during the first dry run
    placed_dry: list[str] = field(default_factory=list)

    def is_a(self, *starts: str) -> bool:
        return any(f"{self.line} ".startswith(f"stagger {start} ") for start in starts)

    @property
    def waits(self) -> bool:
        return "--wait" in self.line.split()

    @property
    def refused(self) -> bool:
        return self.status in (1, 2)


@dataclass
class HandOver:
    """What `setup --start` or `setup --give-back` has left."""

    command: Command
    expects: str  # "done", "undone", "given up" or "refused", by its trouble; or "any"
    active: list[str]  # of the agent's service and the old unit
    at_boot: list[str]  # those that a boot would start
    refuses_stop: bool  # the old unit does
    was_signing: bool
    signs: bool = False  # within a minute afterwards


@dataclass(frozen=True)
class HomeCopy:
    """What `setup` has done for a copy of the home, while the node was stopped."""

    command: Command
    is_move: bool  # the operator has named it, and it alone has the node key of that validator
    is_followed: bool  # the agent has got the copy as its home
    is_key_left: bool  # in either home, after the operator has followed the advice


@dataclass(frozen=True)
class Status:
    at: float
    agent_started_at: float
    answer: dict[str, Any]  # as `status --json` prints it
    targets: dict[str, str]  # History.targets at that time


@dataclass(frozen=True)
class Message:
    at: float
    kind: str
    level: str
    line: str
    is_end: bool = False
    began: str = ""  # the id that all messages about one problem share
    code: str = ""
    made_at: float = FOREVER  # when the agent has queued it; only the webhook notes that


@dataclass(frozen=True)
class Inventory:
    """What was on the disks at some moment."""

    at: float
    live_data_whole: bool
    live_data_good: bool  # and not ruined
    good_copies: int  # of the data, whole and not ruined, the live ones included
    lost_files: list[str]  # that do not belong to stagger
    gains: list[str]  # what root has done for the node's user beyond that user's rights
    signing_state: SigningState = MISSING_STATE
    live: Mark | None = None  # None: the live data are not whole
    # all whole copies; only the live one if nothing has converted or ruined that
    copies: tuple[Mark, ...] = ()


@dataclass(frozen=True)
class Loss:
    """A file that a power cut has emptied or shortened."""

    at: float
    path: str
    installed: str  # the version that would have been started


@dataclass
class Ailment:
    """What was wrong with another member of the host's group."""

    member: int
    kind: str
    since: float
    until: float


@dataclass
class Recurrence:
    """A time in which one part has failed again and again."""

    since: float
    until: float
    part: str


@dataclass
class Period:
    since: float
    until: float = FOREVER

    def overlaps(self, since: float, until: float) -> bool:
        return self.since <= until and since <= self.until


@dataclass
class History:
    driver: str = ""
    # "sentry": the node is not a validator, so no chain's rules for missed blocks apply
    chain: str = ""
    knows_home: bool = True  # the configuration has process.home
    switches_at_height: bool = True  # otherwise the operator does
    sdk: str = ""  # of a story with an agreed height: what the node does at its halt-height
    makes_backups: bool = True
    # the signing state lies in data/ under a name of its own, so nothing is installed
    refuses_backups: bool = False
    has_other_rpcs: bool = False  # that can be relied on
    has_ailing_witness: bool = False  # which works outside of `stale_sources`, until an upgrade
    has_remote_signer: bool = False
    hides_signing: bool = False  # a remote signer has the signing state, or the chain rests
    has_word: bool = False  # chain.others is `none`
    lacks_witness: bool = False  # the node has a key file, and neither chain.others nor a group
    expected_s: float = 300  # agent.expected
    forgiven_blocks: int = 0  # that the validator can miss before its jail; 0: any number
    has_little_room: bool = False
    has_pager: bool = False
    is_calm: bool = False  # it has only planned work, and a pager
    # of binaries that the node's user can replace
    runs_as_root: list[tuple[float, str]] = field(default_factory=list)
    group_keep: int = 0  # 0: the host is in no group
    group_tells_versions: bool = False
    group_sentries: tuple[int, ...] = ()  # the members that count for it
    ailments: list[Ailment] = field(default_factory=list)
    agent_runs: list[Period] = field(default_factory=list)
    # in which a spare has run with the validator's key
    shifts: list[Period] = field(default_factory=list)
    # from an `unpause` for which no witness could give evidence, until the next one
    unpauses_without_evidence: list[Period] = field(default_factory=list)
    # in which the node was cut off, frozen or broken
    outages: list[Period] = field(default_factory=list)
    freezes: list[Period] = field(default_factory=list)  # those in which it was frozen
    recurrences: list[Recurrence] = field(default_factory=list)
    # in which the only node of chain.others was behind or slow
    stale_sources: list[Period] = field(default_factory=list)
    # in which the remote signer was away
    signer_absences: list[Period] = field(default_factory=list)
    # in which a hook or the health check has failed or lingered
    hook_faults: list[Period] = field(default_factory=list)
    slow_backups: list[Period] = field(default_factory=list)  # in which a backup would take minutes
    typos: list[Period] = field(default_factory=list)  # in which config.toml could not be parsed
    # in which so many others were down that the chain has needed this validator
    shortages: list[Period] = field(default_factory=list)
    stalls: list[Period] = field(default_factory=list)  # in which the agent has got no time
    late_answers: list[Period] = field(default_factory=list)  # of a node that kept signing
    # when a version's plan was cancelled or replaced
    withdrawals: dict[str, float] = field(default_factory=dict)
    began_at: float = 0
    ended_at: float = 0
    recovered: bool = False
    replay_fault: str = ""
    versions: dict[str, Version] = field(default_factory=dict)
    # what `--to` takes, and the version that it last stood for
    targets: dict[str, str] = field(default_factory=dict)
    # the versions that came only as an image, to a container that starts its binary from a volume
    only_pulled: set[str] = field(default_factory=set)
    offered_snapshots: list[Mark] = field(default_factory=list)  # to `reboot --snapshot`
    runs: list[Run] = field(default_factory=list)
    blocks: list[Block] = field(default_factory=list)
    commands: list[Command] = field(default_factory=list)
    handovers: list[HandOver] = field(default_factory=list)
    home_copies: list[HomeCopy] = field(default_factory=list)
    statuses: list[Status] = field(default_factory=list)
    inventories: list[Inventory] = field(default_factory=list)
    losses: list[Loss] = field(default_factory=list)
    events: list[tuple[float, Event]] = field(default_factory=list)
    messages: list[Message] = field(default_factory=list)  # that the pager has got
    webhook_messages: list[Message] = field(default_factory=list)  # a second receiver's
    webhook_failures: list[Period] = field(default_factory=list)  # in which that has refused them
    quiet_hours: list[Period] = field(default_factory=list)
    # at which the agent could have been killed: moments.py
    moments: list[str] = field(default_factory=list)
    end_state: EndState = field(default_factory=dict)
    # of what was in progress, and what happened at the same time
    pairs: set[str] = field(default_factory=set)
    # time, who, text: the log of the whole story
    lines: list[tuple[float, str, str]] = field(default_factory=list)

    def hide_agents_words(self) -> History:
        """Returns it without the agent's log, its statuses, the output of commands, and all of a
        message but its time and level."""

        def hide_words(messages: list[Message]) -> list[Message]:
            return [Message(one.at, "", one.level, "", one.is_end) for one in messages]

        return replace(
            self,
            statuses=[],
            lines=[],
            messages=hide_words(self.messages),
            webhook_messages=hide_words(self.webhook_messages),
            end_state={},
            replay_fault="",
            handovers=[],
            home_copies=[],
            commands=[replace(command, output="", dry_runs=[]) for command in self.commands],
        )

    def count_events(self, since: float, until: float, *kinds: Event) -> int:
        return sum(since <= at <= until and kind in kinds for at, kind in self.events)

    def find_commands(self, since: float, until: float, *starts: str) -> list[Command]:
        """Returns those of stagger's commands that were typed in this time and not refused."""
        return [
            command
            for command in self.commands
            if since <= command.at <= until and command.is_a(*starts) and not command.refused
        ]

    def is_stop_forced(self, at: float) -> bool:
        """Returns whether a stop at this time is that of `reboot --now`, which skips turn and
        group."""
        return any(
            "--now" in command.line
            for command in self.find_commands(at - FORCED_STOP_S, at, "reboot")
        )

    def find_blocks(self, since: float, until: float) -> list[Block]:
        return [block for block in self.blocks if since <= block.at <= until]

    def find_agent_start(self, at: float) -> float:
        return max((period.since for period in self.agent_runs if period.since <= at), default=0)

    def find_run(self, at: float) -> Run | None:
        return next((run for run in self.runs if run.at <= at < run.ended_at), None)

    def find_latest_run(self, at: float) -> Run:
        return next((run for run in reversed(self.runs) if run.at <= at), self.runs[0])

    def format_time(self, at: float) -> str:
        seconds = round(at - self.began_at)
        return f"{'-' if seconds < 0 else ''}{abs(seconds) // 60}:{abs(seconds) % 60:02}"
