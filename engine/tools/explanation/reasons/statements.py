"""A point of an answer: a rule of the protocol, the facts of this run, or both."""

from typing import NamedTuple


class Statement(NamedTuple):
    """The `facts` of a run, and the events that started the `faults` which they tell of.

    The `rule` of the protocol that the facts illustrate comes before them, and the dialog emphasises it.
    """

    facts: str
    faults: frozenset[int] = frozenset()
    rule: str = ""

    @property
    def text(self) -> str:
        """The rule and the facts as one paragraph."""
        return f"{self.rule} {self.facts}".strip()


def by_rule(rule: str, *facts: str) -> Statement:
    """Return the point that states `rule`, and then those of the sentences `facts` that are not empty."""
    return Statement(" ".join([fact for fact in facts if fact]), rule=rule)
