"""Parses dates and clock times in a table into microseconds.

This is the only module below `app` that may import `datetime`. It does calendar arithmetic, and never reads a clock or
the local time zone.
"""

import re
from array import array
from collections.abc import Iterable, Sequence
from datetime import date
from itertools import pairwise
from typing import NamedTuple

from engine.base.duration import SECOND

DAY = 86_400 * SECOND

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_DATE = (
    r"(?P<a>\d{4}|\d{1,2})(?P<mark>[-/. ]) ?(?P<b>\d{1,2}|[a-z]{3,9})(?P=mark) ?(?P<c>\d{4}|\d{1,2})"
    r"|(?P<month_name>[a-z]{3,9})\.? (?P<day>\d{1,2}),? (?P<year>\d{4})"
)
_CLOCK = (
    r"(?P<hour>\d{1,2}):(?P<minute>\d\d)(?::(?P<second>\d\d)(?:[.,](?P<fraction>\d+))?)?\s*(?P<half>[ap]\.?m\.?)?"
    r"\s*(?P<zone>z|(?:utc|gmt)?\s*[+-]\d\d(?::?\d\d)?(?: utc)?|utc|gmt)?"
)
_TIMESTAMP = re.compile(rf"\[?(?:(?:{_DATE})(?:[t_:]|,?\s+|$))?(?:{_CLOCK})?\]?", re.IGNORECASE | re.ASCII)
_OFFSET = re.compile(r"([+-])(\d\d):?(\d\d)?")


class TimestampError(ValueError):
    """A timestamp that cannot be used. `row` is its index, and the message says why."""

    def __init__(self, row: int, message: str) -> None:
        super().__init__(message)
        self.row = row


class _Timestamp(NamedTuple):
    days: tuple[int | None, int | None] | None  # the date's ordinal if read day first, and if read month first
    time_of_day: int  # µs, minus the offset from UTC
    has_zone: bool


def is_timestamp(text: str) -> bool:
    """Return whether `text` looks like a date, a clock time or both."""
    return _match_timestamp(text) is not None


def lacks_seconds(text: str) -> bool:
    """Return whether `text` is a timestamp without seconds."""
    match = _match_timestamp(text)
    return match is not None and not match["second"]


def elapsed_times(cells: Iterable[str]) -> Sequence[int]:
    """Return the time of each timestamp in µs since the earliest one. Raises TimestampError."""
    readings = {0: array("q"), 1: array("q")}  # the times with dates read day first and month first, while valid
    first: _Timestamp | None = None
    ambiguous_row = -1
    for row, cell in enumerate(cells):
        stamp = _parse_timestamp(row, cell)
        first = first or stamp
        if stamp.has_zone != first.has_zone:
            raise TimestampError(row, "only some rows have a time zone; give one in all rows or in none")
        if (stamp.days is None) != (first.days is None):
            raise TimestampError(row, "only some rows have a date; give one in all rows or in none")
        days = stamp.days or (0, 0)
        if ambiguous_row < 0 and days[0] != days[1]:
            ambiguous_row = row
        for order, day in enumerate(days):
            if day is None:
                readings.pop(order, None)
            elif order in readings:
                readings[order].append(day * DAY + stamp.time_of_day)
        if not readings:
            raise TimestampError(
                row, "some dates start with the day and others with the month; write them as 2026-03-02"
            )
    if first is not None and first.days is None:
        _check_no_midnight(readings[0])
    elapsed = [_since_earliest(times) for times in readings.values()]
    if elapsed[0] != elapsed[-1]:
        raise TimestampError(
            ambiguous_row, "the date could start with the day or with the month; write it as 2026-03-02"
        )
    return elapsed[0]


def _match_timestamp(text: str) -> re.Match[str] | None:
    match = _TIMESTAMP.fullmatch(text if text.isascii() else " ".join(text.split()))
    return match if match and (match["a"] or match["year"] or match["hour"]) else None


def _parse_timestamp(row: int, text: str) -> _Timestamp:
    match = _match_timestamp(text)
    if match is None:
        raise TimestampError(row, "expected a timestamp such as 2026-03-02 09:00:01.5, as in the first row")
    days = _possible_day_numbers(match)
    if days == (None, None):
        raise TimestampError(row, "there is no such date")
    if days is None and not match["second"] and not match["half"]:
        raise TimestampError(row, "it could be hours and minutes, or minutes and seconds; use the form 00:01:30")
    hour, minute, second = (int(match[name] or 0) for name in ("hour", "minute", "second"))
    max_hour = 12 if match["half"] else 24
    if minute > 59 or second > 60 or (hour > max_hour and (days or match["half"])):
        raise TimestampError(row, "there is no such time of day")
    if match["half"]:
        hour = hour % 12 + (12 if match["half"][0] in "pP" else 0)
    if offset := _OFFSET.search(match["zone"] or ""):
        sign = -1 if offset[1] == "-" else 1
        minute -= sign * (int(offset[2]) * 60 + int(offset[3] or 0))
    tenths_of_micros = int((match["fraction"] or "")[:7].ljust(7, "0"))
    time_of_day = ((hour * 60 + minute) * 60 + second) * SECOND + (tenths_of_micros + 5) // 10
    return _Timestamp(days, time_of_day, bool(match["zone"]))


def _possible_day_numbers(match: re.Match[str]) -> tuple[int | None, int | None] | None:
    """Return the number of the day if the date is read day first, and if it is read month first."""
    if match["year"]:
        ordinal = _day_number(match["year"], match["month_name"], match["day"])
        return ordinal, ordinal
    if not match["a"]:
        return None
    a, b, c = match["a"], match["b"], match["c"]
    if len(a) == 4:
        ordinal = _day_number(a, b, c)
        return ordinal, ordinal
    day_first = _day_number(c, b, a)
    if match["mark"] == "." or b.isalpha():
        return day_first, day_first
    return day_first, _day_number(c, a, b)


def _day_number(year: str, month: str, day: str) -> int | None:
    try:
        number = int(month) if month.isdigit() else _MONTHS.index(month[:3].lower()) + 1
        return date(int(year) + (2000 if len(year) <= 2 else 0), number, int(day)).toordinal()
    except ValueError:
        return None


def _check_no_midnight(times_of_day: Sequence[int]) -> None:
    for row, (previous, time) in enumerate(pairwise(times_of_day), 1):
        if previous - time > DAY // 2:
            raise TimestampError(row, "the times appear to pass midnight; add the date to each row")


def _since_earliest(times: Sequence[int]) -> Sequence[int]:
    earliest = min(times)
    return array("q", (time - earliest for time in times))
