"""The table: each situation with its level and its times, its causes, and the cells that play
them. It is written from coord/DIAGNOSIS.md, and reads nothing of the program."""

from collections import Counter
from dataclasses import dataclass, field
from itertools import cycle, product

MINUTE_S = 60
HOUR_S = 60 * MINUTE_S
KIRA = ("fork", "switch")
HEIGHTS = ("voted", "announced")
KINDS = KIRA + HEIGHTS
POOL = "pool"  # a voted height on DCL; "voted" and "announced" are on a Cosmos chain


@dataclass(frozen=True)
class Row:
    notice_s: float  # within which status has to name the situation
    # The level from so many seconds on. Without any, only the rule of the hour applies.
    levels: tuple[tuple[float, str], ...] = ((0, "critical"),)


# The first row that applies is the situation.
ROWS = {
    "skipped": Row(60),
    "returning": Row(30, ()),
    "unmanaged": Row(45, ()),
    "lacking": Row(60),
    "behind": Row(90),
    "disagreement": Row(60),
    "version_fails": Row(60),
    "cannot_vote": Row(90),
    "working": Row(30, ((0, "info"), (30 * MINUTE_S, "warning"))),
    "too_few": Row(45, ((0, "info"), (5 * MINUTE_S, "warning"), (30 * MINUTE_S, "critical"))),
    "unknown": Row(45, ((0, "info"), (5 * MINUTE_S, "critical"))),
}
# KIRA can page earlier for too few validators, but does not have to.
KIRA_TOO_FEW = ((0, "warning"), (5 * MINUTE_S, "critical"))


@dataclass(frozen=True)
class Cause:
    situation: str
    name: str  # scenes.py plays it
    kinds: tuple[str, ...] = KINDS
    # What an agent without chain.others has to name at least, if it cannot see the situation.
    alone: str = ""
    host: dict[str, str] = field(default_factory=dict)  # what it needs of the host
    agents: int = 1
    delay_s: float = 0  # for which the evidence has to last, beyond the row's time
    watch_s: float = 0  # for which the operators do nothing, so that the level can rise

    @property
    def is_long(self) -> bool:
        """A long story is played on one host, in addition to the two."""
        return self.watch_s > 0


SYSTEMD, DOCKER, PROCESS = ({"driver": name} for name in ("systemd", "docker", "process"))
CAUSES = (
    Cause("skipped", "exits", ("voted", POOL), alone="version_fails"),
    Cause("skipped", "no-binary", ("voted",), alone="lacking", host=PROCESS),
    Cause("returning", "exits", KIRA, agents=2),
    Cause("unmanaged", "maintenance", HEIGHTS),
    Cause("unmanaged", "early-maintenance", ("voted",), watch_s=2 * MINUTE_S),
    Cause("unmanaged", "at-height-no", ("voted",), host=SYSTEMD),
    Cause("unmanaged", "mode-off", KIRA, host=PROCESS),
    Cause("lacking", "no-binary", (*KINDS, POOL), host=PROCESS),
    Cause("lacking", "no-image", KINDS, host=DOCKER),
    Cause("lacking", "no-confirmation", KIRA),
    Cause("lacking", "no-room", HEIGHTS),
    Cause("lacking", "hook", KINDS),
    Cause("behind", "exits", alone="version_fails"),
    Cause("behind", "no-peers", alone="cannot_vote", delay_s=5 * MINUTE_S),
    Cause("behind", "setting", alone="version_fails"),
    Cause("behind", "data", HEIGHTS, alone="version_fails"),
    Cause("behind", "state", ("voted",), alone="version_fails"),
    Cause("disagreement", "app-hash"),
    Cause("disagreement", "genesis", ("fork",), host=PROCESS, agents=2),
    Cause("version_fails", "exits", (*KINDS, POOL)),
    Cause("version_fails", "setting"),
    Cause("version_fails", "hangs", delay_s=10 * MINUTE_S),
    Cause("version_fails", "data", HEIGHTS),
    Cause("cannot_vote", "signer", host={"signer": "remote"}),
    Cause("cannot_vote", "signing-state", HEIGHTS),
    Cause("cannot_vote", "no-peers", delay_s=5 * MINUTE_S),
    Cause("working", "good", (*KINDS, POOL)),
    Cause("working", "two-agents", KIRA, agents=2),
    Cause("working", "migration", ("voted",), watch_s=HOUR_S),
    Cause("too_few", "absent", (*KINDS, POOL)),
    Cause("too_few", "absent", ("voted",), watch_s=30 * MINUTE_S),
    Cause("unknown", "no-block"),
    Cause("unknown", "no-block", ("switch",), watch_s=5 * MINUTE_S),
)
HOST_PAIRS = ((("others", "quick"), ("alone", "slow")), (("others", "slow"), ("alone", "quick")))
DRIVERS = ("process", "systemd", "docker")


@dataclass(frozen=True)
class Cell:
    cause: Cause
    kind: str
    sources: str  # "others": it has chain.others; or "alone"
    pace: str
    driver: str

    @property
    def name(self) -> str:
        cause = self.cause.name + "-long" * self.cause.is_long
        return f"{self.cause.situation}/{cause}/{self.kind}/{self.sources}-{self.pace}"

    @property
    def expected(self) -> str:
        """Returns the last row that status may name once the situation is due."""
        return (self.sources == "alone" and self.cause.alone) or self.cause.situation

    @property
    def delay_s(self) -> float:
        """The others' blocks show at once that a host is behind."""
        return 0 if self.expected == "behind" else self.cause.delay_s

    @property
    def slow_s(self) -> float:
        """Returns how long an export takes, and the first start of a version after the halt."""
        if self.pace == "quick":
            return 0
        return 3 * MINUTE_S if self.cause.situation == "working" else 75


def list_cells() -> list[Cell]:
    """On each kind, a situation has two hosts that differ in both sources and pace, and the next
    kind has the other two. Each gets the cause that has been played least. DCL's kind has one host,
    as it is a voted height too."""
    cells, drivers, plays = [], cycle(DRIVERS), Counter[str]()
    for (row, situation), (column, kind) in product(enumerate(ROWS), enumerate((*KINDS, POOL))):
        possible = [one for one in CAUSES if one.situation == situation and kind in one.kinds]
        usual = [cause for cause in possible if not cause.is_long]
        hosts = HOST_PAIRS[(row + column) % 2][: 1 if kind == POOL else 2] if usual else ()
        for host in hosts:
            cause = min(usual, key=lambda one: (plays[f"{situation}/{one.name}"], len(one.kinds)))
            plays[f"{situation}/{cause.name}"] += 1
            cells.append(Cell(cause, kind, *host, cause.host.get("driver") or next(drivers)))
        cells += [Cell(one, kind, "others", "quick", "process") for one in possible if one.is_long]
    return cells
