"""Resolves a selector (WHO) to agent ids. Counts and percentages draw from the seed."""

import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from difflib import get_close_matches
from fnmatch import fnmatchcase
from itertools import groupby
from string import digits
from typing import Protocol

from engine.base.commands.values import MILLION, Selector, SelectorTerm
from engine.base.errors import CommandError, abbreviate

REST = SelectorTerm("*")
"""The term `*`. In a partition, it selects all agents that are on no other side."""

MAX_LISTED_WORDS = 6  # roles, titles or ranges of agents that an error message names

_LEADING_ZEROS = re.compile(r"(?<!\d)0+(?=\d)")


class Sampler(Protocol):
    """The part of a random stream that selection needs."""

    def sample(self, population: Sequence[int], k: int) -> list[int]: ...


class AgentDirectory:
    """The agents that a selector can select from.

    `names` maps names to ids, in id order, and `roles` maps names to roles. `called` resolves a title or an attribute
    selector, and returns None for any other word. `titles` are listed in error messages. If `usual` is not empty, `*`,
    counts and percentages select only from those ids.
    """

    def __init__(
        self,
        names: Mapping[str, int],
        roles: Mapping[str, str],
        called: Callable[[str], list[int] | None] = lambda word: None,
        titles: Sequence[str] = (),
        usual: Collection[int] = (),
    ) -> None:
        self.names = names
        self.roles = roles
        self.titles = titles
        self._called = called
        self._usual = frozenset(usual)

    def ids_for_word(self, word: str) -> list[int]:
        """Return the ids for `word`, trying it as a name, a role, a title or attribute, and a glob, in that order.

        Raise CommandError if it matches no agent.
        """
        names, roles = self.names, self.roles
        if word in names:
            return [names[word]]
        ids = [id for agent, id in names.items() if roles.get(agent) == word]
        if not ids:
            ids = self._called(word) or []
        if not ids and any(char in word for char in "*?["):
            ids = [id for agent, id in names.items() if fnmatchcase(agent, word)]
        if not ids:
            raise CommandError(self._unknown_word_error(word))
        return ids

    def candidate_ids(self, item: SelectorTerm) -> list[int]:
        """Return the ids that the term `item` selects, or draws from."""
        ids = self.ids_for_word(item.name)
        is_explicit = item != REST and item.count is None and item.share is None
        return ids if is_explicit else self.default_candidates(ids)

    def default_candidates(self, ids: Iterable[int]) -> list[int]:
        """Return those of `ids` that `*`, counts and percentages select from; all of them if none qualifies."""
        all_ids = list(ids)
        return [id for id in all_ids if id in self._usual] or all_ids

    def _unknown_word_error(self, word: str) -> str:
        shown = abbreviate(word)
        known = dict.fromkeys([*self.names, *self.roles.values(), *self.titles])
        kinds = "agent, role or title" if self.titles else "agent or role"
        if hint := suggest(word[:200], known):
            return f"no {kinds} matches {shown!r}{hint}"
        return f"no {kinds} matches {shown!r}{example_names_hint(self.names)}{self._list_roles_and_titles()}"

    def _list_roles_and_titles(self) -> str:
        """List the roles and titles, for an error message."""
        roles = list(dict.fromkeys(self.roles.values()))
        return _format_names("role", roles) + _format_names("title", self.titles)


def resolve_selector(selector: Selector, directory: AgentDirectory, stream: Sampler) -> list[int]:
    """Return the ids that `selector` selects, ascending.

    Raise CommandError if a term matches no agent, or fewer than it asks for.
    """
    chosen: set[int] = set()
    for item in selector.items:
        ids = directory.candidate_ids(item)
        amount = _count_to_draw(item, len(ids), len(ids))
        chosen.update(ids if amount is None else stream.sample(ids, amount))
    return sorted(chosen)


