"""A private kind of fact, which the knowledge scenario uses to mark a stopped agent and the subject of a story."""

from __future__ import annotations

from engine.base.viewdata.main_view.facts import GraphFact


class MarkedFact(GraphFact, frozen=True):
    """A fact about an agent.

    Attributes:
        is_down: Whether its subject is an agent that has stopped.
        is_followed: Whether a story follows it, so that it stays in view.
    """

    is_down: bool = False
    is_followed: bool = False


def is_down(fact: GraphFact) -> bool:
    """Return whether the subject of `fact` is an agent that has stopped."""
    return isinstance(fact, MarkedFact) and fact.is_down


def is_followed(fact: GraphFact) -> bool:
    """Return whether a story follows `fact`."""
    return isinstance(fact, MarkedFact) and fact.is_followed
