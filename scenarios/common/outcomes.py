"""Counts of outcomes for the sentence that says why a run is over."""

from collections.abc import Mapping


def list_outcomes(counts: Mapping[str, int]) -> str:
    """Return the outcomes that occurred, such as `14 done, 10 expired`."""
    return ", ".join([f"{count:,} {outcome}" for outcome, count in counts.items() if count > 0])


def with_failures(sentence: str, failures: Mapping[str, int], successes: Mapping[str, int] | None = None) -> str:
    """Return `sentence`, followed by the count of each outcome if any of the `failures` occurred."""
    if not list_outcomes(failures):
        return sentence
    return f"{sentence}: {list_outcomes({**(successes or {}), **failures})}"
