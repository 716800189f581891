"""The sentences of a verdict, for Events, the status line and `analyze`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from app.runs.control_run.verdicts import Effect, Verdict, format_rough_span
from engine.base.commands.in_words import selectors_in_words
from engine.base.plural import plural
from engine.base.tone import Tone

MAX_LISTED_FAULTS = 20

_NAME_LIST = re.compile(r"[\w-]+(?:,[\w-]+){2,}")
_NUMBERED_NAME = re.compile(r"(.*?)(\d{0,9})")


def describe(verdict: Verdict) -> str:
    """Return the whole verdict with the commands of its faults, as a sentence without a full stop."""
    so_far = "" if verdict.unknown or verdict.is_repaired else " so far"
    return f"Cost of {list_faults(verdict.faults)}{so_far}: {next(_costs(verdict))}"


def describe_at_several_lengths(verdict: Verdict, name: str, start: int | None = None) -> tuple[str, ...]:
    """Return the verdict for the screen, and then shorter forms. They drop the worst effect last.

    `name` is that of the faults.
    With the `start` (µs) of an active fault, they give the time compared in place of "so far", and so stay true.
    """
    interim = " so far" if start is None else f" in the first {format_rough_span(verdict.time - start)}"
    so_far = "" if verdict.unknown or verdict.is_repaired else interim
    costs = list(_costs(verdict))
    return tuple(dict.fromkeys([*[f"Cost of {name}{so_far}: {cost}" for cost in costs], f"Cost{so_far}: {costs[-1]}"]))


def tone_of(verdict: Verdict) -> Tone:
    """Return the tone that suits the worst effect."""
    if not verdict.effects:
        return "accent"
    return "bad" if verdict.effects[0].kind in ("violation", "fraud", "exception") else "warn"


def _costs(verdict: Verdict) -> Iterator[str]:
    """Yield the part of the sentence after the colon at two or more lengths, the longest first."""
    if not verdict.effects:
        brief = "unknown" if verdict.unknown else verdict.no_less_work
        whole = f"{brief}, because {verdict.unknown}" if verdict.unknown else brief
        yield from ("; ".join(filter(None, (whole, verdict.remark))), whole, brief)
    else:
        after = verdict.resumed_after
        resumed = "" if after is None else f"resumed within {format_rough_span(after)}"
        span = " by the repair" if verdict.is_repaired else ""
        if verdict.compared_for is not None:
            span = f" in the first {format_rough_span(verdict.compared_for)}"
        span += verdict.luck and f" (includes {verdict.luck} luck)"
        yield _list_effects(verdict.effects, span) + (resumed and f"; work {resumed} of the repair")
        yield from [_list_effects(verdict.effects[:count], span) for count in range(len(verdict.effects), 0, -1)]


def _list_effects(effects: Sequence[Effect], after_less_work: str) -> str:
    return "; ".join([one.text + (after_less_work if one.kind == "less work" else "") for one in effects])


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
