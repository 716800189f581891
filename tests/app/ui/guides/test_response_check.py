"""`swarmscope check` reports each mistake in a response with its file and line."""

import dataclasses

import pytest

from app.ui.guides.response_check import long_headline, response_mistakes
from engine.declarations import items
from engine.declarations.exceptions import format_error
from scenarios.registry import find
from swarmscope import NoteDisplay, Response, ScenarioError, StageView, StopAt, Stories
from tests.engine.runtime.stories.support import GivesUp, Requests, Retries
from tests.support.commentary import set_stories
from tests.support.examples import COMMIT

EXAMPLE = COMMIT.read_text(encoding="utf-8")
LACKS = '"{who} lacks a vote on T{transaction} after {params.timeout} s. A commit needs every vote."'

pytestmark = pytest.mark.integration


def first_mistake(tmp_path, monkeypatch, old, new):
    monkeypatch.setattr("app.ui.guides.response_check.SEEDS", 1)
    assert old in EXAMPLE
    path = tmp_path / "mine.py"
    path.write_text(EXAMPLE.replace(old, new), encoding="utf-8")
    line = EXAMPLE[: EXAMPLE.index(LACKS)].count("\n") + 1
    return next(response_mistakes(find(str(path)), 0)).description, f"(mine.py, line {line})"


@pytest.mark.parametrize(
    ("new", "problem"),
    [
        ('"T{transactio}"', "has the placeholder {transactio}, which the note lacks; did you mean 'transaction'?"),
        ('"{params.timeot}"', "which is no parameter; did you mean 'params.timeout'?"),
        ('"T{transaction"', "has a brace without its partner"),
        (f'"Yes. {"x" * 170}"', "which has 175 characters. Only 170 fit its text"),
        (f'"{"x" * 80}"', "Only 72 fit its brief; shorten it, or pass a shorter `brief`"),
        ('"Never.", only_if=lambda sim, noted: False', "is reached by no fault that was tried"),
        ("lambda sim, noted: 1 / 0", "raises ZeroDivisionError"),
        ('"Wrong.", only_if=lambda sim, noted: noted.record', "raises AttributeError"),
    ],
)
def test_a_mistake_in_a_stop_is_reported_at_its_line(tmp_path, monkeypatch, new, problem):
    description, location = first_mistake(tmp_path, monkeypatch, LACKS, new)
    assert problem in description and location in description


def test_a_response_may_not_begin_with_a_note_of_a_healthy_run(tmp_path, monkeypatch):
    description, location = first_mistake(tmp_path, monkeypatch, f"VoteOverdue, {LACKS}", 'Logged, "It logs."')
    assert f"{location} begins a response, but also occurs without faults" in description


def test_an_opening_must_fit(monkeypatch):
    response = Response(StopAt(Retries, "It retries."), opening=lambda sim, change: "x" * 170)
    set_stories(monkeypatch, Requests, Stories((response,)))
    assert "Only 170 fit its text" in next(response_mistakes(Requests, 0)).description


def test_the_response_that_another_follows_must_be_listed(tmp_path, monkeypatch):
    description, _ = first_mistake(tmp_path, monkeypatch, "(BLOCKING, RECOVERY,", "(RECOVERY,")
    assert "follows a response that `responses` does not list" in description


def test_a_rule_that_only_a_fault_reaches_is_checked(tmp_path, monkeypatch):
    with pytest.raises(ScenarioError, match=r"a sentence about VoteOverdue \(mine.py, line \d+\) raises"):
        first_mistake(tmp_path, monkeypatch, "may abort until it has", "{nobody}")


@pytest.mark.parametrize(("shortest", "tone", "limit"), [(51, "warn", 50), (50, "warn", 0), (73, "plain", 72)])
def test_a_headline_that_does_not_fit_gets_a_warning(tmp_path, shortest, tone, limit):
    path = tmp_path / "mine.py"
    method = f"""
    def headlines(self, sim):
        from swarmscope import Headline
        if sim.meters.value("blocked"):
            yield Headline(("x" * 99, "x" * {shortest}), "{tone}")
"""
    path.write_text(EXAMPLE.replace("\n    @hears(Logged)", f"{method}\n    @hears(Logged)"), encoding="utf-8")
    warning = long_headline(find(str(path)), 0)
    assert f"at most {limit} characters" in warning if limit else not warning


def test_the_error_of_a_view_that_is_copied_like_a_dataclass_names_the_right_function():
    with pytest.raises(TypeError) as raised:
        dataclasses.replace(StageView("Votes", ()), title="Logs")
    assert "msgspec.structs.replace" in format_error(raised.value)


def test_a_stop_whose_note_is_about_another_item_is_reported_with_that_cause(monkeypatch):
    monkeypatch.setattr("app.ui.guides.response_check.SEEDS", 1)
    monkeypatch.setattr(items, "_declared_about", items._declared_about.__wrapped__)  # without its cache
    monkeypatch.setattr(Retries, "display", NoteDisplay(about="the request"), raising=False)
    monkeypatch.setattr(GivesUp, "display", NoteDisplay(about="the session"), raising=False)
    monkeypatch.setattr("app.ui.guides.response_check._fault_sequences", lambda kind, sim: [["crash server-1"]])
    set_stories(
        monkeypatch, Requests, Stories((Response(StopAt(Retries, "It retries."), StopAt(GivesUp, "It ends.")),))
    )
    description = next(response_mistakes(Requests, 0)).description
    assert "is about another item" in description and "only_if" not in description


def test_a_response_to_a_repair_that_is_never_told_is_reported_with_what_it_waits_for(monkeypatch):
    monkeypatch.setattr("app.ui.guides.response_check.SEEDS", 1)
    monkeypatch.setattr("app.ui.guides.response_check._fault_sequences", lambda kind, sim: [["crash server-1"]])
    retry = Response(StopAt(Retries, "It retries."))
    set_stories(monkeypatch, Requests, Stories((retry, Response(StopAt(GivesUp, "It ends."), after=retry))))
    description = next(response_mistakes(Requests, 0)).description
    assert "its note must follow a repair that comes directly after the story of its `after`" in description
