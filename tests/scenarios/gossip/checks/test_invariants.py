"""Each gossip invariant detects a Byzantine agent, an edited message or a planted bug."""

from collections.abc import Callable
from typing import Any

import pytest

from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import Entry
from scenarios.gossip.protocol.rounds import Synchronous
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch
from swarmscope import simulate
from tests.support.invariants import violations

NAMES = [
    "one-text-per-version",
    "nothing-from-nowhere",
    "newest-version-wins",
    "state-is-durable",
    "everybody-hears",
    "knowledge-converges",
]


def run(buggy: type[Gossiper], *, until: float = 20.0, script: str = "", **params: Any) -> Simulation:
    """Run gossip with `buggy` as the class of agent a-03."""

    class Mistaken(Gossip):
        def create(self, name: str, role: str) -> Gossiper:
            if name != "a-03" or buggy is Gossiper:
                return super().create(name, role)
            if self.params.timing != "rounds":
                return buggy(self.params)
            in_rounds: type[Gossiper] = type(buggy.__name__, (buggy, Synchronous), {})
            return in_rounds(self.params)

    return simulate(Mistaken, {"agents": 6, **params}, seed=2, until=until, script=script)


def test_these_are_the_invariants() -> None:
    assert [spec.name for spec in Gossip.invariants] == NAMES


@pytest.mark.parametrize("timing", ["rounds", "periodic"])
def test_a_correct_agent_violates_no_invariant(timing: str) -> None:
    assert violations(run(Gossiper, timing=timing, script="at 5s update a-03 f1 news")) == {}


class Garbles(Gossiper):
    """Alters the text that it stores."""

    def apply_update(self, entry: Entry) -> None:
        super().apply_update(Entry(entry.key, entry.version, entry.origin, f"{entry.text}?"))


class Counts(Gossiper):
    """Increments the version that it stores."""

    def apply_update(self, entry: Entry) -> None:
        super().apply_update(Entry(entry.key, entry.version + 1, entry.origin, entry.text))


class Pretends(Gossiper):
    """Reports receipts, but stores nothing."""

    def apply_update(self, entry: Entry) -> None:
        pass


class Clings(Gossiper):
    """Reports a newer version, but keeps the old one."""

    def apply_update(self, entry: Entry) -> None:
        before = self.facts.get(entry.key)
        super().apply_update(entry)
        if before is not None:
            self.facts[entry.key] = before


class Deaf(Gossiper):
    """Ignores all messages."""

    def on_message(self, sender: int, message: Any) -> None:
        pass


UPDATE = "at 5s update a-01 f1 news"


@pytest.mark.parametrize("timing", ["rounds", "periodic"])
@pytest.mark.parametrize(
    ("buggy", "invariant", "detail"),
    [
        (Garbles, "one-text-per-version", "others hold"),
        (Counts, "nothing-from-nowhere", "received version 2 of f1, which was never published"),
        (Pretends, "everybody-hears", "1 of 6 agents has not received f1: a-03"),
        (Deaf, "everybody-hears", "1 of 6 agents has not received f1: a-03"),
        (Clings, "knowledge-converges", "f1 held in more than one version"),
    ],
)
def test_a_bug_in_one_agent_violates_an_invariant(
    buggy: type[Gossiper], invariant: str, detail: str, timing: str
) -> None:
    sim = run(buggy, timing=timing, script=UPDATE if buggy is Clings else "")
    assert detail in violations(sim)[invariant]


@pytest.mark.parametrize(
    ("script", "invariant"),
    [
        ("at 1s byzantine a-03 liar", "one-text-per-version"),
        ("at 1s byzantine a-03 fabricator", "nothing-from-nowhere"),
        ("at 0s byzantine a-01 silent", "everybody-hears"),
        ("at 5s freeze a-03\nat 6s update a-01 f1 news", "knowledge-converges"),
    ],
)
def test_a_fault_violates_the_expected_invariant(script: str, invariant: str) -> None:
    assert list(violations(simulate("gossip", {"agents": 6}, seed=2, until=20, script=script))) == [invariant]


def edited(change: Callable[[Entry], str]) -> Simulation:
    sim = launch("gossip", {"agents": 6}, 2)
    while True:
        sim.step()
        for event in sim.calendar:
            entries = getattr(event[5], "entries", ())
            if event[4] in IN_FLIGHT and entries and sim.agents[event[2]].facts == {}:  # type: ignore[attr-defined]
                sim.apply(f"edit m{event[1]} entries=[{change(entries[0])}]")
                sim.run(until=20)
                return sim


def test_an_edited_message_violates_the_expected_invariant() -> None:
    words = edited(lambda entry: '{"key": "f1", "version": 1, "origin": 0, "text": "z"}')
    assert list(violations(words)) == ["one-text-per-version"]
    version = edited(lambda entry: '{"key": "f1", "version": 7, "origin": 0, "text": "z"}')
    assert list(violations(version)) == ["nothing-from-nowhere"]
    origin = edited(lambda entry: '{"key": "f1", "version": 1, "origin": 3, "text": "z"}')
    assert list(violations(origin)) == ["nothing-from-nowhere"]
