"""RFC 3339 timestamps. Virtual time 0 is `EPOCH`."""

import re
from datetime import UTC, datetime, timedelta

_START = datetime(2025, 1, 1, tzinfo=UTC)
EPOCH = f"{_START:%Y-%m-%dT%H:%M:%SZ}"
_MICROSECOND = timedelta(microseconds=1)
_UNIX_OFFSET = (_START - datetime(1970, 1, 1, tzinfo=UTC)) // _MICROSECOND
# What `fromisoformat` accepts depends on the version of Python, so this pattern and the calendar decide alone.
_TIMESTAMP = re.compile(
    r"(\d{4})-(\d\d)-(\d\d)T([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(?P<fraction>\d+))?"
    r"(?:Z|(?P<sign>[+-])(?P<hours>[01]\d|2[0-3]):(?P<minutes>[0-5]\d))",
    re.ASCII,
)


def parse_timestamp(value: object) -> int | None:
    """Return the virtual time of a timestamp in µs, or None if `value` is not one."""
    match = _TIMESTAMP.fullmatch(value) if isinstance(value, str) else None
    if match is None:
        return None
    year, month, day, hour, minute, second = map(int, match.groups()[:6])
    microsecond = int((match["fraction"] or "")[:6].ljust(6, "0"))
    try:
        local = datetime(year, month, day, hour, minute, second, microsecond, UTC)
    except ValueError:  # the calendar has no such day
        return None
    offset = timedelta(hours=int(match["hours"] or 0), minutes=int(match["minutes"] or 0))
    return (local - _START + (offset if match["sign"] == "-" else -offset)) // _MICROSECOND


def format_timestamp(time: int) -> str:
    """Format the virtual `time` (µs) in UTC, with milliseconds."""
    return (_START + time * _MICROSECOND).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def unix_millis(time: int) -> int:
    """Convert the virtual `time` (µs) to milliseconds since 1970."""
    return (time + _UNIX_OFFSET) // 1000
