"""Finds the lines of a list that repeat each other, so that the last one can stand for all of them."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

MIN_REPEATS = 3

_NUMBER = re.compile(r"(?<![\w.-])(\d+(?:,\d{3})*(?:\.\d+)?)(s|ms|us)?\b")  # not the digit in a name such as `w1`


def regular_series(texts: Mapping[int, str], fixed: set[int]) -> list[list[int]]:
    """Return the series of events whose `texts` differ only in numbers that advance regularly, each oldest first.

    A counter must advance by the same step, and a time must not go back. No series contains or passes one of the
    `fixed` events or one that does not repeat, so those keep their place among all others. Each series leaves out its
    first event, which shows how it began.
    """
    alike: dict[str, list[int]] = {}
    for index in sorted(texts.keys() - fixed):
        alike.setdefault(_NUMBER.sub("#", texts[index]), []).append(index)
    runs = [run for group in alike.values() for run in _regular_runs(group, texts) if len(run) > MIN_REPEATS]
    run_of = {index: number for number, run in enumerate(runs) for index in run}
    series: list[list[int]] = []
    for is_regular, stretch in groupby(sorted(texts.keys() | fixed), run_of.__contains__):
        parts: dict[int, list[int]] = {}
        for index in stretch if is_regular else ():
            parts.setdefault(run_of[index], []).append(index)
        series += [part[1:] for part in parts.values() if len(part) > MIN_REPEATS]
    return series


def _regular_runs(events: Sequence[int], texts: Mapping[int, str]) -> Iterator[list[int]]:
    """Split `events` before each one whose numbers advance differently from those before it."""
    run: list[int] = []
    for index in events:
        if len(run) > 1 and _step(texts[run[-1]], texts[index]) != _step(texts[run[0]], texts[run[1]]):
            yield run
            run = []
        run.append(index)
    yield run


def _step(first: str, second: str) -> list[float]:
    """Return the difference of each number in two texts. For a time, return only whether it went back."""
    pairs = zip(_NUMBER.findall(first), _NUMBER.findall(second), strict=False)
    differences = [(float(new.replace(",", "")) - float(old.replace(",", "")), unit) for (old, unit), (new, _) in pairs]
    return [difference < 0 if unit else round(difference, 9) for difference, unit in differences]
