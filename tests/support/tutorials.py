"""Helpers that find the symbols in a tutorial's text, and the words in its titles."""

import re

from app.runs.live.tutorials.presenter import tutorial_view
from app.runs.live.tutorials.runner import TutorialRunner

PUNCTUATION = set("“”‘’…–×")
FILLER = set("a an the of to in on at as it its is are and or that they them for by with yes no".split())  # noqa: SIM905
STEM_LENGTH = 5


def named_symbols(runner: TutorialRunner) -> set[str]:
    """Return the symbols that the panel names while the tutorial waits for the user, such as ♛."""
    if runner.step is None or not runner.must_stay_paused:
        return set()
    view = tutorial_view(runner)
    text = " ".join([view.instruction, view.text, view.question, *(choice.text for choice in view.choices)])
    return {one for one in text if not (one.isascii() or one.isalpha() or one in PUNCTUATION)}


def stems(text: str) -> set[str]:
    """Return the beginnings of the words of `text`, so that `stalls` and `stalled` count as the same word."""
    words = re.findall(r"[\w-]+", text.lower())
    return {word.removesuffix("s")[:STEM_LENGTH] for word in words if word not in FILLER}
