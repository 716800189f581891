"""The sentences of a verdict, for Events, the status line and `analyze`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from app.control_run.verdicts import Effect, Verdict, format_seconds
from engine.base.plural import plural
from engine.base.tone import Tone

MAX_LISTED_FAULTS = 20
THAN_THE_CONTROL = " than without the fault"


def describe(verdict: Verdict) -> str:
    """Return the whole verdict as a sentence without a full stop."""
    return next(_sentences(verdict))


def describe_at_several_lengths(verdict: Verdict) -> tuple[str, ...]:
    """Return the sentence of `describe`, and then shorter ones. The names go first, and the worst effect last."""
    return tuple(dict.fromkeys(_sentences(verdict)))


def tone_of(verdict: Verdict) -> Tone:
    """Return the tone that suits the worst effect."""
    if not verdict.effects:
        return "accent"
    return "bad" if verdict.effects[0].kind in ("violation", "fraud", "exception") else "warn"


def _short_name(faults: Sequence[str]) -> str:
    """Return the first word of an only fault in quotes, or the number of faults."""
    return f"“{faults[0].split()[0]}”" if len(faults) == 1 else plural(len(faults), "fault")


def _sentences(verdict: Verdict) -> Iterator[str]:
    so_far = " so far" if verdict.effects and not verdict.is_repaired else ""
    whole, *shorter = _costs(verdict)
    yield f"Cost of {list_faults(verdict.faults)}{so_far}: {whole}"
    for cost in (whole, *shorter):
        yield f"Cost of {_short_name(verdict.faults)}{so_far}: {cost}"
    yield f"Cost{so_far}: {shorter[-1]}"


def _costs(verdict: Verdict) -> Iterator[str]:
    """Yield the part of the sentence after the colon at two or more lengths, the longest first."""
    if not verdict.effects:
        brief = "unknown" if verdict.unknown else "no effect so far"
        whole = f"{brief}, because {verdict.unknown}" if verdict.unknown else brief
        yield from ("; ".join(filter(None, (whole, verdict.remark))), whole, brief)
    else:
        after = verdict.resumed_after
        resumed = "" if after is None else f"resumed within {format_seconds(after)}"
        span = "" if verdict.compared_for is None else f" in the first {format_seconds(verdict.compared_for)}"
        yield _list_effects(verdict.effects, span + THAN_THE_CONTROL) + (resumed and f"; work {resumed} of the repair")
        for count in range(len(verdict.effects), 0, -1):
            yield _list_effects(verdict.effects[:count], span + THAN_THE_CONTROL) + (resumed and f"; work {resumed}")
            yield _list_effects(verdict.effects[:count], span) + (resumed and f"; {resumed}")
        yield _list_effects(verdict.effects[:1], span)


def _list_effects(effects: Sequence[Effect], after_less_work: str) -> str:
    return "; ".join([one.text + (after_less_work if one.kind == "less work" else "") for one in effects])


def list_faults(faults: Sequence[str]) -> str:
    """List the commands in quotes. One that was repeated appears once, with its count."""
    counts = {fault: faults.count(fault) for fault in list(dict.fromkeys(faults))[:MAX_LISTED_FAULTS]}
    names = [f"“{fault}”" + (f" ({count:,} times)" if count > 1 else "") for fault, count in counts.items()]
    if rest := len(faults) - sum(counts.values()):
        names.append(plural(rest, "more fault"))
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
