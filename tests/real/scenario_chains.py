"""The chains that scenario.py plays. To add one, pin its program in peers/, with a folder
`variant`, and describe it here."""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True)
class Chain:
    peer: str  # of peers.py; its further versions are copies of the peer NAME-variant
    home: str  # the program's default home, below $HOME
    prefix: str = "cosmos"  # of addresses
    denom: str = "stake"
    gas_price: str = "0.001"  # The nodes refuse a transaction that pays less.
    genesis: dict[str, str] = field(default_factory=dict)  # values in app_state, by their paths
    has_contracts: bool = False
    has_tmkms: bool = False


HUB_PRICE = "0.005000000000000000"
GAIAD = Chain(
    "gaiad",
    ".gaia",
    denom="uatom",
    gas_price="0.005",
    has_contracts=True,
    genesis={
        "feemarket.params.min_base_gas_price": HUB_PRICE,
        "feemarket.state.base_gas_price": HUB_PRICE,
    },
)

CHAINS = {
    "simd": Chain("simd-0.50", ".simapp"),
    "gaiad": GAIAD,
    "gaiad-tmkms": replace(GAIAD, has_contracts=False, has_tmkms=True),
    "wasmd": Chain("wasmd", ".wasmd", prefix="wasm", has_contracts=True),
}
