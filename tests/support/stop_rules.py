"""The rules for the words of a built-in stop, which stays on the screen while the run moves on."""

import re

from engine.declarations.stories import MAX_BRIEF_CELLS, MAX_TEXT_CELLS

MAX_WORDS = 25
MAX_MAIN_DEMO_CELLS = 102  # one row of 120 columns, after the stop's number and time
CAN_GO_FALSE = re.compile(r"\b(now|still|next|so far|yet|will|at present|currently|no longer)\b", re.IGNORECASE)
STATES_A_COST = re.compile(r"\b(outage|recovered|backlog|caught up in|resumed after|service is back)\b", re.IGNORECASE)


def broken_rules(stop, *, is_main_demo=False):
    """Return a phrase for each rule that a `StoryStop` breaks. The details of a violation may have any words.

    The text of a main demo must fit one row of 120 columns, where the brief would otherwise replace it.
    """
    brief = stop.brief or stop.text
    broken = [f"its brief has {len(brief)} cells"] if len(brief) > MAX_BRIEF_CELLS else []
    if len(stop.text) > (MAX_MAIN_DEMO_CELLS if is_main_demo and not stop.invariant else MAX_TEXT_CELLS):
        broken.append(f"its text has {len(stop.text)} cells")
    for text in [] if stop.invariant else dict.fromkeys([stop.text, brief]):
        if len(text.split()) > MAX_WORDS:
            broken.append(f"it has {len(text.split())} words")
        broken += [f"{word!r} can go false" for word in CAN_GO_FALSE.findall(text)]
        broken += [f"{word!r} is for the judge to say" for word in STATES_A_COST.findall(text)]
    return broken


def check_stop(stop, *, is_main_demo=False):
    """Assert that a `StoryStop` is short, has no word that can go false, and leaves the cost to the judge."""
    broken = broken_rules(stop, is_main_demo=is_main_demo)
    assert not broken, f"{'; '.join(broken)}: {stop.text!r}, {stop.brief!r}"
