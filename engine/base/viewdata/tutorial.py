"""View data for the tutorial panel."""

from typing import Literal

from msgspec import Struct

Verdict = Literal["", "right", "wrong"]
KeyHint = tuple[str, str]
"""A key and its label."""


class Choice(Struct, frozen=True):
    """An answer to a question. `verdict` is empty until the step is complete."""

    text: str
    verdict: Verdict = ""
    is_chosen: bool = False


class TutorialView(Struct, frozen=True):
    """The current step of a tutorial, and the user's progress."""

    title: str
    number: int  # of the current step, from 1
    step_count: int
    earlier_results: tuple[str, ...] = ()  # the explanations of the earlier steps
    text: str = ""  # the instruction, or the explanation once the step is complete
    keys: tuple[KeyHint, ...] = ()  # the keys that the step asks for
    goal: str = ""
    progress: float = 0.0
    target: float = 0.0  # the progress that completes the step; 0 if it cannot be counted
    question: str = ""
    choices: tuple[Choice, ...] = ()
    pane: str = ""  # the pane to highlight
    later_goals: tuple[str, ...] = ()
    is_step_complete: bool = False
    is_finished: bool = False
    instruction: str = ""  # repeated above the explanation, because a step can complete before the user has read it
    next_suggestion: str = ""  # shown after the last step
    problem: str = ""  # why the step cannot complete; replaces the instruction
    notice: str = ""  # a few words about the last key, such as why the run did not resume
