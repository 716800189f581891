"""Builds the records of `engine.base.viewdata` from a run. Start reading at `framing.py`."""

from typing import TYPE_CHECKING

from engine.declarations import compat

if not TYPE_CHECKING:  # a type checker would accept any name

    def __getattr__(name):
        return compat.deprecated_view_type(__name__, name)
