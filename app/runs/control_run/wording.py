"""The sentence about the cost of a fault period, for `analyze`, and the list of its faults."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from app.runs.control_run.verdicts import Kind, Verdict, format_rough_span
from engine.base.commands.in_words import selectors_in_words
from engine.base.duration import SECOND
from engine.base.plural import join_with_and, plural

MAX_LISTED_FAULTS = 20

_STARTS: dict[Kind, str] = {
    "violation": "",
    "fraud": "Failing: ",
    "exception": "Failing: ",
    "stall": "",
    "failed work": "Failing: ",
    "less work": "Slower: ",
    "delay": "Slower: ",
    "backlog": "Backlog: ",
}
_NAME_LIST = re.compile(r"[\w-]+(?:,[\w-]+){2,}")
_NUMBERED_NAME = re.compile(r"(.*?)(\d{0,9})")


def describe(verdict: Verdict) -> str:
    """Return the worst effect in the forms of the status line, as a sentence without a full stop."""
    effects = [effect for effect in verdict.effects if not (verdict.has_luck and effect.kind == "less work")]
    if not effects:
        start = f"Cost unknown, because {verdict.unknown}" if verdict.unknown else "No effect measured"
        return "; ".join(filter(None, (start, verdict.remark)))
    worst = effects[0]
    if worst.kind == "stall" and verdict.resumed_after is not None:
        failures = [effect.text for effect in effects if effect.kind == "failed work"]
        cost = f", with {join_with_and(failures)}" if failures else ""
        return f"Recovered after an outage of {format_rough_span(round(worst.amount * SECOND))}{cost}"
    return _STARTS[worst.kind] + (worst.text[0].upper() + worst.text[1:] if worst.kind == "stall" else worst.text)


def list_faults(faults: Sequence[str]) -> str:
    """List the commands in quotes. One that was repeated appears once, with its count."""
    listed = list(dict.fromkeys(faults))[:MAX_LISTED_FAULTS]
    counts = {selectors_in_words(_with_ranges(fault)): faults.count(fault) for fault in listed}
    names = [f"“{fault}”" + (f" ({count:,} times)" if count > 1 else "") for fault, count in counts.items()]
    if rest := len(faults) - sum(counts.values()):
        names.append(plural(rest, "more fault"))
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))


def _with_ranges(command: str) -> str:
    """Return `command` with each list of three or more consecutive names written as `a-01…a-08`."""
    return _NAME_LIST.sub(lambda match: ",".join(_ranges(match[0].split(","))), command)


def _ranges(names: Sequence[str]) -> Iterator[str]:
    def range_key(entry: tuple[int, str]) -> object:
        """Return a value that consecutive names share."""
        position, name = entry
        match = _NUMBERED_NAME.fullmatch(name)
        return (match[1], int(match[2]) - position) if match and match[1] and match[2] else position

    for _, entries in groupby(enumerate(names), range_key):
        run = [name for _, name in entries]
        yield from [f"{run[0]}…{run[-1]}"] if len(run) > 2 else run
