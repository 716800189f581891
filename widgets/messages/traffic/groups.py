"""Name several agents in little room: by their names, their numbers, or their role."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Sequence

from engine.base.plural import plural
from engine.base.viewdata.panes import NetworkView
from widgets.kit.text import cells, clean, shorten

LARGE_GROUP = 100
"""The view holds a bounded number of messages, so the size of a larger group is not known exactly."""
_MAX_LISTED = 2  # names at the end of a lane, before the agents are counted instead
_MAX_RANGED = 20  # more agents are only counted
_NUMBERED = re.compile(r"(.*?)(\d+)")


def name_agents(view: NetworkView, agents: Collection[int], width: int) -> str:
    """Name the `agents` at one end of a lane in `width` cells."""
    if len(agents) <= 1:
        return shorten("".join(whole_names(view, agents)), width)
    number = _count(len(agents), "agent").partition(" ")[0]
    prefixes = {clean(view.names[agent]).rstrip("0123456789") for agent in agents}
    by_prefix = [f"{number} {prefix}*" for prefix in prefixes if len(prefixes) == 1]
    options = [*whole_names(view, agents), f"{number} peers", *by_prefix, f"({number})"]
    return next((text for text in options if cells(text) <= width), number[:width])


def whole_names(view: NetworkView, agents: Collection[int], *, lists_names: bool = False) -> list[str]:
    """Return the ways to name `agents`, the best first. `lists_names` prefers their names to their count."""
    names = [clean(view.names[agent]) for agent in sorted(agents)[:LARGE_GROUP]]
    if len(names) <= 1:
        return names
    roles = {view.roles[agent] for agent in agents} if view.roles else set()
    by_role = [_count(len(agents), role) for role in roles if len(roles) == 1]
    listed = [",".join(names), _format_name_ranges(names)] if len(agents) <= _MAX_RANGED else []
    if lists_names or len(names) <= _MAX_LISTED:
        return [*listed, *by_role, _count(len(agents), "agent")]
    return [*by_role, _count(len(agents), "agent"), *listed]


def widest_group_name(view: NetworkView) -> int:
    """Return the cells that the largest group of one role needs, such as `6 contractors`."""
    counts = Counter(view.roles or ["agent"] * len(view.names))
    return max([cells(_count(count, role)) for role, count in counts.items() if count > 1], default=0)


def _count(number: int, noun: str) -> str:
    text = plural(min(number, LARGE_GROUP), clean(noun))
    text = f"{text[:-1]}es" if noun.endswith(("s", "x", "ch", "sh")) else text
    return text.replace(" ", "+ ", 1) if number >= LARGE_GROUP else text


def group_label(names: Sequence[str], others: int, width: int) -> str:
    """Name several agents in `width` cells: as `all` if they are all `others`, else by name or by their count."""
    if len(names) >= LARGE_GROUP:
        options = [f"{LARGE_GROUP}+ peers", f"{LARGE_GROUP}+"]
    elif len(names) == others:
        options = [f"all {others}", "all"]
    else:
        options = [",".join(names), _format_name_ranges(names), f"{len(names)} peers", f"({len(names)})"]
    return next((text for text in options if cells(text) <= width), options[-1])


def _format_name_ranges(names: Sequence[str]) -> str:
    """Write numbered names with their common prefix once, as in `miner-1..4,7`."""
    parsed = [match for name in names if (match := _NUMBERED.fullmatch(name))]
    if len(parsed) < len(names) or len({match[1] for match in parsed}) > 1:
        return ",".join(names)
    runs: list[list[str]] = []
    for match in parsed:
        if runs and int(runs[-1][-1]) + 1 == int(match[2]):
            runs[-1].append(match[2])
        else:
            runs.append([match[2]])
    return parsed[0][1] + ",".join([f"{run[0]}..{run[-1]}" if len(run) > 2 else ",".join(run) for run in runs])