def resolve_sides(sides: Sequence[Selector], directory: AgentDirectory, stream: Sampler) -> list[list[int]]:
    """Return the ids on each side of a partition. No agent is on two sides.

    Named agents are placed first. Then each side, from left to right, draws its counts and percentages from the
    unplaced agents. A side `*` gets the rest. A percentage refers to all matching agents, but never exceeds those that
    are left. Raise CommandError if an agent is named on two sides or a side is empty.
    """
    if len(sides) > len(directory.names):
        raise CommandError(
            f"{len(sides)} sides are too many for {len(directory.names)} agents; each side needs an agent"
        )
    chosen: list[set[int]] = [set() for _ in sides]
    for side, members in zip(sides, chosen, strict=True):
        for item in side.items:
            if item != REST and item.count is None and item.share is None:
                members.update(directory.ids_for_word(item.name))
    _refuse_overlap(chosen, directory)
    for index, side in enumerate(sides):
        for item in side.items:
            if item.count is not None or item.share is not None:
                chosen[index].update(_draw_agents(item, directory, _other_sides(chosen, index), stream))
    wildcard_sides = [index for index, side in enumerate(sides) if REST in side.items]
    if len(wildcard_sides) > 1:
        raise CommandError("two sides of the partition are '*'; only one can be the rest")
    for index in wildcard_sides:
        chosen[index] |= set(directory.default_candidates(directory.names.values())) - _other_sides(chosen, index)
    for side, members in zip(sides, chosen, strict=True):
        if not members:
            _refuse_empty(side, chosen, directory)
    return [sorted(members) for members in chosen]


def suggest(word: str, known: Iterable[str]) -> str:
    """Return `; did you mean …?` with the `known` word closest to `word`, or an empty string if none is close."""
    candidates = list(known)
    unpadded = _LEADING_ZEROS.sub("", word)
    near = [name for name in candidates if name != word and _LEADING_ZEROS.sub("", name) == unpadded]
    near = near or get_close_matches(word, candidates, n=1)
    return f"; did you mean {near[0]!r}?" if near else ""


def _other_sides(chosen: Sequence[set[int]], index: int) -> set[int]:
    """Return the ids on all sides except the one at `index`."""
    return set().union(*(own for other, own in enumerate(chosen) if other != index))


def _draw_agents(item: SelectorTerm, directory: AgentDirectory, taken: Collection[int], stream: Sampler) -> list[int]:
    ids = directory.candidate_ids(item)
    left = [id for id in ids if id not in taken]
    amount = _count_to_draw(item, len(ids), len(left))
    assert amount is not None
    return stream.sample(left, amount)


def _refuse_overlap(chosen: Sequence[set[int]], directory: AgentDirectory) -> None:
    seen: set[int] = set()
    for own in chosen:
        if twice := seen & own:
            name = next(name for name, id in directory.names.items() if id == min(twice))
            raise CommandError(f"{name} is on two sides of the partition; each agent can be on only one")
        seen |= own


def _refuse_empty(side: Selector, chosen: Sequence[set[int]], directory: AgentDirectory) -> None:
    if any(item.share != 0 for item in side.items) and sum(map(len, chosen)) == len(directory.names):
        raise CommandError(f"no agent is left for the side {side} of the partition; each needs an agent")
    raise CommandError("a side of the partition is empty; each needs an agent")


def _count_to_draw(item: SelectorTerm, available: int, left: int) -> int | None:
    """Return how many agents `item` draws, out of `available` matches of which `left` are unplaced.

    Percentages round half up, and a non-zero percentage draws at least one. Return None if the term selects all
    matches.
    """
    if item.share is not None:
        rounded = (2 * item.share * available + MILLION) // (2 * MILLION)
        return min(left, max(1, rounded)) if item.share else 0
    if item.count is not None and item.count > left:
        of = "" if item.name == "*" else f" that match {item.name!r}"
        but = " left" if left < available else ""
        raise CommandError(f"{item.count} agents were asked for, but there are only {left}{but}{of}")
    return item.count


def _format_names(noun: str, known: Sequence[str]) -> str:
    if not known:
        return ""
    return f", the {noun}{' is' if len(known) == 1 else 's are'} {', '.join(known[:MAX_LISTED_WORDS])}"


def example_names_hint(names: Mapping[str, int]) -> str:
    """Return the end of an error message that lists the agents `names`, as in `; the agents are r0 to r3`."""
    if not names:
        return ": there are no agents"
    if len(names) == 1:
        return f"; the only agent is {next(iter(names))}"
    series = [list(group) for _, group in groupby(names, key=lambda name: name.rstrip(digits))]
    ranges = [group[0] if len(group) == 1 else f"{group[0]} to {group[-1]}" for group in series]
    rest = " and more" if len(ranges) > MAX_LISTED_WORDS else ""
    return f"; the agents are {', '.join(ranges[:MAX_LISTED_WORDS])}{rest}"
