"""Every built-in tutorial completes, rejects wrong actions, survives rewinds, and agrees with the screen."""

import re
from collections import Counter
from contextlib import suppress
from functools import cache

import pytest
from msgspec.structs import replace

from app.runs.live.tutorials.actions import target_agents
from app.runs.live.tutorials.headless import complete_step, play_headless, run_command, start_headless
from app.runs.live.tutorials.presenter import tutorial_view
from app.ui.bindings.actions import BY_ID
from engine.base.commands import vocabulary as c
from engine.base.commands.values import Constant, Selector, SelectorTerm
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.declarations.tutorials import awaited_actions
from engine.views.framing import Framer
from scenarios.catalog import FEATURED
from scenarios.registry import find, names
from tests.support.selection import quick_if
from tests.support.tutorials import named_symbols, stems
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose
from widgets.tutorial import COMPACT_HEIGHT, PANEL_WIDTH, lay_out_panel, lay_out_strip

pytestmark = pytest.mark.usefixtures("few_samples")

OTHER_SEEDS = 100, 101
MAX_REPEATED_EVENTS = 1_000
"""Steps up to this length are played a second time without mistakes, and must give the same result."""
UNRELATED_COMMAND = "loss 1%"
FOOTER = (("⌫", "retry"), ("T", "faster"), ("E", "leave"))
MAIN_VIEW_SIZES = (79, 7), (83, 15)  # next to the tutorial, at 80×24 and at 120×40


def tutorials(name):
    return [experiment for experiment in find(name).experiments if experiment.steps]


def tutorial_named(name, tutorial_name):
    return next(tutorial for tutorial in tutorials(name) if tutorial.name == tutorial_name)


ALL = [pytest.param(name, tutorial, id=f"{name}-{tutorial.name}") for name in names() for tutorial in tutorials(name)]
FIRST_OF_EACH = [
    pytest.param(find(name), tutorials(name)[0], id=name, marks=quick_if(name in FEATURED))
    for name in names()
    if tutorials(name)
]


def assert_fits_the_panel(runner):
    """Check that no word is cut off in the strip of an 80x24 terminal, or in the column of a 120x40 one."""
    step = runner.step
    keys = ()
    if runner.is_step_complete:
        keys = (("space", "continue"),)
    elif step and not runner.is_asking:
        keys = tuple((BY_ID[action].key.split(",")[0], BY_ID[action].label.lower()) for action in step.keys.split())
    view = tutorial_view(runner, keys)
    question = [view.question, *(choice.text for choice in view.choices)] if runner.is_asking else []
    words = " ".join([view.text, view.next_suggestion, *question, *(label for _, label in keys)]).split()
    for lines in (lay_out_strip(view, FOOTER, 80, COMPACT_HEIGHT + 1), lay_out_panel(view, FOOTER, PANEL_WIDTH, 38)):
        shown = "\n".join("".join(text for text, _ in line) for line in lines)
        assert not [word for word in words if word not in shown], shown


def assert_symbols_are_drawn(runner):
    """Check that the main view has each symbol that the panel names at this pause."""
    if symbols := named_symbols(runner):
        views = [Framer(history.sim).main_view() for history in runner.runs.histories]
        for size in MAIN_VIEW_SIZES:
            drawn = "\n".join(line for view in views for line in text_lines(compose(view.parts, *size)))
            assert symbols <= set(drawn), f"{runner.tutorial.name}, {runner.step.goal}:\n{drawn}"


def assert_no_title_has_the_answer(tutorial, step, correct):
    """Check that no title has a word that occurs only in the correct answer."""
    answers = list(step.ask.answers)
    telling = stems(answers.pop(correct)) - stems(" ".join([step.ask.text, *answers]))
    later = tutorial.steps[tutorial.steps.index(step) :]
    for title in (tutorial.title, *(one.goal for one in later)):
        assert not telling & stems(title), f"{tutorial.name}: “{title}” answers “{step.ask.text}”"


def excess_by_position(answers):
    """Return how much more often each position is correct than by chance. `answers` has (question, position) pairs."""
    excess = Counter(position for _, position in answers)
    for question, _ in answers:
        excess.subtract(dict.fromkeys(range(len(question.answers)), 1 / len(question.answers)))
    return {position: round(count, 2) for position, count in excess.items()}


