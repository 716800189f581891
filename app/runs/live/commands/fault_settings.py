"""The state that faults change, as a mapping, and its conversion from and to commands."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from engine.base.commands import vocabulary as c
from engine.base.commands.selection import REST
from engine.base.commands.value_parser import MAX_SELECTOR_TERMS
from engine.base.commands.values import MILLION, LinkSelector, Selector, SelectorTerm
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.observers.active_faults import link_setting
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.simulation import Simulation

Pair = tuple[str, str]
"""The names of the source and the target of a link."""


class Setting(NamedTuple):
    """The attribute `name` of an agent or a link. Without a `target`, it is that of the whole network."""

    name: str
    target: str | Pair | None = None


Settings = dict[Setting, Any]

_AGENT_COMMANDS: dict[str, Callable[[Selector, Any], c.Command]] = {
    "mode": c.Byzantine,
    "down": lambda who, is_down: c.Crash(who) if is_down else c.Restart(who),
    "frozen": lambda who, is_frozen: c.Freeze(who) if is_frozen else c.Thaw(who),
    "slowness": c.Slow,
    "drift": lambda who, rate: c.Skew(who, rate=rate),
    "offset": lambda who, offset: c.Skew(who, offset=offset),
}
"""Each attribute of an agent, and the function that builds the command that sets it."""


def current_settings(sim: Simulation) -> Settings:
    """Return the settings of the network, of each agent that is present, and of each link that has its own."""
    network = sim.network
    settings: Settings = {}
    for agent in sim.present():
        settings |= {Setting(name, sim.names[agent]): value for name, value in agent_settings(sim, agent).items()}
    links = {(sim.names[source], sim.names[target]): link for (source, target), link in network.links.items()}
    for pair, link in ((None, network.default_link), *links.items()):
        if pair is None or all(Setting("down", end) in settings for end in pair):
            for name in LINK_COMMANDS:
                if (value := getattr(link, name)) is not None:
                    is_default = name == "latency" and value == network.configured.latency
                    settings[Setting(name, pair)] = None if is_default else value
    return settings


def agent_settings(sim: Simulation, agent: int) -> dict[str, Any]:
    """Return the value of each attribute of `agent`."""
    ctx = sim.agent(agent).ctx
    return {
        "mode": sim.agent(agent).mode,
        "down": sim.lifecycle.is_down(agent),
        "frozen": sim.lifecycle.is_frozen(agent),
        "slowness": ctx.slowness,
        "drift": ctx.drift,
        "offset": ctx.ahead + sim.now * ctx.drift // MILLION,
    }


def value_of(setting: Setting, settings: Settings) -> Any:
    """Return the value of `setting`. A link without a value of its own has that of the whole network."""
    return settings.get(setting, settings.get(Setting(setting.name)))


def overwritten(settings: Settings, changes: Settings) -> Settings:
    """Return `settings` after the `changes`. A value for all links replaces the values of single links."""
    return {one: value for one, value in settings.items() if Setting(one.name) not in changes} | changes


def settings_set_by(command: c.Command, sims: Sequence[Simulation]) -> Settings:
    """Return the settings that `command` would set, except on agents that it draws at random."""
    if isinstance(command, c.SetLatency | c.SetLoss | c.SetDuplicate | c.SetReorder | c.SetBandwidth):
        setting = link_setting(command)
        assert setting is not None
        pairs = [None] if command.links is None else pairs_in(command.links, sims)
        return {Setting(setting[0], pair): setting[1] for pair in pairs}
    if (change := agent_change(command)) is None:
        return {}
    who, name, value = change
    return {Setting(name, agent): value for agent in names_in(who, sims)}


def agent_change(command: c.Command) -> tuple[Selector, str, Any] | None:
    """Return the agents, the attribute and the value that `command` sets, or None if it is not such a command."""
    match command:
        case c.Crash(who) | c.Restart(who):
            return who, "down", isinstance(command, c.Crash)
        case c.Freeze(who) | c.Thaw(who):
            return who, "frozen", isinstance(command, c.Freeze)
        case c.Slow(who, factor):
            return who, "slowness", factor
        case c.Byzantine(who, mode):
            return who, "mode", mode
        case c.Skew(who, offset, rate):
            return (who, "offset", offset) if rate is None else (who, "drift", rate)
    return None


def names_in(selector: Selector, sims: Sequence[Simulation]) -> list[str]:
    """Return the agents that `selector` names on any side. A count or a share names none."""
    words = [term.name for term in selector.items if term.count is None and term.share is None]
    return list(
        dict.fromkeys(sim.names[one] for sim in sims for word in words for one in agents_selected_by(sim, word))
    )


def rest_of(side: Selector, sims: Sequence[Simulation]) -> Selector:
    """Return the side of a partition that has all agents except those of `side`.

    In runs side by side, `*` has only the agents that the runs share, so the result also names the others.
    """
    terms = [SelectorTerm(term.name) for term in side.items if term.name != REST.name]
    taken = names_in(Selector(tuple(terms)), sims)
    unshared = [
        sim.names[agent]
        for sim in sims
        for agent in sim.present()
        if sim.twins is not None and sim.agent(agent).role not in sim.twins.roles
    ]
    return Selector((REST, *[SelectorTerm(name) for name in dict.fromkeys(unshared) if name not in taken]))


def pairs_in(links: LinkSelector, sims: Sequence[Simulation]) -> list[Pair]:
    """Return the links that `links` names. A count or a share names none."""
    targets = names_in(links.right, sims)
    pairs = [(source, target) for source in names_in(links.left, sims) for target in targets if source != target]
    return [*pairs, *[(target, source) for source, target in pairs]] if links.both else pairs


def commands_for(settings: Settings, everyone: Sequence[str]) -> Iterator[c.Command]:
    """Yield the commands that set the `settings`, in a run whose agents are `everyone`."""
    targets: dict[tuple[str, Any], list[Any]] = defaultdict(list)
    for setting, value in sorted(settings.items(), key=lambda item: item[0].target is not None):
        if setting.target is None:
            yield set_link(setting.name, value)
        else:
            targets[setting.name, value].append(setting.target)
    for (name, value), chosen in targets.items():
        if name in LINK_COMMANDS:
            yield from [set_link(name, value, links) for links in _link_selectors(chosen, everyone)]
        else:
            for start in range(0, len(chosen), MAX_SELECTOR_TERMS):
                yield _AGENT_COMMANDS[name](_selector(chosen[start : start + MAX_SELECTOR_TERMS]), value)


def set_link(name: str, value: Any, links: LinkSelector | None = None) -> c.Command:
    """Return the command that sets the attribute `name` of `links`, or of every link, to `value`."""
    command: c.Command = LINK_COMMANDS[FaultKind(name)]((value or None) if name == "bandwidth" else value, links)
    return command


def _selector(names: Sequence[str]) -> Selector:
    return Selector(tuple([SelectorTerm(name) for name in names]))


def _link_selectors(pairs: Collection[Pair], everyone: Sequence[str]) -> list[LinkSelector]:
    """Return a few selectors that together name exactly the links `pairs`."""
    targets_of: dict[str, set[str]] = defaultdict(set)
    for source, target in pairs:
        targets_of[source].add(target)
    with_self = {source: targets | {source} for source, targets in targets_of.items()}  # no agent has a link to itself
    return min([list(_selectors_of(_blocks(one), everyone)) for one in (targets_of, with_self)], key=len)


def _selectors_of(
    blocks: list[tuple[frozenset[str], frozenset[str]]], everyone: Sequence[str]
) -> Iterator[LinkSelector]:
    """Yield a selector for each of the `blocks`, or for two that mirror each other."""
    while blocks:
        sources, targets = blocks.pop(0)
        if is_both_ways := (targets, sources) in blocks:
            blocks.remove((targets, sources))
        yield LinkSelector(_end(sources, targets, everyone), _end(targets, sources, everyone), is_both_ways)


def _blocks(targets_of: Mapping[str, set[str]]) -> list[tuple[frozenset[str], frozenset[str]]]:
    """Return each set of sources that have the same targets, with those targets."""
    sources_of: dict[frozenset[str], list[str]] = defaultdict(list)
    for source, targets in targets_of.items():
        sources_of[frozenset(targets)].append(source)
    return [(frozenset(sources), targets) for targets, sources in sources_of.items()]


def _end(names: frozenset[str], other_end: frozenset[str], everyone: Sequence[str]) -> Selector:
    """Return the selector of one end of some links, which is `*` if that names the same links."""
    covered = names | other_end if len(other_end) == 1 else names
    if len(names) > 1 and covered.issuperset(everyone):
        return Selector((REST,))
    return _selector([name for name in everyone if name in names])
