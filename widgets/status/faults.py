"""The active faults as a line of text."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.viewdata.panes import ActiveFault
from widgets.kit.text import Line, clean, first_fitting


def fault_badges(faults: Sequence[ActiveFault], width: int, *, with_names: bool = False) -> Line:
    """Return a filled badge for each fault, for the status line. `with_names` names a few agents if there is room."""
    forms = [[fault.text for fault in faults], [fault.brief for fault in faults]]
    if with_names:
        forms.insert(0, [fault.named or fault.text for fault in faults])
    badges = [
        [
            (f" {clean(fault.run)}: {text} " if fault.run else f" {text} ", f"{fault.tone}!/reverse")
            for fault, text in zip(faults, texts, strict=True)
        ]
        for texts in forms
    ]
    return _first_form_that_fits(badges, width)


def _first_form_that_fits(forms: Sequence[Sequence[tuple[str, str]]], width: int) -> Line:
    """Return the first form that fits, or else the start of the last form and the number of pieces left out."""
    shortest = forms[-1]
    truncated = [
        [*shortest[:count], (f"+{len(shortest) - count}", "warn!")] for count in range(len(shortest) - 1, -1, -1)
    ]
    lines = ([part for piece in pieces for part in ((" ", "plain"), piece)][1:] for pieces in (*forms, *truncated))
    return first_fitting(lines, width, [])
