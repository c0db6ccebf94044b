"""Says when a step, or a value of one of its options, makes sense. The facts for that are the
dimensions of the host, the options that the step has got so far, and what earlier steps give."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from .network import LATE_JAIL, NETWORK_CHAINS, POOL, VOTING

Facts = Mapping[str, Any]
Needs = Mapping[str, Collection[Any]]  # for each fact, the values of which it has to have one
NOT_YET = ("",)  # the value of a fact that no step has given

COSMOS_CHAINS = ("cosmos", LATE_JAIL)
VALIDATOR_CHAINS = ("kira", VOTING, "dcl", "dcl-idle", *COSMOS_CHAINS)
HOST_CHAINS = (*VALIDATOR_CHAINS, "kira, sentry", "dcl, sentry", "cosmos, sentry")
HEIGHT_CHAINS = ("dcl", "dcl, sentry", "cosmos, sentry", *COSMOS_CHAINS)  # without the idle one
KIRA_NETWORKS = tuple(chain for chain in NETWORK_CHAINS if chain != POOL)

ONE_HOST: Needs = {"chain": HOST_CHAINS}
NETWORK: Needs = {"chain": tuple(NETWORK_CHAINS)}
KIRA_NETWORK: Needs = {"chain": KIRA_NETWORKS}
SIGNER: Needs = {"chain": (*VALIDATOR_CHAINS, *NETWORK_CHAINS)}  # anything but a lone sentry
KEY_FILE: Needs = {"chain": VALIDATOR_CHAINS, "remote_signer": ("no",)}


@dataclass(frozen=True)
class Only:
    """A value that is drawn only where its needs are met."""

    value: Any
    needs: Needs


def list_unmet(needs: Needs, facts: Facts) -> list[str]:
    return [name for name, values in needs.items() if facts.get(name, "") not in values]


def unwrap(value: Any) -> Any:
    return value.value if isinstance(value, Only) else value


def select_values(values: Collection[Any], facts: Facts) -> list[Any]:
    """Returns those of the values that make sense with these facts."""
    return [
        unwrap(value)
        for value in values
        if not isinstance(value, Only) or not list_unmet(value.needs, facts)
    ]
