"""The rules for the words of a built-in stop, which stays on the screen while the run moves on."""

import re

from engine.declarations.stories import MAX_BRIEF_CELLS, MAX_TEXT_CELLS

MAX_WORDS = 25
CAN_GO_FALSE = re.compile(r"\b(now|still|next|so far|yet|will|at present|currently|no longer)\b", re.IGNORECASE)
STATES_A_COST = re.compile(r"\b(outage|recovered|backlog|caught up in|resumed after|service is back)\b", re.IGNORECASE)


def broken_rules(stop):
    """Return a phrase for each rule that a `StoryStop` breaks. The details of a violation may have any words."""
    brief = stop.brief or stop.text
    broken = [f"its brief has {len(brief)} cells"] if len(brief) > MAX_BRIEF_CELLS else []
    if len(stop.text) > MAX_TEXT_CELLS:
        broken.append(f"its text has {len(stop.text)} cells")
    for text in [] if stop.invariant else dict.fromkeys([stop.text, brief]):
        if len(text.split()) > MAX_WORDS:
            broken.append(f"it has {len(text.split())} words")
        broken += [f"{word!r} can go false" for word in CAN_GO_FALSE.findall(text)]
        broken += [f"{word!r} is for the judge to say" for word in STATES_A_COST.findall(text)]
    return broken


def check_stop(stop):
    """Assert that a `StoryStop` is short, has no word that can go false, and leaves the cost to the judge."""
    assert not (broken := broken_rules(stop)), f"{'; '.join(broken)}: {stop.text!r}, {stop.brief!r}"
