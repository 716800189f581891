"""Formats sets of agents compactly enough for one line."""

from collections.abc import Callable, Iterable, Sequence

from engine.base.plural import plural

Names = Callable[[int], str]
"""Returns the name of the agent with an id."""

_MAX_RANGES = 6
_MAX_GROUPS = 8


def format_agents(agents: Iterable[int], names: Names) -> str:
    """List the names of `agents` in id order, writing three or more in a row as `a-01…a-20`.

    After six ranges, count the rest.
    """
    runs: list[list[int]] = []
    for agent in sorted(agents):
        if runs and runs[-1][-1] == agent - 1 and _name_prefix(names(runs[-1][-1])) == _name_prefix(names(agent)):
            runs[-1].append(agent)
        else:
            runs.append([agent])
    parts = []
    for run in runs[:_MAX_RANGES]:
        first, last = names(run[0]), names(run[-1])
        separator = ", " if len(run) == 2 else "…"
        parts.append(first if len(run) == 1 else f"{first}{separator}{last}")
    more = sum(map(len, runs[_MAX_RANGES:]))
    return ", ".join(parts) + (f" and {more:,} more" if more else "")


def format_sides(groups: Sequence[Iterable[int]], names: Names) -> str:
    """Format the sides of a partition, as in `{a-01…a-20} | {a-21…a-40}`.

    If there are many, isolated agents share one entry.
    """
    sides = [sorted(group) for group in groups]
    alone: list[int] = []
    if len(sides) > _MAX_GROUPS:
        alone = [agent for group in sides if len(group) == 1 for agent in group]
        sides = [group for group in sides if len(group) > 1]
    parts = [f"{{{format_agents(group, names)}}}" for group in sides[:_MAX_GROUPS]]
    if len(sides) > _MAX_GROUPS:
        parts.append(plural(len(sides) - _MAX_GROUPS, "more group"))
    if alone:
        parts.append(f"each alone: {format_agents(alone, names)}")
    return " | ".join(parts)


def format_one_way(target: Iterable[int], source: Iterable[int], names: Names) -> str:
    """Format a one-way partition, as in `a-01…a-05 receive nothing from a-06…a-10`."""
    receivers = sorted(target)
    verb = "receives" if len(receivers) == 1 else "receive"
    return f"{format_agents(receivers, names)} {verb} nothing from {format_agents(source, names)}"


def _name_prefix(name: str) -> str:
    return name.rstrip("0123456789")
