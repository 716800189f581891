"""When a breakpoint is hit."""

from __future__ import annotations

from tests.support.engine import puppet_run


def test_a_breakpoint_is_hit_only_when_its_condition_becomes_true() -> None:
    sim, hits = puppet_run(), []
    sim.apply("crash p-1")
    sim.stops.wait_for("p-1 crashed", lambda hit: True)
    for command in ("heal", "restart p-1", "crash p-1", "heal"):
        sim.apply(command)
        hits.append(sim.stops.check())
    assert hits == [False, False, True, False]


def test_notes_count_from_the_last_hit() -> None:
    sim, hits = puppet_run(4), []
    sim.stops.wait_for("crash 2 times", lambda hit: True)
    for name in sim.names:
        sim.apply(f"crash {name}")
        hits.append(sim.stops.check())
    assert hits == [False, True, False, True]


def test_a_rewind_keeps_a_later_breakpoint_and_does_not_hit_it() -> None:
    sim = puppet_run()
    sim.apply("crash p-1")
    checkpoint = sim.checkpoint()
    sim.apply("restart p-1")
    sim.apply("stop when p-1 crashed")
    sim.restore(checkpoint)
    assert sim.stops.conditions == ["p-1 crashed"] and not sim.stops.check()
