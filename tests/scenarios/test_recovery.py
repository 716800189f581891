"""Every demo, in each of its modes, recovers well from loss, a freeze and a slow network."""

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, NamedTuple

import pytest

from engine.base.errors import ParameterError
from engine.declarations.params import specs
from scenarios.launch import launch_side
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support import recovery
from tests.support.scenarios import NAMES
from tests.support.variants import modes

pytestmark = pytest.mark.usefixtures("few_samples")

SEED = 1
CHEAPER = {"mining": "sampled"}  # Real hashes take most of the time of a run.

EXEMPTIONS = {
    ("auction", "open_bids"): "An expired bid fills no slot, and is discarded with its task.",
    ("finality", "votes_requested_at"): "As in hybrid.",
    ("gossip", "missed_replies"): "The count for a peer lasts until the next exchange with that peer.",
    ("hybrid", "hidden"): "As in pow.",
    ("hybrid", "votes_requested_at"): "It has one time for each peer that the node has ever asked for votes.",
    ("membership", "_status_since"): "It has one time for each member whose status has ever changed.",
    ("messaging", "lines"): "An order that has lost a part waits in a bounded buffer, and blocks nothing.",
    ("paxos", "first_proposed_at"): "Log truncation discards these times.",
    ("paxos", "promises"): "The promises for the latest ballot stay until the next ballot.",
    ("pow", "hidden"): "An attacker keeps its private branch until it wins or gives up.",
    ("scaling", "ejected"): "An ejection is final, so it has each worker that was ever ejected.",
    ("scaling", "retired_sessions"): "It has the last session of each worker that was ever told to leave.",
    ("security", "call"): "Clients work off their backlog, and the compromised broker relays and replays each request.",
    ("security", "response"): "Each of those requests gets one response, which the broker relays.",
}
"""The findings that are not bugs, by scenario and name of the finding, with the reason."""


class Run(NamedTuple):
    """A side of a scenario's demo, with the parameter that selects a mode."""

    scenario: str
    side: int
    mode: Mapping[str, Any]

    def __str__(self) -> str:
        side = find(self.scenario).side_labels[self.side]
        return "-".join(filter(None, (self.scenario, side, *[f"{name}={value}" for name, value in self.mode.items()])))

    def starter(self, **changes: Any) -> recovery.Start:
        """Return a function that starts the run, with those of `changes` that are parameters of the scenario."""
        kind, declared = find(self.scenario), demo_values(self.scenario)
        params = {name: value for name, value in {**CHEAPER, **changes, **self.mode}.items() if name in declared}
        return partial(launch_side, kind, with_preset(kind, DEMO, params), SEED, self.side)


def runs():
    """Yield each demo as an integration test, and each of its modes as a slow test."""
    for name in NAMES:
        for mode in ({}, *[mode for mode in modes(name) if mode != CHEAPER]):
            for side in range(len(find(name).side_labels)):
                run = Run(name, side, mode)
                yield pytest.param(run, id=str(run), marks=pytest.mark.slow if mode else pytest.mark.integration)


each_run = pytest.mark.parametrize("run", list(runs()))


def demo_values(name: str) -> dict[str, Any]:
    """Return the value of each parameter in a scenario's demo."""
    kind = find(name)
    return {spec.name: spec.default for spec in specs(kind.Params)} | dict(kind.presets[DEMO])


def assert_finds_nothing(probe: Callable[[recovery.Start], recovery.Findings], run: Run, **changes: Any) -> None:
    start = run.starter(**changes)
    try:
        start()
    except ParameterError as error:
        if not run.mode:
            raise
        pytest.skip(f"the mode does not go with the demo's other parameters: {error}")
    findings = {name: text for name, text in probe(start).items() if (run.scenario, name) not in EXEMPTIONS}
    assert findings == {}, "correct the protocol, or give the reason in EXEMPTIONS"


@each_run
def test_it_keeps_up_with_its_load_at_10_percent_loss(run):
    assert_finds_nothing(recovery.backlog_under_loss, run)


@each_run
def test_the_messages_queued_during_a_freeze_do_not_each_start_a_repair(run):
    assert_finds_nothing(recovery.storms_after_a_thaw, run)


@each_run
def test_timeouts_shrink_again_after_a_slow_spell(run):
    assert_finds_nothing(recovery.timeouts_after_a_slow_spell, run)


@each_run
def test_loss_leaves_nothing_stuck(run):
    """A light load lets queues empty, and a time to live lets messages expire."""
    light_rate = demo_values(run.scenario).get("rate", 0) / 4
    assert_finds_nothing(recovery.leftovers_after_loss, run, rate=light_rate, ttl=1.0)
