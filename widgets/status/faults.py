"""The active faults as a line of text."""

from collections.abc import Sequence

from engine.base.viewdata.panes import ActiveFault
from widgets.kit.text import Line, clean, first_fitting


def fault_badges(faults: Sequence[ActiveFault], width: int, *, with_names: bool = False) -> Line:
    """Return a filled badge for each fault, for the status line. `with_names` names a few agents if there is room."""
    forms = [[fault.text for fault in faults], [fault.brief for fault in faults]]
    if with_names:
        forms.insert(0, [fault.named or fault.text for fault in faults])
    return _first_form_that_fits([_badges(faults, texts) for texts in forms], width)


def glyph_badges(faults: Sequence[ActiveFault]) -> list[Line]:
    """Return only the glyph of each fault, with padding and without, for a line that a sentence almost fills."""
    padded = _badges(faults, [fault.symbol[:1] for fault in faults])
    return [_spaced(padded), [(text[-2], ink) for text, ink in padded]]


def badges_with_countdown(faults: Sequence[ActiveFault], width: int) -> Line:
    """Return the badges with the time until the next repair, or nothing if none is due or they do not fit."""
    if not any(fault.countdown for fault in faults):
        return []
    named = [", ".join(filter(None, (fault.named or fault.text, fault.countdown))) for fault in faults]
    counted = [", ".join(filter(None, (fault.text, fault.countdown))) for fault in faults]
    return first_fitting([_spaced(_badges(faults, texts)) for texts in (named, counted)], width, [])


def _badges(faults: Sequence[ActiveFault], texts: Sequence[str]) -> list[tuple[str, str]]:
    return [
        (f" {clean(fault.run)}: {text} " if fault.run else f" {text} ", f"{fault.tone}!/reverse")
        for fault, text in zip(faults, texts, strict=True)
    ]


def _spaced(pieces: Sequence[tuple[str, str]]) -> Line:
    return [part for piece in pieces for part in ((" ", "plain"), piece)][1:]


def _first_form_that_fits(forms: Sequence[Sequence[tuple[str, str]]], width: int) -> Line:
    """Return the first form that fits, or else the start of the last form and the number of pieces left out."""
    shortest = forms[-1]
    truncated = [
        [*shortest[:count], (f"+{len(shortest) - count}", "warn!")] for count in range(len(shortest) - 1, 0, -1)
    ]
    return first_fitting(map(_spaced, (*forms, *truncated)), width, [])
