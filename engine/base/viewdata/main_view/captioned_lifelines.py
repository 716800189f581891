"""Lifelines with a line of text below their title. Only built-in scenarios use them."""

from __future__ import annotations

from engine.base.viewdata.main_view.lifelines import Lifelines


class CaptionedLifelines(Lifelines, frozen=True):
    """Lifelines with a `caption`, such as the calculation behind a curve. Its last clauses are dropped to fit."""

    caption: str = ""
