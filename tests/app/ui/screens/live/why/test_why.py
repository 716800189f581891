"""Causal traces: chains of events, their list and diagram, and the keys that open them."""

import re
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from textual.pilot import Pilot

from app.ui.screens.live.controls.playback import PlaybackController
from app.ui.screens.live.why.cause_list import CauseList
from app.ui.screens.live.why.why import WhyScreen
from engine.base.duration import NEVER, SECOND
from engine.base.viewdata.panes import NarrationLine, SequenceArrow
from engine.runtime.events import IN_FLIGHT
from engine.runtime.trace.trace import TraceEvent
from engine.simulation import Simulation
from engine.views.causal_chains import ROOT_KINDS, causal_chain, describe_cause, last_change_of_agent
from engine.views.framing import Framer
from engine.views.messages.sequence import sequence_of
from scenarios.registry import SCENARIOS
from tests.support.app import NARROW, forward, live, open_live_screen, press, screen_text, settle, toasts
from tests.support.engine import MS, Do, S, busy_run, puppet_run
from tests.support.widgets import bench, posted
from widgets.events import EventsPane
from widgets.main_view.pane import MainViewBody
from widgets.messages.pane import MessagesPane
from widgets.messages.sequence import SequencePane

# --- chains -----------------------------------------------------------------------------------------


def describe_chain(events: list[TraceEvent], sim: Simulation) -> list[str]:
    return [describe_cause(event, first=at == 0) for at, event in enumerate(events)]


def relayed() -> Simulation:
    """Return a run in which a command makes p-1 send to p-2, p-2 sends to p-3, and p-3's timer fires."""
    sim = puppet_run(3)
    sim.apply("tell p-1 begin")
    ring = Do((("send", 1, Do((("send", 2, Do((("set_timer", "last", 5 * MS),))),))),))
    sim.agent(0).ctx.send(0, ring)
    sim.run(until=1)
    return sim


def test_a_chain_goes_back_to_the_command_that_began_it() -> None:
    sim = relayed()
    found = causal_chain(sim.events - 1, sim.trace.event)
    assert [event.kind for event in found] == ["command", "deliver", "deliver", "deliver"]
    assert [event.agent for event in found] == ["", "p-1", "p-2", "p-3"]
    words = describe_chain(found, sim)
    assert words[0] == "command “tell p-1 begin”"
    assert words[2].startswith("p-2 receives do ") and words[2].endswith(" from p-1, sent 1ms before")


def test_a_timer_starts_a_chain_and_gives_no_duration() -> None:
    sim = relayed()
    found = causal_chain(sim.events, sim.trace.event)
    assert [event.kind for event in found] == ["timer"]
    setting = sim.events - 1
    assert describe_chain(found, sim) == ["timer “last” of p-3 expires"]
    assert found[0].cause == setting  # the user can continue the trace from there
    assert len(causal_chain(setting, sim.trace.event)) == 4


def test_a_chain_that_is_cut_off_says_so() -> None:
    sim = relayed()

    def find(index: int) -> TraceEvent | None:
        return sim.trace.event(index) if index > sim.events - 2 else None

    found = causal_chain(sim.events - 1, find)
    assert len(found) == 1
    assert describe_cause(found[0], first=True).endswith(
        f"its cause, event {sim.events - 2}, is no longer in the trace"
    )


def test_a_future_event_has_no_chain() -> None:
    sim = puppet_run(2)
    assert causal_chain(0, sim.trace.event) == causal_chain(99, sim.trace.event) == []


@pytest.mark.integration
@settings(max_examples=30, deadline=None)
@given(st.integers(1, 900), st.integers(0, 20))
def test_every_chain_goes_back_in_time_from_cause_to_cause(index: int, seed: int) -> None:
    sim = busy_run(5, seed=seed)
    sim.run(events=900)
    found = causal_chain(index, sim.trace.event)
    assert found[-1].index == index
    assert all(after.cause == before.index for before, after in pairwise(found))
    assert all(event.kind not in ROOT_KINDS for event in found[1:])
    assert found[0].kind in ROOT_KINDS


def test_the_last_event_of_an_agent() -> None:
    sim = puppet_run(3)
    sim.agent(0).ctx.send(1, "hello")
    sim.run(until=1)
    assert last_change_of_agent(sim.trace, 1) == sim.events
    sim.apply("crash p-3")
    assert last_change_of_agent(sim.trace, 2) == sim.events  # the command, by its note
    sim.agent(0).ctx.send(2, "too late")
    sim.run(until=2)
    assert last_change_of_agent(sim.trace, 2) == sim.events - 1  # an undelivered message is not an event of the agent


