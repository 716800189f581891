"""Runs of every scenario with a planted fault, and what the analysis should say about them."""

from collections import Counter
from functools import cache
from typing import NamedTuple

from engine.analysis.analyzer import Analyzer
from engine.runtime.events import KIND, SOURCE, TARGET, Kind
from engine.runtime.network import MESSAGE_SIZE
from scenarios.registry import find, names
from tests.support.cases import by_scenario
from tests.support.demos import demo

SINGLE_RUNS = [name for name in names() if len(find(name).side_labels) == 1]
EVENTS = 1_500
"""The length of a healthy run. A fault starts after a fifth of its time, and the run then lasts for twice that time."""

EXCESS_WORK = by_scenario("excess_work")
"""Parameters that give a role more work than it can do, and that role."""


class Plan(NamedTuple):
    """The agents to plant faults in, the length of a run in seconds, and each agent's busiest link in messages/s."""

    victims: list[str]
    seconds: float
    link_rates: dict[str, float]


def analyzed(name, seed, *, script=(), until=None, events=EVENTS, **params):
    """Return a run of the demo of `name` that was analyzed as it ran."""
    sim = demo(name, seed, **params)
    sim.trace_reader = Analyzer(sim)
    for command in script:
        sim.schedule(command)
    sim.run(until=until, events=events)
    return sim


@cache
def plan(name, seed):
    """Choose the victims from a healthy run: the active agents of the role with peers that sends the most."""
    sim = demo(name, seed)
    sim.run(events=EVENTS)
    links = Counter([(event[SOURCE], event[TARGET]) for event in sim.trace.ring if event[KIND] < Kind.TIMER])
    sent = Counter([source for source, _ in links.elements()])
    roles = sim.lifecycle.roles
    by_role = Counter([roles[agent] for agent in sent.elements() if roles.count(roles[agent]) > 1])
    role = max(by_role, key=by_role.get, default=None)
    initial = [agent for agent in sent if roles[agent] == role and agent not in sim.lifecycle.joined]
    victims = sorted(agent for agent in initial if agent not in sim.lifecycle.left) or sorted(initial)
    rates = {
        sim.names[agent]: max(count for (source, _), count in links.items() if source == agent) / sim.seconds
        for agent in victims
    }
    return Plan([sim.names[agent] for agent in victims], sim.seconds, rates)


def with_fault(name, seed, fault):
    """Return the victim and the findings of a run with `fault`, a command with the fields `who` and `bandwidth`."""
    victims, seconds, link_rates = plan(name, seed)  # the load of a link can depend on the seed
    who = victims[seed % len(victims)]
    bandwidth = max(1, round(link_rates[who] * MESSAGE_SIZE / 3))
    command = f"at {round(seconds * 200)}ms {fault.format(who=who, bandwidth=bandwidth)}"
    return who, analyzed(name, seed, script=[command], until=2 * seconds, events=2 * EVENTS).findings()


def named(findings, kind, *types):
    """Return the agents that findings of `kind` name, optionally only those of some evidence `types`."""
    chosen = [one for one in findings if one.kind == kind and (not types or one.evidence["type"] in types)]
    return {agent for one in chosen for agent in one.agents}


def finds_slow_agent(name, seed):
    who, findings = with_fault(name, seed, "slow {who} 5x")
    return named(findings, "anomaly", "slow") == {who}


def finds_overloaded_links(name, seed):
    who, findings = with_fault(name, seed, "bandwidth {bandwidth}B/s {who} > *")
    return who in named(findings, "bottleneck", "saturated-link", "slow-link", "critical-path")


def finds_overloaded_role(name, seed):
    params, role = EXCESS_WORK[name]
    sim = analyzed(name, seed, events=2 * EVENTS, **params)
    agents = named(sim.findings(), "bottleneck", "saturated")
    return {sim.lifecycle.roles[sim.ids[agent]] for agent in agents} == {role}


def false_alarms(name, seed, **params):
    findings = analyzed(name, seed, **params).findings()
    return [one.message for one in findings if one.kind in ("anomaly", "violation")]
