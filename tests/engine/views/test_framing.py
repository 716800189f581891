"""Frames: the view data that panes request."""

import re
from typing import Any

import pytest

from engine.base.tone import Health
from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.main_view import SpaceTime
from engine.base.viewdata.panes import AgentRow, Column, NarrationLine
from engine.runtime.trace.ring import CAPACITY
from engine.runtime.trace.trace import Trace
from engine.simulation import Simulation
from engine.views.events import EventLines
from engine.views.framing import LAST_EVENTS, MAX_EVENT_LINES, PARTS, SHOWN_MESSAGES, Framer
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.engine import MS, Do, Parcel, PuppetParams, PuppetScenario, busy_run, observable_state, puppet_run


def event_texts(framer: Framer) -> list[str]:
    return [line.text for line in framer.event_lines()]


# --- frames ---------------------------------------------------------------------------------------


def test_a_frame_has_the_requested_parts() -> None:
    framer = Framer(busy_run())
    whole = framer.frame()
    assert all(getattr(whole, part) is not None for part in PARTS)
    for part in PARTS:
        frame = framer.frame([part])
        assert [one for one in PARTS if getattr(frame, one) is not None] == [part]
        assert frame.status == whole.status


@pytest.mark.integration
def test_building_a_frame_does_not_change_the_run() -> None:
    plain, watched = busy_run(), busy_run()
    framer = Framer(watched)
    plain.run(events=600)
    for _ in range(60):
        watched.run(events=10)
        framer.frame()
        framer.inspect(0)
    assert observable_state(watched) == observable_state(plain)


def test_the_status_line() -> None:
    sim = puppet_run(3, seed=9, topology="ring")
    framer = Framer(sim)
    status = framer.status()
    assert (status.scenario, status.title, status.seed) == ("theatre", "Puppet theatre", 9)
    assert (status.about, status.now, status.events) == ("3 agents · ring", 0, 3)
    assert (status.holding, status.broken, status.waiting) == (1, (), ("somebody famous",))
    assert status.over == "no events are left"
    for _ in range(2):
        sim.agent(0).ctx.note("scandal", by="p-1")
    sim.apply("leave p-3")
    status = framer.status(about="a test")
    assert (status.holding, status.broken, status.about) == (0, ("no scandal",), "a test")
    assert framer.status().about.startswith("2 agents")


def test_each_agent_has_a_row_until_it_leaves() -> None:
    sim = puppet_run(4)
    for command in ("crash p-1", "freeze p-2", "leave p-3", "byzantine p-4 liar", "join"):
        sim.apply(command)
    view = Framer(sim).agents()
    assert view.columns == ()
    assert [(row.id, row.name, row.role, row.health) for row in view.rows] == [
        (0, "p-1", "puppet", Health.CRASHED),
        (1, "p-2", "puppet", Health.FROZEN),
        (3, "p-4", "puppet", Health.BYZANTINE),
        (4, "p-5", "puppet", Health.UP),
    ]


def test_a_scenario_may_define_its_own_rows() -> None:
    class Proud(PuppetScenario):
        def agent_row(self, sim: Simulation, agent: Any) -> AgentRow:
            return AgentRow(agent.id, agent.name, "star", Health.UP, "bows") if agent.id == 1 else None

    rows = Framer(Simulation(Proud(PuppetParams(agents=2)), 1)).agents().rows
    assert [(row.role, row.state) for row in rows] == [("puppet", "up"), ("star", "bows")]


# --- the network ----------------------------------------------------------------------------------


def test_the_network_view_shows_messages_in_flight() -> None:
    sim = puppet_run(3, latency=0.01)
    sim.apply("loss 100% p-1 > p-3")
    sim.agent(0).ctx.send(1, Parcel())
    sim.agent(0).ctx.send(2, ("plea", 1))
    sim.agent(1).ctx.set_timer("tea", 5 * MS)
    sim.run(until=0.004)
    sim.agent(1).ctx.request(0, "time?", timeout=9 * MS)
    view = Framer(sim).network()
    first, second, third = view.moving
    assert (first.number, first.source, first.target, first.kind, first.fate) == (4, 0, 1, "parcel", "moving")
    assert (second.kind, second.target, second.fate) == ("plea", 2, "lost")
    assert (third.kind, third.sent, third.due) == ("text", 4 * MS, 14 * MS)
    assert view.now == 4 * MS
    sim.apply("drop m4")
    assert Framer(sim).network().moving[0].fate == "lost"
    sim.run(until=1)
    assert Framer(sim).network().moving == ()


