"""Finds the agent that the words of a search name."""

from __future__ import annotations

import re
from typing import NamedTuple

from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.execution.role_selectors import attribute_values
from engine.simulation import Simulation

_WORD = re.compile(r"(?P<noun>[^\W\d][\w-]*)(?: (?P<number>\d{1,9})(?![\w%.]))?")
_ANY_AGENT = ("agent", "node", "server")


class NamedAgent(NamedTuple):
    """The id of an agent, and a search `query` in which the single word `word` stands for it, unless that is empty."""

    agent: int
    word: str
    query: str


def find_named_agent(sim: Simulation, query: str, selected: int) -> NamedAgent:
    """Return the one agent that `query` names as in `r2`, `replica 2`, `primary` or `a backup`, or else `selected`.

    Of several agents with a role, a title or a state, that is the agent `selected`, or else the first that is up.
    Several names are replaced by their number.
    """
    query = " ".join([word if word in sim.ids else word.casefold() for word in query.split()])
    states = _states_of(sim)
    by_name: list[tuple[int, str]] = []  # each agent with the words that name it
    by_role: list[NamedAgent] = []
    for match in _WORD.finditer(query):
        noun = match["noun"]
        agents = agents_selected_by(sim, noun) or (agents_selected_by(sim, f"state:{noun}") if noun in states else [])
        if noun in sim.ids and agents:
            by_name.append((agents[0], noun))
        elif match["number"] and (agents or noun in _ANY_AGENT):
            numbered = [one for one in agents or sim.present() if _number_of(sim.names[one]) == int(match["number"])]
            by_name += [(one, match[0]) for one in numbered[:1]]
        elif agents and not noun.endswith("s"):
            agent = selected if selected in agents else next(filter(sim.lifecycle.is_up, agents), agents[0])
            by_role.append(NamedAgent(agent, noun, query))
    if len(by_name) > 1:
        for _, name in by_name:
            query = query.replace(name, str(len(by_name)), 1)
        return NamedAgent(selected, "", query)
    if by_name:
        [(agent, name)] = by_name
        word = f"id{agent}x"  # a search would split `miner-3`, and match `r1` with `r10`
        return NamedAgent(agent, word, query.replace(name, word, 1))
    return next(iter(by_role), NamedAgent(selected, "", query))


def _states_of(sim: Simulation) -> set[str]:
    """Return the current states of the agents, so that a large run is not searched for each other word."""
    try:
        return {state.partition(" ")[0] for state in attribute_values(sim, "state")}
    except SCENARIO_ERRORS:  # the Agents pane reports this
        return set()


def _number_of(name: str) -> int | None:
    match = re.search(r"[0-9]{1,9}$", name)
    return int(match[0]) if match else None
