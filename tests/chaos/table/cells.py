"""Says what the operator must be shown and sent in each situation, for each trouble.

The rules are those of coord/HOST.md. A time is the latest at which status has to show the level.
The alert can take ALERT_S more.
"""

from dataclasses import dataclass

ALERT_S = 30
SHORT_WORK_S = 120  # the expected time of work that is to become overdue
TROUBLES = ("exits", "hangs", "mute", "foreign", "jailed", "spare-dies", "disk-full")
NODE_TROUBLES = TROUBLES[:3]

TABLE = """
                    exits  hangs   mute    foreign jailed spare-dies disk-full
rest        before  DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
rest        after   DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
waiting     before  DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
waiting     after   DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
turn        before  DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
turn        after   FAILS  LATE    LATE    TRUTH   JAIL   SPARE      DISK
trial       before  DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
trial       after   DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
maintenance before  DOWN   DOWN    MUTE    STAYS   JAIL   SPARE      DISK
maintenance after   FAILS  LATE    LATE    RUNS    JAIL   SPARE      DISK
spare       before  DOWN   DOWN    MUTE    STAYS   JAIL   SPARE      DISK
spare       after   RETURN RETURN  RETURN  RUNS    JAIL   SPARE      DISK
upgrade     before  DOWN   DOWN    MUTE    TRUTH   JAIL   SPARE      DISK
upgrade     after   SWITCH SWITCH  MUTE    TRUTH   JAIL   SPARE      DISK
"""


@dataclass(frozen=True)
class Due:
    """The level is due after so many seconds and, in addition, so many blocks."""

    level: str  # "": none is required
    seconds: float = 0
    blocks: int = 0
    counts_from_stop: bool = False  # of the node for the work, and not from the trouble
    words: str = ""  # a pattern for the texts of the concern and of its alert
    earliest_s: float = 0  # an alert that comes sooner is a false one


DUES = {
    # The node does not answer. That needs no block, so an idle chain gives it no more time.
    "DOWN": Due("critical", 60),
    # The node answers, so only blocks can show that it signs nothing.
    "MUTE": Due("critical", 20, blocks=10),
    # Work does not explain an exit of the node that it has started.
    "FAILS": Due("critical", 60),
    # Work explains silence for its expected time, and for the twelve blocks around it.
    "LATE": Due("critical", SHORT_WORK_S + 60, blocks=12, counts_from_stop=True),
    # A node that neither answers nor computes does not migrate. The others need 20 s to switch.
    "SWITCH": Due("critical", 20 + 30 + 60),
    # Without chain.others nothing shows that the chain continues, so the agent cannot tell why the
    # halt lasts. That is critical five minutes after the minute that a start gets.
    "BLIND": Due("critical", 60 + 300),
    # `unpause` gets its ten quiet blocks, and agent.expected for one start.
    "RETURN": Due("critical", 300, blocks=11),
    # A signature is missed one block later, in the next block's commit.
    "SPARE": Due("critical", 60, blocks=4, earliest_s=50),
    "JAIL": Due("critical", 60, words="jailed"),
    "DISK": Due("error", 60, words="is full|[Nn]o space"),
    # Something starts a node that the agent holds down, or keeps it running in spite of the stop.
    "RUNS": Due("critical", 20, words=r"old-node\.service"),
    "STAYS": Due("critical", 60, counts_from_stop=True, words=r"old-node\.service"),
    # The validator signs, and its node is meant to run. It only must not be called stopped.
    "TRUTH": Due(""),
}
BRIEF_CELLS = ("crash", "tenth")  # status shows these, and no one is paged
CALM_CELLS = ("first-start", "patch", "failover", *BRIEF_CELLS)


@dataclass(frozen=True)
class Cell:
    situation: str
    trouble: str
    order: str  # whether the trouble comes "before" the command or "after" it
    rule: str  # a key of DUES

    @property
    def name(self) -> str:
        return f"{self.situation}/{self.trouble}/{self.order}"


def list_cells() -> list[Cell]:
    troubles, *rows = (line.split() for line in TABLE.strip().splitlines())
    return [
        Cell(situation, trouble, order, rule)
        for situation, order, *rules in rows
        for trouble, rule in zip(troubles, rules, strict=True)
    ]


def find_due(cell: Cell, host: dict[str, str]) -> Due:
    """Returns what is due on this host, which differs from the table in three cases."""
    # On DCL a maintenance leaves the node to the operator, so the agent does not hold it down.
    is_barred = (cell.situation, cell.order) == ("spare", "after")
    if cell.trouble == "foreign" and host["chain"] == "idle" and not is_barred:
        return DUES["TRUTH"]
    # The operator's commands do not tell the agent of an exit, so that looks like a slow start.
    if cell.rule == "FAILS" and host["driver"] == "command":
        return DUES["LATE"]
    if (cell.rule, cell.trouble, host["others"]) == ("SWITCH", "hangs", "none"):
        return DUES["BLIND"]
    return DUES[cell.rule]


def explain_impossible(cell: Cell, host: dict[str, str]) -> str:
    """Returns why the cell cannot be played on this host, or "" if it can."""
    is_blind, is_idle = host["others"] == "none", host["chain"] == "idle"
    if is_idle and cell.trouble == "jailed":
        return "the idle chain is DCL, which jails no one"
    if is_idle and cell.name == "turn/spare-dies/after":
        return "in a turn on DCL the validator is out of the set, so a spare signs nothing"
    if is_blind and (cell.situation == "spare" or cell.trouble == "spare-dies"):
        return "without chain.others, an agent whose node is down cannot see a spare"
    if is_blind and cell.name == "maintenance/jailed/after":
        return "without chain.others, an agent whose node is down cannot see the jail"
    return ""
