"""`phase_diagram`, as it is drawn for the two-phase commit of the manual and for a protocol with rounds."""

import re

import pytest

from engine.base.duration import SECOND
from engine.runtime.events import TIME
from engine.runtime.trace.ring import CAPACITY
from engine.views.phases.items import MAX_COPIES, WHOLE_RUN, item_index
from scenarios.launch import launch
from swarmscope import (
    Agent,
    Message,
    MessageDisplay,
    NetworkParams,
    Note,
    NoteDisplay,
    Response,
    Role,
    Scenario,
    ScenarioError,
    StopAt,
    Stories,
    Title,
    phase_diagram,
    row_of,
    simulate,
)
from tests.support.paths import ROOT
from tests.support.told_stories import start_demo
from widgets.main_view.layout import compose

COMMIT = str(ROOT / "docs" / "examples" / "two_phase_commit.py")
CRASH = "at 0.58s crash coordinator"
WIDE, NARROW = (138, 12), (78, 10)


def commit_at(seconds, script="", **params):
    return simulate(COMMIT, {"refusals": 0.0, **params}, seed=3, script=script.replace(";", "\n"), until=seconds)


def drawn(view, size=WIDE):
    lines = ["".join(text for text, _ in line).strip() for line in compose(view.parts, *size).lines]
    return list(filter(None, lines))


def lane(lines, name):
    return next(line for line in lines if line.startswith(name))


def diagram_of(sim, size=WIDE):
    return drawn(sim.scenario.stage(sim), size)


def test_a_healthy_transaction_has_its_phases_votes_and_marks():
    lines = diagram_of(commit_at(0.2))
    assert lines[0].startswith("T1")
    assert lines[1].split() == ["VOTE-REQ", "VOTE", "DECISION", "DONE"]
    assert "needs 4 of 4" in lines[2]
    assert "■■■■ committed" in lane(lines, "coordinator")
    assert re.search("voted yes.*●.*▶.* committed", lane(lines, "db-1 participant"))
    assert "seq" not in "".join(lines)


@pytest.mark.parametrize("size", [WIDE, NARROW])
def test_a_crash_shows_the_lost_votes_and_the_blocked_participants(size):
    lines = diagram_of(commit_at(1.4, CRASH), size)
    assert re.search("(╭✕╌*){4} ?□□□□", lane(lines, "coordinator"))
    assert all("blocked" in lane(lines, f"db-{number}") for number in range(1, 5))


def test_only_a_waiting_agent_has_a_timer_and_it_is_the_real_one():
    sim = commit_at(0.7, CRASH)
    (timer,) = sim.agents[1].ctx.timers.values()
    shown = re.search(r"━.* (\d+)ms", lane(diagram_of(sim), "db-1"))
    assert int(shown[1]) == pytest.approx((timer[TIME] - sim.now) / 1000, abs=1)
    decided = commit_at(0.2)
    assert decided.agents[1].ctx.timers
    assert "ms" not in lane(diagram_of(decided), "db-1")


def test_a_no_vote_does_not_count():
    assert "□□□□" in lane(diagram_of(commit_at(0.2, refusals=1.0)), "coordinator")


def test_a_selection_replaces_the_recent_item():
    sim = commit_at(1.4, CRASH)
    view = sim.scenario.stage(sim, "T1")
    assert (view.title, drawn(view)[0][:2]) == ("One transaction · following the selected T1", "T1")
    assert sim.scenario.stage(sim, "db-1").title == "One transaction"


@pytest.mark.integration
def test_it_follows_the_item_of_the_story_while_later_ones_begin():
    driver = start_demo(COMMIT, 3, "at 0.6s crash db-1", refusals=0.0)
    driver.go_to_time(1_020_000)
    assert driver.sim.fault_log.stories.current.item == "T4"
    assert 5 in driver.sim.agents[0].log
    assert diagram_of(driver.sim)[0].startswith("T4")


@pytest.mark.integration
def test_retries_that_fill_the_trace_leave_the_votes_in_view():
    driver = start_demo(COMMIT, 3, CRASH, refusals=0.0)
    for seconds in range(1, 80, 6):
        driver.go_to_time(seconds * SECOND)
        lines = diagram_of(driver.sim)
    assert driver.sim.events > CAPACITY + 500
    assert re.search("▶ voted yes.*●.*blocked", lane(lines, "db-1"))


class Ask(Message):
    ballot: int


class Promise(Message):
    ballot: int


class Won(Note):
    ballot: int


class Named(Note):
    display = NoteDisplay(about="the item")


class Proposer(Agent):
    def __init__(self, params):
        self.ballot = 0

    def on_start(self):
        self.on_timer("next")

    def on_timer(self, name):
        self.ballot += 1
        for peer in self.ctx.peers("acceptor"):
            self.ctx.send(peer, Ask(self.ballot))
        self.ctx.set_timer("next", SECOND)

    def on_promise(self, sender, promise):
        self.ctx.note(Won(promise.ballot))


