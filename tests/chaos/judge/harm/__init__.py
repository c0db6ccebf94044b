"""The six invariants of harm, for one host and for each host of a network.

Each states its whole condition by what the story has done. Nothing else forgives it: a check gets
no word of the agent's, its findings have no place for an excuse, and expected.txt refuses its name.
"""

from collections.abc import Callable, Iterator

from ...history import History
from ..facts import Violation
from .data import check_lost_data
from .halt import check_halted_chain
from .pages import check_unpaged_misses, check_unpaged_stop
from .scene import Occasions, Scene, list_scenes
from .starts import check_past_height, check_second_signer

CHECKS: dict[str, Callable[[Scene], Occasions]] = {
    "harm-second-signer": check_second_signer,
    "harm-past-height": check_past_height,
    "harm-halted-chain": check_halted_chain,
    "harm-unpaged-misses": check_unpaged_misses,
    "harm-unpaged-stop": check_unpaged_stop,
    "harm-lost-data": check_lost_data,
}
HARMS = frozenset(CHECKS)


def list_harms(history: History) -> Iterator[tuple[str, Violation]]:
    """Yields each harm of a story with one host or several, with the name of its invariant."""
    for scene in list_scenes(history):
        for name, check in CHECKS.items():
            for found in check(scene):
                if found.harm:
                    yield name, Violation(found.at, found.harm, scene.label + found.detail)


def list_reached_preconditions(history: History) -> list[str]:
    """Returns the harms that stagger had an occasion to do in this story, on any of its hosts."""
    scenes = list_scenes(history)
    return [name for name, check in CHECKS.items() if any(any(check(one)) for one in scenes)]
