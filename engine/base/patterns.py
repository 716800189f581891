"""Builds regular expressions that match alike on every supported Python."""

from __future__ import annotations

_BATCH = 256  # repetitions; `re` keeps a backtracking point for each one until its atomic group ends


def possessive(pattern: str, at_least: int = 0) -> str:
    """Return a pattern that repeats `pattern` as often as possible, and never backtracks. `at_least` is 0 or 1.

    It replaces a group with a possessive quantifier, which Python before 3.11.5 matches wrongly. It takes linear
    time, and little memory.
    """
    return f"(?>(?>(?:{pattern}){{1,{_BATCH}}}){'+' if at_least else '*'})"
