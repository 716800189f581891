"""Counts and shares in the faults of agents. A command also draws agents that are down, and then skips them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from app.runs.live.commands.fault_settings import names_in
from app.runs.live.search.query import Query
from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import parse_selector
from engine.base.commands.selection import AgentDirectory, resolve_selector
from engine.base.commands.value_parser import MAX_SELECTOR_TERMS
from engine.base.commands.values import Selector, SelectorTerm, quote
from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.simulation import Simulation


def with_live_agents(query: Query, sim: Simulation) -> Query:
    """Replace the count or share of `query` with the names of live agents, if it could draw one that is down.

    Return `query` itself if it is for a later time, or if too few agents are alive.
    """
    if not query.how_many or len(query.who) != 1 or query.whom or query.time is not None:
        return query
    try:
        [term] = parse_selector(query.who[0]).items
        candidates = names_in(Selector((SelectorTerm(term.name),)), [sim])
        alive = {name: sim.ids[name] for name in candidates if sim.lifecycle.is_alive(sim.ids[name])}
        amount = Selector((SelectorTerm("*", count=term.count, share=term.share),))
        drawn = resolve_selector(amount, AgentDirectory(alive, {}), Stream(sim.stream_seed, f"search/{sim.now}"))
    except CommandError, ValueError:  # the form reports it
        return query
    if len(alive) == len(candidates) or not 0 < len(drawn) <= MAX_SELECTOR_TERMS:
        return query
    return query._replace(who=tuple([quote(sim.names[agent]) for agent in drawn]))


@contextmanager
def reporting_skipped_agents(command: c.Command, sim: Simulation, inform: Callable[[str], None]) -> Iterator[None]:
    """Tell the user if `command`, which the block runs, changes fewer agents than its count asks for."""
    if not isinstance(command, c.Crash | c.Freeze | c.Restart | c.Thaw):
        yield
        return
    before = {agent: sim.lifecycle.health[agent] for agent in sim.present()}
    yield
    changed = sum([sim.lifecycle.health[agent] != health for agent, health in before.items()])
    asked = max([term.count or 0 for term in command.who.items])
    if 0 < changed < asked:
        inform(
            f"“{command}” changed only {changed} of {asked} agents. "
            "A count draws from all matching agents, whether they are up or down. Name the agents instead."
        )