def test_a_lost_message_is_described_as_lost() -> None:
    sim = puppet_run(2)
    sim.apply("crash p-2")
    sim.agent(0).ctx.send(1, "hello")
    sim.run(until=1)
    [*_, last] = causal_chain(sim.events, sim.trace.event)
    assert describe_cause(last) == "hello from p-1 does not reach p-2: p-2 dropped it, sent 1ms before"


def test_the_diagram_has_lanes_only_for_agents_in_the_chain() -> None:
    sim = puppet_run(9)
    sim.apply("send p-4 p-7 hello")
    sim.run(until=1)
    found = causal_chain(sim.events, sim.trace.event)
    view = sequence_of(sim, found)
    assert [lane.name for lane in view.lanes] == ["p-4", "p-7"]
    assert [item.index for item in view.items] == [event.index for event in found]
    assert [item.label for item in view.items if isinstance(item, SequenceArrow)] == ["text"]


# --- the Events pane --------------------------------------------------------------------------------


def test_each_line_of_events_has_its_event_index() -> None:
    sim = puppet_run(2)
    framer = Framer(sim)
    sim.apply("crash p-1")
    sim.run(until=1)
    assert [line.index for line in framer.event_lines()] == [sim.events]


LONG = tuple(
    NarrationLine(at * S, f"sentence {at} is so long that it takes more than one row of the pane", index=10 * at)
    for at in range(1, 20)
)


@pytest.mark.integration
async def test_the_cursor_of_events_moves_by_whole_entries() -> None:
    pane = EventsPane()
    async with bench(pane, size=(40, 12)) as (app, pilot):
        pane.focus()
        pane.show(LONG)
        await pilot.pause()
        assert pane.current_event == 190
        for key, index in (("up", 190), ("up", 180), ("up", 170), ("down", 180)):
            await pilot.press(key)
            assert pane.current_event == index
        pane.show((*LONG[1:], NarrationLine(20 * S, "one more", index=200)))
        assert pane.current_event == 180
        await pilot.press("enter")
        assert [event.line.index for event in posted(app, EventsPane.Opened)] == [180]
        await pilot.press("down", "down")
        assert pane.current_event == 200
        pane.show((*LONG[1:], NarrationLine(20 * S, "one more", index=200), NarrationLine(21 * S, "the end")))
        assert pane._list.at_end


# --- the screen -------------------------------------------------------------------------------------


def why_screen(pilot: Pilot[Any]) -> WhyScreen:
    assert isinstance(pilot.app.screen, WhyScreen)
    return pilot.app.screen


@pytest.mark.integration
async def test_the_cursor_moves_in_both_the_diagram_and_the_list() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "2", "w", "down")
        why = why_screen(pilot)
        assert why.events[-1].index == last_change_of_agent(screen.sim.trace, screen.selection.agent)
        assert len(why.events) > 1
        text = screen_text(pilot.app)
        assert " expires" in text and "━" in text and "sent " in text
        picture = why.query_one(SequencePane)
        assert picture.selected_event == why.events[-1].index
        await press(pilot, "up")
        assert picture.selected_event == why.events[-2].index
        assert why.query_one(CauseList).position == len(why.events) - 2


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "seconds", "key", "kind"),
    [("pow", 60.0, "", "found"), ("pbft", 4.0, "seq ", "executed"), ("auction", 6.0, "t-", "began")],
)
async def test_w_traces_the_item_selected_in_the_main_view(scenario: str, seconds: float, key: str, kind: str) -> None:
    async with open_live_screen({}, scenario=scenario, seed=6) as (screen, pilot):
        screen.sim.run(until=seconds)
        screen.draw(everything=True)
        await press(pilot, "1")
        main_view = screen.query_one(MainViewBody)
        if key:  # select an item that a note refers to
            main_view._go_to(
                main_view.viewport._replace(
                    selected=next(item.key for item in main_view._items if item.key.startswith(key))
                )
            )
        else:
            await press(pilot, "left")
        await press(pilot, "w", "w")
        last = why_screen(pilot).events[-1]
        notes = [note for note in screen.sim.trace.notes if note.index == last.index]
        assert kind in [note.kind for note in notes]


@pytest.mark.integration
async def test_w_goes_further_back_from_the_timer() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "2", "w", "down")
        why = why_screen(pilot)
        first = why.events[0]
        assert first.kind == "timer"
        await press(pilot, "w")
        assert len(why.events) > 1 and first in why.events[1:]
        assert why.events[0].index < first.index
        for _ in range(30):
            await press(pilot, "w")
        assert why.events[0].cause is None
        assert why.check_action("extend", ()) is False


