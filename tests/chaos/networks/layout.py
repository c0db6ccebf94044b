"""Who is in a network: validators with and without an agent, and the sentries that hide some of
them."""

from dataclasses import dataclass

SENTRY_SEATS = 3  # in each devnet; the last key is no host's
# How many validators are hidden, and behind how many sentries. Two or more sentries and the first
# validator are a group.
SENTRY_LAYOUTS = {
    "none": (0, 0),
    "one for one validator": (1, 1),
    "two for one validator": (1, 2),
    "two for two validators": (2, 2),
}


@dataclass(frozen=True)
class Layout:
    validators: int
    without_agent: int  # the last ones
    hidden: int  # the first ones
    sentries: int  # numbered after the validators
    has_stale_source: bool  # which runs with the last key

    @property
    def unused_number(self) -> int:
        return self.validators + SENTRY_SEATS - 1

    def list_sentries(self) -> tuple[int, ...]:
        return tuple(range(self.validators, self.validators + self.sentries))

    def list_hosts(self) -> tuple[int, ...]:
        """Returns the numbers of the nodes that have an agent."""
        return (*range(self.validators - self.without_agent), *self.list_sentries())

    def list_plain_validators(self) -> range:
        return range(self.validators - self.without_agent, self.validators)

    def find_sentries(self, number: int) -> tuple[int, ...]:
        return self.list_sentries() if number < self.hidden else ()

    def list_group(self, number: int) -> tuple[int, ...]:
        members = (0, *self.list_sentries()) if self.sentries > 1 else ()
        return members if number in members else ()

    def list_other_rpcs(self, number: int) -> tuple[int, ...]:
        """A sentry asks its validator and a public one; a validator asks two public ones."""
        public = [other for other in range(self.hidden, self.validators) if other != number]
        usual = (0, public[0]) if number >= self.validators else tuple(public[:2])
        return (self.unused_number, *usual) if self.has_stale_source else usual


def read_layout(drawn: dict[str, str]) -> Layout:
    """Agents keep more than two thirds, also in a story that was shrunk."""
    validators = int(drawn["validators"])
    return Layout(
        validators,
        min(int(drawn["without_agent"]), (validators - 1) // 3),
        *SENTRY_LAYOUTS[drawn["sentries"]],
        has_stale_source=drawn["stale_source"] == "yes",
    )
