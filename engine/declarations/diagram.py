"""The arrows that a built-in scenario chooses by hand for the Messages pane. Nothing here is public.

Any other scenario gets its arrows from `engine/views/messages/arrows.py`, which also finds their directions.

    @diagram_for(VotingParams)
    def _arrows(params):
        yield from between(Party("chair"), Party("voter"), Proposal, Ballot, MessageArrow(Result, Priority.STEP))
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, TypeVar

from engine.base.viewdata.flow import Priority as Priority


class Party(NamedTuple):
    """An end of some arrows: the `roles`, separated by spaces, and a `name` that replaces theirs in the heading.

    A name such as `leader` is a title if it has `holds`. The live agents for which that function is true follow it.
    """

    roles: str
    name: str = ""
    holds: Callable[[Any], bool] | None = None


class MessageArrow(NamedTuple):
    """A message class. `FlowArrow` describes most of the other fields.

    The protocol gives the direction. Within one role, its replies point left. If it lets two roles send the class to
    each other, each direction gets an arrow. `is_leftward` decides these cases by hand.
    """

    kind: type
    priority: Priority = Priority.MAIN
    is_leftward: bool | None = None
    is_recovery: bool = False
    shares_row: bool = False
    has_one_sender: bool = False
    is_awaited: bool = False


class PlacedArrow(NamedTuple):
    """An `arrow` between two parties."""

    left: Party
    right: Party
    arrow: MessageArrow


F = TypeVar("F", bound=Callable[[Any], Iterable[PlacedArrow]])
_DIAGRAMS: dict[type, Callable[[Any], Iterable[PlacedArrow]]] = {}


def between(left: Party, right: Party, *arrows: MessageArrow | type) -> Iterator[PlacedArrow]:
    """Yield the `arrows` between two parties. A message class stands for a main arrow."""
    for arrow in arrows:
        yield PlacedArrow(left, right, arrow if isinstance(arrow, MessageArrow) else MessageArrow(arrow))


def diagram_for(params_class: type) -> Callable[[F], F]:
    """Return a decorator for the function that yields the arrows for given parameters, in the protocol's order.

    A variant of the scenario inherits the diagram with `params_class`.
    """

    def declare(arrows: F) -> F:
        _DIAGRAMS[params_class] = arrows
        return arrows

    return declare


def declared_arrows(params: object) -> list[PlacedArrow]:
    """Return the arrows that were chosen for a scenario with these `params`, if any."""
    arrows = next((_DIAGRAMS[base] for base in type(params).__mro__ if base in _DIAGRAMS), None)
    return [] if arrows is None else list(arrows(params))