@pytest.mark.integration
async def test_enter_goes_to_the_selected_event(monkeypatch: pytest.MonkeyPatch) -> None:
    went: list[int] = []
    monkeypatch.setattr(PlaybackController, "go_to_event", lambda _, index: went.append(index))
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "2")
        for key in ("enter", "g"):
            await press(pilot, "w", "down")
            why = why_screen(pilot)
            await press(pilot, "up", key)
            assert live(pilot.app) is screen
            assert went.pop() == why.events[-2].index
        await press(pilot, "w", "escape")
        assert went == []


@pytest.mark.integration
async def test_the_chain_stays_highlighted_in_the_sequence_view_until_escape() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "3", "v", "v", "up", "enter", "w")
        why = why_screen(pilot)
        face = screen.query_one(MessagesPane).sequence
        assert why.events[-1].index == face.selected_event
        await press(pilot, "escape")
        assert face.causal_path == {event.index for event in why.events}
        await press(pilot, "escape")
        assert face.causal_path == frozenset()


@pytest.mark.integration
async def test_a_message_in_flight_is_traced_from_the_event_that_sent_it() -> None:
    async with open_live_screen() as (screen, pilot):
        sim = forward(screen, 60)
        while not any(event[4] in IN_FLIGHT for event in sim.calendar):
            forward(screen, 1)
        await press(pilot, "3", "v", "v", "up", "down")
        moving = screen.query_one(MessagesPane).sequence.selected_in_flight
        assert moving is not None and moving.cause
        await press(pilot, "w", "w")
        assert why_screen(pilot).events[-1].index == moving.cause
        assert f"m{moving.number}, in flight" in screen_text(pilot.app)


@pytest.mark.integration
async def test_a_line_of_events_is_traced() -> None:
    async with open_live_screen({}, scenario="paxos") as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "c")
        crash = screen.sim.events
        await press(pilot, "5", "up", "enter")
        assert [event.index for event in why_screen(pilot).events] == [crash]
        assert f"command “crash {screen.sim.names[screen.selection.agent]}”" in screen_text(pilot.app)


@pytest.mark.integration
async def test_a_selection_without_a_cause_is_reported() -> None:
    async with open_live_screen({}, scenario="paxos") as (screen, pilot):
        await press(pilot, "2", "w", "w")
        assert live(pilot.app) is screen
        name = screen.sim.names[screen.selection.agent]
        assert toasts(pilot.app)[0].startswith(f"Cannot trace what last changed {name}: it has not happened yet")


@pytest.mark.integration
async def test_an_event_dropped_from_the_trace_is_read_from_the_history() -> None:
    async with open_live_screen() as (screen, pilot):
        sim = forward(screen, 40)
        asked: list[int] = []

        def event(index: int) -> TraceEvent | None:
            asked.append(index)
            return sim.trace.event(index)

        screen.driver.history.event = event  # type: ignore[attr-defined, method-assign, unused-ignore]
        await press(pilot, "2", "w")
        assert asked[: len(why_screen(pilot).events)] == [one.index for one in reversed(why_screen(pilot).events)]


@pytest.mark.integration
async def test_the_causal_trace_fits_a_small_terminal() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "w", "down")
        box = why_screen(pilot).query_one("#why-box").region
        assert box.contains_region(why_screen(pilot).query_one(CauseList).region)
        assert why_screen(pilot).query_one(CauseList).size.height >= 4
        assert " expires" in screen_text(pilot.app)


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SCENARIOS)
async def test_each_kind_of_item_in_the_main_view_has_a_cause(scenario: str) -> None:
    async with open_live_screen({}, scenario=scenario, size=(200, 60)) as (screen, pilot):
        for history in screen.driver.runs.histories:
            history.advance(round(14 * screen.run.scenario.default_speed * SECOND), NEVER)
        screen.draw(everything=True)
        await press(pilot, "1")
        main_view = screen.panes.main_view.body
        kinds = {re.sub(r"[0-9a-f]{8,}|\d+", "", item.key): item.key for item in reversed(main_view._items)}
        moving = [item.key for item in main_view._items if item.key.startswith("message ")][-1:]  # if there is one
        unexplained = []
        for key in (*kinds.values(), *moving):
            main_view._go_to(main_view.viewport._replace(selected=key))
            await settle(pilot)
            await press(pilot, "w")
            if not screen.run.framer.causes and pilot.app.screen is screen:
                unexplained.append(key)
            await press(pilot, "escape")
        assert kinds and not unexplained