def test_the_scenario_sets_message_styles_and_informed_agents() -> None:
    sim = Simulation(find("gossip")(), 7)
    sim.run(until=1.5)
    view = Framer(sim).network()
    tones = {style.kind: style.tone for style in sim.scenario.message_kinds}
    assert {lane.kind: lane.tone for lane in view.lanes}.items() <= tones.items() and view.lanes
    assert view.news is not None
    assert view.news.words == "informed"
    told = view.news.tellers
    assert [teller for teller in told.values() if teller not in told] == [-1]
    assert sum(node.tone != "dim" for node in view.nodes) == len(told) > 5


def test_the_number_of_drawn_messages_is_limited() -> None:
    sim = puppet_run(2)
    for number in range(SHOWN_MESSAGES + 100):
        sim.agent(0).ctx.send(1, number)
    view = Framer(sim).network()
    assert len(view.moving) == SHOWN_MESSAGES
    numbers = [message.number for message in view.moving]
    assert numbers == sorted(numbers)  # the soonest


def test_a_message_to_an_unknown_agent_is_not_drawn() -> None:
    sim = puppet_run(2)
    for nobody in (99, -1, "p-2"):
        sim.agent(0).ctx.send(nobody, "hello")
    framer = Framer(sim)
    assert framer.network().moving == ()
    sim.run(until=1)
    assert list(framer.log().lines)
    assert framer.frame().agents is not None


def test_the_network_view_shows_a_partition() -> None:
    sim = puppet_run(4)
    framer = Framer(sim)
    sim.apply("partition p-1 | p-2,p-3,p-4")
    assert sorted(sorted(side.members) for side in framer.network().layout.sides) == [[0], [1, 2, 3]]
    sim.apply("heal")
    assert framer.network().layout.sides == ()


def test_a_layout_is_cached_until_an_agent_joins_or_leaves() -> None:
    sim = puppet_run(4, topology="ring")
    framer = Framer(sim)
    first = framer.layout()
    sim.apply("crash p-1")
    assert framer.layout() is first
    checkpoint = sim.checkpoint()
    sim.apply("join")
    joined = framer.layout()
    assert joined.version > first.version
    assert len(joined.positions) == 5
    sim.restore(checkpoint)
    assert framer.layout().version > joined.version
    assert framer.layout().positions == first.positions


@pytest.mark.integration
def test_log_lines_are_formatted_on_demand() -> None:
    sim = busy_run()
    sim.run(events=CAPACITY + 500)
    log = Framer(sim).log()
    assert log.total == sim.events
    notes = sum(note.index > sim.events - CAPACITY for note in sim.trace.notes)
    assert len(log.lines) == CAPACITY + notes
    last = log.lines[-1]
    assert log.lines[-1:] == [last]
    assert last.index == sim.events
    assert [line.index for line in log.lines] == sorted(line.index for line in log.lines)


def test_the_log_names_agents_and_omits_default_values() -> None:
    sim = launch("messaging", {"rate": 0}, 7, "at 1s tell a-01 a-03 hello")
    sim.run(until=2)
    lines = {line.kind: line for line in Framer(sim).log().lines if line.agent == "a-03"}
    assert (lines["deliver"].summary, lines["deliver"].fields) == ("Message", ("id=a-01#1", "body=hello"))
    assert (lines["note"].summary, lines["note"].fields) == ("delivered", ("id=a-01#1", "to=a-03", "from=a-01"))


def test_log_lines_have_a_tone() -> None:
    sim = puppet_run(3)
    sim.apply("loss 100% p-1 > p-3")
    sim.agent(0).ctx.send(1, "fine")
    sim.agent(0).ctx.send(2, "lost")
    sim.agent(0).ctx.set_timer("tea", 5 * MS)
    sim.run(until=0.01)
    sim.agent(0).ctx.note("heard", key="f1")
    sim.apply("crash p-3")
    lines = Framer(sim).log().lines
    tones = {" ".join([line.kind, line.summary, *line.fields]).strip(): line.tone for line in lines}
    assert tones == {
        "start": "dim",
        "command loss 100% p-1 > p-3": "accent",
        "link loss 100% p-1 > p-3": "accent",
        "deliver text fine": "plain",
        "lost text lost": "bad",
        "timer tea": "dim",
        "heard key=f1": "accent",
        "command crash p-3": "accent",
        "crash": "bad",
    }
    delivered = next(line for line in lines if line.fields == ("fine",))
    timer = next(line for line in lines if line.kind == "timer")
    assert (delivered.agent, delivered.peer, timer.agent, timer.peer) == ("p-2", "p-1", "p-1", "")


