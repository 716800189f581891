"""RFC 3339 timestamps. Virtual time 0 is `EPOCH`."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta

EPOCH = "2025-01-01T00:00:00Z"

_START = datetime.fromisoformat(EPOCH)
_MICROSECOND = timedelta(microseconds=1)
_UNIX_OFFSET = (_START - datetime(1970, 1, 1, tzinfo=UTC)) // _MICROSECOND
# The pattern excludes the hour 24, which `fromisoformat` accepts only from Python 3.14 on.
_TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\dT([01]\d|2[0-3]):\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", re.ASCII)


def parse_timestamp(value: object) -> int | None:
    """Return the virtual time of a timestamp in µs, or None if `value` is not one."""
    if not (isinstance(value, str) and _TIMESTAMP.fullmatch(value)):
        return None
    try:
        return (datetime.fromisoformat(value) - _START) // _MICROSECOND
    except ValueError:
        return None


def format_timestamp(time: int) -> str:
    """Format the virtual `time` (µs) in UTC, with milliseconds."""
    return (_START + time * _MICROSECOND).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def unix_millis(time: int) -> int:
    """Convert the virtual `time` (µs) to milliseconds since 1970."""
    return (time + _UNIX_OFFSET) // 1000
