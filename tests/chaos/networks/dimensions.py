"""The dimensions of a network and of its hosts. A story names those of a host with its number in
front, such as "2 driver"."""

from ..needs import Needs
from ..network import CHAINS, NETWORK_CHAINS, POOL
from ..story import HOST_DIMENSIONS, Dimensions, Story

# The values of each dimension with their weights. The first value is the plainest, to which a story
# is shrunk. A story costs more with each host, so large networks are rare.
NETWORK_DIMENSIONS: Dimensions = {
    "chain": dict(zip(NETWORK_CHAINS, (26, 2, 1, 1, 8), strict=True)),
    "without_agent": {"0": 9, "1": 2, "2": 1},
    "sentries": {
        "none": 20,
        "one for one validator": 2,
        "two for one validator": 1,
        "two for two validators": 2,
    },
    "node_user": {"root": 5, "its own": 1},
    # limits.window_margin: no turn ends later than so long before an upgrade
    "margin": {"30s": 2, "10m": 1},
    # with `stagger upgrade go`
    "confirmation": {"none": 3, "before the halt": 3, "after the halt": 1},
    # the command of the step "reset the node"
    "reset": {"unsafe-reset-all": 3, "unsafe-reset-priv-validator": 1},
    "stale_source": {"no": 8, "yes": 1},  # in each host's chain.others: a node that no one upgrades
}
HOST_DIMENSIONS_IN_NETWORK: Dimensions = {
    "container": {"plain": 20, "cosmovisor": 1},
    "driver": {"process": 3, "systemd": 1, "docker": 1, "command": 1},
    "others": {"yes": 8, "none": 2, "no": 1},
    "pace": {"usual": 5, "quick": 5, "slow": 5, "crawling": 1},
    "genesis": {"plain": 14, "link": 1, "elsewhere": 1},
    "signer": {"local": 12, "remote": 2, "signs_on": 1},
    "data": {"plain": 8, "link": 2, "mount": 1},
    "database": {"plain": 20, "link": 1, "mount": 1, "db_dir": 1},
    "state_sync": {"off": 4, "left on": 1},  # since the node has once joined by it
    "state_file": {"data/priv_validator_state.json": 20, "state/signed.json": 1},
    **{
        name: HOST_DIMENSIONS[name]
        for name in (
            "output",
            "catches_up",
            "backups",
            "operator_folders",
            "agent_dir",
            "sidecar",
            "stranger",
            "power_cut",
        )
    },
}
# What a value needs of the dimensions after its own.
NETWORK_VALUE_NEEDS: dict[tuple[str, str], Needs] = {
    ("chain", POOL): {"without_agent": ("0",), "confirmation": ("none",), "stale_source": ("no",)},
    # The other drivers run the binary as root, whose files the devnet's user could not read.
    ("node_user", "its own"): {"driver": ("process", "systemd")},
    ("container", "cosmovisor"): {"driver": ("docker",)},
}


def is_network(story: Story) -> bool:
    return story.host.get("chain") in NETWORK_CHAINS


def select_plainest(dimensions: Dimensions) -> dict[str, str]:
    return {name: next(iter(values)) for name, values in dimensions.items()}


def complete_network(story: Story) -> dict[str, str]:
    drawn = select_plainest(NETWORK_DIMENSIONS) | {
        name: value for name, value in story.host.items() if name in NETWORK_DIMENSIONS
    }
    return drawn | {"validators": str(CHAINS[drawn["chain"]].validators)}


def select_host(story: Story, number: int, is_validator: bool) -> dict[str, str]:
    """A sentry signs nothing, and cannot follow a return without chain.others."""
    own = {
        name.partition(" ")[2]: value
        for name, value in story.host.items()
        if name.startswith(f"{number} ")
    }
    drawn = (
        select_plainest(HOST_DIMENSIONS)
        | select_plainest(HOST_DIMENSIONS_IN_NETWORK)
        | complete_network(story)
        | {"pager": story.host.get("pager", "none")}
        | own
    )
    return drawn if is_validator else drawn | {"signer": "local", "others": "yes"}
