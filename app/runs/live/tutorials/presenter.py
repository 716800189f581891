"""Build the tutorial panel's view data from a runner."""

from app.runs.live.tutorials.attempt import Attempt
from app.runs.live.tutorials.runner import TutorialRunner
from engine.base.viewdata.tutorial import Choice, KeyHint, TutorialView, Verdict


def tutorial_view(runner: TutorialRunner, keys: tuple[KeyHint, ...] = (), notice: str = "") -> TutorialView:
    """Return the view of the runner's current step, with the `keys` to press next and a `notice`."""
    tutorial, attempt = runner.tutorial, runner.attempt
    count = len(tutorial.steps)
    earlier = tuple([result.explanation for _, result in sorted(runner.results.items()) if result.explanation])
    if attempt is None:
        return TutorialView(
            tutorial.title, count, count, earlier, keys=keys, is_finished=True, next_suggestion=tutorial.then
        )
    step, result = attempt.step, attempt.result
    explanation = result.explanation if result else ""
    repeats_instruction = explanation and not (step.has_task or step.keys or step.ask)
    progress, target = attempt.progress()
    return TutorialView(
        title=tutorial.title,
        number=runner.number + 1,
        step_count=count,
        earlier_results=earlier,
        text=explanation or step.text,
        keys=keys,
        goal=step.goal,
        progress=progress,
        target=target,
        question=step.ask.text if step.ask else "",
        choices=_answer_choices(attempt, runner.chosen_answers.get(runner.number, -1)),
        pane=step.look,
        later_goals=tuple([later.goal for later in tutorial.steps[runner.number + 1 :]]),
        is_step_complete=result is not None and bool(step.when or step.command or step.ask),
        instruction=step.text if repeats_instruction else "",
        problem=runner.problem,
        notice=notice,
    )


def _answer_choices(attempt: Attempt, chosen: int) -> tuple[Choice, ...]:
    if attempt.step.ask is None:
        return ()
    verdicts: dict[int, Verdict] = {}
    if attempt.result is not None:
        verdicts[chosen] = "wrong"
        verdicts[attempt.result.correct_answer] = "right"
    answers = enumerate(attempt.step.ask.answers)
    return tuple([Choice(text, verdicts.get(index, ""), index == chosen) for index, text in answers])