class Acceptor(Agent):
    def __init__(self, params):
        pass

    def on_ask(self, sender, ask):
        self.ctx.send(sender, Promise(ask.ballot))


class Rounds(Scenario):
    """Ballots without an `about`."""

    name = "rounds"
    title = "Rounds"
    Params = NetworkParams
    roles = (Role("lead", Proposer, 1), Role("a{}", Acceptor, 3))
    phases = ("ask", "promise")


def test_the_notes_of_a_run_without_items_do_not_accumulate():
    sim = simulate(Rounds, until=100.5)
    assert re.search("won 101", lane(drawn(phase_diagram(sim, "One round", marks={Won: "won {ballot}"})), "lead"))
    assert len(item_index(sim).items[WHOLE_RUN].notes) == MAX_COPIES


def test_a_new_round_discards_the_votes_of_the_previous_one():
    sim = simulate(Rounds, script="at 0.5s crash a1,a2", until=1.5)
    lines = drawn(phase_diagram(sim, "One round", needs={Promise: 2}, marks={Won: "won {ballot}"}))
    assert re.search("■□ won 2", lane(lines, "lead"))
    assert "✕" in lane(lines, "a1 crashed")


def test_a_pane_without_room_for_the_lanes_has_a_matrix():
    lines = diagram_of(commit_at(0.24, participants=20))
    assert lines[0].startswith("received")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"needs": {"promise": 2}}, "a key of needs in phase_diagram must be a Message class"),
        ({"needs": {Promise: 0}}, "must give Promise a number"),
        ({"marks": {Won: "{round}"}}, "the mark of Won in phase_diagram has a wrong placeholder"),
        ({"marks": {Won: ("won", "green")}}, "a text and a tone"),
    ],
)
def test_a_wrong_argument_is_named(arguments, message):
    with pytest.raises(ScenarioError, match=message):
        phase_diagram(simulate(Rounds, until=0.5), "Rounds", **arguments)


def test_it_needs_phases(monkeypatch):
    monkeypatch.setattr(Rounds, "phases", ())
    with pytest.raises(ScenarioError, match="Give the scenario its phases"):
        phase_diagram(simulate(Rounds, until=0.5), "Rounds")


def test_a_phase_needs_an_about_if_anything_else_has_one(monkeypatch):
    monkeypatch.setattr(Proposer, "on_promise", lambda self, sender, promise: self.ctx.note(Named()))
    with pytest.raises(ScenarioError, match="the item of Ask"):
        phase_diagram(simulate(Rounds, until=0.5), "Rounds")


def test_a_phase_that_is_only_awaited_is_not_lit():
    sim = commit_at(0.7, CRASH)
    inks = {text.strip(): ink for line in compose(sim.scenario.stage(sim).parts, *WIDE).lines for text, ink in line}
    assert inks["DECISION"] == inks["DONE"] != inks["VOTE"]


@pytest.mark.parametrize(("state", "word"), [("tail", "tail"), ("waits for a ballot", "acceptor")])
def test_a_lane_has_its_agents_title_or_else_a_short_state(monkeypatch, state, word):
    monkeypatch.setattr(Rounds, "titles", (Title("head", "the first", lambda sim, agent: agent.id == 1),))
    monkeypatch.setattr(Rounds, "agent_row", lambda self, sim, agent: row_of(sim, agent, state))
    lines = drawn(phase_diagram(simulate(Rounds, until=0.5), "Rounds"))
    assert [lane(lines, name).split()[1] for name in ("a1", "a2")] == ["head", word]


class Suspects(Note):
    pass


class Watcher(Agent):
    def __init__(self, params):
        pass

    def on_start(self):
        self.ctx.set_timer("look", SECOND * 3 // 2)

    def on_timer(self, name):
        self.ctx.note(Suspects())


class Watched(Rounds):
    """Ballots, and an agent that has no part in them."""

    name = "watched"
    roles = (*Rounds.roles, Role("watcher", Watcher, 1))
    stories = Stories((Response(StopAt(Suspects, "It suspects."), StopAt(Named, "It knows.")),))


@pytest.mark.parametrize(("about", "script"), [("", ""), ("", "at 1.2s crash a1"), ("a1", "at 1.2s crash a1")])
def test_an_agent_without_messages_has_the_mark_of_its_note(monkeypatch, about, script):
    for kind in (Ask, Promise):
        monkeypatch.setattr(kind, "display", MessageDisplay(kind.__name__, about="ballot {ballot}"), raising=False)
    monkeypatch.setattr(Suspects, "display", NoteDisplay(about=about), raising=False)
    sim = launch(Watched, {}, 1, script, record=True)
    sim.run(until=1.8)
    assert "suspects" in lane(drawn(phase_diagram(sim, "Rounds", marks={Suspects: "suspects"})), "watcher")