@pytest.mark.parametrize(
    ("command", "event_text", "tone"),
    [
        ("crash p-1", "p-1 crashed and lost its volatile state.", "bad"),
        ("restart p-3", "p-3 restarted.", "good"),
        ("freeze p-1", "p-1 is frozen and does not respond.", "warn"),
        ("thaw p-4", "p-4 thawed and handles its queued messages.", "good"),
        ("join", "p-5 joined.", "accent"),
        ("leave p-1", "p-1 left the run.", "plain"),
        ("byzantine p-1 mute", "p-1 is now Byzantine (mute): says nothing.", "bad"),
        ("byzantine p-1 honest", "p-1 is honest again.", "good"),
        ("partition p-1 | p-2,p-4", "Network partitioned: {p-1} | {p-2, p-4}.", "bad"),
        ("heal", "Partition healed.", "good"),
        ("latency 5ms p-1 - p-2", "Links changed: latency 5ms p-1 - p-2.", "accent"),
        (
            "tell p-1 stumble",
            "Command refused: the command tell raised ValueError: stumbled.",
            "bad",
        ),
    ],
)
def test_engine_notes_have_event_lines(command: str, event_text: str, tone: str) -> None:
    sim = puppet_run(4)
    sim.apply("crash p-3")
    sim.apply("freeze p-4")
    if command == "heal":
        sim.apply("partition p-1 | p-2")
    elif "honest" in command:
        sim.apply("byzantine p-1 liar")
    framer = Framer(sim)
    before = len(framer.event_lines())
    sim.apply(command)
    note = sim.trace.notes[-1]
    line = NarrationLine(
        0, event_text, tone, sim.events, note=note.serial, kind=note.kind, agent=sim.name_of(note.agent)
    )
    assert framer.event_lines()[before:] == (line,)


@pytest.mark.parametrize(
    "kind", ["crash", "failed", "byzantine", "partition", "link", "broken", "refused", "join", "own"]
)
def test_agent_notes_may_use_engine_kinds(kind: str) -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.note(kind, strange=7)
    framer = Framer(sim)
    assert len(framer.event_lines()) == (kind != "own")
    assert list(framer.log().lines)


def test_failures_refusals_and_violations_have_event_lines() -> None:
    sim = puppet_run(3)
    framer = Framer(sim)
    sim.agent(0).ctx.send(1, "stumble")
    sim.run(until=0.01)
    for _ in range(2):
        sim.agent(0).ctx.note("scandal", by="p-1")
    with pytest.raises(Exception, match="no agent or role"):
        sim.apply("crash p-9")
    assert event_texts(framer) == [
        "p-2 raised an exception: ValueError: stumbled",
        "Invariant no scandal violated: p-1 made a scandal.",
        "Command refused: crash p-9: no agent or role matches 'p-9'; did you mean 'p-3'?",
    ]


def test_a_scenario_can_override_event_lines() -> None:
    sim = busy_run()
    framer = Framer(sim)
    for until in (0.05, 0.1):
        sim.run(until=until)
        told = event_texts(framer)
        flowers = sum(note.kind == "flower" for note in sim.trace.notes)
        often = [int(found[1]) if (found := re.search(r"\((\d+) times\)", text)) else 1 for text in told]
        assert sum(often) == flowers > 0
        assert all("visits a flower" in text for text in told)


def test_event_lines_are_rewound_with_the_run() -> None:
    sim = puppet_run(3)
    framer = Framer(sim)
    sim.apply("crash p-1")
    checkpoint = sim.checkpoint()
    assert len(event_texts(framer)) == 1
    sim.apply("crash p-2")
    sim.apply("restart p-1")
    assert len(event_texts(framer)) == 3
    sim.restore(checkpoint)
    assert event_texts(framer) == ["p-1 crashed and lost its volatile state."]
    sim.apply("crash p-3")
    assert len(event_texts(framer)) == 2


def test_event_lines_follow_a_new_branch_without_a_frame_at_the_fork() -> None:
    sim = puppet_run(3)
    framer = Framer(sim)
    checkpoint = sim.checkpoint()
    sim.apply("crash p-1")
    assert event_texts(framer)[0].startswith("p-1 crashed")
    sim.restore(checkpoint)
    sim.apply("crash p-2")
    sim.apply("crash p-3")
    assert [text[:11] for text in event_texts(framer)] == ["p-2 crashed", "p-3 crashed"]


def test_repeated_event_lines_are_merged_with_a_count() -> None:
    event_text = EventLines(3)
    one, other = ("asks", "c-1 asks again."), ("asks", "c-2 asks again.")
    for time, (kind, text) in enumerate([other, one, one, ("crash", "r1 crashes."), one]):
        event_text.add(kind, NarrationLine(time, text))
    assert [(line.time, line.text) for line in event_text.lines()] == [
        (2, "c-1 asks again (2 times)."),
        (3, "r1 crashes."),
        (4, "c-1 asks again."),
    ]


@pytest.mark.integration(everywhere=True)
def test_event_lines_are_bounded() -> None:
    sim = puppet_run(2)
    framer = Framer(sim)
    for _ in range(MAX_EVENT_LINES):
        sim.apply("freeze p-1")
        sim.apply("thaw p-1")
    assert len(framer.event_lines()) == MAX_EVENT_LINES
    for _ in range(CAPACITY):
        sim.agent(0).ctx.note("whisper")
    assert len(framer.event_lines()) == MAX_EVENT_LINES  # what was told stays told


