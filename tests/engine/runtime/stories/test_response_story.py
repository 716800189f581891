"""A `Response` is told for whichever fault provokes it, with the two-phase commit of the manual as the protocol."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.responses import fill_sentence
from engine.runtime.stories.response_story import ResponseStory
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import Note, Quiet, Response, ScenarioError, StopAt, Stories
from tests.engine.runtime.stories.support import CLIENT, SERVER, GivesUp, Requests, Retries, run, status, told
from tests.support.commentary import set_stories
from tests.support.examples import BULLY, COMMIT


def commit_run(script, seconds, seed=1, refusals=0.0):
    kind = find(str(COMMIT))
    sim = launch(kind, {"refusals": refusals}, seed, script.replace("; ", "\n"), record=True)
    sim.run(until=seconds)
    assert sim.sample_error is None, repr(sim.sample_error)
    return sim


def declare(monkeypatch, *responses):
    set_stories(monkeypatch, Requests, Stories(responses, guarantee="No answer was wrong."))


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize(
    ("fault", "repair"),
    [("crash coordinator", "restart *"), ("freeze coordinator", "thaw *"), ("partition coordinator | *", "heal")],
)
def test_each_fault_that_provokes_a_response_tells_it_and_its_repair_tells_the_next(fault, repair, seed):
    sim = commit_run(f"when participant logged 4 times {fault}; at 2s {repair}", 4, seed)
    stops = sim.fault_log.stories.stops
    assert stops[-4].is_last and [(one.number, one.total) for one in stops[-3:]] == [(1, 0), (2, 0), (3, 3)]
    blocked, settled = stops[-4].stop, stops[-1].stop
    assert blocked.text.startswith(f"{sim.names[blocked.note.agent]} is blocked on T1.") and blocked.tone == "warn"
    assert settled.text.startswith(f"T1 is {sim.agents[0].log[1]}, and no running database is in doubt about it.")
    assert not any(1 in one.contacts for one in sim.agents[1:])


def test_a_run_that_bypasses_the_ending_reaches_a_later_stop_and_its_repair_continues_with_that_item():
    sim = commit_run("at 0.505s crash coordinator; at 2s restart *", 4, refusals=0.3)
    assert told(sim)[2].startswith("3/3 T3 is aborted, and no running database is in doubt about it.")
    assert told(sim)[4].startswith("2/… coordinator logs T3 as aborted.") and len(told(sim)) == 6


@pytest.mark.parametrize(
    ("fault", "repair"), [("crash n5", "restart n5"), ("freeze n5", "thaw n5")], ids=["restart", "thaw"]
)
def test_a_repair_tells_its_response_after_a_story_that_has_ended_well(monkeypatch, fault, repair):
    kind = find(str(BULLY))
    failover, step_down = kind.stories.responses
    set_stories(monkeypatch, kind, Stories((failover, Response(*step_down.stops, after=failover))))
    sim = launch(kind, {}, 7, f"at 4s {fault}\nat 9s {repair}", record=True)
    sim.run(until=12)
    ending, _, sequel = [one.stop for one in sim.fault_log.stories.stops[-3:]]
    assert ending.tone == "good" and sequel.text.startswith("n4 hears from n5 and steps down.")


@pytest.mark.parametrize("fault", ["crash db-1", "freeze db-1", "partition db-1 | *", "partition coordinator | *"])
@pytest.mark.parametrize("time", [1.06, 1.2])
def test_a_missing_vote_is_one_story(fault, time):
    stops = commit_run(f"at {time}s {fault}", 3).fault_log.stories.stops
    assert [(one.number, one.total) for one in stops] == [(1, 0), (2, 0), (3, 3)] and "lacks a" in stops[1].stop.text


def test_a_sentence_has_the_value_that_a_switch_has_set():
    sim = launch(find("gossip"), {"mode": "push"}, 1, "at 0.1s switch mode pull", record=True)
    sim.run(until=1)
    noted = next(note for note in sim.trace.notes if isinstance(note.data, Note))
    assert fill_sentence("{params.mode}", sim, noted) == "pull"


def test_a_story_is_the_same_after_a_checkpoint():
    whole = commit_run("at 0.5s crash coordinator at after-votes; at 2s restart *", 3)
    sim = commit_run("at 0.5s crash coordinator at after-votes; at 2s restart *", 0.9)
    assert isinstance(sim.fault_log.stories.current, ResponseStory)
    saved = sim.checkpoint()
    sim.run(until=2.5)
    sim.restore(saved)
    sim.run(until=3)
    assert told(sim) == told(whole)


def test_a_fault_without_a_response_concludes_with_the_guarantee(monkeypatch):
    declare(monkeypatch, Response(StopAt(Retries, "It retries.")))
    assert told(run("at 0.5s crash server-4", 10))[-1] == "2/2 No answer was wrong."


def test_two_stops_at_one_class_take_two_notes(monkeypatch):
    declare(monkeypatch, Response(StopAt(Retries, "{who} retries after {took}."), StopAt(Retries, "And after {took}.")))
    assert told(run("at 0.5s crash server-1", 5))[1:] == ["2/… client-1 retries after 1.5 s.", "3/3 And after 2.5 s."]


def test_a_stop_that_never_comes_gives_way_to_the_guarantee(monkeypatch):
    never = StopAt(GivesUp, "It gives up.", only_if=lambda sim, noted: False)
    declare(monkeypatch, Response(StopAt(Retries, "It retries."), never))
    last = run("at 0.5s crash server-1", 70).fault_log.stories.stops[-1]
    assert (last.stop.text, last.is_last, last.time // SECOND) == ("No answer was wrong.", True, 62)


def test_an_opening_begins_the_response_at_each_change_that_gets_a_sentence_and_at_no_other(monkeypatch):
    def opening(sim, change):
        return "The client is not told." if change.separates(CLIENT, SERVER) else ""

    declare(monkeypatch, Response(StopAt(Retries, "It retries after {took}."), opening=opening))
    assert told(run("at 0.5s crash server-1", 5)) == [
        "1/… server-1 crashed. The client is not told.",
        "2/2 It retries after 1.5 s.",
    ]
    assert told(run("at 0.5s loss 99%", 5)) == ["The network began to lose 99% of the messages."]


def test_an_authors_text_stays_text(monkeypatch):
    text = "[bold]{{why}}[/] `x`\n  waits. More."
    declare(monkeypatch, Response(StopAt(Retries, text), StopAt(GivesUp, "It gives up.", "Wait for {it}")))
    sim = run("at 0.5s crash server-1", 2.5)
    assert status(sim).stop.texts[0].startswith("2/… [bold]{why}[/] `x` waits. More.")
    assert sim.fault_log.stories.stops[-1].stop.brief == "[bold]{why}[/] `x` waits."
    assert sim.fault_log.stories.offer == "Wait for {it}"


@pytest.mark.parametrize("text", ["{missing}", lambda sim, noted: 1 / 0, lambda sim, noted: None])
def test_an_exception_in_a_sentence_is_kept_for_the_screen_and_changes_no_event(monkeypatch, text):
    digest = run("at 0.5s crash server-1", 5).digest
    declare(monkeypatch, Response(StopAt(Retries, text)))
    sim = launch(Requests, {}, 1, "at 0.5s crash server-1", record=True)
    sim.run(until=5)
    assert sim.sample_error is not None and sim.digest == digest


class Unstored(Quiet):
    pass


@pytest.mark.parametrize(
    ("declaration", "message"),
    [
        (lambda: StopAt("retries", "It retries."), "takes a subclass of Note first"),
        (lambda: StopAt(Unstored, "It retries."), "which is Quiet"),
        (lambda: StopAt(Retries, ("It", "retries")), "must be strings"),
        (lambda: StopAt(Retries, "It retries.", tone="red"), "unknown tone 'red'"),
        (lambda: StopAt(Retries, "It retries.", only_if="blocked"), "only_if must be a function"),
        (lambda: Response([StopAt(Retries, "It retries.")]), "takes one or more stops"),
        (lambda: Response(*[StopAt(Retries, "It retries.")] * 6), "at most 5 stops, not 6"),
        (lambda: Response(StopAt(Retries, "It retries."), opening="It waits."), "must be a function of"),
        (lambda: Stories(Response(StopAt(Retries, "It retries."))), "a single one needs a comma"),
    ],
)
def test_a_wrong_declaration_says_what_to_write(declaration, message):
    with pytest.raises(ScenarioError, match=message):
        declaration()


@pytest.mark.parametrize(("length", "labels"), [(2, ["1/…", "2/…", "3/…", "4/4"]), (5, ["1/…", "2/…", "3/3", "", ""])])
def test_a_response_that_interrupts_another_continues_its_numbers_or_waits(monkeypatch, length, labels):
    late = StopAt(Retries, "It retries late.", only_if=lambda sim, noted: noted.time > 8 * SECOND)
    urgent = Response(StopAt(GivesUp, "It gives up."), *[StopAt(Retries, "It goes on.")] * (length - 1))
    declare(monkeypatch, urgent, Response(StopAt(Retries, "It retries."), late))
    stops = run("at 0.5s crash server-1", 12).fault_log.stories.stops
    assert [one.label for one in stops][:5] == labels
