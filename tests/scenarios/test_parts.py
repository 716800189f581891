"""A part of a built-in agent changes only its own state, and none is made by inheritance."""

import inspect
import io
import pickle
from functools import wraps

import pytest

from engine.declarations.parts import Part, parts_of_agent
from scenarios.auction.protocol.manager.handover import Handover
from scenarios.registry import BUILT_IN, REAL_TIME_SCENARIOS, find
from swarmscope import simulate

pytestmark = pytest.mark.integration

RUNS = {
    "auction": (
        {"contractors": 3, "tasks": 8, "loss": 0.05},
        "at 2s crash c-01\nat 3s crash m-1\nat 7s restart m-1\nat 9s partition s-1 | *\nat 14s heal",
    ),
    "scaling": (
        {"teams": 2, "workers": 4, "arrival_rate": 2, "max_workers": 5, "lease": 3, "retries": 1, "stabilisation": 2},
        "at 1s byzantine w-2 hoarder\nat 2s crash w-1\nat 4s partition w-3 | *\nat 9s heal\nat 10s crash lead-1\n"
        "at 11s restart lead-1",
    ),
}
"""The parameters and the script of a run that uses the parts, for each scenario whose agents have some."""


def snapshot(part, lent):
    """Return a pickle of the attributes of `part`, without other parts and the objects whose ids are `lent`."""

    class Pickler(pickle.Pickler):
        def persistent_id(self, value):
            return id(value) if isinstance(value, Part) or id(value) in lent else None

    data = io.BytesIO()
    pickler = Pickler(data)
    pickler.fast = True  # equal values then give equal bytes, whether or not they are shared
    pickler.dump(vars(part))
    return data.getvalue()


class WriteMonitor:
    """Records in `writes` each method of a part that changes another part of its agent, other than by calling it.

    A method may change its arguments, such as a record that their owner has passed to it.
    """

    def __init__(self, monkeypatch, sim):
        self.writes, self.called = set(), set()
        self._agents, self._calls, self._before = sim.agents, [], {}
        for kind in {type(part) for agent in sim.agents for part in parts_of_agent(agent).values()}:
            for name, method in vars(kind).items():
                if inspect.isfunction(method) and not name.startswith("_"):
                    monkeypatch.setattr(kind, name, self._monitored(method))

    def _monitored(self, method):
        @wraps(method)
        def call(part, *arguments, **options):
            if self._calls and self._calls[-1][0] is part:
                return method(part, *arguments, **options)
            lent = {id(one) for one in (*arguments, *options.values()) if not isinstance(one, int | str | None)}
            self.called.add(type(part))
            self._switch_to([*self._calls, (part, method.__qualname__, lent)])
            try:
                return method(part, *arguments, **options)
            finally:
                self._switch_to(self._calls[:-1])

        return call

    def _switch_to(self, calls):
        """Compare the other parts with their state when the running part got control, and pass control on."""
        for name, state in self._others().items():
            if state != self._before[name]:
                self.writes.add(f"{self._calls[-1][1]} changes {name}")
        self._calls = calls
        self._before = self._others()

    def _others(self):
        if not self._calls:
            return {}
        running, _, lent = self._calls[-1]
        families = [
            parts_of_agent(agent) for agent in self._agents if any(one is running for one in vars(agent).values())
        ]
        return {name: snapshot(part, lent) for parts in families for name, part in parts.items() if part is not running}


def foreign_writes(monkeypatch, name):
    params, script = RUNS[name]
    sim = simulate(name, params=params, script=script, seed=1, events=1)
    monitor = WriteMonitor(monkeypatch, sim)
    sim.run(until=18)
    assert monitor.called == {type(part) for agent in sim.agents for part in parts_of_agent(agent).values()}
    return monitor.writes


@pytest.mark.parametrize("name", RUNS)
def test_no_part_changes_the_state_of_another(monkeypatch, name):
    assert foreign_writes(monkeypatch, name) == set()


def test_a_part_that_changes_another_is_found(monkeypatch):
    take_over = Handover.take_over

    def take_over_and_write(handover, ctx, arrived):
        handover._net.postponed.setdefault(next(iter(handover._net.tasks)))
        take_over(handover, ctx, arrived)

    monkeypatch.setattr(Handover, "take_over", take_over_and_write)
    (write,) = foreign_writes(monkeypatch, "auction")
    assert write.endswith("take_over_and_write changes contract_net")


def test_every_part_inherits_only_from_part_and_has_a_run():
    for name in BUILT_IN.keys() - REAL_TIME_SCENARIOS:
        find(name)
    kinds = [kind for kind in Part.__subclasses__() if kind.__module__.startswith("scenarios.")]
    assert kinds and {kind.__module__.split(".")[1] for kind in kinds} <= RUNS.keys()
    for kind in kinds:
        built_in = [one for one in kind.__subclasses__() if one.__module__.startswith("scenarios.")]
        heirs = [one for one in built_in if one.__name__ != kind.__name__]  # explanations make namesakes
        assert (kind.__bases__, heirs) == ((Part,), [])