# --- one agent ------------------------------------------------------------------------------------


def test_an_inspection_has_all_data_of_an_agent() -> None:
    sim = puppet_run(3, latency=0.005)
    sim.agent(0).ctx.send(1, "fame")
    sim.run(until=0.006)
    sim.agent(0).ctx.send(1, "on its way")
    sim.agent(1).ctx.set_timer("tea", 20 * MS)
    sim.agent(1).ctx.set_timer("cake", 30 * MS)
    sim.agent(1).ctx.send(2, "not its mail")
    found = Framer(sim).inspect(1)
    assert (found.row.name, found.row.health) == ("p-2", Health.UP)
    state = {item.name: item for item in found.state}
    assert state["fame"].text == "1"
    assert [part.text for part in state["log"].parts] == ["0 start", "5,000 message 0 fame"]
    assert found.durable == ("fame",)
    assert found.timers == (("cake", 36 * MS), ("tea", 26 * MS))
    assert [(mail.source, mail.due) for mail in found.mail] == [(0, 11 * MS)]
    assert found.senders == {0: "p-1"}
    assert [line.kind for line in found.events] == ["start", "deliver"]
    assert found.reach == ""


@pytest.mark.integration(everywhere=True)
def test_only_visible_events_are_formatted(monkeypatch: pytest.MonkeyPatch) -> None:
    sim = busy_run()
    sim.run(events=5_000)
    told: list[int] = []
    describe_item = Trace.describe_item
    monkeypatch.setattr(Trace, "describe_item", lambda *given: told.append(given[1]) or describe_item(*given))
    shown = Framer(sim).inspect(0).events
    assert len(shown) == len(told) == LAST_EVENTS


def test_an_inspection_lists_unreachable_agents() -> None:
    sim = puppet_run(4)
    sim.apply("partition p-1 | p-2,p-3,p-4")
    assert Framer(sim).inspect(0).reach == "is partitioned from p-2…p-4"
    sim.apply("heal")
    sim.apply("partition p-1 > p-2,p-3,p-4")
    assert Framer(sim).inspect(0).reach == "cannot reach p-2…p-4"
    assert Framer(sim).inspect(2).reach == "receives nothing from p-1"


def test_a_departed_agent_can_still_be_inspected() -> None:
    sim = puppet_run(3)
    sim.apply("leave p-2")
    assert Framer(sim).inspect(1).row.health == Health.CRASHED


# --- figures --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("value", "percent", "words"),
    [
        (None, False, "–"),
        (float("nan"), False, "–"),
        (True, False, "yes"),
        (False, False, "no"),
        (1234567, False, "1,234,567"),
        (3.14159, False, "3.14"),
        (1234.5, False, "1,234.50"),
        (0.0, False, "0"),
        (4096.0, False, "4,096"),
        (99.999, False, "100"),
        (1.0, True, "100%"),
        (-0.0001, True, "0%"),
        (0.00421, False, "0.0042"),
        (0.123456, True, "12.3%"),
        ("push", False, "push"),
    ],
)
def test_metric_values_are_formatted(value: Any, percent: bool, words: str) -> None:
    assert format_metric(value, percent=percent) == words


@pytest.mark.integration
def test_a_scenario_without_custom_views_shows_its_metrics() -> None:
    sim = busy_run(record=True)
    sim.run(until=0.5)
    honey, flowers = Framer(sim).frame(["metrics"]).metrics or ()
    assert (honey.name, honey.label, honey.help) == ("honey", "honey", "honey in the hive")
    assert honey.value == str(sim.metrics()["honey"])
    assert honey.series == ()
    assert flowers.series == sim.series["flowers"]
    sim.run(until=9.0)
    _, flowers = Framer(sim).frame(["metrics"]).metrics or ()
    assert 60 <= len(flowers.series) <= 130


def test_the_default_main_view_shows_the_description_if_the_agents_pane_has_the_attributes(monkeypatch) -> None:
    sim = puppet_run(2)
    monkeypatch.setattr(type(sim.scenario), "columns", (Column("fame", "fame"),))
    messages, words = Framer(sim).main_view().parts
    assert isinstance(messages, SpaceTime) and len(messages.lanes) == 2
    assert [text for text, _ in words.lines] == [  # type: ignore[union-attr]
        "Nothing moves by itself.",
        "nobody, nowhere, 1900",
        "Try: Let one fall. watch it lie",
    ]


def test_messages_nested_in_puppet_instructions_are_summarized() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, Do((("note", "x"),) * 9))
    assert [message.kind for message in Framer(sim).network().moving] == ["do"]