def assert_complete(runner):
    """Check that the current step is complete, has exactly one true answer, and fits the panel."""
    step = runner.step
    assert runner.is_step_complete, f"{step.goal}: {runner.problem}"
    assert len(runner.attempt.result.true_answers) == bool(step.ask), f"{step.goal}: exactly one answer is true"
    assert_fits_the_panel(runner)


@pytest.mark.parametrize(("kind", "tutorial"), FIRST_OF_EACH)
def test_the_first_tutorial_of_each_scenario_completes(kind, tutorial):
    assert len(play_headless(kind, tutorial, tutorial.seed).results) == len(tutorial.steps)


def near_misses(command, sim):
    """Yield commands like `command` with another target or argument."""
    everyone = [Selector((SelectorTerm(name),)) for name in reversed(sim.names)]
    match command:
        case c.Partition() | c.OneWay():
            yield c.Partition((everyone[-1], everyone[0]))
        case c.SetLoss():
            yield replace(command, probability=0)
        case c.SetLatency():
            yield replace(command, latency=Constant(1))
        case c.Join():
            yield replace(command, count=command.count + 1)
        case c.ScenarioCommand(name, args):
            specs = next(spec.args for spec in sim.scenario.commands if spec.name == name)
            for index, (spec, value) in enumerate(zip(specs, args, strict=False)):
                others = {"agent": sim.names, "who": everyone, "factor": [c.Factor(1000)]}.get(spec.kind, spec.choices)
                if isinstance(value, int | float):
                    others = [type(value)(value / 2)]
                for other in others:
                    if str(other) != str(value):
                        yield replace(command, args=(*args[:index], other, *args[index + 1 :]))
        case c.Crash() | c.Restart() | c.Byzantine() | c.Slow() | c.Skew():
            right = {sim.names[agent] for agent in target_agents(command, sim)}
            yield from [replace(command, who=who) for who in everyone if str(who) not in right]


def try_wrong_action(runner):
    """Give a wrong command, check that the step says so and does not complete, and retry the step."""
    attempt = runner.attempt
    expected = attempt.remaining_commands[:1]
    candidates = [str(other) for timed in expected for other in near_misses(timed.command, runner.sim)]
    for text in [*candidates, UNRELATED_COMMAND]:
        with suppress(CommandError):
            run_command(runner, text)
        if attempt.has_commands:
            break
    assert text[:40] in runner.problem
    advance(runner, 20)
    assert runner.problem and not runner.is_step_complete
    runner.retry()
    assert not runner.problem


def advance(runner, events):
    """Run on without breakpoints, as a seek does."""
    runner.runs.history.advance(NEVER, events)
    runner.runs.follow()
    runner.update()


def rewind(runner, events):
    history = runner.runs.history
    history.go_to(max(0, history.sim.events - events))
    runner.runs.follow_seek(None)
    runner.update()


def state(runner):
    commands = [list(history.sim.commands) for history in runner.runs.histories]
    return runner.sim.events, runner.sim.now, runner.sim.digest, commands


def play_step_badly(runner):
    """Complete the current step after trying no action, a wrong action and a rewind."""
    step, start = runner.step, state(runner)
    if step.command or step.ask:
        advance(runner, 20)
        assert not runner.is_step_complete, f"{step.goal}: completes without the user"
        assert state(runner) == start
    runner.answer(1)
    if not runner.is_step_complete and not awaited_actions(step):
        try_wrong_action(runner)
        assert runner.is_step_complete or state(runner) == start
    if runner.needs_action:
        runner.perform_action(lambda text: run_command(runner, text))
    advance(runner, 20)
    rewind(runner, 40)
    complete_step(runner)


