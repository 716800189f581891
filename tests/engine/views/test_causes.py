"""The causal trace of a selection has the same numbered steps in the main view and the network view."""

import pytest

from engine.simulation import Simulation
from engine.views.causal_chains import first_event_about, last_change_of_agent
from engine.views.causes import events_of
from engine.views.framing import Framer
from scenarios.launch import launch
from tests.support.paths import ROOT
from widgets.kit.viewport import CAUSE_INK, Viewport
from widgets.main_view.layout import compose


def run(scenario: str, until: float, script: str = "") -> tuple[Simulation, Framer]:
    sim = launch(scenario, {}, 7, script, record=True)
    sim.run(until=until)
    return sim, Framer(sim)


def ask(framer: Framer, key: str) -> None:
    trace, ids = framer.sim.trace, framer.sim.ids
    framer.trace_back(
        key, last_change_of_agent(trace, ids[key]) if key in ids else first_event_about(trace, key), trace.event
    )


def ways(framer: Framer) -> list[list[str]]:
    return [[framer.sim.names[agent] for agent in cause.way] for cause in framer.causes]


def numbers(framer: Framer, selected: str, width: int = 118, height: int = 20) -> str:
    """The numbers on the stage, from top to bottom and from left to right."""
    view = framer.main_view(selected)
    picture = compose(view.parts, width, height, Viewport(selected=selected, causes=view.causes))
    lines = ["".join(text if ink == CAUSE_INK else " " for text, ink in line) for line in picture.lines]
    # The filled label of a selected agent has the same ink as the numbers.
    return "".join(filter(str.isdigit, " ".join(lines).replace(f" {selected} ", " ")))


def test_an_update_is_traced_through_its_senders() -> None:
    _, framer = run("gossip", 3)
    ask(framer, "a-17")
    assert ways(framer) == [["a-01"], ["a-01", "a-25"], ["a-25", "a-16"], ["a-16", "a-17"]]
    events = events_of(framer.causes, framer.sim.trace.event)
    assert [event.agent for event in events] == ["a-01", "a-25", "a-16", "a-17"]


@pytest.mark.integration
def test_a_block_is_traced_through_its_ancestors_and_their_miners() -> None:
    sim, framer = run("pow", 60)
    main_view = framer.main_view()
    block = main_view.parts[0].blocks[-1]  # type: ignore[union-attr]
    ask(framer, block.id)
    assert framer.causes[-1].thing == block.id
    assert framer.causes[-2].thing == block.parent
    assert sim.trace.event(framer.causes[-1].index).kind == "timer"  # type: ignore[union-attr]
    for before, after in zip(framer.causes, framer.causes[1:], strict=False):
        assert len(set(after.way)) == len(after.way)
        assert after.way[0] == before.way[-1]


@pytest.mark.integration(everywhere=True)
def test_the_first_block_is_traced_to_its_miner_alone() -> None:
    """The genesis block has no miner, so no path leads from it."""
    sim, framer = run("pow", 30)
    block = next(block for block in framer.main_view().parts[0].blocks if block.height == 1)
    child = next(one for one in framer.main_view().parts[0].blocks if one.parent == block.id)
    ask(framer, child.id)
    assert ways(framer)[0] == [sim.names[block.maker]]


def test_a_message_in_flight_is_traced_in_the_default_main_view() -> None:
    sim, framer = run(str(ROOT / "docs/examples/election.py"), 0.001)
    passage = next(one for one in framer.main_view().parts[0].passages if one.fate == "moving")
    ask(framer, f"message {passage.number}")
    assert ways(framer) == [[sim.names[passage.source], sim.names[passage.target]]]


@pytest.mark.integration
def test_a_task_is_traced_through_its_announcement_bid_and_award() -> None:
    _, framer = run("auction", 12)
    ask(framer, "t-05")
    (announced, bid, awarded) = ways(framer)
    assert announced == bid[::-1]
    assert awarded[0] == announced[0] == "m-1"


@pytest.mark.integration
@pytest.mark.parametrize("size", [(78, 14), (118, 20), (198, 32)])
@pytest.mark.parametrize(
    ("scenario", "until", "script"),
    [
        ("gossip", 6.0, "at 1s crash a-05\nat 2s partition 50% | *"),
        ("pow", 60.0, "at 20s partition 4 | *"),
        ("pbft", 3.0, "at 1s crash r0"),
        ("auction", 9.0, "at 3s crash c-01"),
        ("messaging", 6.0, "at 1s crash a-05"),
    ],
)
def test_the_main_view_numbers_the_causes(scenario: str, until: float, script: str, size: tuple[int, int]) -> None:
    _, framer = run(scenario, until, script)
    view = framer.main_view()
    items = compose(view.parts, *size, Viewport()).items
    if scenario == "pbft":  # its steps are numbered in the sequence diagram, which a small main view does not have
        size = max(size, (118, 19))
        items = [item for item in compose(view.parts, *size, Viewport()).items if item.key.startswith("message")]
    many = []
    for key in dict.fromkeys(item.key for item in items[:40]):
        ask(framer, key)
        found = numbers(framer, key, *size)
        assert set(found) <= set("123456789"[: len(framer.causes)])
        many.append(len(found))
    assert max(many) >= 2


@pytest.mark.integration
def test_future_events_are_not_shown() -> None:
    sim, framer = run("gossip", 3)
    ask(framer, "a-17")
    assert len(framer.network().causes) == len(framer.main_view().causes) == 4
    earlier = Framer(launch("gossip", {}, 7, record=True))
    earlier.sim.run(until=1.0)
    earlier.causes = framer.causes
    assert [cause.sent < sim.now for cause in earlier.network().causes] == [True, True]
