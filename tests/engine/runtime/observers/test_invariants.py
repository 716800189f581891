"""Invariants are checked during a run, and a violation is reported once with its time and event."""

from typing import Any

import pytest

from engine.base.errors import ScenarioError
from engine.base.tone import Health
from engine.declarations.decorators import InvariantSpec, durability, safety
from engine.runtime.events import Event
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from tests.support.engine import (
    MS,
    BusyScenario,
    Puppet,
    PuppetParams,
    PuppetScenario,
    busy_run,
    observable_state,
    puppet,
    puppet_run,
    received_messages,
)


class Watched(PuppetScenario):
    """Nobody may be called names, which is checked after each event."""

    invariants = (
        InvariantSpec("polite", "safety", "nobody hears a rude word", "rude"),
        InvariantSpec("counted", "safety", "fewer than a thousand events", "count"),
    )

    def rude(self, sim: Simulation, event: Event, memory: dict[Any, Any]) -> str:
        words = [entry[3] for agent in sim.agents if isinstance(agent, Puppet) for entry in agent.log if len(entry) > 3]
        if "bug" in words:
            raise LookupError("no such word")
        return "a rude word" if "rude" in words else ""

    def count(self, sim: Simulation, event: Event, memory: dict[Any, Any]) -> str:
        memory.setdefault("kinds", []).append(event[4])
        return ""


def watched() -> Simulation:
    return Simulation(Watched(PuppetParams(agents=3, latency=0.001, latency_model="constant")), 1)


def report(sim: Simulation, name: str) -> dict[str, Any]:
    return next(one for one in sim.invariants() if one["name"] == name)


def test_a_report_has_all_fields_of_each_invariant() -> None:
    assert puppet_run(2).invariants() == [
        {"name": "no scandal", "kind": "safety", "holds": True, "detail": ""},
        {"name": "somebody famous", "kind": "liveness", "holds": False, "detail": "nobody is famous"},
    ]


def test_liveness_is_evaluated_on_demand() -> None:
    sim = puppet_run(2)
    puppet(sim, 1).fame = 1
    assert report(sim, "somebody famous")["holds"]
    puppet(sim, 1).fame = 0
    assert not report(sim, "somebody famous")["holds"]


def test_safety_is_checked_at_each_matching_note() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.note("quarrel", by="p-1")
    assert sim.invariant_checker.memory["no scandal"] == {}
    for number in range(3):
        sim.run(until=0.001 * (number + 1))
        sim.agent(0).ctx.note("scandal", by=f"p-{number}")
    assert report(sim, "no scandal") == {
        "name": "no scandal",
        "kind": "safety",
        "holds": False,
        "detail": "broken at 2ms by event 2: p-1 made a scandal",
    }
    broken = [note for note in sim.trace.notes if note.kind == "broken"]
    assert [(note.time, note.data) for note in broken] == [
        (2 * MS, {"invariant": "no scandal", "text": "p-1 made a scandal"})
    ]
    assert sim.invariant_checker.memory["no scandal"]["count"] == 2  # nobody asks again once it is broken


def test_safety_is_checked_after_each_event_and_each_command() -> None:
    sim = watched()
    sim.run(until=0)
    sim.agent(0).ctx.send(1, "kind")
    number = sim.agent(0).ctx.send(1, "kind")
    sim.agent(0).ctx.send(1, "rude")
    sim.apply(f"drop m{number}")
    sim.run(until=1)
    assert report(sim, "polite")["detail"] == "broken at 1ms by event 7: a rude word"
    event = sim.trace.event(7)
    assert event is not None and event.summary == "rude"
    kinds = sim.invariant_checker.memory["counted"]["kinds"]
    assert len(kinds) == sim.events == 7


def test_a_command_can_violate_an_invariant() -> None:
    sim = watched()
    sim.run(until=0)
    sim.apply("tell p-2 rude")
    assert "by event 4" in report(sim, "polite")["detail"]


def test_safety_is_checked_after_an_event_that_failed_an_agent() -> None:
    sim = watched()
    sim.run(until=0)
    puppet(sim, 1).log.append((0, "message", 0, "rude"))
    sim.agent(0).ctx.send(1, "stumble")
    sim.run(until=1)
    assert sim.health(1) == Health.FAILED
    assert "by event 4" in report(sim, "polite")["detail"]


@pytest.mark.parametrize("way", ["note", "event"])
def test_an_exception_in_a_check_is_reported_and_fails_no_agent(way: str) -> None:
    if way == "note":
        sim = puppet_run(2)
        sim.agent(0).ctx.note("scandal", by="p-1", bug=True)
        name, error = "no scandal", "KeyError: 'bug'"
    else:
        sim = watched()
        sim.run(until=0)
        sim.agent(0).ctx.send(1, "bug")
        sim.run(until=1)
        assert received_messages(sim, 1) == ["bug"]
        name, error = "polite", "LookupError: no such word"
    assert f": the check raised {error} (" in report(sim, name)["detail"]
    assert all(sim.health(agent.id) == Health.UP for agent in sim.agents)
    [broken] = [note for note in sim.trace.notes if note.kind == "broken"]
    assert "Traceback" in broken.data["traceback"]


def test_an_exception_in_a_liveness_check_is_reported() -> None:
    class Buggy(PuppetScenario):
        def unknown(self, sim: Simulation) -> str:
            raise ZeroDivisionError("nobody to share with")

    sim = Simulation(Buggy(), 1)
    line = Buggy.unknown.__code__.co_firstlineno + 1
    assert report(sim, "somebody famous") == {
        "name": "somebody famous",
        "kind": "liveness",
        "holds": False,
        "detail": f"the check raised ZeroDivisionError: nobody to share with (test_invariants.py, line {line})",
    }