def play_badly(kind, tutorial):
    """Check each step, and that no action, a wrong action and a rewind do not change it. Return the results."""
    assert tutorial.strict
    runner = start_headless(kind, tutorial, tutorial.seed)
    while step := runner.step:
        assert all(action in BY_ID for action in [*step.keys.split(), *awaited_actions(step)])
        assert_fits_the_panel(runner)
        assert_symbols_are_drawn(runner)
        for history in runner.runs.histories:
            history.take_checkpoint()  # keeps the seeks within this step short
        play_step_badly(runner)
        assert_complete(runner)
        attempt = runner.attempt
        is_short = attempt.end.events - attempt.start.events <= MAX_REPEATED_EVENTS
        if is_short:
            runner.retry()
            complete_step(runner)
            assert (runner.attempt.result, runner.attempt.end.now) == (attempt.result, attempt.end.now), step.goal
        assert_symbols_are_drawn(runner)
        if is_short:
            rewind(runner, 5)
        runner.next_step()
        assert runner.step is None or runner.sim.now == attempt.end.now
    assert_fits_the_panel(runner)
    return runner.results


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_tutorials_survive_mistakes_and_do_not_give_away_their_answers(name):
    answers = []
    for tutorial in tutorials(name):
        for index, result in play_badly(find(name), tutorial).items():
            if question := tutorial.steps[index].ask:
                assert_no_title_has_the_answer(tutorial, tutorial.steps[index], result.correct_answer)
                answers.append((question, result.correct_answer))
    excess = excess_by_position(answers)
    assert all(abs(count) <= 1 for count in excess.values()), f"reorder some answers: {excess}"


def test_figure_8_pauses_while_s1_knows_of_four_copies():
    tutorial = tutorial_named("raft", "figure-8")
    runner = start_headless(find("raft"), tutorial, tutorial.seed)
    s1 = runner.sim.ids["s1"]
    complete_step(runner)
    assert runner.sim.lifecycle.is_up(s1)
    for _ in range(2):
        runner.next_step()
        complete_step(runner)
    assert runner.sim.lifecycle.is_up(s1)
    assert sum(index >= 3 for index in runner.sim.agents[s1].match_index.values()) == 4


@pytest.mark.parametrize("name", ["honesty", "shill"])
def test_the_first_sale_pauses_on_the_bids_that_it_explains(name):
    tutorial = tutorial_named("auction", name)
    runner = start_headless(find("auction"), tutorial, tutorial.seed)
    complete_step(runner)
    bid, price = re.findall(r"\d\.\d\d", runner.attempt.result.explanation)
    lines = text_lines(compose(Framer(runner.sim).main_view().parts, *MAIN_VIEW_SIZES[1]))
    assert any(f"{bid} wins, pays {price}" in line for line in lines), lines


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", range(3))
def test_pbft_executes_the_equivocated_request_that_the_correct_answer_names(seed):
    tutorial = tutorial_named("pbft", "two-stories")
    runner = start_headless(find("pbft"), tutorial, seed)
    for _ in range(2):
        complete_step(runner)
        runner.next_step()
    sim, answers = runner.sim, list(runner.step.ask.answers)
    seq = next(note.data["seq"] for note in sim.trace.notes if note.kind == "equivocates")
    runner.answer(1)
    runner.fast_forward(until=sim.now + SECOND // 2)
    received = [sim.agents[sim.ids[name]].log[seq].digest for name in ("r1", "r2", "r3")]
    assert received[0] == received[1] != received[2]
    runner.fast_forward()
    assert answers[runner.attempt.result.correct_answer] == "A, that of r1 and r2"
    runner.close()
    sim.run(until=sim.seconds + 1)
    slots = [sim.agents[sim.ids[name]].log[seq] for name in ("r1", "r2", "r3")]
    assert all(slot.committed and slot.digest == received[0] for slot in slots)


@cache
def correct_answers(name, tutorial_name, seed):
    """Play a tutorial, and return the position of the correct answer by the index of the step."""
    results = play_headless(find(name), tutorial_named(name, tutorial_name), seed).results
    return {index: result.correct_answer for index, result in results.items()}


@pytest.mark.slow
@pytest.mark.parametrize(("name", "tutorial"), ALL)
def test_the_same_answers_are_correct_with_other_seeds(name, tutorial):
    expected = correct_answers(name, tutorial.name, tutorial.seed)
    for seed in OTHER_SEEDS:
        assert correct_answers(name, tutorial.name, seed) == expected, f"seed {seed}"


@pytest.mark.slow
def test_each_position_is_correct_about_equally_often_in_the_whole_course():
    answers = [
        (tutorial.steps[index].ask, position)
        for name in names()
        for tutorial in tutorials(name)
        for index, position in correct_answers(name, tutorial.name, tutorial.seed).items()
        if tutorial.steps[index].ask
    ]
    excess = excess_by_position(answers)
    assert all(abs(count) <= len(answers) / 20 for count in excess.values()), excess
