"""`W` and `w` show the `rule` of a note in a scenario that has no other reasons."""

import pytest

from app.runs.questions.reasons import questions_about
from swarmscope import NoteDisplay, ScenarioError
from tests.support.app import press
from tests.support.examples import COMMIT
from tests.support.told_stories import start_demo
from tests.support.why_dialogs import answer, demo_at, select_sentence

pytestmark = pytest.mark.integration

CRASH = "at 0.5s crash coordinator at after-votes"
BLOCKED = "A participant that voted yes may neither commit nor abort alone."


def commit_at(seconds, script=CRASH, path=COMMIT):
    return demo_at(str(path), 1, script, seconds, refusals=0.0)


def edited(tmp_path, old, new):
    """Return a copy of the example with a mistake, and the place of that mistake."""
    path, source = tmp_path / f"{tmp_path.name[-20:].strip('_')}.py", COMMIT.read_text()
    assert source.count(old) == 1
    path.write_text(source.replace(old, new))
    return path, f"{path.name}, line {source[: source.index(old)].count(chr(10)) + 1}"


@pytest.mark.parametrize(
    ("seconds", "script", "rule"),
    [
        (0.9, CRASH, "After 0.25 s in doubt, a participant asks all others."),  # a note without a line in Events
        (1.1, CRASH, BLOCKED),
        (1.22, f"{CRASH}; at 1.2s restart *", "The coordinator aborts after a no"),  # its event starts T4 too
    ],
)
async def test_a_stop_has_the_rule_of_its_own_note(seconds, script, rule):
    async with commit_at(seconds, script) as (_, pilot):
        await press(pilot, "W")
        assert rule in await answer(pilot)


async def test_a_line_of_events_and_each_step_of_its_history_have_their_rules():
    async with commit_at(1.1) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "no reachable process" in line.text)
        await press(pilot, "w")
        assert BLOCKED in (text := await answer(pilot)) and "History of T3" in text
        await press(pilot, *["up"] * 12, "w")
        assert "The coordinator commits only if every participant votes yes" in await answer(pilot)


async def test_an_agent_has_the_rule_that_it_applied_last():
    async with commit_at(1.1) as (screen, pilot):
        screen.selection.select_agent(screen.sim.ids["db-2"])
        await press(pilot, "2", "w")
        assert BLOCKED in (text := await answer(pilot)) and "db-2 is blocked on T3" in text


def test_a_scenario_without_rules_gets_no_reasons():
    driver = start_demo(str(COMMIT.with_name("election.py")), 1)
    driver.go_to_time(2_000_000)
    assert questions_about(driver.history, None) is None


@pytest.mark.parametrize("rule", ["lambda sim, noted: 1 / 0", "lambda sim, noted: None", '"By {nobody}."'])
async def test_a_mistake_in_a_rule_is_shown_with_its_line(tmp_path, rule):
    path, place = edited(tmp_path, "lambda sim, noted: RULES[noted.data.record]", rule)
    async with commit_at(1.1, path=path) as (_, pilot):
        await press(pilot, "W")
        assert "Cannot give the reason" in (text := await answer(pilot)) and place in text


@pytest.mark.parametrize("text", ["lambda sim, noted: 1 / 0", "lambda sim, noted: None", '"By {nobody}."'])
async def test_a_mistake_in_a_stop_is_shown_with_its_line(tmp_path, text):
    old = '"{who} is blocked on T{transaction}. Nobody whom it can reach knows the decision, which may be either one."'
    path, place = edited(tmp_path, old, text)
    async with commit_at(1.1, path=path) as (_, pilot):
        (message,) = [one.message for one in pilot.app._notifications]
        assert message.startswith("The scenario raised") and place in message


def test_a_rule_is_a_text_or_a_function():
    with pytest.raises(ScenarioError, match=r"NoteDisplay\.rule must be a string"):
        NoteDisplay(rule=["Vote."])


async def test_a_stop_has_its_time_the_rule_of_the_previous_stop_and_the_fault():
    async with commit_at(1.1) as (_, pilot):
        await press(pilot, "W")
        text = await answer(pilot)
        parts = [BLOCKED, "(t=", "After 0.25 s in doubt", "coordinator crashed"]
        assert all(part in text for part in parts), text
