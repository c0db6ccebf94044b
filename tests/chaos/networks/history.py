"""What has happened in a story with several hosts, beyond the history of each."""

from dataclasses import dataclass, field

from ..history import FIRST_CHAIN, FOREVER, History, Mark, Run, SigningState

FIRST_SOFTWARE = "v0.4.13"
TRIAL_BLOCKS = 60  # after an attempt's first block; the next one makes it final
HALTING_KINDS = ("switch", "fork", "fork that keeps the id")


@dataclass(frozen=True)
class Genesis:
    chain_id: str
    software: str  # the only one that starts from it
    first_height: int
    digest: str


@dataclass
class ChainRecord:
    """One chain of the devnet. An attempt with a genesis of its own begins a new one."""

    genesis: Genesis
    height: int = 0
    last_block_at: float = 0


@dataclass
class Upgrade:
    kind: str
    software: str  # also the plan's name
    behaviour: str
    era: int  # of its version; a rolling upgrade begins none
    planned_at: float
    due_at: float
    chain: str  # that has the plan
    is_scheduled: bool = False
    halted_at: float = FOREVER
    last_height: int = 0  # the block that the old version has stored, and cannot execute
    members: frozenset[str] = frozenset()  # of that block's set
    final_at: float = FOREVER
    # that have got the block that proves an attempt
    final_chains: list[str] = field(default_factory=list)
    has_passed: bool = False  # the attempt that has become final is that of the new version
    fix: str = ""  # the version that all operators have brought for it during the halt
    gaps: tuple[str, ...] = ()  # what each validator's operator has left undone (outlook.py)
    continued_at: float = FOREVER  # the first block of the new version
    is_of_pool: bool = False  # DCL's has no way back, so its first block makes it final

    def find_gap(self, number: int) -> str:
        return self.gaps[number] if number < len(self.gaps) else ""

    @property
    def versions(self) -> tuple[str, ...]:
        return (self.software, self.fix) if self.fix else (self.software,)

    @property
    def is_open(self) -> bool:
        """Returns whether the chain has halted for it, and no attempt is final yet."""
        return self.halted_at < FOREVER and self.final_at == FOREVER


@dataclass(eq=False)
class Start:
    """What a node has found in its home, in addition to its `Run`."""

    run: Run
    genesis: Genesis | None
    has_empty_data: bool
    has_local_key: bool
    last_state: SigningState  # when it ended


@dataclass(frozen=True)
class Tryout:
    """A run of a node's binary on a copy of its data, or on a throwaway chain."""

    at: float
    part: str  # "export", "new version", "return", or "old version" on its way to a switch
    crashes: bool


@dataclass
class HostRecord:
    number: int
    address: str
    is_validator: bool
    is_hidden: bool  # behind sentries
    history: History
    witnesses: tuple[int, ...] = ()  # the numbers of the nodes of chain.others and of its group
    starts: list[Start] = field(default_factory=list)
    tryouts: list[Tryout] = field(default_factory=list)
    # the whole copies of its data at each inventory
    copies: list[tuple[float, list[Mark]]] = field(default_factory=list)
    # by the plan's name, as `upgrade history` has them at the end
    verdicts: dict[str, str] = field(default_factory=dict)
    has_closed_mempool: bool = False  # at the end


@dataclass(frozen=True)
class Vote:
    at: float
    address: str
    chain_id: str
    height: int
    round: int
    block: str


@dataclass(frozen=True)
class Commit:
    at: float
    members: frozenset[str]  # by their addresses
    signers: frozenset[str]


@dataclass
class NetworkHistory(History):
    """Its log has the lines of all hosts. Everything else that concerns one host is in that host's
    history."""

    validators: int = 0
    has_stale_source: bool = False
    hosts: list[HostRecord] = field(default_factory=list)
    chains: dict[str, ChainRecord] = field(default_factory=dict)
    present_chain: str = FIRST_CHAIN  # that has made the latest block
    upgrades: list[Upgrade] = field(default_factory=list)
    commits: list[Commit] = field(default_factory=list)  # of all chains
    addresses: list[str] = field(default_factory=list)  # of the validators, by their numbers
    double_votes: list[Vote] = field(default_factory=list)
    disturbed_at: float = FOREVER  # when the first step has begun that is no plan
    ending_began_at: float = FOREVER  # until then no person has helped

    def find_era(self, software: str) -> int:
        return next((upgrade.era for upgrade in self.upgrades if software in upgrade.versions), 0)

    def find_open_upgrade(self) -> Upgrade | None:
        return next((upgrade for upgrade in self.upgrades if upgrade.is_open), None)