def test_rewinding_clears_later_violations() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.note("scandal", by="p-1")
    checkpoint = sim.checkpoint()
    sim.agent(0).ctx.note("scandal", by="p-2")
    assert not report(sim, "no scandal")["holds"]
    sim.restore(checkpoint)
    assert report(sim, "no scandal")["holds"]
    sim.agent(0).ctx.note("scandal", by="p-3")
    assert "p-3" in report(sim, "no scandal")["detail"]


@pytest.mark.integration
def test_results_do_not_depend_on_how_a_run_is_sliced() -> None:
    whole, stepped = busy_run(), busy_run()
    whole.run(events=1_500)
    while stepped.events < 1_500:
        stepped.step()
    assert whole.invariant_checker.broken.keys() == {"not too sweet"}
    assert observable_state(whole) == observable_state(stepped)


def test_a_restore_resumes_a_violated_invariant_with_the_restored_memory() -> None:
    sim = watched()
    sim.run(until=1)
    before = sim.checkpoint()
    for _ in range(2):
        assert report(sim, "polite")["holds"]
        sim.agent(0).ctx.send(1, "rude")
        sim.run(until=2)
        assert not report(sim, "polite")["holds"]
        assert len(sim.invariant_checker.memory["counted"]["kinds"]) == sim.events
        sim.restore(before)


def is_loud(sim: Simulation, noted: Noted) -> bool:
    sim.meters.count("filter calls")
    return bool(noted.data["volume"] > 5)


class Filtered(PuppetScenario):
    """Two invariants that share a filter, and one without a filter."""

    @safety("shout", only_if=is_loud)
    def first(self, sim: Simulation, noted: Noted, memory: dict[Any, Any]) -> str:
        """nobody shouts loudly"""
        return "too loud"

    @safety("shout", only_if=is_loud)
    def second(self, sim: Simulation, noted: Noted, memory: dict[Any, Any]) -> str:
        """nobody shouts very loudly"""
        return "much too loud" if noted.data["volume"] > 9 else ""

    @safety("shout")
    def unfiltered(self, sim: Simulation, noted: Noted, memory: dict[Any, Any]) -> str:
        """shouts are counted"""
        sim.meters.count("shouts")
        return ""


def test_only_if_skips_notes_with_one_call_for_consecutive_invariants() -> None:
    sim = Simulation(Filtered(PuppetParams(agents=2)), 1)
    for volume, violated in ((1, []), (6, ["first"]), (10, ["first", "second"])):
        sim.agent(0).ctx.note("shout", volume=volume)
        assert list(sim.invariant_checker.broken) == violated
    assert sim.meters.value("filter calls") == sim.meters.value("shouts") == 3


def test_an_exception_in_only_if_violates_its_invariants() -> None:
    sim = Simulation(Filtered(PuppetParams(agents=2)), 1)
    sim.agent(0).ctx.note("shout")
    assert list(sim.invariant_checker.broken) == ["first", "second"]
    assert "the check raised KeyError" in report(sim, "second")["detail"]
    assert sim.meters.value("shouts") == 1


def test_only_if_needs_notes() -> None:
    with pytest.raises(ScenarioError, match="only_if filters notes"):
        safety(only_if=is_loud)


class Famous(PuppetScenario):
    @durability
    def fame_is_durable(self, sim, agent):
        """an agent keeps its fame"""
        if agent.fame:
            yield f"its fame of {agent.fame}"


def crashed_and_restarted(scenario=Famous) -> dict[str, Any]:
    sim = Simulation(scenario(PuppetParams(agents=2)), 1)
    puppet(sim, 1).fame = 3
    for command in ("crash *", "restart *"):
        sim.apply(command)
        sim.restore(sim.checkpoint())
    return report(sim, "fame-is-durable")


def test_a_durability_invariant_names_the_fact_that_a_crash_has_lost(monkeypatch) -> None:
    monkeypatch.setattr(Puppet, "durable", ())
    assert crashed_and_restarted()["detail"].endswith("lost its fame of 3 in a crash")
    monkeypatch.setattr(Puppet, "durable", ("fame",))
    assert crashed_and_restarted() == {"name": "fame-is-durable", "kind": "safety", "holds": True, "detail": ""}


@pytest.mark.parametrize("handler", ["on_crash", "on_restart"])
def test_a_durability_invariant_notices_a_loss_in_either_handler(monkeypatch, handler) -> None:
    monkeypatch.setattr(Puppet, "durable", ("fame",))
    monkeypatch.setattr(Puppet, handler, lambda self: setattr(self, "fame", 0))
    assert crashed_and_restarted()["holds"] is False


@pytest.mark.parametrize("result", ["its fame", None, [3]])
def test_a_durability_invariant_must_yield_strings(result) -> None:
    class Mistaken(PuppetScenario):
        @durability
        def fame_is_durable(self, sim, agent):
            """an agent keeps its fame"""
            return result

    assert "it must yield each fact as a string" in crashed_and_restarted(Mistaken)["detail"]


def test_an_invariant_that_raises_after_a_command_is_reported() -> None:
    class Failing(BusyScenario):
        def count_events(self, sim: Simulation, event: Event, memory: dict[Any, Any]) -> str:
            raise ValueError("no data")

    sim = Simulation(Failing())
    sim.apply("crash b-1")
    _, report = sim.invariants()
    assert report["holds"] is False and "ValueError: no data" in report["detail"]
